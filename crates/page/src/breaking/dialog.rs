//! The fault search dialog: a form, then the result.

use super::answer::{answer, progress};
use super::fault_search::FaultSearch;
use super::form::{Change, Form};
use super::inquiry::Inquiry;
use super::{BreakPanel, fixes, using, weak_spots};
use crate::app::Message;
use crate::dialog::Dialog;
use crate::worker_pool::WorkerEvent;
use faultline_driver::protocol::ToWorker;
use faultline_harden::Step;
use faultline_jobs::JobSource;
use faultline_page_state::route::Route;
use faultline_scenario::{self as scenario, Scenario};
use faultline_texts::text;
use faultline_words::titles::Titles;
use std::cell::RefCell;
use web_sys::HtmlElement;
use yew::prelude::*;

/// Number of fault schedules that a search tries after the single faults, and for each press of its button.
pub const SCHEDULES: u32 = 100;

thread_local! {
    /// The last form and its results, kept so that reopening the dialog restores them.
    static KEPT: RefCell<Option<(Form, Option<Inquiry>)>> = const { RefCell::new(None) };
}

pub enum Act {
    Change(Change),
    Begin,
    Stop,
    GoOn,
    /// Lets the search with this index try more schedules.
    More(usize),
    FindSmallest,
    MakeItHold,
    /// Ticks or unticks a fix of the repair with this index.
    Tick(usize, faultline_harden::Change),
    Use(usize),
    Compare(usize),
    /// Returns from the result to the search form.
    AskAnother,
    WorkerEvent(WorkerEvent),
}

pub struct Breaking {
    /// The search form, or `None` if the run's scenario cannot be parsed.
    form: Option<Form>,
    inquiry: Option<Inquiry>,
    /// Whether the run behind the dialog is a copy that was opened from the inquiry.
    is_in_copy: bool,
    refusal: Option<String>,
    body: NodeRef,
}

impl Component for Breaking {
    type Message = Act;
    type Properties = BreakPanel;

    fn create(context: &Context<Self>) -> Breaking {
        let BreakPanel { running, layout, cluster, .. } = context.props();
        let mut dialog = Breaking {
            form: None,
            inquiry: None,
            is_in_copy: false,
            refusal: None,
            body: NodeRef::default(),
        };
        let scenario = match scenario::parse(&running.text) {
            Ok(scenario) => Scenario { seed: layout.seed, ..scenario },
            Err(error) => return Breaking { refusal: Some(error.to_string()), ..dialog },
        };
        let (kept, inquiry) = KEPT.take().unzip();
        let is_same = kept.as_ref().is_some_and(|form| form.scenario == scenario);
        dialog.inquiry = inquiry.flatten().filter(|inquiry| is_same || is_opened_from(inquiry, &scenario));
        dialog.is_in_copy = !is_same && dialog.inquiry.is_some();
        dialog.form = match kept {
            Some(form) if dialog.inquiry.is_some() => Some(form),
            kept => Some(Form::new(scenario, usize::from(*cluster), kept)),
        };
        dialog.mark_board(context.props());
        if context.props().fixes {
            context.link().send_message(if dialog.inquiry.is_some() { Act::GoOn } else { Act::Begin });
        }
        dialog
    }

    fn destroy(&mut self, _: &Context<Self>) {
        self.inquiry.iter_mut().for_each(Inquiry::stop);
        KEPT.set(self.form.take().map(|form| (form, self.inquiry.take())));
    }

    fn update(&mut self, context: &Context<Self>, act: Act) -> bool {
        let (props, heard) = (context.props(), context.link().callback(Act::WorkerEvent));
        let Some(form) = &mut self.form else { return false };
        let works =
            matches!(act, Act::Begin | Act::GoOn | Act::More(_) | Act::FindSmallest | Act::MakeItHold);
        let was_at_table = self.inquiry.as_ref().is_some_and(|inquiry| inquiry.step() == Step::Table);
        match (act, &mut self.inquiry) {
            (Act::Change(change), _) => {
                form.change(change);
                self.refusal = None;
            }
            (Act::Begin, _) => {
                let begun = form.request().and_then(|request| {
                    let titles = Titles::of(&props.layout, Some(request.cluster as u8));
                    Inquiry::new(request, titles)
                });
                (self.refusal, self.inquiry) = (begun.as_ref().err().cloned(), begun.ok());
            }
            (Act::AskAnother, _) => self.inquiry = None,
            (Act::Stop, Some(inquiry)) => inquiry.stop(),
            (Act::More(place), Some(inquiry)) => {
                inquiry
                    .searches
                    .get_mut(place)
                    .into_iter()
                    .for_each(|search| search.search.allow_more(SCHEDULES));
            }
            (Act::FindSmallest, Some(inquiry)) => inquiry.find_smallest(),
            (Act::MakeItHold, Some(inquiry)) => inquiry.make_it_hold(),
            (Act::Tick(repair, change), Some(inquiry)) => {
                if !inquiry.unticked.remove(&(repair, change.clone())) {
                    inquiry.unticked.insert((repair, change));
                }
            }
            (Act::Use(repair), Some(inquiry)) => using::apply(inquiry, repair, props),
            (Act::Compare(repair), Some(inquiry)) => using::compare(inquiry, repair, &props.send),
            (Act::WorkerEvent(event), Some(inquiry)) => inquiry.receive(event, &heard),
            (Act::GoOn, _) | (_, None) => {}
        }
        if let Some(inquiry) = self.inquiry.as_mut().filter(|_| works) {
            // Pause the run behind the dialog, to free a core.
            props.send.emit(Message::Send(ToWorker::Pause));
            inquiry.resume(&heard);
        }
        if was_at_table && self.inquiry.as_ref().is_some_and(|inquiry| inquiry.step() != Step::Table) {
            self.mark_board(props);
        }
        if let Some(inquiry) = self.inquiry.as_mut().filter(|inquiry| props.fixes && inquiry.can_fix()) {
            inquiry.make_it_hold();
            inquiry.resume(&heard);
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
            <Dialog title={if context.props().fixes { text!("harden.make-it-hold") } else { text!("break.title") }} class={classes!("breaking")} on_close={send.reform(|()| Message::ClosePopup)}>
                <div class="breaking-body" ref={self.body.clone()} tabindex="-1">
                    if matches!(crate::route::current(), Route::Traffic(_)) { <p class="hint">{ text!("break.recorded") }</p> }
                    if context.props().running.refusal.is_some() { <p class="refusal">{ text!("break.not-as-drawn") }</p> }
                    if let Some(inquiry) = &self.inquiry { { results(inquiry, self.is_in_copy, &act, send) } }
                    else if let Some(form) = &self.form { { form.view(&act) } }
                    if let Some(why) = &self.refusal { <p class="refusal" role="alert">{ why.clone() }</p> }
                </div>
            </Dialog>
        }
    }
}

