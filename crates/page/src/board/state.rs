//! The editor component: the drawing's state and the basic edits.

use super::act::Act;
use super::choices::Offered;
use super::compared::{Baseline, Toast};
use super::drag::Drag;
use super::in_place::Typing;
use super::layer::Layer;
use super::memo::Memo;
use super::palette::NewPart;
use super::paths::Paths;
use super::selection::Selected;
use super::surface::Surface;
use super::{BoardEditor, BoardEditors, persistence, scenario};
use crate::app::Message;
use crate::design::{self, Change, Design, SwitchId};
use crate::size_watch::SizeWatch;
use crate::{gallery, instance, route};
use faultline_board::conversion::Detour;
use faultline_board::data::forget_lost_kinds;
use faultline_board::replication::{RAFT_FOLLOWERS, add_raft_followers};
use faultline_board::user_groups::{follow_drawing, scale_load_of};
use faultline_board::wire::is_way_of_events;
use faultline_board::{Drawing, Kind};
use faultline_page_state::boards::Boards;
use faultline_page_state::route::Route;
use faultline_page_state::shared::Shared;
use faultline_scenario::equivalence::run_alike;
use faultline_texts::text;
use faultline_words::frame::ClusterLayout;
use gloo::events::{EventListener, EventListenerOptions};
use gloo::timers::callback::Timeout;
use serde_json::Value;
use wasm_bindgen::JsCast;
use yew::prelude::*;

/// How long the before-and-after comparison of an edit stays visible, in ms.
const COMPARED_FOR_MS: u32 = 20_000;

