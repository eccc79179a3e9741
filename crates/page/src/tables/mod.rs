//! *Tables*: a store's tables as text or as a form, and what each named request costs in each design.
//!
//! The dialog edits its own copy of the scenario, and plans it as it is typed. It hands that copy to the board
//! when typing pauses and the text is valid, or when a field loses the focus. [`store`] is its left side, with the
//! [`form`]; [`requests`] compares the designs, and [`request`] shows the chosen one. [`in_figure`] is the short
//! form for lessons and walkthroughs. Its [`wide`] view takes the place of both sides.

mod form;
mod in_figure;
mod request;
mod requests;
mod store;
mod wide;

use crate::app::Message;
use crate::campaign::offered::is_level;
use crate::dialog::Dialog;
use crate::typed_text::KeepTyped;
use crate::view::View;
use faultline_board::tables::form::{TableEdit, edited, with_new_table};
use faultline_board::tables::model::RequestModel;
use faultline_board::tables::model::{DesignModel, StoreModel};
use faultline_board::tables::{self, StoreId};
use faultline_driver::protocol::ToWorker;
use faultline_query::cures::Cure;
use faultline_session::request_figures::DesignRequests;
use faultline_texts::text;
use gloo::timers::callback::{Interval, Timeout};
use serde_json::Value;
use std::rc::Rc;
use yew::prelude::*;

pub use in_figure::FigureTables;

/// How long typing has to pause until the run restarts with the new text, in ms.
const PAUSE_MS: u32 = 900;
/// How long typing in the tables has to pause until their rows are generated again, in ms.
const PLAN_MS: u32 = 250;
/// How often the figures of the run are fetched, in ms.
const REFRESH_MS: u32 = 500;

#[derive(Properties, PartialEq, Clone)]
pub struct TablesDialog {
    /// The scenario as the board has it.
    pub scenario: Rc<Value>,
    /// The store that is shown first.
    pub store: StoreId,
    /// The figures and the monthly cost of each design. Empty while the run is not that of `scenario`.
    pub figures: Vec<(DesignRequests, f64)>,
    pub hues: Rc<Vec<u8>>,
    /// Why the scenario does not run.
    pub problem: Option<String>,
    /// Whether requests may be added and removed. In challenges and interviews they are given.
    pub owns_requests: bool,
    /// Takes the changed scenario, with the index of the design that was edited.
    pub change: Callback<(usize, Value)>,
    pub close: Callback<()>,
    pub send: Callback<Message>,
}

impl View for TablesDialog {
    fn view(&self) -> Html {
        html! { <Tables ..self.clone() /> }
    }
}

enum Act {
    ShowStore(StoreId),
    ShowForm(bool),
    ShowWide(bool),
    /// Takes the scenario as the wide view has edited it.
    Replace(Value),
    /// Shows a request as the design with this index answers it.
    Choose(usize, String),
    TypeTables(String),
    TypeStatements(String),
    TypeRules(String),
    /// Gives the other designs the chosen request's statements.
    ShareStatements,
    SetShards(String),
    SetEngine {
        is_postgresql: bool,
    },
    UseExample,
    AddTable,
    EditTable(usize, TableEdit),
    AddRequest,
    RenameRequest(String),
    SetShare(String),
    RemoveRequest,
    /// Adds a design with the chosen request's cure of this index.
    Cure(usize),
    /// Plans the tables that were typed.
    Plan,
    /// Hands the edits to the board.
    Apply,
    Close,
}

struct Tables {
    act: Callback<Act>,
    scenario: Rc<Value>,
    /// The model of each design, with the parts of the scenario from which it was made.
    models: Vec<([Value; 3], Rc<DesignModel>)>,
    store: StoreId,
    chosen: Option<String>,
    /// The request that was added last, with the design in which it was added. All designs get its statements.
    added: Option<(usize, String)>,
    shows_form: bool,
    /// Whether the wide view is shown. `None` until it has been opened.
    shows_wide: Option<bool>,
    /// Whether the board lacks some edits.
    is_edited: bool,
    /// What the last action has added by itself, or with `true` why it was refused.
    notice: Option<(String, bool)>,
    pause: Option<Timeout>,
    _refresh: Interval,
}

