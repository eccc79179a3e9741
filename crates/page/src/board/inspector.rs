//! The side panel of the selected part: its name, node count, wires and settings. The main settings
//! (`Spec::main_settings`) come first; the rest are grouped by purpose and searchable.

use super::act::Act;
use super::selection::{Selected, called};
use super::state::Editor;
use super::systems::RealSystems;
use super::{BoardCommand, BoardEditor};
use crate::app::Message;
use crate::campaign::offered::{is_level, is_offered};
use crate::design::{Change, Design, SettingRows};
use crate::dialog;
use crate::icon::icon;
use crate::name_field::{NameField, name_field};
use crate::view::{View, draw};
use faultline_board::load::load_as_typed;
use faultline_board::user_groups::{has_several_users, load_of, requests_of};
use faultline_board::wire::why_not;
use faultline_board::{Drawing, Kind};
use faultline_page_state::route::Route;
use faultline_page_state::shared::Shared;
use faultline_scenario::systems::KINDS;
use faultline_texts::text;
use web_sys::{HtmlInputElement, HtmlSelectElement, MouseEvent};
use yew::prelude::*;

/// Id of the element beside the pictures that hosts the part panel.
const SIDE: &str = "board-side";

impl Editor {
    pub(super) fn inspector(&self, props: &BoardEditor, drawing: &Drawing) -> Html {
        let side = web_sys::window().and_then(|window| window.document()?.get_element_by_id(SIDE));
        let Some(side) = side.filter(|_| props.is_open()) else { return Html::default() };
        let content =
            match (&self.selected, self.selected.one().and_then(|key| Some((key, drawing.kind(key)?)))) {
                (_, Some((key, kind))) => self.part_panel(props, key, kind, drawing),
                (Selected::Wire(from, to), _) => self.wire_panel(props, (from, to), drawing),
                (Selected::Parts(keys), _) => html! {
                    <section class="board-part" aria-label={called(drawing, keys)}>
                        <div class="section-head"><h3>{ called(drawing, keys) }</h3>{ self.closes() }</div>
                        <div class="board-ways">
                            { self.order(text!("board.duplicate"), BoardCommand::Duplicate) }
                            { self.order(text!("board.copy"), BoardCommand::Copy) }
                            { self.order(text!("board.remove"), BoardCommand::Remove) }
                        </div>
                    </section>
                },
                (Selected::Nothing, _) if props.boards.sought.is_some() => self.scenario(props),
                (Selected::Nothing, _) => Html::default(),
            };
        let has_settings = self.selected != Selected::Nothing || props.boards.sought.is_some();
        create_portal(
            html! { <>if has_settings { { self.tabs(props) } }{ self.paths_panel(props) }{ self.new_wire_panel(drawing) }{ content }</> },
            side,
        )
    }

    /// Renders the tabs that lead from the settings to the other things that the side panel shows.
    fn tabs(&self, props: &BoardEditor) -> Html {
        let (act, send, shows_scenario) =
            (self.act.clone(), props.send.clone(), props.boards.sought.is_some());
        let to_faults = move |_: MouseEvent| {
            act.emit(Act::Select(Selected::Nothing));
            if shows_scenario {
                send.emit(Message::SwitchSettings);
            }
        };
        let store = self
            .selected
            .one()
            .filter(|key| matches!(self.drawing(props).kind(key), Some(Kind::Database | Kind::Ring)));
        let store = store.unwrap_or_default().to_string();
        let to_tables =
            self.act.reform(move |_: MouseEvent| Act::BoardCommand(BoardCommand::Tables(store.clone())));
        html! {
            <div class="rail-tabs" role="tablist" aria-label={text!("app.rail-tabs")}>
                <button role="tab" aria-selected="false" onclick={to_faults}>{ text!("app.tab-faults") }</button>
                <button role="tab" aria-selected="true">{ text!("design.title") }</button>
                <button role="tab" aria-selected="false" onclick={to_tables}>{ text!("app.tab-tables") }</button>
            </div>
        }
    }

