//! The fault search dialog: a form, then the result.

use super::BreakPanel;
use super::answer::{answer, progress};
use super::fault_search::FaultSearch;
use super::form::{Change, Form};
use crate::app::Message;
use crate::board::Boards;
use crate::dialog::Dialog;
use crate::route::Route;
use crate::worker_pool::WorkerEvent;
use faultline_scenario::{self as scenario, Scenario};
use faultline_search::remedies::remedies;
use faultline_session::link::ShareLink;
use faultline_session::protocol::ToWorker;
use faultline_session::titles::Titles;
use faultline_texts::text;
use std::cell::RefCell;
use web_sys::HtmlElement;
use yew::prelude::*;

/// Number of random fault schedules tried per button press. The first press also tries each single fault.
pub const SCHEDULES: u32 = 100;

thread_local! {
    /// The last form and its search, kept so that reopening the dialog restores them.
    static KEPT: RefCell<Option<(Form, Option<FaultSearch>)>> = const { RefCell::new(None) };
}

pub enum Act {
    Change(Change),
    Begin,
    Stop,
    GoOn,
    More,
    Remedies,
    /// Applies the suggested fix with this index to the open design.
    Use(usize),
    /// Returns from the result to the search form.
    AskAnother,
    WorkerEvent(WorkerEvent),
}

pub struct Breaking {
    /// The search form, or `None` if the run's scenario cannot be parsed.
    form: Option<Form>,
    fault_search: Option<FaultSearch>,
    refusal: Option<String>,
    body: NodeRef,
}

impl Component for Breaking {
    type Message = Act;
    type Properties = BreakPanel;

    fn create(context: &Context<Self>) -> Breaking {
        let BreakPanel { running, layout, cluster, .. } = context.props();
        let mut dialog = Breaking { form: None, fault_search: None, refusal: None, body: NodeRef::default() };
        let scenario = match scenario::parse(&running.text) {
            Ok(scenario) => Scenario { seed: layout.seed, ..scenario },
            Err(error) => return Breaking { refusal: Some(error.to_string()), ..dialog },
        };
        let (kept, fault_search) = KEPT.take().unzip();
        let is_its_run = |fault_search: &FaultSearch| {
            let staged = &fault_search.search.stage().scenario;
            *staged == Scenario { faults: Vec::new(), question: staged.question.clone(), ..scenario.clone() }
        };
        let is_same = kept.as_ref().is_some_and(|form| form.scenario == scenario);
        dialog.fault_search =
            fault_search.flatten().filter(|fault_search| is_same || is_its_run(fault_search));
        dialog.form = match kept {
            Some(form) if dialog.fault_search.is_some() => Some(form),
            kept => Some(Form::new(scenario, usize::from(*cluster), kept)),
        };
        dialog
    }

    fn destroy(&mut self, _: &Context<Self>) {
        self.fault_search.iter_mut().for_each(FaultSearch::stop);
        KEPT.set(self.form.take().map(|form| (form, self.fault_search.take())));
    }

    fn update(&mut self, context: &Context<Self>, act: Act) -> bool {
        let Some(form) = &mut self.form else { return false };
        let works = matches!(act, Act::Begin | Act::GoOn | Act::More | Act::Remedies);
        match (act, &mut self.fault_search) {
            (Act::Change(change), _) => {
                form.change(change);
                self.refusal = None;
            }
            (Act::Begin, _) => match form.request(SCHEDULES).and_then(FaultSearch::new) {
                Ok(mut fault_search) => {
                    let layout = &context.props().layout;
                    let searched = layout
                        .clusters
                        .iter()
                        .position(|cluster| cluster.name == fault_search.search.stage().design.name);
                    fault_search.titles = Titles::with_added(layout, searched.unwrap_or(0) as u8);
                    self.fault_search = Some(fault_search);
                }
                Err(why) => self.refusal = Some(why),
            },
            (Act::AskAnother, _) => self.fault_search = None,
            (Act::Use(number), Some(fault_search)) => {
                apply(fault_search, number, context.props()).unwrap_or_default()
            }
            (Act::Stop, Some(fault_search)) => fault_search.stop(),
            (Act::More, Some(fault_search)) => fault_search.search.allow_more(SCHEDULES),
            (Act::Remedies, Some(fault_search)) => fault_search.ask_for_remedies(),
            (Act::WorkerEvent(heard), Some(fault_search)) => fault_search.receive(heard),
            (Act::GoOn, _) | (_, None) => {}
        }
        if let Some(fault_search) = self.fault_search.as_mut().filter(|_| works) {
            // Pause the run behind the dialog, to free a core.
            context.props().send.emit(Message::Send(ToWorker::Pause));
            fault_search.resume(&context.link().callback(Act::WorkerEvent));
        }
        true
    }

