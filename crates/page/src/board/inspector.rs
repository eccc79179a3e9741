//! The selected part: what it is called, how many it has, whom it calls, and its settings. A few matter first
//! (`few.json`); all others are behind one press, and can be searched.

use super::BoardEditor;
use super::state::{Act, Editor};
use super::systems::RealSystems;
use crate::app::{Message, NodeAddress, Popup};
use crate::design::{Change, Design, SettingRows};
use crate::dialog;
use crate::icon::icon;
use crate::name_field::{NameField, name_field};
use crate::route::Route;
use crate::shared::Shared;
use crate::view::{View, draw};
use faultline_board::wire::why_not;
use faultline_board::{Drawing, Kind};
use faultline_scenario::document::parse_tree;
use faultline_scenario::systems::KINDS;
use faultline_texts::text;
use web_sys::{HtmlInputElement, HtmlSelectElement, MouseEvent};
use yew::prelude::*;

/// The settings that an interviewer would ask about, by kind of part: paths of switches.
const FEW: &str = include_str!("few.json");
/// Where it is shown, beside the stage.
const SIDE: &str = "board-side";

impl Editor {
    pub(super) fn inspector(&self, props: &BoardEditor, drawing: &Drawing) -> Html {
        let side = web_sys::window().and_then(|window| window.document()?.get_element_by_id(SIDE));
        let Some(side) = side.filter(|_| props.is_open()) else { return Html::default() };
        let is_interview = matches!(Route::current(), Route::Interview(_));
        let selected = self.selected.as_ref().and_then(|key| Some((key.as_str(), drawing.kind(key)?)));
        let Some((key, kind)) = selected else {
            // Of an empty board nothing can be set. Challenges and interviews have their own traffic.
            let has_settings = !drawing.parts().is_empty()
                && !matches!(Route::current(), Route::Challenge(_))
                && !is_interview;
            let content = html! {
                <>
                    if has_settings { { self.scenario(props) } }
                    { self.notes(drawing) }
                </>
            };
            return create_portal(content, side);
        };
        let content = html! {
            <section key={key.to_string()} class="board-part" aria-label={text!("board.settings-of", part = drawing.name(key))}>
                { self.head(key, kind, drawing) }
                { self.count_row(key, kind, drawing) }
                { self.ways(props, key, drawing) }
                { self.wires(key, drawing) }
                { self.data_rows(props, key, drawing) }
                // The traffic of an interview is the interviewer's, but for the steps of its requests.
                if !is_interview || kind != Kind::Users { { self.settings(props, key, kind) } }
                else if !self.design.draft["workload"]["requests"].is_null() { { super::requests::requests(&self.design.draft, &self.act) } }
            </section>
        };
        create_portal(content, side)
    }

    fn head(&self, key: &str, kind: Kind, drawing: &Drawing) -> Html {
        let renamed = key.to_string();
        let rename = self.act.reform(move |name| Act::Rename(renamed.clone(), name));
        let name = NameField {
            class: "board-name",
            label: text!("board.name").to_string(),
            hint: "",
            text: drawing.name(key),
            done: rename,
        };
        let close = self.act.reform(|_: MouseEvent| Act::Select(None));
        html! {
            <div class="section-head">
                { name_field(format!("name-{key}"), name) }
                <span>{ kind.title() }</span>
                <button class="plain close" aria-label={text!("page.close")} onclick={close}>{ icon("close") }</button>
            </div>
        }
    }

    /// One more, one fewer; of users, twice and half as many requests.
    fn count_row(&self, key: &str, kind: Kind, drawing: &Drawing) -> Html {
        let rate = || self.design.draft["workload"]["rate_per_s"].as_f64().unwrap_or(0.0);
        let (words, count) = match (kind, drawing.count(key)) {
            (Kind::Users, _) => (text!("board.requests"), format!("{:.0}", rate())),
            (Kind::Database, Some((count, ..))) => (text!("board.copies"), count.to_string()),
            (_, Some((count, ..))) => (text!("board.nodes"), count.to_string()),
            (_, None) => return Html::default(),
        };
        let step = |sign: &'static str, label: &'static str, step: i64| {
            let key = key.to_string();
            let onclick = self.act.reform(move |_: MouseEvent| Act::Count(key.clone(), step));
            html! { <button class="plain" aria-label={label} {onclick}>{ sign }</button> }
        };
        html! {
            <div class="board-count">
                <span>{ words }</span>
                <span class="board-step" role="group" aria-label={words}>
                    { step("−", text!("board.fewer"), -1) }<output>{ count }</output>{ step("+", text!("board.more"), 1) }
                </span>
            </div>
        }
    }

