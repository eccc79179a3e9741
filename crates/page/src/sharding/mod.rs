//! The wide view of *Tables*: a [`diagram`] of a store's tables, and the [`advice`] on how to shard them.
//!
//! A worker of its own plans and runs the models, and sends the advice again after each run.

mod advice;
mod diagram;

use crate::app::Message;
use crate::typed_text::{self, KeepTyped};
use crate::view::View;
use crate::worker_task::WorkerTask;
use diagram::TableDiagram;
use faultline_board::tables::model::DesignModel;
use faultline_board::tables::{self, StoreId};
use faultline_driver::protocol::FromWorker;
use faultline_driver::question::Question;
use faultline_file_kind::{Content, content};
use faultline_sharding::{Advice, Choice, DEFAULT_SHARDS, Problem, logged, markup};
use faultline_tables::schema::Store;
use faultline_texts::text;
use serde_json::Value;
use std::rc::Rc;
use web_sys::{HtmlInputElement, HtmlTextAreaElement};
use yew::prelude::*;

/// A longer log is not shown in the text field, which would take seconds to lay it out.
const SHOWN_BYTES_MAX: usize = 200_000;
const QUERIES_FIELD: &str = "sharding-queries";

/// A design's model, compared by identity.
#[derive(Clone)]
pub struct Model(pub Rc<DesignModel>);

impl PartialEq for Model {
    fn eq(&self, other: &Model) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}

#[derive(Properties, PartialEq, Clone)]
pub struct ShardingPanel {
    pub scenario: Rc<Value>,
    pub store: StoreId,
    pub model: Model,
    /// The store's index in the model.
    pub part: usize,
    /// Whether advice may be asked for. In challenges and interviews, the keys are the task.
    pub gives_advice: bool,
    /// The text field with the tables, and what the dialog has to say about them.
    pub sql: Html,
    pub notice: Html,
    pub change: Callback<Value>,
    pub back: Callback<()>,
    pub close: Callback<()>,
    pub send: Callback<Message>,
}

impl View for ShardingPanel {
    fn view(&self) -> Html {
        html! { <Sharding ..self.clone() /> }
    }
}

#[derive(Clone, Copy, PartialEq)]
enum Tab {
    Diagram,
    Sql,
    Queries,
}

enum Act {
    Show(Tab),
    TypeQueries(String),
    /// The name and the bytes of a file with queries.
    Opened(Result<(String, Vec<u8>), String>),
    SetShards(String),
    Advise,
    Heard(Result<FromWorker, String>),
    Choose(Choice),
    Use,
    Compare,
    SaveReport,
}

struct Sharding {
    act: Callback<Act>,
    tab: Tab,
    /// The queries that the user has given, in place of the scenario's requests, and the name of their file.
    queries: Option<String>,
    file: Option<String>,
    shards: u32,
    /// The last problem that was posed, with its advice so far.
    posed: Option<Problem>,
    advice: Option<Rc<Advice>>,
    choice: Choice,
    worker: WorkerTask,
    /// What the last action has done, or with `true` why it was refused.
    notice: Option<(String, bool)>,
}

impl Component for Sharding {
    type Message = Act;
    type Properties = ShardingPanel;

    fn create(context: &Context<Self>) -> Sharding {
        let props = context.props();
        let shards = props.model.0.stores[props.part].source.shards.len() as u32;
        let sharding = Sharding {
            act: context.link().callback(|act| act),
            tab: if props.model.0.has_tables() { Tab::Diagram } else { Tab::Sql },
            queries: None,
            file: None,
            shards: if shards > 1 { shards } else { DEFAULT_SHARDS },
            posed: None,
            advice: None,
            choice: Choice::Candidate(0),
            worker: WorkerTask::default(),
            notice: None,
        };
        if props.has_advice() && !sharding.problem(props).queries.is_empty() {
            context.link().send_message(Act::Advise);
        }
        sharding
    }

