//! What is drawn, and everything that can happen to it.

use super::compared::{Before, Said};
use super::ground::{Ground, Watch};
use super::hand::{Hand, Held};
use super::layer::Layer;
use super::{BoardEditor, BoardEditors, Boards, keeping, saving, scenario, start};
use crate::app::Message;
use crate::design::{self, Change, Design, SwitchPlace};
use crate::name_field::field_id;
use crate::picture::boxes;
use crate::shared::Shared;
use crate::{gallery, instance, route};
use faultline_board::data::forget_lost_kinds;
use faultline_board::layout::{Pair, place_seen};
use faultline_board::{BOARD, Drawing, History, Kind, Note, Place};
use faultline_scenario::alike::run_alike;
use faultline_scenario::document::parse_tree;
use faultline_scenario::draft::as_on_board;
use faultline_scenario::parse;
use faultline_session::frame::ClusterLayout;
use faultline_texts::text;
use gloo::events::{EventListener, EventListenerOptions};
use gloo::timers::callback::Timeout;
use serde_json::Value;
use wasm_bindgen::JsCast;
use web_sys::{KeyboardEvent, PointerEvent};
use yew::prelude::*;

/// How long it is to be read what a change did.
const COMPARED_FOR_MS: u32 = 20_000;

/// Everything that can happen to a board.
pub enum Act {
    Resized,
    /// Something was pressed on a board: what comes next is about its design.
    Touch(u8),
    /// A new part, where it was let go, or beside the one that is selected.
    Add(Kind),
    Select(Option<String>),
    Remove(String),
    Duplicate(String),
    Wire(String, String),
    Unwire(String, String),
    /// Which data a wire is for, as it was typed.
    NameData(String, String, String),
    /// What people ask for, a line for each kind.
    WriteRequests(String),
    /// One more, or one fewer. Of users: twice or half as many requests.
    Count(String, i64),
    Rename(String, String),
    Open(String, bool),
    Tidy,
    AddNote,
    ChangeNote(usize, String),
    DuplicateDesign,
    RemoveDesign,
    RenameDesign(String),
    Undo,
    Redo,
    /// A setting of the selected part, or its search.
    Set(Change),
    /// Somebody found a setting, and is led there.
    LeadTo(SwitchPlace),
    /// The whole scenario goes back to what it was when it was opened.
    StartOver,
    /// Saves it as a file.
    SaveScenario,
    /// The first parts are put on an empty board.
    Begin(&'static [Kind]),
    /// A scenario of the site does, by its name.
    Fetch(String),
    Fetched(Result<String, String>),
    /// Another tab has changed the same board.
    KeptElsewhere,
    /// The names of those that there are.
    Named(Vec<String>),
    /// A pointer was pressed on something, moved, and let go.
    Press(Held, PointerEvent),
    Move(PointerEvent),
    LetGo(PointerEvent),
    /// The browser took the pointer for something else.
    Lost,
    /// A key, on a part or on the page.
    Key(Option<String>, KeyboardEvent),
    Dismiss,
    /// Saves the drawing as SVG, or as PNG.
    Save(&'static str),
}

impl Act {
    /// Whether it changes a drawing that must be there.
    fn draws(&self) -> bool {
        matches!(
            self,
            Act::Add(_)
                | Act::Remove(_)
                | Act::Duplicate(_)
                | Act::Wire(..)
                | Act::Unwire(..)
                | Act::NameData(..)
                | Act::Count(..)
                | Act::Rename(..)
                | Act::Open(..)
                | Act::Tidy
                | Act::AddNote
                | Act::DuplicateDesign
                | Act::RemoveDesign
                | Act::RenameDesign(_)
                | Act::Begin(_)
                | Act::Fetched(Ok(_))
                | Act::KeptElsewhere
        )
    }
}

pub struct Editor {
    pub act: Callback<Act>,
    /// The same for settings.
    pub change: Callback<Change>,
    pub grounds: Vec<Ground>,
    pub watch: Option<Watch>,
    /// The cluster whose board was touched last. It is the one that is meant where nobody says which.
    pub touched: u8,
    /// Its draft is the scenario as it is drawn.
    pub design: Shared<Design>,
    pub history: History,
    /// Changes that the worker has not answered yet.
    pub awaited: u32,
    /// What was pressed before the worker had said what runs.
    pub too_early: Vec<Act>,
    pub selected: Option<String>,
    pub hand: Option<Hand>,
    /// A movement has just ended.
    pub has_dropped: bool,
    /// The last change, until it is known what it did.
    pub before: Option<Before>,
    pub said: Option<Said>,
    pub said_ends: Option<Timeout>,
    /// Scenarios of the site, to begin with.
    pub scenarios: Vec<String>,
    /// The drawing that it was opened with, if that did not run.
    pub opened_draft: Option<Value>,
    /// Whether it runs like the scenario that was opened.
    pub is_as_opened: bool,
    /// Where the board was opened: that decides where it is kept.
    pub home: route::Route,
    /// The last change was made in another tab.
    pub follows_other_tab: bool,
    _on_storage: Option<EventListener>,
    _on_key: Option<EventListener>,
}

impl Component for Editor {
    type Message = Act;
    type Properties = BoardEditors;

    fn create(context: &Context<Self>) -> Self {
        let props = context.props();
        let act = context.link().callback(|act| act);
        let loaded = act.clone();
        yew::platform::spawn_local(async move {
            loaded.emit(Act::Set(Change::Loaded(design::read_switches().await)));
            loaded.emit(Act::Named(gallery::read_names().await.unwrap_or_default()));
        });
        let design = Design { number: instance::next(), ..Design::default() };
        let hears = act.clone();
        let on_key = web_sys::window().map(|window| {
            // The browser would take back what was typed elsewhere.
            let options = EventListenerOptions::enable_prevent_default();
            EventListener::new_with_options(&window, "keydown", options, move |event| {
                if let Some(event) = event.dyn_ref::<KeyboardEvent>() {
                    hears.emit(Act::Key(None, event.clone()));
                }
            })
        });
        let mut editor = Editor {
            change: act.reform(Act::Set),
            watch: Watch::begin(&act),
            follows_other_tab: false,
            _on_storage: keeping::watch_other_tabs(&route::Route::current(), &act),
            act,
            grounds: Vec::new(),
            touched: props.boards.open.unwrap_or_default(),
            design: Shared::new(design),
            history: History::default(),
            awaited: 0,
            too_early: Vec::new(),
            selected: None,
            hand: None,
            has_dropped: false,
            before: None,
            said: None,
            said_ends: None,
            scenarios: Vec::new(),
            opened_draft: None,
            is_as_opened: true,
            home: route::Route::current(),
            _on_key: on_key,
        };
        if !props.running.text.is_empty() {
            editor.read(props);
        }
        editor.seek(props);
        editor.take_proposal(props);
        editor
    }

    fn rendered(&mut self, context: &Context<Self>, _: bool) {
        self.find_grounds(context.props().layout.clusters.len());
    }

    fn changed(&mut self, context: &Context<Self>, old: &BoardEditors) -> bool {
        let all = context.props();
        if all.boards != old.boards {
            self.touch(all.boards.open.unwrap_or(self.touched));
            self.seek(all);
            self.take_proposal(all);
        }
        let answers = all.running.answers.wrapping_sub(old.running.answers);
        if answers > 0 {
            self.hear(all, answers);
        }
        // With other faults than before, a difference is not the change's doing.
        self.before.take_if(|before| all.interventions != old.interventions && before.has_run());
        let compared = |before: &Before| before.compared(&all.one(before.cluster).figures);
        if self.awaited == 0
            && let Some(said) = self.before.as_ref().and_then(compared)
        {
            self.before = None;
            self.said = Some(said);
            // It is about this moment of the run: soon it is no longer so.
            let act = self.act.clone();
            self.said_ends = Some(Timeout::new(COMPARED_FOR_MS, move || act.emit(Act::Dismiss)));
        }
        true
    }

    fn update(&mut self, context: &Context<Self>, act: Act) -> bool {
        if self.design.draft.is_null() && act.draws() {
            self.too_early.push(act);
            return false;
        }
        if let Act::LetGo(event) = &act {
            self.move_hand(event);
        }
        let all = context.props();
        let props = &all.one(self.touched);
        match act {
            Act::Resized => self.measure(),
            Act::Touch(cluster) => return self.touch(cluster),
            Act::Add(kind) => self.add(props, kind, self.selected.clone(), None),
            Act::Select(key) => {
                if !self.has_let_go() {
                    self.selected = key;
                }
            }
            Act::Remove(key) => {
                self.draw(props, &key, |drawing| {
                    let what = text!("board.removed", part = drawing.name(&key));
                    drawing.remove(&key);
                    Ok(what)
                });
            }
            Act::Duplicate(key) => self.draw(props, &key, |drawing| {
                drawing.duplicate(&key)?;
                Ok(text!("board.duplicated", part = drawing.name(&key)))
            }),
            Act::Wire(from, to) => self.draw(props, &to, |drawing| {
                drawing.wire(&from, &to)?;
                Ok(text!("board.wired", from = drawing.name(&from), to = drawing.name(&to)))
            }),
            Act::Unwire(from, to) => self.draw(props, &from, |drawing| {
                drawing.unwire(&from, &to);
                Ok(text!("board.unwired", from = drawing.name(&from), to = drawing.name(&to)))
            }),
            Act::NameData(from, to, typed) => self.name_data(props, (&from, &to), &typed),
            Act::WriteRequests(written) => self.write_requests(props, &written),
            Act::Count(key, step) => self.count(props, &key, step),
            Act::Rename(key, name) => self.draw(props, &key, |drawing| {
                drawing.rename(&key, &name);
                Ok(text!("board.renamed", part = drawing.name(&key)))
            }),
            Act::Open(key, is_open) => self.draw(props, &key, |drawing| {
                drawing.open(&key, is_open);
                Ok(String::new())
            }),
            Act::Tidy => self.draw(props, "", |drawing| {
                drawing.tidy();
                Ok(text!("board.tidied").to_string())
            }),
            Act::AddNote => {
                // The notes' fields stand where the settings of a selected part would.
                self.selected = None;
                self.draw(props, "", |drawing| {
                    let number = drawing.notes().len();
                    let at = (20.0, BOARD.1 - 30.0 - 24.0 * number as f32);
                    drawing.add_note(Note { at, text: text!("board.new-note").to_string() })?;
                    design::focus(field_id(&format!("note-{number}")));
                    Ok(String::new())
                });
            }
            Act::ChangeNote(number, text) => self.draw(props, "", |drawing| {
                drawing.change_note(number, |note| note.text = text);
                Ok(String::new())
            }),
            Act::DuplicateDesign => self.duplicate_design(all),
            Act::RemoveDesign => self.remove_design(all),
            Act::RenameDesign(name) => self.rename_design(props, &name),
            Act::Undo => self.take(all, History::undo, text!("board.undone")),
            Act::Redo => self.take(all, History::redo, text!("board.redone")),
            Act::Set(change @ Change::Loaded(_)) => {
                self.set(props, change);
                // The setting that keeps a draft from running can be found only now.
                if self.awaited == 0 {
                    self.say_refusal(all);
                }
            }
            Act::Set(change) => self.set(props, change),
            Act::LeadTo(place) => self.lead_to(all, place),
            Act::SaveScenario => {
                if saving::save_scenario(&props.layout.scenario_name, &props.running.kept).is_none() {
                    self.said = Some(Said::refusal(self.touched, "", text!("files.not-saved").to_string()));
                }
            }
            Act::StartOver => {
                let opened = self.opened_draft.as_ref().unwrap_or(&self.design.as_opened).clone();
                self.apply(props, opened, text!("board.started-over").to_string());
            }
            Act::Begin(kinds) => self.draw(props, "", |drawing| {
                start::put(drawing, kinds);
                Ok(String::new())
            }),
            Act::Fetch(name) => {
                let act = self.act.clone();
                yew::platform::spawn_local(async move { act.emit(Act::Fetched(start::read(&name).await)) });
            }
            Act::Fetched(Ok(text)) => {
                self.apply(props, as_on_board(&parse_tree(&text).unwrap_or_default()), String::new());
            }
            Act::Fetched(Err(why)) => self.said = Some(Said::refusal(self.touched, "", why)),
            Act::KeptElsewhere => return self.follow_other_tab(all).is_some(),
            Act::Named(names) => self.scenarios = names,
            Act::Press(held, event) => self.press(held, &event),
            Act::Move(event) => return self.move_hand(&event),
            Act::LetGo(_) => self.let_go(props),
            Act::Lost => self.hand = None,
            Act::Key(key, event) => return self.hear_key(props, key, &event),
            Act::Dismiss => self.said = None,
            Act::Save(format) => saving::save(format, self.touched),
        }
        true
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let all = context.props();
        let touched = all.one(self.touched);
        let hue = all.hues.get(usize::from(self.touched)).map(|hue| format!("k{hue}"));
        let moved = self.act.reform(Act::Move);
        let board = |ground: &Ground| {
            let props = all.one(ground.cluster);
            html! {
                <key={ground.number}>
                    { create_portal(self.board_head(&props), ground.head.clone()) }
                    { create_portal(Layer::new(self, &props).view(), ground.layer.clone()) }
                </>
            }
        };
        html! {
            <div class={classes!("board-edit", hue)} hidden={all.boards.open.is_none()} onpointermove={self.hand.as_ref().map(|_| moved)}
                onpointerup={self.act.reform(Act::LetGo)} onpointercancel={self.act.reform(|_| Act::Lost)}>
                { self.palette(&touched) }
                <>{ for self.grounds.iter().map(board) }</>
                { self.inspector(&touched, &self.drawing(&touched)) }
            </div>
        }
    }
}

impl Editor {
    pub fn cluster<'p>(&self, props: &'p BoardEditor) -> Option<&'p ClusterLayout> {
        props.layout.clusters.get(usize::from(props.cluster))
    }