impl Breaking {
    fn mark_board(&self, props: &BreakPanel) {
        if let Some(inquiry) = self.inquiry.as_ref().filter(|_| !self.is_in_copy) {
            let progress = inquiry.hardening.progress();
            let parts =
                progress.rows.iter().filter_map(|row| row.single_point_of_failure()).map(str::to_string);
            props.send.emit(Message::MarkWeakSpots(inquiry.request().cluster, parts.collect()));
        }
    }
}

/// Whether a scenario is a copy that was opened from an inquiry's results: one of its runs, or a comparison.
fn is_opened_from(inquiry: &Inquiry, scenario: &Scenario) -> bool {
    let request = inquiry.request();
    matches!(crate::route::current(), Route::Link(_))
        && (&scenario.name, &scenario.workload) == (&request.scenario.name, &request.scenario.workload)
        && scenario.clusters.first() == request.scenario.clusters.get(request.cluster)
}

fn results(inquiry: &Inquiry, is_in_copy: bool, act: &Callback<Act>, send: &Callback<Message>) -> Html {
    let (request, hardening) = (inquiry.request(), &inquiry.hardening);
    let promises = Vec::from_iter(
        request.promises.iter().map(|promise| text!("harden.sentence", clause = promise.describe())),
    );
    let search = |(place, search): (usize, &FaultSearch)| match &search.finding {
        Some(finding) => answer((place, search), finding, act, send),
        None => progress(search),
    };
    let (done, open) = hardening.runs();
    let doing = if inquiry.is_under_way() {
        hardening.progress().doing()
    } else {
        text!("break.stopped").to_string()
    };
    let can_fix = inquiry.can_fix();
    html! {
        <>
            <div class="asked">
                <p>
                    <b>{ faultline_texts::name(request.scenario.clusters[request.cluster].name()).to_string() }{ ": " }{ promises.join(" ") }</b>
                    { " " }{ request.faults.describe() }{ " " }{ hardening.progress().lengths.clone() }
                </p>
                <button onclick={act.reform(|_| Act::AskAnother)}>{ text!("break.ask-another") }</button>
            </div>
            if inquiry.has_work() || can_fix {
                <div class="doing">
                    if can_fix && !crate::route::current().is_graded() { <button class="primary" onclick={act.reform(|_| Act::MakeItHold)}>{ text!("harden.make-it-hold") }</button> }
                    if can_fix && inquiry.searches.is_empty() { <button onclick={act.reform(|_| Act::FindSmallest)}>{ text!("harden.find-smallest") }</button> }
                    if !hardening.is_over() {
                        <label class="progress">
                            if inquiry.step() == Step::Table { <progress max={(done + open).to_string()} value={done.to_string()} /> }
                            else if inquiry.is_under_way() { <progress /> }
                            { doing }{ " " }{ text!("harden.runs", count = done) }
                        </label>
                    }
                    if inquiry.is_under_way() { <button onclick={act.reform(|_| Act::Stop)}>{ text!("break.stop") }</button> }
                    else if inquiry.has_work() { <button onclick={act.reform(|_| Act::GoOn)}>{ text!("break.go-on") }</button> }
                </div>
            }
            if let Some(why) = inquiry.failure() { <p class="refusal" role="alert">{ why.clone() }</p> }
            if is_in_copy { <p class="hint">{ text!("break.opened") }</p> }
            { fixes::repairs(inquiry, !is_in_copy, act, send) }
            if inquiry.is_broken() {
                // The searches that held would contradict the one that did not, and all concern the design without fixes.
                { for inquiry.searches.iter().enumerate().filter(|(_, search)| can_fix && !search.has_held()).map(search) }
            }
            { weak_spots::weak_spots(&hardening.progress(), inquiry.is_broken() && !inquiry.has_weak_spots(), send) }
            if !inquiry.is_broken() { { for inquiry.searches.iter().enumerate().map(search) } }
        </>
    }
}
