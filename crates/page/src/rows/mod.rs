//! *Rows*: the same few rows on every node, and a console whose statements are commands of the run.
//!
//! The component asks the run's worker for a [`RowsView`] whenever the run has moved, one question at a time. While the run
//! is paused, a statement advances it until the answer is there. [`cards`] renders the rows, and [`console`] the clients.

mod cards;
pub mod console;

use crate::typed_text;
use crate::view::View;
use faultline_driver::protocol::ToWorker;
use faultline_page_state::run::{Moment, Run};
use faultline_page_state::shared::Shared;
use faultline_row_view::{Question, RowsView, StatementState};
use faultline_session::command::{Command, SQL_CHARS_MAX};
use faultline_texts::text;
use faultline_words::frame::Layout;
use std::rc::Rc;
use web_sys::{Element, HtmlSelectElement};
use yew::prelude::*;

/// Who uses the panel, and so what it offers.
#[derive(Clone, PartialEq)]
pub enum Use {
    /// It also chooses among the designs, and opens their tables and their growth.
    Playground {
        show_design: Callback<u8>,
        open_tables: Callback<MouseEvent>,
        open_year: Callback<MouseEvent>,
    },
    Figure {
        examples: Vec<String>,
        has_two_clients: bool,
        is_locked: bool,
    },
}

#[derive(Clone, PartialEq, Properties)]
pub struct RowsPanel {
    layout: Shared<Layout>,
    cluster: u8,
    moment: Moment,
    trace_hash: u64,
    /// The number of the run's faults and of its futures, which can change while the time stands still.
    changes: (usize, usize),
    answer: Option<Rc<Vec<u8>>>,
    used_by: Use,
    send: Callback<ToWorker>,
}

impl RowsPanel {
    /// `answer` is the worker's latest [`Rows`](faultline_driver::protocol::FromWorker::Rows).
    pub fn of(
        run: &Run,
        cluster: u8,
        answer: Option<Rc<Vec<u8>>>,
        used_by: Use,
        send: Callback<ToWorker>,
    ) -> RowsPanel {
        let faults = run.faults.iter().map(|fault| 1 + usize::from(fault.active)).sum();
        let future = run.branches.iter().position(|branch| branch.current).unwrap_or(0);
        RowsPanel {
            layout: run.layout.clone(),
            cluster,
            // The view follows the trace hash, which changes at a pace at which it can be read.
            moment: if run.moment.is_playing {
                Moment { is_playing: true, ..Moment::default() }
            } else {
                run.moment
            },
            trace_hash: run.trace_hash,
            changes: (faults, future),
            answer,
            used_by,
            send,
        }
    }

    pub fn render(self) -> Html {
        crate::later::later!(rows, RowsPanel { ..self })
    }
}

impl View for RowsPanel {
    fn view(&self) -> Html {
        html! { <Rows ..self.clone() /> }
    }
}

enum Act {
    ChooseTable(String),
    /// Shows the history of the row with this id, or none.
    ChooseRow(Option<Vec<u8>>),
    /// An editor has got the focus.
    Focus,
    Edit(usize, String),
    /// Puts an example into a client's editor.
    Fill(usize, String),
    Send(usize),
    AddClient,
    GoBack,
}

/// The editor of one client.
#[derive(Default)]
struct Editor {
    text: String,
    /// Changes when the page replaces the text.
    revision: u32,
    /// The text that was sent last, and the number of its first statement, until that has an answer.
    sent: Option<(String, usize)>,
    /// The UTF-16 range of `text` that an error is about, with the message.
    problem: Option<(usize, usize, String)>,
    log: NodeRef,
    /// What the log showed when it was last scrolled to its end.
    scrolled_for: Option<(usize, StatementState)>,
}

struct Rows {
    act: Callback<Act>,
    view: Option<RowsView>,
    table: Option<String>,
    row: Option<Vec<u8>>,
    /// The examples, with the design and the table that they are for.
    examples: Option<((u8, String), Vec<String>)>,
    editors: [Editor; 2],
    /// The room of the cards, and the row to which it was last scrolled.
    room: NodeRef,
    scrolled_to: Option<Vec<u8>>,
    has_second_client: bool,
    /// The question that the worker has yet to answer, and whether the run has changed since it was asked.
    asked: Option<Question>,
    is_outdated: bool,
    /// Set while a statement advances the paused run: the time that the run has to reach before the next look ahead.
    settles_from_ns: Option<u64>,
}

/// A run is shorter than the time that it takes to type.
fn pause(props: &RowsPanel) {
    if props.moment.is_playing {
        props.send.emit(ToWorker::Pause);
    }
}

fn draft_name(client: usize) -> String {
    format!("console-{client}")
}

impl Component for Rows {
    type Message = Act;
    type Properties = RowsPanel;