    /// What is drawn now.
    pub fn drawing(&self, props: &BoardEditor) -> Drawing {
        Drawing::new(self.design.draft["clusters"][usize::from(props.cluster)]["design"].clone())
    }

    /// Hears what happens on one of the boards.
    pub fn on(&self, cluster: u8) -> Callback<Act> {
        let act = self.act.clone();
        Callback::from(move |done| {
            act.emit(Act::Touch(cluster));
            act.emit(done);
        })
    }

    /// Whether it is another board than the one that was touched before. What was selected there is so no longer.
    pub fn touch(&mut self, cluster: u8) -> bool {
        let is_another = self.touched != cluster;
        if is_another {
            self.touched = cluster;
            self.selected = None;
        }
        is_another
    }

    /// Puts a part on the board, and selects it.
    pub fn add(&mut self, props: &BoardEditor, kind: Kind, beside: Option<String>, at: Option<Place>) {
        if self.has_let_go() {
            return;
        }
        let mut added = None;
        self.draw(props, "", |drawing| {
            let new = drawing.add(kind, beside.as_deref(), at)?;
            let what = text!("board.added", part = drawing.name(&new.key));
            added = Some(new);
            Ok(what)
        });
        if let Some(added) = added {
            if let Some(why) = added.unwired {
                self.said = Some(Said::refusal(props.cluster, &added.key, why));
                self.before = None;
            }
            self.selected = Some(added.key);
        }
    }

