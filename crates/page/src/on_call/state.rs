//! The on-call page's state and messages.

use super::desk::Desk;
use super::list::{self, Listed};
use crate::gallery::{is_name, set_title};
use crate::storage::{
    self,
    keys::{INCIDENT, SOLVED_INCIDENT},
};
use crate::worker_task::WorkerTask;
use crate::{app, route, site};
use faultline_driver::protocol::FromWorker;
use faultline_driver::question::{Answer, Question};
use faultline_engine::random::bytes_hash;
use faultline_on_call::case::{Case, Drawn};
use faultline_on_call::cause::{Cause, CauseKind, Location};
use faultline_on_call::difficulty::Difficulty;
use faultline_on_call::harm::Harm;
use faultline_on_call::monitoring::Look;
use faultline_on_call::shift::{GradedDiagnosis, PlayerAction, Shift};
use faultline_texts::text;
use web_sys::{HtmlElement, ScrollIntoViewOptions, ScrollLogicalPosition};
use yew::prelude::*;

/// The largest random seed, kept short enough to read aloud.
const SEEDS: f64 = 9_999.0;

#[derive(Properties, PartialEq)]
pub struct Props {
    pub path: AttrValue,
    pub to_app: Callback<app::Message>,
}

pub enum Message {
    /// The incident file or index for this URL path has loaded.
    Read(AttrValue, Result<String, String>),
    WorkerEvent(FromWorker),
    Failed(String),
    Do(PlayerAction),
    /// The pointer is over the chart reading with this index, or has left the charts (`None`).
    Point(Option<usize>),
    /// Sets the player's answer for the location of a hidden fault.
    Place(usize, Option<Location>),
    Kind(usize, Option<CauseKind>),
    Harm(Harm),
    Diagnose,
    Tell,
}

/// The player's actions and answers in one incident.
#[derive(Clone, Default, PartialEq, serde::Serialize, serde::Deserialize)]
pub struct Play {
    /// A hash of the case. Another release may draw another case from the same seed.
    case: String,
    pub shift: Shift,
    pub shown: Option<Look>,
    pub pointed: Option<usize>,
    pub causes: Vec<(Option<Location>, Option<CauseKind>)>,
    pub harm: Option<Harm>,
    pub verdict: Option<GradedDiagnosis>,
    pub is_told: bool,
}

#[derive(Default)]
pub struct OnCall {
    /// The incident's name, or empty on the list page.
    name: String,
    seed: u32,
    /// The random seed used in links to other incidents.
    next_seed: u32,
    listed: Vec<Listed>,
    worker_task: WorkerTask,
    case: Option<Box<Case>>,
    difficulty: Option<Difficulty>,
    failure: Option<String>,
    play: Play,
    /// The newest section's heading, which takes the focus from the removed button.
    news: NodeRef,
    has_news: bool,
    /// The open dashboard, which has to be scrolled into view on a phone.
    looked: NodeRef,
    has_looked: bool,
}

impl Play {
    /// Grades the player's diagnosis. Returns `None` until every question is answered.
    pub fn judged(&self, case: &Case) -> Option<GradedDiagnosis> {
        let causes =
            self.causes.iter().map(|(place, kind)| Some(Cause { place: place.clone()?, kind: (*kind)? }));
        GradedDiagnosis::of(case, &causes.collect::<Option<Vec<_>>>()?, self.harm?)
    }
}

impl Component for OnCall {
    type Message = Message;
    type Properties = Props;

    fn create(context: &Context<Self>) -> OnCall {
        set_title(text!("on_call.title"));
        let path = context.props().path.clone();
        let (name, seed) =
            path.split_once('/').map_or((&*path, Some(any_seed())), |(name, seed)| (name, seed.parse().ok()));
        let Some(seed) = seed.filter(|_| name.is_empty() || is_name(name)) else {
            return OnCall { failure: Some(text!("on_call.no_such_night").to_string()), ..OnCall::default() };
        };
        if !name.is_empty() {
            route::keep(&format!("/on-call/{name}/{seed}"));
        }
        let page = OnCall { name: name.to_string(), seed, next_seed: any_seed(), ..OnCall::default() };
        let file = format!("static/incidents/{}.json", if name.is_empty() { "index" } else { name });
        context.link().send_future(async move { Message::Read(path, site::read(&file).await) });
        page
    }

    fn changed(&mut self, context: &Context<Self>, _: &Props) -> bool {
        *self = Component::create(context);
        true
    }