impl Component for Tables {
    type Message = Act;
    type Properties = TablesDialog;

    fn create(context: &Context<Self>) -> Tables {
        let (props, link) = (context.props(), context.link().clone());
        let send = props.send.clone();
        let refresh = move || {
            let designs = link.get_component().map_or(0, |tables| tables.models.len());
            (0..designs)
                .for_each(|cluster| send.emit(Message::Query(ToWorker::NamedRequests(cluster as u8))));
        };
        let mut tables = Tables {
            act: context.link().callback(|act| act),
            scenario: props.scenario.clone(),
            models: Vec::new(),
            store: props.store.clone(),
            chosen: None,
            added: None,
            shows_form: false,
            shows_wide: None,
            is_edited: false,
            notice: None,
            pause: None,
            _refresh: Interval::new(REFRESH_MS, refresh),
        };
        tables.plan();
        tables
    }

    fn changed(&mut self, context: &Context<Self>, old: &TablesDialog) -> bool {
        if !self.is_edited && !Rc::ptr_eq(&context.props().scenario, &old.scenario) {
            self.scenario = context.props().scenario.clone();
            self.plan();
        }
        true
    }

    fn update(&mut self, context: &Context<Self>, act: Act) -> bool {
        let props = context.props();
        let is_typed = matches!(act, Act::Plan | Act::TypeStatements(_) | Act::TypeRules(_));
        let (plans_later, is_closing) = (matches!(act, Act::TypeTables(_)), matches!(act, Act::Close));
        if !matches!(act, Act::Apply) {
            self.notice = None;
        }
        if !plans_later {
            self.plan();
        }
        let mut scenario = (*self.scenario).clone();
        match self.perform(act, &mut scenario, props.owns_requests) {
            Ok(()) if scenario != *self.scenario => {
                (self.scenario, self.is_edited) = (Rc::new(scenario), true)
            }
            Ok(()) => {}
            Err(why) => self.notice = Some((why, true)),
        }
        if plans_later {
            let act = self.act.clone();
            self.pause = Some(Timeout::new(PLAN_MS, move || act.emit(Act::Plan)));
            return true;
        }
        self.plan();
        self.pause = None;
        if !is_typed {
            self.apply(props);
        } else if self.model().is_valid() && self.model().rule_error(&tables::rules(&self.scenario)).is_none()
        {
            let act = self.act.clone();
            self.pause = Some(Timeout::new(PAUSE_MS, move || act.emit(Act::Apply)));
        }
        if is_closing {
            props.close.emit(());
        }
        true
    }

    fn rendered(&mut self, _: &Context<Self>, _: bool) {
        // Below a long list of requests, the error in a statement would be out of sight.
        let Some(document) = web_sys::window().and_then(|window| window.document()) else { return };
        if document.active_element().is_some_and(|field| field.id() == "tables-statements")
            && let Ok(Some(error)) = document.query_selector(".tables-request .refused:not([data-shown])")
        {
            let options = web_sys::ScrollIntoViewOptions::new();
            options.set_block(web_sys::ScrollLogicalPosition::Nearest);
            error.scroll_into_view_with_scroll_into_view_options(&options);
            let _ = error.set_attribute("data-shown", "");
        }
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let props = context.props();
        let problem = props
            .problem
            .as_ref()
            .filter(|_| !self.is_edited && self.models.iter().all(|(_, model)| model.is_valid()));
        let notice = html! {
            if let Some((words, is_refusal)) = self.notice.clone().or(problem.map(|problem| (problem.clone(), true))) {
                <p class={classes!("tables-notice", is_refusal.then_some("refused"))} role={if is_refusal { "alert" } else { "status" }}>{ words }</p>
            }
        };
        html! {
            <Dialog title={text!("tables.title")} class="tables" on_close={self.act.reform(|()| Act::Close)}>
                if !self.is_wide() {
                    { self.store_side(props) }
                    <div class="tables-requests">
                        { notice.clone() }
                        { self.comparison(props) }
                        { self.chosen_request(props) }
                    </div>
                }
                { self.wide_view(props, notice) }
            </Dialog>
        }
    }
}