    fn count(&mut self, props: &BoardEditor, key: &str, step: i64) {
        if self.drawing(props).kind(key) != Some(Kind::Users) {
            return self.draw(props, key, |drawing| {
                drawing.count_by(key, step)?;
                if step > 0 && drawing.waits_for_person(key) {
                    return Ok(text!("board.copy-alone", part = drawing.name(key)));
                }
                Ok(text!("board.counted", is_more = step > 0, part = drawing.name(key)))
            });
        }
        // Of users there are as many as ask.
        let factor = if step > 0 { 2.0 } else { 0.5 };
        let mut draft = (*self.design.draft).clone();
        let Some(rate) = draft.pointer_mut("/workload/rate_per_s") else { return };
        *rate = Value::from((rate.as_f64().unwrap_or(1.0) * factor).max(1.0).round());
        self.apply(props, draft, text!("board.asked", is_more = step > 0));
        self.before.iter_mut().for_each(|before| before.expect(factor));
    }

    /// Moves a part. The others stay where they are seen.
    pub fn move_part(&mut self, props: &BoardEditor, key: &str, to: Pair) {
        let Some(cluster) = self.cluster(props) else { return };
        let size = self.size(props.cluster);
        let placed = boxes(cluster, size);
        self.draw(props, key, |drawing| {
            for (part, place) in cluster.parts.iter().zip(&placed) {
                drawing.move_to(&part.key, place_seen(place.at, size));
            }
            drawing.move_to(key, place_seen(to, size));
            Ok(String::new())
        });
    }