pub struct Editor {
    pub act: Callback<Act>,
    /// The callback for changes to settings.
    pub change: Callback<Change>,
    pub surfaces: Vec<Surface>,
    pub watch: Option<SizeWatch>,
    /// Index of the active design: the last one touched, and the default target of commands.
    pub touched: u8,
    /// The state of the scenario's settings. Its `draft` field is the scenario as edited.
    pub design: Shared<Design>,
    /// Whether the latest undoable action is a board edit rather than a fault.
    pub is_edit_last: bool,
    /// Number of edits that the worker has not answered yet.
    pub awaited: u32,
    /// Actions queued until the worker has sent the running scenario.
    pub too_early: Vec<Act>,
    pub selected: Selected,
    /// Whether anything was selected since the editor opened.
    pub has_selected: bool,
    pub typing: Option<Typing>,
    /// The wire that was drawn last, while its choices are shown.
    pub new_wire: Option<(String, String)>,
    /// A sentence for each wire that the last edit has changed besides.
    pub wire_changes: Vec<String>,
    /// The keys of the parts whose wires the last edit has added or changed.
    pub rewired: Vec<String>,
    pub offered: Memo<Offered>,
    pub paths: Memo<Paths>,
    /// Whether the list of what each request does is unfolded, and the title of the path whose steps are numbered.
    pub shows_paths: bool,
    pub shown_path: Option<String>,
    /// The store whose tables were opened, while *Tables* is shown.
    pub tables: Option<faultline_board::tables::StoreId>,
    /// The text in the palette's search field.
    pub sought_part: String,
    /// CSS selector of the element to focus once it is rendered.
    pub to_focus: Option<String>,
    pub drag: Option<Drag>,
    /// Whether a drag has just ended.
    pub has_dropped: bool,
    /// The metrics from before the last edit, kept until the edit's effect is known.
    pub before: Option<Baseline>,
    pub toast: Option<Toast>,
    pub toast_timer: Option<Timeout>,
    /// The bundled scenarios offered as starting points.
    pub scenarios: Vec<gallery::Listed>,
    /// The unfinished design that the editor was opened with, if that design could not run.
    pub opened_draft: Option<Value>,
    /// Whether the edited scenario behaves like the scenario as it was opened.
    pub is_as_opened: bool,
    /// The route at which the board was opened, which determines its storage key.
    pub home: Route,
    /// Whether the last edit came from another browser tab.
    pub follows_other_tab: bool,
    _on_storage: Option<EventListener>,
    _on_page: Vec<EventListener>,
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
            loaded.emit(Act::Named(gallery::read_index().await.unwrap_or_default()));
        });
        let design = Design { number: instance::next(), ..Design::default() };
        let mut editor = Editor {
            change: act.reform(Act::Set),
            watch: SizeWatch::new(act.reform(|()| Act::Resized)),
            follows_other_tab: false,
            _on_storage: persistence::watch_other_tabs(&route::current(), &act),
            _on_page: listen(&act),
            act,
            surfaces: Vec::new(),
            touched: props.boards.open.unwrap_or_default(),
            design: Shared::new(design),
            is_edit_last: false,
            awaited: 0,
            too_early: Vec::new(),
            selected: Selected::Nothing,
            has_selected: false,
            typing: None,
            new_wire: None,
            wire_changes: Vec::new(),
            rewired: Vec::new(),
            offered: Memo::new(),
            paths: Memo::new(),
            shows_paths: false,
            shown_path: None,
            tables: None,
            sought_part: String::new(),
            to_focus: None,
            drag: None,
            has_dropped: false,
            before: None,
            toast: None,
            toast_timer: None,
            scenarios: Vec::new(),
            opened_draft: None,
            is_as_opened: true,
            home: route::current(),
        };
        if !props.running.text.is_empty() {
            editor.read(props);
        }
        editor.seek(props);
        editor.take_proposal(props);
        editor.take_order(props);
        editor
    }

    fn rendered(&mut self, context: &Context<Self>, _: bool) {
        self.find_surfaces(context.props().layout.clusters.len());
        self.to_focus.take_if(|selector| crate::focus::go_to(selector).is_some());
    }

    fn changed(&mut self, context: &Context<Self>, old: &BoardEditors) -> bool {
        let all = context.props();
        if all.boards != old.boards {
            self.touch(all.boards.open.unwrap_or(self.touched));
            match &all.boards.sought {
                sought if *sought == old.boards.sought => {}
                Some(_) => self.seek(all),
                None => self.selected = Selected::Nothing,
            }
            self.take_proposal(all);
        }
        if all.order != old.order {
            self.take_order(all);
        }
        if all.layout != old.layout {
            self.measure(&all.layout);
        }
        // After a new fault, clear the side panel so that the narration is visible.
        if all.faults_begun != old.faults_begun {
            (self.selected, self.new_wire) = (Selected::Nothing, None);
            self.toast.take_if(|toast| !toast.is_refusal());
        }
        self.is_edit_last &= all.interventions == old.interventions;
        let answers = all.running.answers.wrapping_sub(old.running.answers);
        if answers > 0 {
            self.handle_replies(all, answers);
        }
        if all.running.restores != old.running.restores && self.awaited == 0 {
            self.follow_history(all);
        }
        // If the faults have changed too, a difference cannot be attributed to the edit.
        self.before
            .take_if(|before| all.interventions != old.interventions && before.has_enough_operations());
        let compared = |before: &Baseline| before.compared(&all.one(before.cluster).figures);
        if self.awaited == 0
            && all.progress.is_none()
            && let Some(toast) = self.before.as_ref().and_then(compared)
        {
            self.before = None;
            self.toast = Some(toast);
            // The comparison describes this moment of the run, and soon goes stale.
            let act = self.act.clone();
            self.toast_timer = Some(Timeout::new(COMPARED_FOR_MS, move || act.emit(Act::Dismiss)));
        }
        true
    }

    fn update(&mut self, context: &Context<Self>, act: Act) -> bool {
        if self.design.draft.is_null() && act.draws() {
            self.too_early.push(act);
            return false;
        }
        self.perform(context.props(), act)
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let all = context.props();
        let touched = all.one(self.touched);
        let hue = all.hues.get(usize::from(self.touched)).map(|hue| format!("k{hue}"));
        let board = |surface: &Surface| {
            let props = all.one(surface.cluster);
            html! {
                <key={surface.number}>
                    { create_portal(Layer::new(self, &props, surface).view(), surface.layer.clone()) }
                    { create_portal(self.words(&props), surface.words.clone()) }
                </>
            }
        };
        html! {
            <>
                <div class={classes!("board-edit", hue)} hidden={!all.shows_palette}>
                    { self.palette(&touched) }
                    <>{ for self.surfaces.iter().map(board) }</>
                    { self.inspector(&touched, &self.drawing(&touched)) }
                </div>
                { self.tables_dialog(all) }
            </>
        }
    }
}