    fn create(context: &Context<Self>) -> Rows {
        let props = context.props();
        let is_playground = matches!(props.used_by, Use::Playground { .. });
        let editor = |client| Editor {
            text: if is_playground { typed_text::draft(&draft_name(client)) } else { String::new() },
            ..Editor::default()
        };
        let editors = [0, 1].map(editor);
        let mut rows = Rows {
            act: context.link().callback(|act| act),
            view: None,
            table: None,
            row: None,
            examples: None,
            has_second_client: !editors[1].text.is_empty()
                || matches!(props.used_by, Use::Figure { has_two_clients: true, .. }),
            room: NodeRef::default(),
            scrolled_to: None,
            editors,
            asked: None,
            is_outdated: false,
            settles_from_ns: props.layout.typed_until_ns.filter(|_| is_playground),
        };
        rows.ask(props);
        rows
    }

    fn changed(&mut self, context: &Context<Self>, old: &RowsPanel) -> bool {
        let props = context.props();
        let is_answered = props.answer.as_ref().map(Rc::as_ptr) != old.answer.as_ref().map(Rc::as_ptr);
        if (&props.layout, props.cluster) != (&old.layout, old.cluster) {
            // The statements have been waited for only in the design that was shown.
            self.settles_from_ns = self.settles_from_ns.or((props.cluster != old.cluster).then_some(0));
            self.examples = None;
            // A run that was replaced answers no more.
            self.asked.take_if(|_| props.layout != old.layout);
            self.is_outdated = true;
        }
        self.is_outdated |=
            (props.moment, props.trace_hash, props.changes) != (old.moment, old.trace_hash, old.changes);
        if let Some(answer) = props.answer.as_ref().filter(|_| is_answered) {
            let view: Option<RowsView> = postcard::from_bytes(answer).ok().flatten();
            self.take(props, view.map(|view| view.with_titles(&props.layout)));
        }
        if self.is_outdated {
            self.ask(props);
        }
        true
    }

    fn update(&mut self, context: &Context<Self>, act: Act) -> bool {
        let props = context.props();
        match act {
            Act::ChooseTable(name) => (self.table, self.row) = (Some(name), None),
            Act::ChooseRow(id) => self.row = id,
            Act::Focus => {
                pause(props);
                return false;
            }
            Act::Edit(client, text) => {
                self.set_text(props, client, text);
                return true;
            }
            Act::Fill(client, text) => {
                pause(props);
                self.set_text(props, client, text);
                self.editors[client].revision += 1;
                return true;
            }
            Act::Send(client) => self.send(props, client),
            Act::AddClient => self.has_second_client = true,
            Act::GoBack => props.send.emit(ToWorker::Seek { time_ns: props.layout.end_ns / 2 }),
        }
        self.ask(props);
        true
    }

    fn rendered(&mut self, _: &Context<Self>, _: bool) {
        self.scroll_to_focus();
        for (client, editor) in self.editors.iter_mut().enumerate() {
            let last = self.view.as_ref().and_then(|view| view.clients.get(client)?.statements.last());
            let shown = last.map(|own| (own.number, own.state));
            if let Some(log) = editor.log.cast::<Element>().filter(|_| editor.scrolled_for != shown) {
                log.set_scroll_top(log.scroll_height());
                editor.scrolled_for = shown;
            }
        }
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let props = context.props();
        let view = self.view.as_ref().filter(|view| view.cluster == props.cluster);
        let has_tables =
            props.layout.clusters.get(usize::from(props.cluster)).is_some_and(|own| own.has_tables);
        html! {
            <div class="rows">
                { self.head(props, view) }
                if let Some(view) = view {
                    { self.cards(view) }
                    { self.consoles(props, view) }
                } else {
                    <p class="rows-waiting" role="status">{ if has_tables { text!("page.loading") } else { text!("rows.no-tables") } }</p>
                }
            </div>
        }
    }
}

impl Rows {
    fn ask(&mut self, props: &RowsPanel) {
        self.is_outdated = self.asked.is_some();
        if self.is_outdated {
            return;
        }
        let is_known = |((cluster, table), _): &((u8, String), Vec<String>)| {
            *cluster == props.cluster
                && self.view.as_ref().is_some_and(|view| view.tables[view.table].name == *table)
        };
        let has_own = matches!(&props.used_by, Use::Figure { examples, .. } if !examples.is_empty());
        let question = Question {
            table: self.table.clone(),
            row: self.row.clone(),
            wants_examples: !has_own && !self.examples.as_ref().is_some_and(is_known),
            wants_settling: !props.moment.is_playing
                && self.settles_from_ns.is_some_and(|from| props.moment.time_ns >= from),
        };
        props.send.emit(ToWorker::Rows(props.cluster, postcard::to_vec(&question).unwrap_or_default()));
        self.asked = Some(question);
    }