    /// Changes the drawing, and lets it run. Why something can't be is said at the part that it is about.
    pub fn draw(
        &mut self,
        props: &BoardEditor,
        at: &str,
        change: impl FnOnce(&mut Drawing) -> Result<String, String>,
    ) {
        let mut drawing = self.drawing(props);
        match change(&mut drawing) {
            Err(why) => self.said = Some(Said::refusal(props.cluster, at, why)),
            Ok(what) => {
                let mut draft = (*self.design.draft).clone();
                let place = format!("/clusters/{}/design", props.cluster);
                if let Some(design) = draft.pointer_mut(&place) {
                    *design = drawing.design().clone();
                    forget_lost_kinds(&self.design.draft, &mut draft);
                    self.apply(props, draft, what);
                }
            }
        }
    }

    /// Puts another scenario in the place of the one that is drawn. There is one history for all designs.
    pub fn apply(&mut self, props: &BoardEditor, draft: Value, what: String) {
        if draft != *self.design.draft {
            self.history.keep(text_of(&self.design.draft));
            self.run(props, draft, what);
        }
    }

    /// Goes back or forth in the history. A draft stands beside a run with as many designs. So where a drawing has more designs
    /// or fewer and cannot run, the nearest one that can is run first.
    fn take(&mut self, all: &BoardEditors, step: fn(&mut History, String) -> Option<String>, what: &str) {
        let Some(text) = step(&mut self.history, text_of(&self.design.draft)) else { return };
        let draft = parse_tree(&text).unwrap_or_default();
        let count = designs(&draft).len();
        let touched = changed(&self.design.draft, &draft).unwrap_or(self.touched);
        self.show(all, touched.min(count.saturating_sub(1) as u8));
        let props = &all.one(self.touched);
        if count != designs(&self.design.draft).len() && parse(&text).is_err() {
            let mut further = self.history.clone();
            let mut steps = std::iter::successors(Some(text), |now| step(&mut further, now.clone()));
            if let Some(runs) = steps.find(|text| parse(text).is_ok()) {
                self.run(props, parse_tree(&runs).unwrap_or_default(), String::new());
            }
        }
        self.run(props, draft, what.to_string());
    }