    fn part_panel(&self, props: &BoardEditor, key: &str, kind: Kind, drawing: &Drawing) -> Html {
        let is_interview = matches!(crate::route::current(), Route::Interview(_));
        let has_own_traffic = !is_interview && !is_level();
        let running =
            self.cluster(props).and_then(|cluster| cluster.parts.iter().find(|part| part.key == key));
        let why_idle = running.map(|part| part.why_idle.clone()).filter(|why| !why.is_empty());
        html! {
            <section key={key.to_string()} class="board-part" aria-label={text!("board.settings-of", part = faultline_texts::name(&drawing.name(key)))}>
                { self.head(key, kind, drawing) }
                if let Some(note) = drawing.stand_in_note(key) { <p class="hint">{ note }</p> }
                if let Some(why) = why_idle { <p class="hint" role="status">{ why }</p> }
                if kind != Kind::Users { { self.count_row(key, kind, drawing) } } else if has_own_traffic { { self.own_load(props, key) } }
                if kind == Kind::Users && has_own_traffic { { super::requests::requests(&self.design.draft, true, &self.act) }{ self.holders(props, drawing) } }
                { self.action_buttons(props, key, drawing) }
                { self.wires(key, drawing) }
                if !is_level() { <div class="board-wires">{ self.pattern_list(key, drawing) }{ self.kind_list(key, drawing) }</div> }
                { self.data_rows(props, key, drawing) }
                if !kind.counts_views() && is_offered("regions") { { self.regions(key, kind, drawing) } }
                // In an interview the traffic is fixed, except for the steps of its requests.
                if has_own_traffic || kind != Kind::Users { { self.settings(props, key, kind) } }
                else if is_interview && !self.design.draft["workload"]["requests"].is_null() { { super::requests::requests(&self.design.draft, true, &self.act) } }
            </section>
        }
    }

    /// Renders the button that clears the selection.
    pub(super) fn closes(&self) -> Html {
        let onclick = self.act.reform(|_| Act::Select(Selected::Nothing));
        html! { <button class="plain close" aria-label={text!("page.close")} {onclick}>{ icon("close") }</button> }
    }

    pub(super) fn order(&self, words: impl Into<AttrValue>, order: BoardCommand) -> Html {
        html! { <button onclick={self.act.reform(move |_| Act::BoardCommand(order.clone()))}>{ words.into() }</button> }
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
        html! {
            <div class="section-head">
                { name_field(format!("name-{key}"), name) }
                if faultline_texts::name(&drawing.name(key)) != kind.title() { <span>{ kind.title() }</span> }
                { self.closes() }
            </div>
        }
    }

    /// Renders a number field between − and + buttons.
    fn stepped(&self, key: &str, words: &'static str, field: Html) -> Html {
        let step = |sign: &'static str, label: &'static str, step: i64| {
            let key = key.to_string();
            let onclick = self.act.reform(move |_: MouseEvent| Act::Count(key.clone(), step));
            html! { <button class="plain" aria-label={label} {onclick}>{ sign }</button> }
        };
        html! {
            <span class="board-step" role="group" aria-label={words}>
                { step("−", text!("board.fewer"), -1) }{ field }{ step("+", text!("board.more"), 1) }
            </span>
        }
    }

    fn count_row(&self, key: &str, kind: Kind, drawing: &Drawing) -> Html {
        let Some((count, ..)) = drawing.count(key) else { return Html::default() };
        let (words, part) = (
            if kind == Kind::Database { text!("board.copies") } else { text!("board.nodes") },
            key.to_string(),
        );
        let field = NameField {
            class: "board-number",
            label: words.to_string(),
            hint: "",
            text: count.to_string(),
            done: self.act.reform(move |typed| Act::TypeCount(part.clone(), typed)),
        };
        html! { <div class="board-count"><span>{ words }</span>{ self.stepped(key, words, name_field(format!("count-{key}"), field)) }</div> }
    }

