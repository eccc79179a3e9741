//! A design's tables in a lesson's figure, beside its requests: each one's statements, plan and figures in the run.
//!
//! The tables are a text field if the figure offers them as a switch. The plans follow every keystroke, and the run
//! restarts once typing pauses and the text is valid.

use super::PAUSE_MS;
use super::requests::{in_run, plan};
use crate::typed_text::KeepTyped;
use crate::view::View;
use faultline_board::tables::model::{Answer, DesignModel, RequestModel, StoreModel};
use faultline_board::tables::{StoreId, set_tables, tables_of};
use faultline_session::request_figures::RequestFigures;
use faultline_texts::text;
use gloo::timers::callback::Timeout;
use serde_json::Value;
use std::rc::Rc;
use web_sys::HtmlTextAreaElement;
use yew::prelude::*;

/// Longer tables begin folded if other designs stand beside them.
const OPEN_LINES_MAX: usize = 10;

#[derive(Properties, PartialEq, Clone)]
pub struct FigureTables {
    /// The running scenario.
    pub scenario: Rc<Value>,
    pub as_opened: Rc<Value>,
    pub cluster: usize,
    /// The keys of the stores whose tables the reader may edit.
    pub editable: Vec<String>,
    /// The run's latest report. `null` before the run begins.
    pub report: Rc<Value>,
    /// False while a prediction is open, because a plan would give the answer away.
    pub shows_plans: bool,
    /// Whether other designs stand beside this one.
    pub is_narrow: bool,
    /// Takes the changed scenario, as JSON.
    pub change: Callback<String>,
}

impl View for FigureTables {
    fn view(&self) -> Html {
        html! { <Listing ..self.clone() /> }
    }
}

enum Act {
    /// Replaces the tables of the store with this key.
    Type(String, String),
    Apply,
}

struct Listing {
    /// The running scenario with the reader's latest text.
    scenario: Rc<Value>,
    model: DesignModel,
    pause: Option<Timeout>,
}

impl Component for Listing {
    type Message = Act;
    type Properties = FigureTables;

    fn create(context: &Context<Self>) -> Listing {
        let FigureTables { scenario, cluster, .. } = context.props();
        Listing { scenario: scenario.clone(), model: DesignModel::of(scenario, *cluster), pause: None }
    }

    fn changed(&mut self, context: &Context<Self>, old: &FigureTables) -> bool {
        let props = context.props();
        if !Rc::ptr_eq(&props.scenario, &old.scenario) {
            // The reader may have typed on while the earlier text was applied.
            let mut scenario = (*props.scenario).clone();
            for store in self.model.stores.iter().filter(|store| props.editable.contains(&store.key)) {
                set_tables(
                    &mut scenario,
                    &StoreId { cluster: props.cluster, key: store.key.clone() },
                    &store.source.tables,
                );
            }
            self.plan(props, scenario);
        }
        true
    }

    fn update(&mut self, context: &Context<Self>, act: Act) -> bool {
        let (props, link) = (context.props(), context.link().clone());
        match act {
            Act::Type(key, text) => {
                let mut scenario = (*self.scenario).clone();
                set_tables(&mut scenario, &StoreId { cluster: props.cluster, key }, &text);
                self.plan(props, scenario);
                self.pause = Some(Timeout::new(PAUSE_MS, move || link.send_message(Act::Apply)));
            }
            Act::Apply => {
                let is_runnable = self.model.is_valid() && self.model.has_tables();
                if self.pause.take().is_some() && is_runnable && self.scenario != props.scenario {
                    props.change.emit(self.scenario.to_string());
                }
            }
        }
        true
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let props = context.props();
        let stores = self.model.stores.iter().enumerate();
        let stores = stores
            .filter(|(_, store)| !store.source.tables.is_empty() || props.editable.contains(&store.key));
        html! {
            <div class="live-tables">
                <div>{ for stores.map(|(part, store)| self.store(context, part, store)) }</div>
                <dl aria-label={text!("tables.requests")}>{ for self.model.requests.iter().map(|request| self.request(props, request)) }</dl>
            </div>
        }
    }
}

impl Listing {
    fn plan(&mut self, props: &FigureTables, scenario: Value) {
        self.model = DesignModel::of(&scenario, props.cluster);
        self.scenario = Rc::new(scenario);
    }

    fn store(&self, context: &Context<Self>, part: usize, store: &StoreModel) -> Html {
        let (props, link) = (context.props(), context.link());
        let title = text!("tables.of", part = store.title);
        if !props.editable.contains(&store.key) {
            return html! {
                <details open={!props.is_narrow || store.source.tables.lines().count() <= OPEN_LINES_MAX}><summary>{ title }</summary><pre lang="en" tabindex="0">{ store.source.tables.trim().to_string() }</pre></details>
            };
        }
        let error = self.model.tables.as_ref().err().filter(|(own, _)| *own == part);
        let (key, rows) =
            (store.key.clone(), (store.source.tables.lines().count() + 1).clamp(4, 24).to_string());
        let oninput = link.callback(move |event: InputEvent| {
            Act::Type(key.clone(), event.target_unchecked_into::<HtmlTextAreaElement>().value())
        });
        let original =
            tables_of(&props.as_opened, &StoreId { cluster: props.cluster, key: store.key.clone() });
        let (key, text) = (store.key.clone(), original.to_string());
        let reset = link.batch_callback(move |_| vec![Act::Type(key.clone(), text.clone()), Act::Apply]);
        html! {
            <>
                <label>
                    { text!("figure.edit-tables", part = store.title) }
                    <KeepTyped name={format!("tables of {}", store.key)} is_applied=true>
                        <textarea lang="en" spellcheck="false" autocapitalize="off" aria-invalid={error.map(|_| "true")}
                            {rows} value={store.source.tables.clone()} {oninput} onchange={link.callback(|_| Act::Apply)} />
                    </KeepTyped>
                </label>
                if let Some((_, error)) = error { <p class="refused" role="alert">{ error.to_string() }</p> }
                if store.source.tables != original { <button onclick={reset}>{ text!("figure.reset-tables") }</button> }
            </>
        }
    }

    fn request(&self, props: &FigureTables, request: &RequestModel) -> Html {
        let figures = &props.report["clusters"][props.cluster]["requests"][&request.name];
        let figures = RequestFigures::of_report(&request.name, figures);
        let figures = figures.filter(|_| self.scenario == props.scenario);
        html! {
            <div key={request.name.clone()}>
                <dt>{ request.name.clone() }</dt>
                <dd><code lang="en">{ request.text() }</code></dd>
                if let Answer::Refused(error) = &request.answer {
                    <dd class="refused" role="alert">{ error.message.clone() }</dd>
                } else if props.shows_plans {
                    <dd>{ plan(&self.model, request) }<span class="tables-figures">{ figures.as_ref().map(in_run) }</span></dd>
                }
            </div>
        }
    }
}
