//! The section of a part's panel on the real systems that it models: their defaults, applied with one click,
//! and how they differ.

use crate::design::{Change, Design};
use crate::playground::marked;
use crate::site;
use faultline_page_state::shared::Shared;
use faultline_scenario::document::{parse_tree, read};
use faultline_scenario::systems::System;
use faultline_texts::text;
use std::rc::Rc;
use yew::prelude::*;

#[derive(Properties, PartialEq)]
pub struct Props {
    pub kind: &'static str,
    /// Index of this component's group of settings within the design.
    pub scope: usize,
    pub design: Shared<Design>,
    pub change: Callback<Change>,
}

pub type Loaded = Result<Vec<Rc<System>>, String>;

/// A collapsible list of the real systems that a part models, loaded when expanded.
pub struct RealSystems(Loaded);

impl Component for RealSystems {
    type Message = Loaded;
    type Properties = Props;

    fn create(_: &Context<Self>) -> RealSystems {
        RealSystems(Ok(Vec::new()))
    }

    fn update(&mut self, _: &Context<Self>, loaded: Loaded) -> bool {
        self.0 = loaded;
        true
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let kind = context.props().kind;
        html! {
            <details class="board-systems">
                <summary onclick={context.link().callback_future(move |_| load(kind))}>{ text!("systems.title") }</summary>
                { match &self.0 {
                    Ok(systems) => systems.iter().map(|one| system(one, context.props())).collect(),
                    Err(why) => html! { <p class="refusal" role="alert">{ why.clone() }</p> },
                } }
            </details>
        }
    }
}

pub async fn load(kind: &str) -> Loaded {
    let file = format!("static/systems/{kind}.json");
    let tree = parse_tree(&site::read(&file).await?).map_err(|error| format!("{file}: {error}"))?;
    read(&tree).map_err(|error| format!("{file}: {error}"))
}

fn system(system: &Rc<System>, Props { scope, design, change, .. }: &Props) -> Html {
    let is_set = design.scopes.get(*scope).is_some_and(|scope| system.is_set(scope.section(&design.running)));
    let (name, scope, taken) = (&system.name, *scope, Rc::clone(system));
    let list = |title: &str, lines: &[String]| {
        html! {
            if !lines.is_empty() {
                <h3>{ title.to_string() }</h3>
                <ul>{ for lines.iter().map(|line| html! { <li>{ marked(line) }</li> }) }</ul>
            }
        }
    };
    html! {
        <div>
            if !system.defaults.is_empty() {
                <button aria-pressed={is_set.to_string()} onclick={change.reform(move |_| Change::Defaults(scope, Rc::clone(&taken)))}>
                    { if is_set { text!("systems.taken", name) } else { text!("systems.take", name) } }
                </button>
                if !is_set { { list(text!("systems.changes"), &design.changed_by(scope, system)) } }
            }
            <details>
                <summary>{ text!("systems.about", name) }</summary>
                { list(text!("systems.differs"), &system.differs) }
                { list(text!("systems.missing"), &system.missing) }
                { list(text!("systems.modelled"), &system.modelled) }
                { list(&text!("systems.sources", date = system.date), &system.sources) }
            </details>
        </div>
    }
}
