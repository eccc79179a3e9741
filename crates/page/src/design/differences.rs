//! A table of the parts, wires and settings in which two drawn designs differ.

use super::{Scope, Switch, read_switches};
use crate::view::View;
use faultline_texts::text;
use serde_json::Value;
use std::rc::Rc;
use yew::prelude::*;

/// Properties of the comparison table: two scenarios with one drawn design each, and their column headings.
#[derive(Clone, PartialEq, Properties)]
pub struct Differences {
    pub scenarios: [(&'static str, Rc<Value>); 2],
    /// The rows of parts and wires: a label, and what each design has.
    pub drawn: Vec<[String; 3]>,
    /// The settings to list: the part's key in each design, the path, and the requirement that it matters to.
    pub settings: Vec<[String; 4]>,
}

impl View for Differences {
    fn view(&self) -> Html {
        html! { <Table ..self.clone() /> }
    }
}

/// The comparison table component. Holds the list of settings once it has loaded.
struct Table(Option<Result<Rc<Vec<Value>>, String>>);

impl Component for Table {
    type Message = Result<Rc<Vec<Value>>, String>;
    type Properties = Differences;

    fn create(context: &Context<Self>) -> Table {
        context.link().send_future(read_switches());
        Table(None)
    }

    fn update(&mut self, _: &Context<Self>, switches: Self::Message) -> bool {
        self.0 = Some(switches);
        true
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let Differences { scenarios: [(first_title, first), (second_title, second)], drawn, settings } =
            context.props();
        let mut rows = match &self.0 {
            None => return Html::default(),
            Some(Err(why)) => return html! { <p role="alert">{ why.clone() }</p> },
            Some(Ok(switches)) => Vec::from_iter(
                drawn
                    .iter()
                    .cloned()
                    .chain(settings.iter().filter_map(|one| setting(switches, one, [first, second]))),
            ),
        };
        rows.dedup();
        if rows.is_empty() {
            return html! { <p>{ text!("design.differences.none") }</p> };
        }
        let row = |[what, first, second]: [String; 3]| html! { <tr><th scope="row">{ what }</th><td>{ first }</td><td>{ second }</td></tr> };
        html! {
            <div class="box differences">
                <table>
                    <thead><tr><th scope="col">{ text!("design.differences") }</th><th scope="col">{ *first_title }</th><th scope="col">{ *second_title }</th></tr></thead>
                    <tbody>{ for rows.into_iter().map(row) }</tbody>
                </table>
            </div>
        }
    }
}

/// Returns a setting's label and its two values, as the most specific control for it displays them. `None` if no
/// control that both parts show displays a difference.
fn setting(
    switches: &[Value],
    [first, second, path, requirement]: &[String; 4],
    scenarios: [&Value; 2],
) -> Option<[String; 3]> {
    let scope = |key: &String, scenario| {
        Scope::all(scenario).into_iter().find(|scope| scope.part.as_ref() == Some(key))
    };
    let scopes = [scope(first, scenarios[0])?, scope(second, scenarios[1])?];
    let row = |entry: &Value| {
        let [first, second] = [0, 1].map(|side| {
            let (scope, scenario) = (&scopes[side], scenarios[side]);
            let switch = Switch { entry, scope, place: (0, 0) };
            let own = scope.path_of(switch.text("path")).filter(|_| switch.text("cluster") == scope.kind)?;
            let has_it = path.strip_prefix(own).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'));
            (has_it && switch.is_shown(scenario)).then(|| switch.words(switch.value(scenario)))
        });
        let (first, second) = first.zip(second).filter(|(first, second)| first != second)?;
        let label = text!(
            "design.differences.setting",
            part = scopes[0].name,
            setting = entry["label"].as_str()?,
            requirement
        );
        Some([label, first, second])
    };
    switches.iter().rev().find_map(row)
}
