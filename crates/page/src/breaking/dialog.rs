//! The dialog: a question, then its answer.

use super::BreakPanel;
use super::answer::{answer, progress};
use super::form::{Change, Form};
use super::hunt::Hunt;
use crate::app::Message;
use crate::board::Boards;
use crate::dialog::Dialog;
use crate::route::Route;
use crate::worker_pool::Heard;
use faultline_scenario::{self as scenario, Scenario};
use faultline_search::remedies::remedies;
use faultline_session::link::ShareLink;
use faultline_session::protocol::ToWorker;
use faultline_session::titles::Titles;
use faultline_texts::text;
use std::cell::RefCell;
use web_sys::HtmlElement;
use yew::prelude::*;

/// Guesses of one press. The first press also runs the pass over single faults.
pub const SCHEDULES: u32 = 100;

thread_local! {
    /// The last question and its search, for whoever closes the dialog or looks at the run, and comes back.
    static KEPT: RefCell<Option<(Form, Option<Hunt>)>> = const { RefCell::new(None) };
}

pub enum Act {
    Change(Change),
    Begin,
    Stop,
    GoOn,
    More,
    Remedies,
    /// Changes the design that is open by the remedy with this number.
    Use(usize),
    /// Back to the question.
    AskAnother,
    Heard(Heard),
}

pub struct Breaking {
    /// None if the run's scenario cannot be read.
    form: Option<Form>,
    hunt: Option<Hunt>,
    refusal: Option<String>,
    body: NodeRef,
}

impl Component for Breaking {
    type Message = Act;
    type Properties = BreakPanel;

    fn create(context: &Context<Self>) -> Breaking {
        let BreakPanel { running, layout, cluster, .. } = context.props();
        let mut dialog = Breaking { form: None, hunt: None, refusal: None, body: NodeRef::default() };
        let scenario = match scenario::parse(&running.text) {
            Ok(scenario) => Scenario { seed: layout.seed, ..scenario },
            Err(error) => return Breaking { refusal: Some(error.to_string()), ..dialog },
        };
        let (kept, hunt) = KEPT.take().unzip();
        let is_its_run = |hunt: &Hunt| {
            let staged = &hunt.search.stage().scenario;
            *staged == Scenario { faults: Vec::new(), question: staged.question.clone(), ..scenario.clone() }
        };
        let is_same = kept.as_ref().is_some_and(|form| form.scenario == scenario);
        dialog.hunt = hunt.flatten().filter(|hunt| is_same || is_its_run(hunt));
        dialog.form = match kept {
            Some(form) if dialog.hunt.is_some() => Some(form),
            kept => Some(Form::new(scenario, usize::from(*cluster), kept)),
        };
        dialog
    }

    fn destroy(&mut self, _: &Context<Self>) {
        self.hunt.iter_mut().for_each(Hunt::stop);
        KEPT.set(self.form.take().map(|form| (form, self.hunt.take())));
    }

    fn update(&mut self, context: &Context<Self>, act: Act) -> bool {
        let Some(form) = &mut self.form else { return false };
        let works = matches!(act, Act::Begin | Act::GoOn | Act::More | Act::Remedies);
        match (act, &mut self.hunt) {
            (Act::Change(change), _) => {
                form.change(change);
                self.refusal = None;
            }
            (Act::Begin, _) => match form.quest(SCHEDULES).and_then(Hunt::new) {
                Ok(mut hunt) => {
                    let layout = &context.props().layout;
                    let searched = layout
                        .clusters
                        .iter()
                        .position(|cluster| cluster.name == hunt.search.stage().design.name);
                    hunt.titles = Titles::with_added(layout, searched.unwrap_or(0) as u8);
                    self.hunt = Some(hunt);
                }
                Err(why) => self.refusal = Some(why),
            },
            (Act::AskAnother, _) => self.hunt = None,
            (Act::Use(number), Some(hunt)) => apply(hunt, number, context.props()).unwrap_or_default(),
            (Act::Stop, Some(hunt)) => hunt.stop(),
            (Act::More, Some(hunt)) => hunt.search.allow_more(SCHEDULES),
            (Act::Remedies, Some(hunt)) => hunt.ask_for_remedies(),
            (Act::Heard(heard), Some(hunt)) => hunt.hear(heard),
            (Act::GoOn, _) | (_, None) => {}
        }
        if let Some(hunt) = self.hunt.as_mut().filter(|_| works) {
            // The run behind the dialog would take a core.
            context.props().send.emit(Message::Send(ToWorker::Pause));
            hunt.go_on(&context.link().callback(Act::Heard));
        }
        true
    }

    fn rendered(&mut self, _: &Context<Self>, is_first: bool) {
        // The button that was pressed is often gone.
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
                    if let Some(hunt) = &self.hunt { { hunted(hunt, &act, send) } }
                    else if let Some(form) = &self.form { { form.view(&act) } }
                    if let Some(why) = &self.refusal { <p class="refusal" role="alert">{ why.clone() }</p> }
                </div>
            </Dialog>
        }
    }
}

fn apply(hunt: &Hunt, number: usize, BreakPanel { running, send, .. }: &BreakPanel) -> Option<()> {
    let (stage, broken) = (hunt.search.stage(), hunt.finding.as_ref()?.broken.as_ref()?);
    let mut scenario = scenario::parse(&running.text).ok()?;
    let place = scenario.clusters.iter().position(|cluster| cluster.name() == stage.design.name)?;
    let are_beside = scenario.clusters.iter().all(|cluster| cluster.kind() == "design");
    let mut changed = match number.checked_sub(hunt.remedies.len()) {
        None => remedies(stage, &broken.faults).swap_remove(number).scenario,
        Some(pair) => ShareLink::decode(hunt.pairs.get(pair)?.address.as_ref()?).ok()?.scenario,
    };
    scenario.clusters[place] = changed.clusters.pop()?;
    scenario.workload.requests = changed.workload.requests;
    let proposed = Some(serde_json::to_string(&scenario).ok()?.into());
    send.emit(Message::ClosePopup);
    send.emit(Message::ShowBoards(Boards { proposed, are_beside, ..Boards::one(Some(place as u8), None) }));
    Some(())
}

fn hunted(hunt: &Hunt, act: &Callback<Act>, send: &Callback<Message>) -> Html {
    let stage = hunt.search.stage();
    html! {
        <>
            <div class="asked">
                <p><b>{ stage.design.name.clone() }{ ": " }{ stage.promise.describe() }{ "." }</b>{ " " }{ stage.model.describe() }</p>
                <button onclick={act.reform(|_| Act::AskAnother)}>{ text!("break.ask-another") }</button>
            </div>
            if let Some(finding) = &hunt.finding { { answer(hunt, finding, act, send) } } else { { progress(hunt) } }
            if let Some(why) = &hunt.failure { <p class="refusal" role="alert">{ why.clone() }</p> }
            if hunt.has_work() {
                <div class="form-foot">
                    if hunt.is_under_way() { <button onclick={act.reform(|_| Act::Stop)}>{ text!("break.stop") }</button> }
                    else { <button class="primary" onclick={act.reform(|_| Act::GoOn)}>{ text!("break.go-on") }</button> }
                </div>
            }
        </>
    }
}