    /// Renders the request rate of a group of users and the kinds of request that it sends.
    fn own_load(&self, props: &BoardEditor, key: &str) -> Html {
        let (scenario, cluster, users) = (&*self.design.draft, usize::from(props.cluster), key.to_string());
        let field = NameField {
            class: "",
            label: text!("board.load").to_string(),
            hint: "",
            text: load_of(scenario, cluster, key),
            done: self.act.reform(move |typed| Act::TypeLoadOf(users.clone(), typed)),
        };
        let request = |(name, checked): (String, bool)| {
            let (users, request) = (key.to_string(), name.clone());
            let onchange =
                self.act.reform(move |_: Event| Act::ToggleRequest(users.clone(), request.clone()));
            html! { <label class="chip-choice"><input type="checkbox" {checked} {onchange} /><span>{ name }</span></label> }
        };
        let requests = requests_of(scenario, cluster, key);
        html! {
            <>
                <div class="board-count board-load">
                    <span>{ text!("board.load") }</span>
                    { self.stepped(key, text!("board.requests"), name_field(format!("load-{key}"), field)) }
                </div>
                if requests.len() > 1 && has_several_users(scenario, cluster) {
                    <fieldset class="field"><legend>{ text!("board.load.own-requests") }</legend><div class="chips">{ for requests.into_iter().map(request) }</div></fieldset>
                }
            </>
        }
    }

    /// Renders a part's outgoing wires, with edit and remove buttons, and a list for adding a wire.
    fn wires(&self, key: &str, drawing: &Drawing) -> Html {
        let called = |to: &&str| {
            let (from, to_key, name) =
                (key.to_string(), to.to_string(), faultline_texts::name(&drawing.name(to)).to_string());
            let label = text!("board.unwire", part = name);
            let onclick = self.act.reform(move |_: MouseEvent| Act::Unwire(from.clone(), to_key.clone()));
            let wire = Selected::Wire(key.to_string(), to.to_string());
            html! {
                <span class="board-called">
                    <button class="plain" aria-label={text!("board.edit-wire", part = name)} onclick={self.act.reform(move |_| Act::Select(wire.clone()))}>{ name }</button>
                    <button class="plain" aria-label={label} {onclick}>{ icon("close") }</button>
                </span>
            }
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
                <span>{ if drawing.kind(key).is_some_and(Kind::is_channel) { text!("board.read-by") } else { text!("board.calls") } }</span>
                { for all.iter().map(called) }
                if !free.is_empty() {
                    <select aria-label={text!("board.wire-to")} {onchange}>
                        <option value="" selected=true disabled=true>{ text!("board.wire-to") }</option>
                        { for free.iter().map(|part| html! { <option value={part.key.to_string()}>{ faultline_texts::name(&drawing.name(part.key)).to_string() }</option> }) }
                    </select>
                }
            </div>
        }
    }

    fn regions(&self, key: &str, kind: Kind, drawing: &Drawing) -> Html {
        let part = key.to_string();
        let field = NameField {
            class: "",
            label: text!("board.regions").to_string(),
            hint: match kind {
                _ if drawing.regions().is_empty() => text!("board.regions-none"),
                Kind::Users | Kind::Cdn => text!("board.regions-all"),
                _ => text!("board.regions-first"),
            },
            text: drawing.regions_of(key),
            done: self.act.reform(move |typed| Act::SetRegions(part.clone(), typed)),
        };
        let regions = Vec::from_iter(drawing.regions().into_iter().map(|(name, _)| name)).join(", ");
        html! { <><label class="board-field"><span>{ text!("board.regions") }</span>{ name_field(format!("regions-{key}"), field) }</label>
        if drawing.regions().len() > 1 { <p class="hint">{ text!("board.regions-names", regions) }{ " " }{ text!("board.regions-far") }</p> }</> }
    }

    fn settings(&self, props: &BoardEditor, key: &str, kind: Kind) -> Html {
        draw(PartSettings {
            prefix: format!("clusters[{}].design.parts.{key}.{}.", props.cluster, kind.name()),
            kind: kind.name(),
            design: self.design.clone(),
            change: self.change.clone(),
        })
    }

