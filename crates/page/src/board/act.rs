//! The board editor's messages and their dispatch.

use super::compared::Toast;
use super::drag::DragItem;
use super::in_place::Typing;
use super::palette::NewPart;
use super::selection::Selected;
use super::state::Editor;
use super::{BoardCommand, BoardEditor, BoardEditors, saving, start};
use crate::app::Message;
use crate::design::{Change, SwitchId};
use faultline_board::Kind;
use faultline_board::conversion::Detour;
use faultline_board::load::type_load;
use faultline_board::meanings::Choice;
use faultline_board::patterns::Pattern;
use faultline_board::products::Product;
use faultline_board::refusal::Fix;
use faultline_board::tables::StoreId;
use faultline_board::user_groups::{toggle_request, type_load_of};
use faultline_scenario::document::parse_tree;
use faultline_scenario::draft::as_on_board;
use faultline_scenario::fault::Selector;
use faultline_scenario::limits::FAN_OUT_MAX;
use faultline_scenario::meaning::Operations;
use faultline_texts::text;
use web_sys::{KeyboardEvent, MouseEvent, PointerEvent};

pub enum Act {
    Resized,
    /// Makes the design with this index the target of the following actions.
    Touch(u8),
    BoardCommand(BoardCommand),
    /// Adds a part next to the selected part.
    Add(Kind, Option<Product>),
    /// The defaults of a product have loaded, or could not be.
    AddLoaded(Result<NewPart, String>),
    /// Searches the palette.
    SeekPart(String),
    AddPattern(String, Pattern),
    ChangeKind(String, Kind),
    TakeDetour(Detour),
    /// Changes what a wire does.
    Choose(String, String, Choice),
    /// Hides the choices of the new wire.
    KeepWire,
    /// Cuts the network between the two parts of a wire.
    Cut(String, String),
    TogglePaths,
    /// Numbers the steps of the path with this title, or of none.
    ShowPath(Option<String>),
    Select(Selected),
    /// Adds a part to the selection, or removes it.
    Toggle(String),
    /// Opens a part's context menu at a position in the window.
    Menu(String, (f64, f64)),
    Wire(String, String),
    Unwire(String, String),
    /// Sets the kinds of data that a connection between two components carries, from typed text.
    NameData(String, String, String),
    /// Sets a service's caching strategy, named as in scenario files.
    SetCaching(String, String, String),
    SetOperations(String, String, Option<Operations>),
    /// Sets the percentage of operations sent over a connection between two components, from typed text.
    SetShare(String, String, String),
    /// Sets how many rows workers write per event, from typed text.
    SetFanOut(String, String, String),
    /// Names the kind of data that workers derive from events.
    NameDerived(String, String, String),
    /// Sets a part's regions, from typed text.
    SetRegions(String, String),
    /// Replaces the workload's request definitions, one line per kind of request.
    WriteRequests(String),
    AddRequest(faultline_board::ready_made::ReadyMade),
    /// Moves a kind of data to the store with this key.
    Hold(String, String),
    /// Applies the scenario that *Tables* has edited in the design with this index.
    ChangeTables(u8, Box<serde_json::Value>),
    CloseTables,
    /// Sets the scenario's request rate, from typed text.
    TypeLoad(String),
    /// Sets the request rate of one group of users, from typed text.
    TypeLoadOf(String, String),
    /// Toggles whether a group of users sends a kind of request.
    ToggleRequest(String, String),
    /// Sets a part's node count, from typed text.
    TypeCount(String, String),
    /// Adds or removes one node of a component. For a group of users, doubles or halves the request rate.
    Count(String, i64),
    Rename(String, String),
    /// Adds a note at the position of a double click.
    AddNoteAt(MouseEvent),
    ChangeNote(usize, String),
    /// Starts in-place text editing on the board, or ends it with `None`.
    Type(Option<Typing>),
    Fix(Fix),
    /// Changes a setting or the settings search.
    Set(Change),
    /// Scrolls to a setting and focuses it.
    LeadTo(SwitchId),
    /// Resets the whole scenario to its state when opened.
    StartOver,
    /// Downloads the scenario as a JSON file.
    SaveScenario,
    /// Puts starter parts on an empty board.
    Begin(&'static [Kind]),
    /// Loads the bundled scenario with this name onto the board.
    Fetch(String),
    Fetched(Result<String, String>),
    /// A scenario that may have idle parts, and what is said about the change.
    Proposed(yew::AttrValue, yew::AttrValue),
    /// Another browser tab has changed the same stored design.
    KeptElsewhere,
    /// The list of bundled scenarios has loaded.
    Named(Vec<crate::gallery::Listed>),
    /// A pointer was pressed on something draggable.
    Press(DragItem, PointerEvent),
    /// A pointer down, move, up or cancel event anywhere on the page.
    Pointer(PointerEvent),
    /// A key press on a part or note, or on the page if `None`.
    Key(Option<DragItem>, KeyboardEvent),
    Dismiss,
}

impl Act {
    /// Returns whether this action edits the drawing, and so must wait until the drawing has loaded.
    pub fn draws(&self) -> bool {
        matches!(
            self,
            Act::BoardCommand(_)
                | Act::Add(..)
                | Act::AddLoaded(_)
                | Act::Wire(..)
                | Act::Unwire(..)
                | Act::NameData(..)
                | Act::Count(..)
                | Act::Rename(..)
                | Act::Begin(_)
                | Act::Fetched(Ok(_))
                | Act::Proposed(..)
                | Act::KeptElsewhere
        )
    }
}

impl Editor {
    /// Applies an editor action. Returns whether the view must be redrawn.
    pub(super) fn perform(&mut self, all: &BoardEditors, act: Act) -> bool {
        let props = &all.one(self.touched);
        self.has_selected |= !matches!(self.selected, Selected::Nothing);
        match act {
            Act::Resized => self.measure(&all.layout),
            Act::Touch(cluster) => return self.touch(cluster),
            Act::BoardCommand(order) => self.execute(all, props, order),
            Act::Add(..) | Act::Select(_) | Act::Toggle(_) | Act::Type(Some(_)) if self.take_drag_click() => {
            }
            Act::Add(kind, product) => {
                let (product, beside) = (product.map(|product| (product, None)), self.anchor(props));
                self.take_from_palette(props, NewPart { kind, product, beside, at: None });
            }
            Act::AddLoaded(Ok(part)) => self.add(props, part),
            Act::AddLoaded(Err(why)) => self.refuse(self.touched, "", why),
            Act::SeekPart(words) => self.sought_part = words,
            Act::AddPattern(key, pattern) => self.add_pattern(props, &key, pattern),
            Act::ChangeKind(key, kind) => self.change_kind(props, &key, kind),
            Act::TakeDetour(detour) => {
                self.draw(props, "", |drawing| {
                    detour.make(drawing).map(|()| text!("board.detour.taken").to_string())
                });
            }
            Act::Choose(from, to, choice) => self.draw(props, &to, |drawing| {
                drawing.choose((&from, &to), choice);
                let does = drawing.words_of((&from, &to), choice).0;
                Ok(text!(
                    "board.chosen",
                    from = drawing.shown_name(&from),
                    to = drawing.shown_name(&to),
                    does
                ))
            }),
            Act::KeepWire => self.new_wire = None,
            Act::Cut(from, to) => {
                let side = |key: String| Selector { parts: vec![key], ..Selector::default() };
                props.send.emit(Message::CutBetween([from, to].map(side)));
            }
            Act::TogglePaths => self.shows_paths = !self.shows_paths,
            Act::ShowPath(title) => self.shown_path = title,
            Act::Select(selected) => (self.selected, self.new_wire) = (selected, None),
            Act::Toggle(key) => self.selected.toggle(key),
            Act::Menu(key, at) => self.open_menu(props, key, Some(at)),
            Act::Wire(from, to) => self.wire(props, &from, &to),
            Act::Unwire(from, to) => self.unwire(props, &from, &to),
            Act::NameData(from, to, typed) => self.name_data(props, (&from, &to), &typed),
            Act::SetCaching(from, to, caching) => self.draw(props, &to, |drawing| {
                drawing.set_caching((&from, &to), Some(&caching));
                Ok(text!("board.set").to_string())
            }),
            Act::SetOperations(from, to, operations) => self.draw(props, &to, |drawing| {
                drawing.set_operations((&from, &to), operations);
                Ok(text!("board.set").to_string())
            }),
            Act::SetShare(from, to, typed) => self.draw(props, &to, |drawing| {
                drawing.type_share((&from, &to), &typed).map(|()| text!("board.set").to_string())
            }),
            Act::SetFanOut(from, to, typed) => self.draw(props, &to, |drawing| {
                let rows = typed.trim().parse().ok().filter(|rows| (1..=FAN_OUT_MAX).contains(rows));
                drawing.set_fan_out(
                    (&from, &to),
                    rows.ok_or_else(|| text!("board.fan-out-refused", most = FAN_OUT_MAX))?,
                );
                Ok(text!("board.set").to_string())
            }),
            Act::NameDerived(from, to, typed) => self.name_derived(props, (&from, &to), &typed),
            Act::SetRegions(key, typed) => self.draw(props, &key, |drawing| {
                drawing.set_regions(&key, &typed);
                Ok(text!("board.set").to_string())
            }),
            Act::AddRequest(ready) => self.add_request(props, ready),
            Act::WriteRequests(written) => self.write_requests(props, &written),
            Act::Hold(kind, store) => self.hold(props, &kind, &store),
            Act::ChangeTables(cluster, scenario) => self.change_tables(all, cluster, *scenario),
            Act::CloseTables => self.tables = None,
            Act::TypeLoad(typed) => {
                self.change_load(props, text!("board.load.changed"), |draft, _| type_load(draft, &typed))
            }
            Act::TypeLoadOf(users, typed) => {
                self.change_load(props, text!("board.load.changed"), |draft, cluster| {
                    type_load_of(draft, cluster, &users, &typed)
                })
            }
            Act::ToggleRequest(users, request) => {
                self.change_load(props, text!("board.load.changed"), |draft, cluster| {
                    toggle_request(draft, cluster, &users, &request)
                })
            }
            Act::TypeCount(key, typed) => self.draw(props, &key, |drawing| {
                drawing.count_as_typed(&key, &typed).map(|()| text!("board.set").to_string())
            }),
            Act::Count(key, step) => self.count(props, &key, step),
            Act::Rename(key, name) => self.draw(props, &key, |drawing| {
                drawing.rename(&key, &name);
                Ok(text!("board.renamed", part = drawing.shown_name(&key)))
            }),
            Act::AddNoteAt(event) => self.add_note(props, Some(self.point(&event))),
            Act::ChangeNote(number, text) => self.change_note(props, number, |note| note.text = text),
            Act::Type(typing) => self.typing = typing,
            Act::Fix(fix) => self.fix(props, fix),
            Act::Set(change) => self.set(all, change),
            Act::LeadTo(place) => self.lead_to(all, place),
            Act::SaveScenario => {
                if saving::save_scenario(&props.layout.scenario_name, &props.running.kept).is_none() {
                    self.toast = Some(Toast::refusal(self.touched, "", text!("files.not-saved").to_string()));
                }
            }
            Act::StartOver => {
                let opened = self.opened_draft.as_ref().unwrap_or(&self.design.as_opened).clone();
                self.replace(props, opened, text!("board.started-over").to_string());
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
                self.replace(props, as_on_board(&parse_tree(&text).unwrap_or_default()), String::new());
            }
            Act::Proposed(text, announcement) => {
                self.replace(
                    props,
                    as_on_board(&parse_tree(&text).unwrap_or_default()),
                    announcement.to_string(),
                );
            }
            Act::Fetched(Err(why)) => self.toast = Some(Toast::refusal(self.touched, "", why)),
            Act::KeptElsewhere => return self.follow_other_tab(all).is_some(),
            Act::Named(names) => self.scenarios = names,
            Act::Press(held, event) => self.press(held, &event),
            Act::Pointer(event) => return self.follow_pointer(all, &event),
            Act::Key(on, event) => return self.handle_key(props, on, &event).is_some(),
            Act::Dismiss => self.toast = None,
        }
        true
    }