impl Tables {
    fn model(&self) -> &DesignModel {
        &self.models[self.store.cluster].1
    }

    /// Returns the store that is shown, with its index in the model. `None` if the design has no database or ring.
    fn shown_store(&self) -> Option<(usize, &StoreModel)> {
        self.model().stores.iter().enumerate().find(|(_, store)| store.key == self.store.key)
    }

    /// Plans the designs that have changed, and keeps the selection within what exists.
    fn plan(&mut self) {
        let (scenario, old) = (&*self.scenario, std::mem::take(&mut self.models));
        for cluster in 0..scenario["clusters"].as_array().map_or(0, Vec::len).max(1) {
            // Whether tables keep rows depends on all designs, and on the rules.
            let inputs = [&scenario["clusters"], &scenario["workload"]["requests"], &scenario["checks"]]
                .map(Value::clone);
            let known = old.get(cluster).filter(|(own, _)| *own == inputs).map(|(_, model)| model.clone());
            self.models.push((inputs, known.unwrap_or_else(|| Rc::new(DesignModel::of(scenario, cluster)))));
        }
        self.store.cluster = self.store.cluster.min(self.models.len() - 1);
        let model = self.models[self.store.cluster].1.clone();
        if self.shown_store().is_none() {
            let first = model.stores.iter().min_by_key(|store| store.source.tables.is_empty());
            self.store.key = first.map(|store| store.key.clone()).unwrap_or_default();
        }
        if self.chosen.as_ref().is_none_or(|name| model.request(name).is_none()) {
            let is_cheap = |request: &&_| model.summary(request).is_none_or(|summary| !summary.is_costly);
            self.chosen = model.requests.iter().min_by_key(is_cheap).map(|request| request.name.clone());
        }
    }

    fn apply(&mut self, props: &TablesDialog) {
        if !std::mem::take(&mut self.is_edited) {
            return;
        }
        let mut scenario = (*self.scenario).clone();
        let added = Vec::from_iter(
            (0..self.models.len()).flat_map(|cluster| tables::add_missing_parts(&mut scenario, cluster)),
        );
        if !added.is_empty() {
            self.notice = Some((added.join(" "), false));
        }
        props.change.emit((self.store.cluster, scenario));
    }