    /// Renders the buttons that act on a whole part: expand, break, duplicate and remove.
    fn action_buttons(&self, props: &BoardEditor, key: &str, drawing: &Drawing) -> Html {
        let has_nodes = self.cluster(props).is_some_and(|cluster| {
            cluster.parts.iter().any(|part| part.key == key && !part.nodes.is_empty())
        });
        let harmed = key.to_string();
        let harm = self.act.reform(move |event: MouseEvent| {
            Act::Menu(harmed.clone(), dialog::beside(&event).unwrap_or_default())
        });
        let is_open = drawing.is_open(key);
        html! {
            <div class="board-ways">
                { self.order(if is_open { text!("board.close-part") } else { text!("board.open-part") }, BoardCommand::Open(key.to_string(), !is_open)) }
                if matches!(drawing.kind(key), Some(Kind::Database | Kind::Ring)) { { self.order(text!("tables.title"), BoardCommand::Tables(key.to_string())) } }
                if has_nodes { <button aria-haspopup="dialog" onclick={harm}>{ text!("board.break") }</button> }
                { self.order(text!("board.duplicate"), BoardCommand::Duplicate) }
                { self.order(text!("board.remove"), BoardCommand::Remove) }
            </div>
        }
    }
}

/// Renders the text field for the scenario's request rate.
pub fn load_field(scenario: &serde_json::Value, act: &Callback<Act>) -> Html {
    let field = NameField {
        class: "",
        label: text!("board.load").to_string(),
        hint: "",
        text: load_as_typed(scenario),
        done: act.reform(Act::TypeLoad),
    };
    html! { <label class="board-field"><span>{ text!("board.load") }</span>{ name_field("load".to_string(), field) }</label> }
}

/// The settings of one part: the main settings first, the rest in collapsible groups.
#[derive(PartialEq)]
struct PartSettings {
    /// The path prefix of the part's settings in the scenario.
    prefix: String,
    kind: &'static str,
    design: Shared<Design>,
    change: Callback<Change>,
}

impl View for PartSettings {
    fn view(&self) -> Html {
        let PartSettings { prefix, design, change, .. } = self;
        let few = Kind::of(self.kind).map_or(&[][..], |kind| kind.spec().main_settings);
        let rows = SettingRows { design: design.clone(), send: change.clone() };
        let row = |path: &str| {
            // Workload settings are shared by all users parts.
            let switch =
                design.any_switch_of(path).or_else(|| design.any_switch_of(&format!("{prefix}{path}")));
            let switch = switch.filter(|switch| design.shows(switch));
            switch.map(|switch| rows.row(&switch))
        };
        // `store` belongs to the whole counting service, but users look for it on the parts that store data.
        let stored = prefix.split_once("parts.").filter(|_| ["workers", "object_store"].contains(&self.kind));
        let stored = stored.map(|(design, _)| format!("{design}counting.store"));
        let scope = design.scopes.iter().position(|scope| scope.prefix() == *prefix);
        let mut others = scope.map_or_else(Vec::new, |scope| design.found(scope));
        others.retain(|switch| !few.contains(&switch.path()));
        // The number of nodes has its own row.
        let count = Kind::of(self.kind).and_then(Kind::count).map(|count| count.field);
        let is_revealed = |path: &str| Some(path) != count && is_offered(&format!("{}.{path}", self.kind));
        // A level shows only the settings that it has revealed. The search finds the others.
        let (few, revealed) = if is_level() {
            others = scope.map_or_else(Vec::new, |scope| design.found(scope));
            (
                &[][..],
                Vec::from_iter(
                    others.extract_if(.., |switch| design.search.is_empty() && is_revealed(switch.path())),
                ),
            )
        } else {
            (few, Vec::new())
        };
        let search = change.reform(|event: InputEvent| {
            Change::Search(event.target_unchecked_into::<HtmlInputElement>().value())
        });
        html! {
            <div class="design board-settings">
                <>{ for stored.as_deref().into_iter().chain(few.iter().copied()).filter_map(row) }</>
                <>{ for revealed.iter().map(|switch| rows.row(switch)) }</>
                if let Some(scope) = scope.filter(|scope| !is_level() && KINDS.contains(&self.kind) && !design.scopes[*scope].counts_views()) {
                    <RealSystems kind={self.kind} {scope} design={design.clone()} change={change.clone()} />
                }
                if !others.is_empty() || !design.search.is_empty() {
                    <input type="search" aria-label={text!("design.search")} placeholder={text!("design.search")}
                        value={design.search.clone()} oninput={search} />
                    if others.is_empty() { <p role="status">{ text!("design.not-found") }</p> }
                    if !is_level() || !design.search.is_empty() { <div>{ rows.rows(&others) }</div> }
                }
            </div>
        }
    }
}