    fn execute(&mut self, all: &BoardEditors, props: &BoardEditor, order: BoardCommand) {
        match order {
            BoardCommand::Settings(key) => self.show_settings(key),
            BoardCommand::Rename(key) => self.typing = Some(Typing::Name(key)),
            BoardCommand::Open(key, is_open) => self.draw(props, &key, |drawing| {
                drawing.open(&key, is_open);
                Ok(String::new())
            }),
            BoardCommand::Tables(key) => self.tables = Some(StoreId { cluster: props.cluster.into(), key }),
            BoardCommand::Duplicate => self.duplicate_selected(props),
            BoardCommand::Copy => self.copy_selected(props),
            BoardCommand::Paste => self.paste(props),
            BoardCommand::Remove => self.remove_selected(props),
            BoardCommand::SelectAll => self.select_within(props, None),
            BoardCommand::Tidy => self.draw(props, "", |drawing| {
                drawing.tidy();
                Ok(text!("board.tidied").to_string())
            }),
            BoardCommand::AddNote => self.add_note(props, None),
            BoardCommand::DuplicateDesign => self.duplicate_design(all),
            BoardCommand::RemoveDesign => self.remove_design(all),
            BoardCommand::RenameDesign(name) => self.rename_design(props, &name),
        }
    }
}