    /// Takes the worker's answer.
    fn take(&mut self, props: &RowsPanel, view: Option<RowsView>) {
        let (asked, old) = (self.asked.take().unwrap_or_default(), std::mem::replace(&mut self.view, view));
        let Some(view) = &mut self.view else { return };
        let shown = (view.cluster, view.tables[view.table].name.clone());
        if !view.examples.is_empty() {
            self.examples = Some((shown, std::mem::take(&mut view.examples)));
        } else {
            self.is_outdated |= old.is_some_and(|old| old.table != view.table);
        }
        if asked.wants_settling {
            self.settles_from_ns = view.settles_at_ns;
            view.settles_at_ns.into_iter().for_each(|time_ns| props.send.emit(ToWorker::Seek { time_ns }));
        }
        self.has_second_client |= view.clients.get(1).is_some_and(|own| !own.statements.is_empty());
        (0..self.editors.len()).for_each(|client| self.restore_refused(props, client));
    }

    /// Puts a single statement that has failed back into its empty editor, with the error at its place.
    fn restore_refused(&mut self, props: &RowsPanel, client: usize) {
        let (editor, all) =
            (&mut self.editors[client], self.view.as_ref().and_then(|view| view.clients.get(client)));
        let last = all.and_then(|own| own.statements.last());
        let is_answered = |(_, number): &mut (String, usize)| {
            last.is_some_and(|own| {
                own.number >= *number
                    && !matches!(own.state, StatementState::Open | StatementState::WaitsForLock)
            })
        };
        let Some(((text, number), last)) = editor.sent.take_if(is_answered).zip(last) else { return };
        let place = last
            .error_at
            .zip(text.find(&last.text))
            .filter(|_| last.number == number && editor.text.is_empty());
        if let Some(((from, to), start)) = place {
            let [from, to] = [from, to].map(|at| text[..start + at].encode_utf16().count());
            let problem = Some((from, to, last.summary.clone()));
            self.set_text(props, client, text);
            self.editors[client].revision += 1;
            self.editors[client].problem = problem;
        }
    }

    fn set_text(&mut self, props: &RowsPanel, client: usize, text: String) {
        if matches!(props.used_by, Use::Playground { .. }) {
            typed_text::keep_draft(&draft_name(client), &text);
        }
        (self.editors[client].text, self.editors[client].problem) = (text, None);
    }

    fn send(&mut self, props: &RowsPanel, client: usize) {
        let text = self.editors[client].text.trim().to_string();
        if text.is_empty() || props.moment.is_finished {
            return;
        }
        props.send.emit(ToWorker::Act(Command::Sql { client: client as u8, text: text.clone() }));
        // The worker says why it refuses a longer text, which stays in the editor.
        if text.chars().count() <= SQL_CHARS_MAX {
            let last = self.view.as_ref().and_then(|view| view.clients.get(client)?.statements.last());
            self.editors[client].sent = Some((text, last.map_or(0, |own| own.number + 1)));
            self.set_text(props, client, String::new());
            self.editors[client].revision += 1;
            (self.table, self.settles_from_ns) = (None, Some(0));
            // A look ahead that is under way does not know this statement, and would call the wait off.
            self.asked.iter_mut().for_each(|asked| asked.wants_settling = false);
        }
    }

    /// Renders the choice of the table and of the design.
    fn head(&self, props: &RowsPanel, view: Option<&RowsView>) -> Html {
        let chosen = |event: Event| event.target_unchecked_into::<HtmlSelectElement>().value();
        let designs = match &props.used_by {
            Use::Playground { show_design, .. } if props.layout.clusters.len() > 1 => Some(show_design),
            _ => None,
        };
        html! {
            <div class="rows-head">
                if let Some(view) = view {
                    <select key={view.tables[view.table].name.clone()} aria-label={text!("rows.table")} onchange={self.act.reform(move |event| Act::ChooseTable(chosen(event)))}>
                        { for view.tables.iter().enumerate().map(|(place, table)| html! {
                            <option value={table.name.clone()} selected={place == view.table}>{ table.name.clone() }</option>
                        }) }
                    </select>
                }
                if let Some(show_design) = designs {
                    <select key={format!("design {}", props.cluster)} class="rows-design" aria-label={text!("rows.design")} onchange={show_design.reform(move |event| chosen(event).parse().unwrap_or(0))}>
                        { for (0..).zip(faultline_page_state::run::names(&props.layout)).map(|(cluster, name): (u8, String)| html! {
                            <option value={cluster.to_string()} selected={cluster == props.cluster}>{ name }</option>
                        }) }
                    </select>
                }
                if let Use::Playground { open_tables, open_year, .. } = &props.used_by {
                    <h2 key="heading" class="hidden">{ text!("rows.rows") }</h2>
                    <button key="tables" aria-haspopup="dialog" onclick={open_tables}>{ text!("tables.menu") }</button>
                    <button key="year" onclick={open_year}>{ text!("year.title") }</button>
                }
                <p key="note">{ view.and_then(|view| view.note.clone()).unwrap_or_default() }</p>
            </div>
        }
    }
}
