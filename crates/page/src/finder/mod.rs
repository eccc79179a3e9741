//! The global search over scenarios, lessons, challenges, faults, settings and glossary terms.

mod entry;

use crate::app::{Message, Popup};
use crate::dialog::Dialog;
use crate::faults::{Category, Kind};
use crate::route;
use crate::view::View;
use entry::{Entry, To, found};
use faultline_page_state::boards::Boards;
use faultline_texts::text;
use std::cell::RefCell;
use std::rc::Rc;
use web_sys::{HtmlInputElement, ScrollIntoViewOptions, ScrollLogicalPosition};
use yew::prelude::*;

/// Maximum number of search results shown.
const SHOWN_MAX: usize = 30;
/// DOM id of the result list, for screen readers.
const LIST: &str = "found";

#[derive(PartialEq, Clone, Properties)]
pub struct Finder {
    /// Whether a run is open, so that faults and settings are searchable.
    pub has_run: bool,
    /// The counting-service faults that apply to the open run.
    pub of_counting: Vec<Kind>,
    /// Text typed while the search dialog was loading.
    pub typed: Rc<RefCell<String>>,
    pub send: Callback<Message>,
}

impl View for Finder {
    fn view(&self) -> Html {
        html! { <Search ..self.clone() /> }
    }
}

enum Act {
    Read(Vec<Entry>),
    Type(String),
    Key(KeyboardEvent),
    Go(usize),
}

struct Search {
    entries: Vec<Entry>,
    is_read: bool,
    wanted: String,
    /// Index of the highlighted result, which Enter opens.
    at: usize,
}

impl Component for Search {
    type Message = Act;
    type Properties = Finder;

    fn create(context: &Context<Self>) -> Self {
        context.link().send_future(async { Act::Read(entry::read().await) });
        let Finder { has_run, ref of_counting, .. } = *context.props();
        let others = [Category::Nodes, Category::Traffic, Category::Operators]
            .into_iter()
            .filter(|_| has_run)
            .flat_map(Kind::on);
        let kinds = of_counting.iter().copied().chain(others);
        let entries = entry::pages(has_run).into_iter().chain(kinds.map(Entry::fault)).collect();
        Search { entries, is_read: false, wanted: context.props().typed.take(), at: 0 }
    }

    fn update(&mut self, context: &Context<Self>, act: Act) -> bool {
        match act {
            Act::Read(entries) => {
                let has_run = context.props().has_run;
                self.entries
                    .extend(entries.into_iter().filter(|entry| has_run || !matches!(entry.to, To::Setting)));
                self.is_read = true;
            }
            Act::Type(wanted) => (self.wanted, self.at) = (wanted, 0),
            Act::Key(event) => return self.handle_key(context, &event),
            Act::Go(at) => {
                self.go(context, at);
                return false;
            }
        }
        true
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let link = context.link();
        let found = self.found();
        let option = |(at, entry): (usize, &&Entry)| {
            html! {
                <li key={at} id={option_id(at)} role="option" aria-selected={(at == self.at).to_string()}
                    onclick={link.callback(move |_: MouseEvent| Act::Go(at))}>
                    <b>{ entry.title.clone() }</b><small>{ entry.kind.label() }</small>
                    if !entry.about.is_empty() { <p>{ entry.about.clone() }</p> }
                </li>
            }
        };
        let oninput = link.callback(|event: InputEvent| {
            Act::Type(event.target_unchecked_into::<HtmlInputElement>().value())
        });
        let on_close = context.props().send.reform(|()| Message::ClosePanel);
        let active = (!found.is_empty()).then(|| option_id(self.at));
        html! {
            <Dialog title={text!("finder.title")} class="finder" {on_close}>
                <input type="search" role="combobox" autofocus=true autocomplete="off" value={self.wanted.clone()} aria-label={text!("finder.title")} placeholder={text!("finder.hint")}
                    aria-expanded={(!found.is_empty()).to_string()} aria-controls={LIST} aria-activedescendant={active} {oninput} onkeydown={link.callback(Act::Key)} />
                if found.is_empty() {
                    <p role="status">{ if self.is_read { text!("finder.nothing") } else { text!("page.loading") } }</p>
                }
                <ul id={LIST} role="listbox" aria-label={text!("finder.found")}>{ for found.iter().enumerate().map(option) }</ul>
            </Dialog>
        }
    }

    fn rendered(&mut self, _: &Context<Self>, _: bool) {
        let document = web_sys::window().and_then(|window| window.document());
        if let Some(option) = document.and_then(|document| document.get_element_by_id(&option_id(self.at))) {
            let nearest = ScrollIntoViewOptions::new();
            nearest.set_block(ScrollLogicalPosition::Nearest);
            option.scroll_into_view_with_scroll_into_view_options(&nearest);
        }
    }
}

impl Search {
    fn found(&self) -> Vec<&Entry> {
        let mut found = found(&self.entries, &self.wanted);
        found.truncate(SHOWN_MAX);
        found
    }

    fn handle_key(&mut self, context: &Context<Self>, event: &KeyboardEvent) -> bool {
        let count = self.found().len();
        match event.key().as_str() {
            "ArrowDown" if count > 0 => self.at = (self.at + 1) % count,
            "ArrowUp" if count > 0 => self.at = (self.at + count - 1) % count,
            "Enter" => self.go(context, self.at),
            // By default, Escape would only clear the field.
            "Escape" => context.props().send.emit(Message::ClosePanel),
            _ => return false,
        }
        event.prevent_default();
        true
    }

    fn go(&self, context: &Context<Self>, at: usize) {
        let found = self.found();
        let Some(entry) = found.get(at) else { return };
        let send = &context.props().send;
        send.emit(Message::ClosePanel);
        match &entry.to {
            To::Page(address) => {
                route::go_to(address);
            }
            To::Fault(kind) => send.emit(Message::OpenPopup(Popup::Fault(*kind), None)),
            To::ByHand => send.emit(Message::SendByHand),
            To::Breaking => send.emit(Message::OpenPopup(Popup::Breaking, None)),
            // The board searches for the setting by its label.
            To::Setting => {
                send.emit(Message::ShowBoards(Boards::one(Some(0), Some(entry.title.clone().into()))))
            }
        }
    }
}

fn option_id(at: usize) -> String {
    format!("{LIST}-{at}")
}