    fn update(&mut self, context: &Context<Self>, message: Message) -> bool {
        let base = self.play.clone();
        let play = &mut self.play;
        match message {
            Message::Read(path, _) if path != context.props().path => return false,
            Message::Read(_, text) => self.failure = text.and_then(|text| self.open(context, text)).err(),
            Message::WorkerEvent(FromWorker::Told(bytes)) => self.receive(&bytes),
            Message::WorkerEvent(FromWorker::Refused(why)) | Message::Failed(why) => self.failure = Some(why),
            Message::WorkerEvent(_) => return false,
            Message::Do(deed) => {
                if let PlayerAction::Look(look) = deed {
                    (play.shown, self.has_looked) = (Some(look), true);
                }
                play.shift.add(deed);
            }
            Message::Point(reading) => return std::mem::replace(&mut play.pointed, reading) != reading,
            Message::Place(fault, place) => play.causes[fault].0 = place,
            Message::Kind(fault, kind) => play.causes[fault].1 = kind,
            Message::Harm(harm) => play.harm = Some(harm),
            Message::Diagnose => {
                play.verdict = self.case.as_ref().and_then(|case| play.judged(case));
                if play.verdict.as_ref().map(GradedDiagnosis::score).is_some_and(|(right, all)| right == all)
                {
                    storage::write_text(&format!("{SOLVED_INCIDENT}{}", self.name), "solved");
                }
                self.has_news = true;
            }
            Message::Tell => (play.is_told, self.has_news) = (true, true),
        }
        if self.play.case == base.case && self.play != base {
            let key = self.storage_key();
            if storage::read::<Play>(&key).is_some_and(|stored| stored.case != base.case) {
                storage::remove(&key);
            }
            storage::save(&key, &base, &self.play);
        }
        true
    }

    fn rendered(&mut self, _: &Context<Self>, _: bool) {
        if std::mem::take(&mut self.has_looked)
            && let Some(dashboard) = self.looked.cast::<HtmlElement>()
        {
            let nearest = ScrollIntoViewOptions::new();
            nearest.set_block(ScrollLogicalPosition::Nearest);
            dashboard.scroll_into_view_with_scroll_into_view_options(&nearest);
        }
        if std::mem::take(&mut self.has_news)
            && let Some(heading) = self.news.cast::<HtmlElement>()
        {
            let _ = heading.focus();
        }
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let back = html! { <p><a href="#/on-call">{ text!("on_call.all") }</a></p> };
        match (&self.failure, &self.case) {
            (Some(why), _) => {
                html! { <main class="waiting"><p role="alert">{ why.clone() }</p>{ back }</main> }
            }
            _ if self.name.is_empty() => list::view(&self.listed, self.next_seed),
            (_, None) => {
                html! { <main class="waiting"><p role="status">{ text!("on_call.drawing") }</p>{ back }</main> }
            }
            (_, Some(case)) => Desk {
                case,
                seed: self.seed,
                another: list::address(&self.name, self.next_seed),
                difficulty: self.difficulty.as_ref(),
                play: &self.play,
                looked: &self.looked,
                to_app: &context.props().to_app,
                news: &self.news,
                send: context.link().callback(|message| message),
            }
            .view(),
        }
    }
}

impl OnCall {
    fn storage_key(&self) -> String {
        format!("{INCIDENT}{}/{}", self.name, self.seed)
    }

    fn open(&mut self, context: &Context<Self>, text: String) -> Result<(), String> {
        if self.name.is_empty() {
            self.listed = list::parse(&text)?;
            return Ok(());
        }
        let (question, link) = (Question::OnCall { incident: text, seed: self.seed }, context.link());
        self.worker_task.begin(&question, link.callback(Message::WorkerEvent), link.callback(Message::Failed))
    }

    fn receive(&mut self, bytes: &[u8]) {
        let Ok(Answer::OnCall(drawn)) = postcard::from_bytes(bytes) else { return };
        match postcard::from_bytes(&drawn).unwrap_or_else(|error| Drawn::Failed(error.to_string())) {
            Drawn::Case(case) => {
                set_title(&case.title);
                let hash = format!("{:016x}", bytes_hash(&drawn));
                // The hash changes with the simulator's version. A diagnosis stays if it still gets its verdict.
                let kept = storage::read::<Play>(&self.storage_key()).and_then(|play| match &play.verdict {
                    _ if play.causes.len() != case.hidden.len() => None,
                    _ if play.case == hash => Some(play),
                    Some(verdict) if play.judged(&case).as_ref() == Some(verdict) => {
                        Some(Play { shift: Shift::default(), shown: None, pointed: None, ..play })
                    }
                    _ => None,
                });
                self.play = kept.unwrap_or_else(|| Play {
                    case: hash,
                    causes: vec![(None, None); case.hidden.len()],
                    ..Play::default()
                });
                (self.case, self.has_news) = (Some(case), true);
            }
            Drawn::Difficulty(difficulty) => {
                self.difficulty = Some(difficulty);
                self.worker_task.end();
            }
            Drawn::Failed(why) => self.failure = Some(why),
        }
    }
}

fn any_seed() -> u32 {
    1 + (js_sys::Math::random() * SEEDS) as u32
}