/// Listens for key and pointer events on the whole window, because a drag can leave its board.
fn listen(act: &Callback<Act>) -> Vec<EventListener> {
    let Some(window) = web_sys::window() else { return Vec::new() };
    let listen_to = |name: &'static str| {
        let (act, options) = (act.clone(), EventListenerOptions::enable_prevent_default());
        EventListener::new_with_options(&window, name, options, move |event| match event.clone().dyn_into() {
            Ok(key) => act.emit(Act::Key(None, key)),
            Err(other) => other.dyn_into().into_iter().for_each(|pointer| act.emit(Act::Pointer(pointer))),
        })
    };
    ["keydown", "pointerdown", "pointermove", "pointerup", "pointercancel"].map(listen_to).into()
}

impl Editor {
    pub fn cluster<'p>(&self, props: &'p BoardEditor) -> Option<&'p ClusterLayout> {
        props.layout.clusters.get(usize::from(props.cluster))
    }

    /// Returns the current drawing of a design.
    pub fn drawing(&self, props: &BoardEditor) -> Drawing {
        Drawing::new(self.design.draft["clusters"][usize::from(props.cluster)]["design"].clone())
    }

    /// Returns a callback that makes a design active and then forwards an action.
    pub fn on(&self, cluster: u8) -> Callback<Act> {
        let act = self.act.clone();
        Callback::from(move |done| {
            act.emit(Act::Touch(cluster));
            act.emit(done);
        })
    }

    /// Makes a design active. If that changes the active design, clears the selection and returns `true`.
    pub fn touch(&mut self, cluster: u8) -> bool {
        let is_another = self.touched != cluster;
        if is_another {
            (self.touched, self.selected, self.typing, self.new_wire) =
                (cluster, Selected::Nothing, None, None);
        }
        is_another
    }

    /// Returns the part to which a new one is wired: the selected one. On a stored board that was just opened, the drawing
    /// goes on from its last wire.
    pub fn anchor(&self, props: &BoardEditor) -> Option<String> {
        let is_resumed = !self.has_selected && self.home == Route::Build;
        let last_wired = || self.drawing(props).wires().last().map(|(_, to)| to.to_string());
        self.selected.one().map(str::to_string).or_else(|| last_wired().filter(|_| is_resumed))
    }

    /// Puts a part on the board, and selects it.
    pub fn add(&mut self, props: &BoardEditor, NewPart { kind, product, beside, at }: NewPart) {
        let (mut added, scenario) = (None, self.design.draft.clone());
        self.draw(props, "", |drawing| {
            // The wires that a new part gets depend on what the others mean.
            *drawing = drawing.with_stated_meanings();
            let new = drawing.add_prepared(kind, beside.as_deref(), at, |drawing, key| {
                product
                    .iter()
                    .for_each(|(product, system)| drawing.make_product(key, product, system.as_deref()))
            })?;
            drawing.fit(&new.key, &scenario);
            let what = text!("board.added", part = faultline_texts::name(&drawing.name(&new.key)));
            added = Some(new);
            Ok(what)
        });
        if let Some(added) = added {
            if let Some(why) = added.unwired {
                self.refuse(props.cluster, &added.key, why);
                self.before = None;
            }
            self.selected = Selected::part(added.key);
        }
    }

    pub(super) fn count(&mut self, props: &BoardEditor, key: &str, step: i64) {
        if self.drawing(props).kind(key) != Some(Kind::Users) {
            return self.draw(props, key, |drawing| {
                drawing.count_by(key, step)?;
                if step > 0 && drawing.waits_for_person(key) {
                    return Ok(text!("board.copy-alone", part = faultline_texts::name(&drawing.name(key))));
                }
                Ok(text!(
                    "board.counted",
                    is_more = step > 0,
                    part = faultline_texts::name(&drawing.name(key))
                ))
            });
        }
        // A users part is sized by its request rate.
        let factor = if step > 0 { 2.0 } else { 0.5 };
        self.change_load(props, &text!("board.asked", is_more = step > 0), |draft, cluster| {
            scale_load_of(draft, cluster, key, factor)
        });
    }

    /// Edits the request rate. `change` receives the scenario and the design's index.
    pub(super) fn change_load(
        &mut self,
        props: &BoardEditor,
        what: &str,
        change: impl FnOnce(&mut Value, usize) -> Result<(), String>,
    ) {
        let mut draft = (*self.design.draft).clone();
        match change(&mut draft, props.cluster.into()) {
            Ok(()) => {
                let rate = |scenario: &Value| scenario["workload"]["rate_per_s"].as_f64().unwrap_or(1.0);
                let factor = rate(&draft) / rate(&self.design.draft);
                self.apply(props, draft, what.to_string());
                self.before.iter_mut().for_each(|before| before.scale_load(factor));
            }
            Err(why) => self.refuse(props.cluster, "", why),
        }
    }

    pub(super) fn wire(&mut self, props: &BoardEditor, from: &str, to: &str) {
        let detour = Detour::of(&self.drawing(props), from, to);
        self.draw(props, to, |drawing| {
            drawing.wire(from, to)?;
            let (is_read, from, to) =
                (is_way_of_events(drawing, from, to), drawing.shown_name(from), drawing.shown_name(to));
            Ok(if is_read { text!("board.wired-source", from, to) } else { text!("board.wired", from, to) })
        });
        self.toast.iter_mut().for_each(|toast| toast.detour.clone_from(&detour));
    }

    pub(super) fn unwire(&mut self, props: &BoardEditor, from: &str, to: &str) {
        self.draw(props, from, |drawing| {
            drawing.unwire(from, to);
            let (is_read, from, to) =
                (is_way_of_events(drawing, from, to), drawing.shown_name(from), drawing.shown_name(to));
            Ok(if is_read {
                text!(
                    "board.unwired-source",
                    from = faultline_texts::name(&from),
                    to = faultline_texts::name(&to)
                )
            } else {
                text!("board.unwired", from = faultline_texts::name(&from), to = faultline_texts::name(&to))
            })
        });
    }

    /// Edits the drawing and reruns it. An error from `change` is shown at the part with key `at`.
    pub fn draw(
        &mut self,
        props: &BoardEditor,
        at: &str,
        change: impl FnOnce(&mut Drawing) -> Result<String, String>,
    ) {
        let mut drawing = self.drawing(props);
        match change(&mut drawing) {
            Err(why) => self.refuse(props.cluster, at, why),
            Ok(what) => {
                let mut draft = (*self.design.draft).clone();
                let place = format!("/clusters/{}/design", props.cluster);
                if let Some(design) = draft.pointer_mut(&place) {
                    *design = drawing.design().clone();
                    forget_lost_kinds(&self.design.draft, &mut draft);
                    faultline_board::regions::forget_lost_regions(&self.design.draft, &mut draft);
                    if self.can_change_workload() {
                        follow_drawing(&self.design.draft, &mut draft, props.cluster.into());
                    }
                    // Traffic is edited on the users part. Reset it when the board is emptied, or hidden
                    // settings could reject the next drawing.
                    if drawing.parts().is_empty()
                        && self.home == Route::Build
                        && designs(&draft).len() == 1
                        && !self.drawing(props).parts().is_empty()
                    {
                        draft["workload"] = super::start::usual_traffic();
                    }
                    self.apply(props, draft, what);
                }
            }
        }
    }

    /// Returns whether edits may change the traffic. In challenges and interviews it is given.
    pub(super) fn can_change_workload(&self) -> bool {
        !matches!(self.home, Route::Task(..) | Route::Interview(_))
    }

    /// Shows why an edit was rejected. Cancels the pending before-and-after comparison, which would overwrite
    /// the message.
    pub(super) fn refuse(&mut self, cluster: u8, at: &str, why: String) {
        (self.before, self.toast_timer, self.wire_changes) = (None, None, Vec::new());
        self.toast = Some(Toast::refusal(cluster, at, why));
    }

    /// Completes an edit of the draft scenario with the meanings of its wires, and reruns it.
    pub fn apply(&mut self, props: &BoardEditor, mut draft: Value, what: String) {
        let changes = self.settle_wires(props, &mut draft);
        self.replace(props, draft, what);
        self.wire_changes = changes;
    }

    /// Replaces the draft scenario and reruns it, unless it is unchanged.
    pub fn replace(&mut self, props: &BoardEditor, draft: Value, what: String) {
        if draft != *self.design.draft {
            self.run(props, draft, what);
        }
    }

    pub(super) fn set(&mut self, all: &BoardEditors, change: Change) {
        let (props, is_loaded) = (&all.one(self.touched), matches!(change, Change::Loaded(_)));
        // Do not apply text that is not yet a valid number.
        let is_clear = !matches!(&change, Change::Type(_, typed) if typed.number().is_none());
        let is_setting =
            matches!(change, Change::Set(..) | Change::Type(..) | Change::Reset(_) | Change::Defaults(..));
        let mut design = (*self.design).clone();
        design.change(change);
        if is_setting && is_clear {
            let mut draft = (*design.draft).clone();
            let what = if add_raft_followers(&self.design.draft, &mut draft) {
                text!("board.raft-chosen", followers = RAFT_FOLLOWERS)
            } else {
                text!("board.set").to_string()
            };
            let added = faultline_board::tables::add_missing_parts(&mut draft, props.cluster.into());
            return self.apply(props, draft, if added.is_empty() { what } else { added.join(" ") });
        }
        self.know(&props.send, design);
        // The setting that blocks a draft can be located only once the settings have loaded.
        if is_loaded && self.awaited == 0 {
            self.show_error(all);
        }
    }

    fn take_order(&mut self, all: &BoardEditors) {
        if let Some((_, cluster, order)) = &all.order {
            self.on(*cluster).emit(Act::BoardCommand(order.clone()));
        }
    }

    pub(super) fn know(&mut self, send: &Callback<Message>, design: Design) {
        send.emit(Message::Changed(design.changed));
        self.is_as_opened = run_alike(&design.draft, self.opened_draft.as_ref().unwrap_or(&design.as_opened));
        self.design = Shared::new(design);
    }

    /// Shows the setting, or runs the settings search, that the editor was opened for.
    fn seek(&mut self, all: &BoardEditors) {
        let Some(sought) = all.boards.sought.as_ref().filter(|_| all.boards.open.is_some()) else { return };
        match self.design.switch_of(sought).map(|switch| switch.place) {
            Some(place) => self.lead_to(all, place),
            None => {
                self.selected = Selected::Nothing;
                let words = sought.to_string();
                if !words.is_empty() {
                    self.set(all, Change::Search(words));
                }
                scenario::focus_search(&self.design);
            }
        }
    }

    /// Reveals and focuses a setting, selecting its part and switching designs if necessary.
    pub(super) fn lead_to(&mut self, all: &BoardEditors, place: SwitchId) {
        let scope = &self.design.scopes[place.0];
        let (part, cluster) = (scope.part.clone(), scope.number as u8);
        if part.is_some() {
            self.show(all, cluster);
        }
        if part.is_none() && all.boards.sought.is_none() {
            let sought = self.design.switch_at(place).map(|switch| switch.field().into());
            all.send.emit(Message::ShowBoards(Boards { sought, ..all.boards.clone() }));
        }
        self.selected = part.map_or(Selected::Nothing, Selected::part);
        design::focus(self.design.element_id(place));
        self.set(all, Change::Reveal(place));
    }

    /// Makes a design active, and brings its board to the front if necessary.
    pub fn show(&mut self, all: &BoardEditors, cluster: u8) {
        self.touch(cluster);
        if !all.boards.has(cluster) {
            all.send.emit(Message::ShowBoards(Boards::one(Some(cluster), all.boards.sought.clone())));
        }
    }
}

/// The clusters of a scenario.
pub(super) fn designs(scenario: &Value) -> &[Value] {
    scenario["clusters"].as_array().map_or(&[], Vec::as_slice)
}

pub(super) fn text_of(scenario: &Value) -> String {
    serde_json::to_string(scenario).unwrap_or_default()
}