    fn rendered(&mut self, _: &Context<Self>, is_first: bool) {
        // The pressed button has often been removed, so restore the focus.
        let focused = web_sys::window().and_then(|window| window.document()?.active_element());
        let is_lost = focused.is_none_or(|focused| focused.tag_name() == "BODY");
        if let Some(body) = self.body.cast::<HtmlElement>().filter(|_| is_lost && !is_first) {
            let _ = body.focus();
        }
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let (act, send) = (context.link().callback(|act| act), &context.props().send);
        html! {
            <Dialog title={text!("break.title")} class={classes!("breaking")} on_close={send.reform(|()| Message::ClosePopup)}>
                <div class="breaking-body" ref={self.body.clone()} tabindex="-1">
                    if matches!(Route::current(), Route::Traffic(_)) { <p class="hint">{ text!("break.recorded") }</p> }
                    if context.props().running.refusal.is_some() { <p class="refusal">{ text!("break.not-as-drawn") }</p> }
                    if let Some(fault_search) = &self.fault_search { { search_view(fault_search, &act, send) } }
                    else if let Some(form) = &self.form { { form.view(&act) } }
                    if let Some(why) = &self.refusal { <p class="refusal" role="alert">{ why.clone() }</p> }
                </div>
            </Dialog>
        }
    }
}

fn apply(
    fault_search: &FaultSearch,
    number: usize,
    BreakPanel { running, send, .. }: &BreakPanel,
) -> Option<()> {
    let (stage, broken) = (fault_search.search.stage(), fault_search.finding.as_ref()?.broken.as_ref()?);
    let mut scenario = scenario::parse(&running.text).ok()?;
    let place = scenario.clusters.iter().position(|cluster| cluster.name() == stage.design.name)?;
    let are_beside = scenario.clusters.iter().all(|cluster| cluster.kind() == "design");
    let mut changed = match number.checked_sub(fault_search.remedies.len()) {
        None => remedies(stage, &broken.faults).swap_remove(number).scenario,
        Some(pair) => ShareLink::decode(fault_search.pairs.get(pair)?.address.as_ref()?).ok()?.scenario,
    };
    scenario.clusters[place] = changed.clusters.pop()?;
    scenario.workload.requests = changed.workload.requests;
    let proposed = Some(serde_json::to_string(&scenario).ok()?.into());
    send.emit(Message::ClosePopup);
    send.emit(Message::ShowBoards(Boards { proposed, are_beside, ..Boards::one(Some(place as u8), None) }));
    Some(())
}

fn search_view(fault_search: &FaultSearch, act: &Callback<Act>, send: &Callback<Message>) -> Html {
    let stage = fault_search.search.stage();
    html! {
        <>
            <div class="asked">
                <p><b>{ faultline_texts::name(&stage.design.name).to_string() }{ ": " }{ stage.promise.describe() }{ "." }</b>{ " " }{ stage.model.describe() }</p>
                <button onclick={act.reform(|_| Act::AskAnother)}>{ text!("break.ask-another") }</button>
            </div>
            if let Some(finding) = &fault_search.finding { { answer(fault_search, finding, act, send) } } else { { progress(fault_search) } }
            if let Some(why) = &fault_search.failure { <p class="refusal" role="alert">{ why.clone() }</p> }
            if fault_search.has_work() {
                <div class="form-foot">
                    if fault_search.is_under_way() { <button onclick={act.reform(|_| Act::Stop)}>{ text!("break.stop") }</button> }
                    else { <button class="primary" onclick={act.reform(|_| Act::GoOn)}>{ text!("break.go-on") }</button> }
                </div>
            }
        </>
    }
}