    fn set(&mut self, props: &BoardEditor, change: Change) {
        // What is no number yet has to be cleared up first.
        let is_clear = !matches!(&change, Change::Type(_, typed) if typed.number().is_none());
        let is_setting =
            matches!(change, Change::Set(..) | Change::Type(..) | Change::Reset(_) | Change::Defaults(..));
        let mut design = (*self.design).clone();
        design.change(change);
        if is_setting && is_clear {
            let draft = (*design.draft).clone();
            return self.apply(props, draft, text!("board.set").to_string());
        }
        self.know(&props.send, design);
    }

    pub(super) fn know(&mut self, send: &Callback<Message>, design: Design) {
        send.emit(Message::Changed(design.changed));
        self.is_as_opened = run_alike(&design.draft, self.opened_draft.as_ref().unwrap_or(&design.as_opened));
        self.design = Shared::new(design);
    }

    /// Does what a board was opened for.
    fn seek(&mut self, all: &BoardEditors) {
        let Some(sought) = all.boards.sought.as_ref().filter(|_| all.boards.open.is_some()) else { return };
        match self.design.switch_of(sought).map(|switch| switch.place) {
            Some(place) => self.lead_to(all, place),
            None => {
                self.selected = None;
                let words = sought.to_string();
                if !words.is_empty() {
                    self.set(&all.one(self.touched), Change::Search(words));
                }
                scenario::focus_search(&self.design);
            }
        }
    }

    /// Leads to a setting: to its part, which may be one of another design.
    fn lead_to(&mut self, all: &BoardEditors, place: SwitchPlace) {
        let scope = &self.design.scopes[place.0];
        let (part, cluster) = (scope.part.clone(), scope.number as u8);
        if part.is_some() {
            self.show(all, cluster);
        }
        self.selected = part;
        design::focus(self.design.element_id(place));
        self.set(&all.one(self.touched), Change::Search(String::new()));
    }

    /// Touches a board, which is opened if it stepped back.
    pub fn show(&mut self, all: &BoardEditors, cluster: u8) {
        self.touch(cluster);
        if !all.boards.has(cluster) {
            all.send.emit(Message::ShowBoards(Boards::one(Some(cluster), None)));
        }
    }
}

/// The clusters of a scenario.
pub(super) fn designs(scenario: &Value) -> &[Value] {
    scenario["clusters"].as_array().map_or(&[], Vec::as_slice)
}

/// The first cluster that is another one than before, if it is still there.
fn changed(old: &Value, new: &Value) -> Option<u8> {
    let (old, new) = (designs(old), designs(new));
    (0..new.len()).find(|number| old.get(*number) != new.get(*number)).map(|number| number as u8)
}

pub(super) fn text_of(scenario: &Value) -> String {
    serde_json::to_string(scenario).unwrap_or_default()
}