    fn perform(&mut self, act: Act, scenario: &mut Value, owns_requests: bool) -> Result<(), String> {
        let (model, name) =
            (self.models[self.store.cluster].1.clone(), self.chosen.clone().unwrap_or_default());
        match act {
            Act::ShowStore(store) => (self.store, self.shows_wide) = (store, None),
            Act::ShowForm(shows_form) => self.shows_form = shows_form,
            Act::ShowWide(shows_wide) => self.shows_wide = Some(shows_wide),
            Act::Replace(edited) => {
                DesignModel::of(&edited, self.store.cluster).tables.map_err(|(_, error)| error.message)?;
                *scenario = edited;
            }
            Act::Choose(cluster, name) => (self.store.cluster, self.chosen) = (cluster, Some(name)),
            Act::TypeTables(text) => tables::set_tables(scenario, &self.store, &text),
            Act::TypeStatements(text) => {
                tables::set_statements(
                    scenario,
                    &self.store,
                    (&name, std::slice::from_ref(&text)),
                    owns_requests,
                );
                if owns_requests {
                    tables::match_plain_step(scenario, &name, &text);
                }
                let texts = [text];
                self.added.take_if(|(cluster, own)| *own == name && *cluster != self.store.cluster);
                if self.added.as_ref().is_some_and(|(_, own)| *own == name)
                    && self.models.iter().all(|(_, own)| own.can_plan(&texts))
                {
                    tables::share_statements(scenario, &name, &texts);
                }
            }
            Act::TypeRules(text) => tables::set_rules(scenario, &text),
            Act::ShareStatements => {
                if let Some(request) = model.request(&name) {
                    tables::share_statements(scenario, &name, &request.texts);
                }
            }
            Act::SetShards(typed) => tables::set_shards(scenario, &self.store, &typed)?,
            Act::SetEngine { is_postgresql } => tables::set_engine(scenario, &self.store, is_postgresql),
            Act::UseExample => {
                let example = self.shown_store().map_or("", |(_, store)| store::example(store.source.store));
                tables::set_tables(scenario, &self.store, example);
            }
            Act::AddTable => {
                if let Some((schema, (_, store))) = model.schema_for_form().zip(self.shown_store()) {
                    tables::set_tables(scenario, &self.store, &with_new_table(schema, &store.source));
                }
            }
            Act::EditTable(table, edit) => {
                let Some(schema) = model.schema_for_form() else { return Ok(()) };
                tables::set_tables(scenario, &self.store, &edited(schema, table, edit)?);
                DesignModel::of(scenario, self.store.cluster).tables.map_err(|(_, error)| error.message)?;
            }
            Act::AddRequest => {
                self.chosen = Some(
                    tables::add_request(scenario, &self.store).ok_or(text!("tables.request-needs-table"))?,
                );
                self.added = self.chosen.clone().map(|name| (self.store.cluster, name));
            }
            Act::RenameRequest(typed) => {
                let new = tables::rename_request(scenario, &name, &typed)?;
                self.added
                    .iter_mut()
                    .filter(|(_, own)| *own == name)
                    .for_each(|(_, own)| own.clone_from(&new));
                self.chosen = Some(new);
            }
            Act::SetShare(typed) => tables::set_share(scenario, &name, &typed)?,
            Act::RemoveRequest => tables::remove_request(scenario, &name),
            Act::Cure(index) => {
                let all = model.request(&name).map(|request| cures(&model, request)).unwrap_or_default();
                let Some(cure) = all.get(index) else { return Ok(()) };
                self.added = None;
                if is_compared(&model) {
                    self.store = tables::add_cured_design(scenario, self.store.cluster, &name, cure)?;
                } else {
                    self.store.key.clone_from(&model.stores[cure.part].key);
                    tables::apply_cure(scenario, &self.store, &name, cure);
                }
            }
            Act::Plan | Act::Apply | Act::Close => {}
        }
        Ok(())
    }

    /// Renders a field for SQL, which is planned as it is typed.
    fn sql_field(
        &self,
        (id, label): (&'static str, String),
        text: String,
        is_wrong: bool,
        act: fn(String) -> Act,
    ) -> Html {
        let rows = text.lines().count().clamp(2, 30).to_string();
        let oninput = self.act.reform(move |event: InputEvent| {
            act(event.target_unchecked_into::<web_sys::HtmlTextAreaElement>().value())
        });
        html! {
            <KeepTyped name={id} is_applied=true>
                <textarea {id} lang="en" spellcheck="false" autocapitalize="off" aria-label={label} aria-invalid={is_wrong.then_some("true")}
                    {rows} value={text} {oninput} onchange={self.act.reform(|_| Act::Apply)} />
            </KeepTyped>
        }
    }
}

/// Returns whether a cure becomes a further design. One that cannot run is nothing to compare with, and a level judges only
/// the player's own.
fn is_compared(model: &DesignModel) -> bool {
    model.is_valid() && !is_level()
}

/// Returns a request's cures. A level allows none that changes its statements.
fn cures(model: &DesignModel, request: &RequestModel) -> Vec<Cure> {
    model.cures(request).into_iter().filter(|cure| cure.statements.is_none() || !is_level()).collect()
}
