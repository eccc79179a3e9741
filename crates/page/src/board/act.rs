//! Everything that can happen to a board, and where each of it is done.

use super::compared::Said;
use super::hand::Held;
use super::in_place::Typing;
use super::selection::Selected;
use super::state::Editor;
use super::{BoardEditor, BoardEditors, Order, saving, start};
use crate::design::{Change, SwitchPlace};
use faultline_board::Kind;
use faultline_board::load::type_load;
use faultline_board::refusal::Fix;
use faultline_board::user_groups::{toggle_request, type_load_of};
use faultline_scenario::document::parse_tree;
use faultline_scenario::draft::as_on_board;
use faultline_scenario::limits::FAN_OUT_MAX;
use faultline_scenario::meaning::{Meaning, Operations};
use faultline_texts::text;
use web_sys::{KeyboardEvent, MouseEvent, PointerEvent};

pub enum Act {
    Resized,
    /// Something was pressed on a board: what comes next is about its design.
    Touch(u8),
    Order(Order),
    /// A new part, beside the one that is selected.
    Add(Kind),
    Select(Selected),
    /// Adds a part to those that are selected, or takes it out.
    Toggle(String),
    /// Opens the menu of a part, at a place of the window.
    Menu(String, (f64, f64)),
    Wire(String, String),
    Unwire(String, String),
    /// Which data a wire is for, as it was typed.
    NameData(String, String, String),
    /// How a service uses a cache, in the words of files.
    SetCaching(String, String, String),
    SetMeaning(String, String, Option<Meaning>),
    SetOperations(String, String, Option<Operations>),
    /// The percentage that takes a wire, as it was typed.
    SetShare(String, String, String),
    /// How many rows workers write for each event, as it was typed.
    SetFanOut(String, String, String),
    /// The kind of data that those rows are.
    NameDerived(String, String, String),
    /// The regions of a part, as they were typed.
    SetRegions(String, String),
    /// What people ask for, a line for each kind.
    WriteRequests(String),
    AddRequest(faultline_board::ready_made::ReadyMade),
    /// How much they ask, in words.
    TypeLoad(String),
    /// The same for one part of users.
    TypeLoadOf(String, String),
    /// A part of users begins or ceases to make a kind of request.
    ToggleRequest(String, String),
    /// How many nodes a part has, as it was typed.
    TypeCount(String, String),
    /// One more, or one fewer. Of users: twice or half as many requests.
    Count(String, i64),
    Rename(String, String),
    /// A new note where somebody has pressed twice.
    AddNoteAt(MouseEvent),
    ChangeNote(usize, String),
    /// Somebody begins to type on the board, or is done.
    Type(Option<Typing>),
    Fix(Fix),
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
    /// A scenario of the site is, by its name.
    Fetch(String),
    Fetched(Result<String, String>),
    /// Another tab has changed the same board.
    KeptElsewhere,
    /// The site's scenarios.
    Named(Vec<crate::gallery::Listed>),
    /// A pointer was pressed on something that can be held.
    Press(Held, PointerEvent),
    /// Any pointer of the page went down, moved, went up or was lost.
    Pointer(PointerEvent),
    /// A key, on a part, on a note or on the page.
    Key(Option<Held>, KeyboardEvent),
    Dismiss,
}

impl Act {
    /// Whether it changes a drawing that must be there.
    pub fn draws(&self) -> bool {
        matches!(
            self,
            Act::Order(_)
                | Act::Add(_)
                | Act::Wire(..)
                | Act::Unwire(..)
                | Act::NameData(..)
                | Act::Count(..)
                | Act::Rename(..)
                | Act::Begin(_)
                | Act::Fetched(Ok(_))
                | Act::KeptElsewhere
        )
    }
}

impl Editor {
    /// Whether there is something new to see.
    pub(super) fn perform(&mut self, all: &BoardEditors, act: Act) -> bool {
        let props = &all.one(self.touched);
        match act {
            Act::Resized => self.measure(&all.layout),
            Act::Touch(cluster) => return self.touch(cluster),
            Act::Order(order) => self.obey(all, props, order),
            Act::Add(_) | Act::Select(_) | Act::Toggle(_) | Act::Type(Some(_)) if self.has_let_go() => {}
            Act::Add(kind) => self.add(props, kind, self.selected.one().map(str::to_string), None),
            Act::Select(selected) => self.selected = selected,
            Act::Toggle(key) => self.selected.toggle(key),
            Act::Menu(key, at) => self.open_menu(props, key, Some(at)),
            Act::Wire(from, to) => self.wire(props, &from, &to),
            Act::Unwire(from, to) => self.unwire(props, &from, &to),
            Act::NameData(from, to, typed) => self.name_data(props, (&from, &to), &typed),
            Act::SetCaching(from, to, caching) => self.draw(props, &to, |drawing| {
                drawing.set_caching((&from, &to), Some(&caching));
                Ok(text!("board.set").to_string())
            }),
            Act::SetMeaning(from, to, meaning) => self.draw(props, &to, |drawing| {
                drawing.set_meaning((&from, &to), meaning);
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
                Ok(text!("board.renamed", part = drawing.name(&key)))
            }),
            Act::AddNoteAt(event) => self.add_note(props, Some(self.point(&event))),
            Act::ChangeNote(number, text) => self.change_note(props, number, |note| note.text = text),
            Act::Type(typing) => self.typing = typing,
            Act::Fix(fix) => self.fix(props, fix),
            Act::Set(change) => self.set(all, change),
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
            Act::Pointer(event) => return self.follow_pointer(all, &event),
            Act::Key(on, event) => return self.hear_key(props, on, &event).is_some(),
            Act::Dismiss => self.said = None,
        }
        true
    }

    fn obey(&mut self, all: &BoardEditors, props: &BoardEditor, order: Order) {
        match order {
            Order::Settings(key) => self.show_settings(key),
            Order::Rename(key) => self.typing = Some(Typing::Name(key)),
            Order::Open(key, is_open) => self.draw(props, &key, |drawing| {
                drawing.open(&key, is_open);
                Ok(String::new())
            }),
            Order::Duplicate => self.duplicate_selected(props),
            Order::Copy => self.copy_selected(props),
            Order::Paste => self.paste(props),
            Order::Remove => self.remove_selected(props),
            Order::SelectAll => self.select_within(props, None),
            Order::Tidy => self.draw(props, "", |drawing| {
                drawing.tidy();
                Ok(text!("board.tidied").to_string())
            }),
            Order::AddNote => self.add_note(props, None),
            Order::DuplicateDesign => self.duplicate_design(all),
            Order::RemoveDesign => self.remove_design(all),
            Order::RenameDesign(name) => self.rename_design(props, &name),
        }
    }
}