    fn update(&mut self, context: &Context<Self>, act: Act) -> bool {
        if !matches!(act, Act::Heard(_) | Act::Show(_)) {
            self.notice = None;
        }
        if let Err(why) = self.perform(act, context.props()) {
            self.notice = Some((why, true));
        }
        true
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let props = context.props();
        let tab = |tab: Tab, title: String| {
            html! { <button aria-pressed={(self.tab == tab).to_string()} onclick={self.act.reform(move |_| Act::Show(tab))}>{ title }</button> }
        };
        let count = self
            .advice
            .as_ref()
            .filter(|_| !self.is_outdated(props))
            .map(|own| format!(" ({})", own.queries.len()));
        let (store, scenario, change) = (props.store.clone(), props.scenario.clone(), props.change.clone());
        let set_tables = Callback::from(move |text: String| {
            let mut scenario = (*scenario).clone();
            tables::set_tables(&mut scenario, &store, &text);
            change.emit(scenario);
        });
        html! {
            <div class="sharding">
                <div class="tables-line">
                    <span class="tables-modes">
                        { tab(Tab::Diagram, text!("diagram.title").to_string()) }
                        { tab(Tab::Sql, if props.is_ring() { "CQL" } else { "SQL" }.to_string()) }
                        if props.has_advice() { { tab(Tab::Queries, text!("shard.page.queries").to_string() + &count.unwrap_or_default()) } }
                    </span>
                    <button class="sharding-back" onclick={props.back.reform(|_| ())}>{ text!("shard.page.back") }</button>
                </div>
                <div class={classes!("sharding-input", props.has_advice().then_some("short"))}>
                    { match self.tab {
                        Tab::Diagram => html! { <TableDiagram model={props.model.clone()} part={props.part} {set_tables} /> },
                        Tab::Sql => props.sql.clone(),
                        Tab::Queries => self.queries_field(props),
                    } }
                </div>
                <>{ props.notice.clone() }</>
                if props.has_advice() { { self.advice_section(props) } }
            </div>
        }
    }
}

impl ShardingPanel {
    fn is_ring(&self) -> bool {
        self.model.0.stores[self.part].source.store == Store::Ring
    }

    fn has_advice(&self) -> bool {
        self.gives_advice && !self.is_ring()
    }

    /// Returns the design's requests as a log.
    fn log(&self) -> String {
        let (model, requests) = (&self.model.0, &self.scenario["workload"]["requests"]);
        let entries = model.requests.iter().filter(|own| !own.texts.is_empty()).map(|own| {
            let share = requests[&own.name]["share"].as_f64().unwrap_or(1.0);
            (own.name.as_str(), share, &own.texts[..])
        });
        logged(&Vec::from_iter(entries), model.stores[self.part].source.syntax)
    }

    /// Leaves the dialog for a scenario of its own.
    fn open(&self, scenario: &Value, arrival_notice: String) -> Result<(), String> {
        let hash = faultline_scenario::parse(&scenario.to_string())
            .map_err(|error| error.to_string())
            .and_then(|own| crate::opening::address_of(own).map_err(|error| error.to_string()))?;
        self.close.emit(());
        self.send.emit(Message::GoTo { hash, arrival_notice });
        Ok(())
    }
}

impl Sharding {
    fn problem(&self, props: &ShardingPanel) -> Problem {
        Problem {
            tables: tables::tables_of(&props.scenario, &props.store).to_string(),
            queries: self.queries.clone().unwrap_or_else(|| props.log()),
            shards: self.shards,
            rate_per_s: None,
        }
    }

    fn is_outdated(&self, props: &ShardingPanel) -> bool {
        let (Some(posed), Some(advice)) = (&self.posed, &self.advice) else { return true };
        let tables = tables::tables_of(&props.scenario, &props.store);
        let has_queries = match &self.queries {
            Some(queries) => *queries == posed.queries,
            None => props.log() == posed.queries,
        };
        let is_applied = || {
            (0..advice.candidates.len())
                .any(|place| advice.tables(&posed.tables, Choice::Candidate(place)) == tables)
        };
        !has_queries || posed.shards != self.shards || tables != posed.tables && !is_applied()
    }

    /// Returns whether the chosen design gets a scenario of its own. Other designs could not answer new queries.
    fn opens_scenario(&self, props: &ShardingPanel) -> bool {
        let is_alone = props.scenario["clusters"].as_array().is_some_and(|all| all.len() == 1);
        self.choice == Choice::Ring || self.queries.is_some() && !is_alone
    }