    /// Whom it calls, to be taken away, and whom it may call.
    fn wires(&self, key: &str, drawing: &Drawing) -> Html {
        let called = |to: &&str| {
            let (from, to_key, name) = (key.to_string(), to.to_string(), drawing.name(to));
            let label = text!("board.unwire", part = name);
            let onclick = self.act.reform(move |_: MouseEvent| Act::Unwire(from.clone(), to_key.clone()));
            html! { <button class="chip" aria-label={label} {onclick}>{ name }{ icon("close") }</button> }
        };
        let parts = drawing.parts();
        let free: Vec<_> = parts.iter().filter(|part| why_not(drawing, key, part.key).is_none()).collect();
        let from = key.to_string();
        let onchange = self.act.reform(move |event: Event| {
            let list: HtmlSelectElement = event.target_unchecked_into();
            let to = list.value();
            list.set_selected_index(0);
            Act::Wire(from.clone(), to)
        });
        let all = drawing.called(key);
        if all.is_empty() && free.is_empty() {
            return Html::default();
        }
        html! {
            <div class="board-wires">
                <span>{ text!("board.calls") }</span>
                { for all.iter().map(called) }
                if !free.is_empty() {
                    <select aria-label={text!("board.wire-to")} {onchange}>
                        <option value="" selected=true disabled=true>{ text!("board.wire-to") }</option>
                        { for free.iter().map(|part| html! { <option value={part.key.to_string()}>{ drawing.name(part.key) }</option> }) }
                    </select>
                }
            </div>
        }
    }

    fn settings(&self, props: &BoardEditor, key: &str, kind: Kind) -> Html {
        draw(PartSettings {
            prefix: format!("clusters[{}].design.parts.{key}.{}.", props.cluster, kind.name()),
            kind: kind.name(),
            design: self.design.clone(),
            change: self.change.clone(),
        })
    }

    /// What can be done to the part as a whole.
    fn ways(&self, props: &BoardEditor, key: &str, drawing: &Drawing) -> Html {
        let way = |words: &'static str, act: fn(String) -> Act| {
            let key = key.to_string();
            let onclick = self.act.reform(move |_: MouseEvent| act(key.clone()));
            html! { <button {onclick}>{ words }</button> }
        };
        let layout = self.cluster(props);
        let part = layout.and_then(|cluster| cluster.parts.iter().find(|part| part.key == key));
        // One of them, and of a database a server: its menu offers the others, and all.
        let is_server = |node: &&u16| {
            let node = layout.and_then(|cluster| cluster.nodes.get(usize::from(**node)));
            node.is_some_and(|node| node.role == "mysql")
        };
        let node = part.and_then(|part| part.nodes.iter().find(is_server).or(part.nodes.first())).copied();
        let has_nodes = node.is_some();
        let cluster = props.cluster;
        let harm = props.send.reform(move |event: MouseEvent| {
            let address = NodeAddress { cluster, nodes: node.into_iter().collect() };
            Message::OpenPopup(Popup::Node(address), dialog::beside(&event))
        });
        html! {
            <div class="board-ways">
                if drawing.is_open(key) { { way(text!("board.close-part"), |key| Act::Open(key, false)) } }
                else { { way(text!("board.open-part"), |key| Act::Open(key, true)) } }
                if has_nodes { <button aria-haspopup="dialog" onclick={harm}>{ text!("board.break") }</button> }
                { way(text!("board.duplicate"), Act::Duplicate) }
                { way(text!("board.remove"), Act::Remove) }
            </div>
        }
    }

    /// The words on the board.
    fn notes(&self, drawing: &Drawing) -> Html {
        let notes = drawing.notes();
        let note = |(number, note): (usize, &faultline_board::Note)| {
            let field = NameField {
                class: "",
                label: text!("board.note", number = (number + 1)),
                hint: "",
                text: note.text.clone(),
                done: self.act.reform(move |text| Act::ChangeNote(number, text)),
            };
            name_field(format!("note-{number}"), field)
        };
        // What is typed takes the place of a new note's words.
        let onfocusin = |event: FocusEvent| {
            let field = event.target_dyn_into::<web_sys::HtmlInputElement>();
            field
                .iter()
                .filter(|field| field.value() == text!("board.new-note"))
                .for_each(|field| field.select());
        };
        // A note is often the last thing that is typed, so it is taken over in each pause, too.
        let oninput = |event: InputEvent| {
            const PAUSE_MS: u32 = 600;
            let Some(field) = event.target_dyn_into::<web_sys::HtmlInputElement>() else { return };
            let typed = field.value();
            let take_over = move || {
                if field.value() == typed && !typed.trim().is_empty() {
                    let _ = Event::new("change").map(|change| field.dispatch_event(&change));
                }
            };
            gloo::timers::callback::Timeout::new(PAUSE_MS, take_over).forget();
        };
        html! {
            if !notes.is_empty() {
                <section class="board-part" aria-label={text!("board.notes")} {onfocusin} {oninput}>
                    <h3>{ text!("board.notes") }</h3>
                    { for notes.iter().enumerate().map(note) }
                </section>
            }
        }
    }
}