    fn perform(&mut self, act: Act, props: &ShardingPanel) -> Result<(), String> {
        let known = self.posed.as_ref().zip(self.advice.as_deref());
        match (act, known) {
            (Act::Show(tab), _) => self.tab = tab,
            (Act::TypeQueries(text), _) => (self.queries, self.file) = (Some(text), None),
            (Act::Opened(file), _) => {
                let (name, bytes) = file?;
                let Content::Text { text, .. } = content(&bytes) else {
                    return Err(text!("shard.page.not-text").to_string());
                };
                (self.file, self.queries) = ((text.len() > SHOWN_BYTES_MAX).then_some(name), Some(text));
                typed_text::forget(QUERIES_FIELD);
                self.advise(props)?;
            }
            (Act::SetShards(typed), _) => {
                let count =
                    typed.trim().parse().ok().filter(|count| faultline_sharding::SHARDS.contains(count));
                self.shards = count.ok_or_else(|| faultline_sharding::Error::Shards.to_string())?;
            }
            (Act::Advise, _) => self.advise(props)?,
            (Act::Heard(reply), _) => self.hear(reply).inspect_err(|_| self.worker.end())?,
            (Act::Choose(choice), _) => self.choice = choice,
            (Act::Use, Some((posed, advice))) => {
                if self.opens_scenario(props) {
                    return props.open(&advice.scenario(&posed.tables, &[self.choice]), String::new());
                }
                props.change.emit(self.with_model(props, posed, advice)?);
                (self.tab, self.notice) = (Tab::Diagram, Some((text!("shard.page.used").to_string(), false)));
            }
            (Act::Compare, Some((posed, advice))) => {
                let scenario = advice.scenario(&posed.tables, &advice.comparable());
                props.open(&scenario, advice.why_no_ring().unwrap_or_default())?
            }
            (Act::SaveReport, Some((_, advice))) => {
                _ = crate::download::download("shard-keys.html", &markup::report(advice))
            }
            (Act::Use | Act::Compare | Act::SaveReport, None) => {}
        }
        Ok(())
    }

    /// Returns the scenario with the chosen model, and with the user's queries as its requests.
    fn with_model(&self, props: &ShardingPanel, posed: &Problem, advice: &Advice) -> Result<Value, String> {
        let (mut scenario, store) = ((*props.scenario).clone(), &props.store);
        tables::set_tables(&mut scenario, store, &advice.tables(&posed.tables, self.choice));
        tables::set_shards(&mut scenario, store, &advice.shards.to_string())?;
        if self.queries.is_some() {
            tables::set_engine(&mut scenario, store, advice.engine == "postgresql");
            tables::replace_requests(&mut scenario, advice.requests(&[self.choice]));
        }
        Ok(scenario)
    }

    fn advise(&mut self, props: &ShardingPanel) -> Result<(), String> {
        let problem = self.problem(props);
        let question = Question::Shard(serde_json::to_string(&problem).expect("a problem is JSON"));
        (self.posed, self.advice, self.choice) = (Some(problem), None, Choice::Candidate(0));
        self.worker.begin(
            &question,
            self.act.reform(|reply| Act::Heard(Ok(reply))),
            self.act.reform(|why| Act::Heard(Err(why))),
        )
    }

    fn hear(&mut self, reply: Result<FromWorker, String>) -> Result<(), String> {
        match reply? {
            FromWorker::Told(json) => {
                let advice: Advice = serde_json::from_slice(&json).map_err(|error| error.to_string())?;
                if advice.next_run().is_none() {
                    self.worker.end();
                }
                self.advice = Some(Rc::new(advice));
            }
            FromWorker::Refused(why) => return Err(why),
            _ => {}
        }
        Ok(())
    }

    fn queries_field(&self, props: &ShardingPanel) -> Html {
        let oninput = self.act.reform(|event: InputEvent| {
            Act::TypeQueries(event.target_unchecked_into::<HtmlTextAreaElement>().value())
        });
        let act = self.act.clone();
        let open = move |event: Event| {
            let (input, act) = (event.target_unchecked_into::<HtmlInputElement>(), act.clone());
            let Some(file) = input.files().and_then(|files| files.get(0)) else { return };
            input.set_value("");
            yew::platform::spawn_local(async move {
                act.emit(Act::Opened(crate::opening::read(&file).await.map(|bytes| (file.name(), bytes))));
            });
        };
        let value = if self.file.is_some() { String::new() } else { self.problem(props).queries };
        let placeholder = self.file.as_ref().map(|name| text!("shard.page.queries-file", name));
        html! {
            <>
                <KeepTyped name={QUERIES_FIELD}>
                    <textarea id={QUERIES_FIELD} lang="en" spellcheck="false" autocapitalize="off" aria-label={text!("shard.page.queries")}
                        {placeholder} {value} {oninput} />
                </KeepTyped>
                <div class="tables-line">
                    <label class="button sharding-file">{ text!("shard.page.open-file") }<input type="file" onchange={open} /></label>
                    <p class="hint">{ text!("shard.page.queries-about") }</p>
                </div>
            </>
        }
    }
}