/// The settings of one part: a few first, the others to fold out.
#[derive(PartialEq)]
struct PartSettings {
    /// What their fields begin with.
    prefix: String,
    kind: &'static str,
    design: Shared<Design>,
    change: Callback<Change>,
}

impl View for PartSettings {
    fn view(&self) -> Html {
        let PartSettings { prefix, design, change, .. } = self;
        let few = few(self.kind);
        let rows = SettingRows { design: design.clone(), send: change.clone() };
        let row = |path: &String| {
            // Those of the workload belong to all users.
            let switch = design.switch_of(path).or_else(|| design.switch_of(&format!("{prefix}{path}")));
            switch.map(|switch| rows.row(&switch))
        };
        // It is a setting of the whole counting service. People look for it at those who store.
        let stored = prefix.split_once("parts.").filter(|_| ["workers", "object_store"].contains(&self.kind));
        let stored = stored.map(|(design, _)| format!("{design}counting.store"));
        let scope = design.scopes.iter().position(|scope| scope.prefix() == *prefix);
        let mut others = scope.map_or_else(Vec::new, |scope| design.found(scope));
        others.retain(|switch| !few.iter().any(|path| path == switch.path()));
        let search = change.reform(|event: InputEvent| {
            Change::Search(event.target_unchecked_into::<HtmlInputElement>().value())
        });
        html! {
            <div class="design board-settings">
                <>{ for stored.iter().chain(&few).filter_map(row) }</>
                if let Some(scope) = scope.filter(|scope| KINDS.contains(&self.kind) && !design.scopes[*scope].counts_views()) {
                    <RealSystems kind={self.kind} {scope} design={design.clone()} change={change.clone()} />
                }
                if !others.is_empty() || !design.search.is_empty() {
                    <details>
                        <summary>{ text!("board.all-settings", count = others.len()) }</summary>
                        <input type="search" aria-label={text!("design.search")} placeholder={text!("design.search")}
                            value={design.search.clone()} oninput={search} />
                        if others.is_empty() { <p role="status">{ text!("design.not-found") }</p> }
                        { rows.rows(&others) }
                    </details>
                }
            </div>
        }
    }
}

/// Paths of the settings that are shown first, by kind of part; `scenario` has those of the whole.
pub fn few(kind: &str) -> Vec<String> {
    let few = parse_tree(FEW).unwrap_or_default();
    let paths = few[kind].as_array().into_iter().flatten();
    paths.filter_map(|path| path.as_str().map(str::to_string)).collect()
}
