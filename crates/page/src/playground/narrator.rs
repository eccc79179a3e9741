//! A run's explanations and events, on screen ([`Story`]) and for screen readers ([`Announcer`]).

use super::Question;
use super::explanations::Explanations;
use crate::app::{Message, Popup};
use crate::language::quoted_english;
use crate::number;
use crate::view::draw;
use faultline_driver::question::Sight;
use faultline_texts::text;
use faultline_words::explanation::Explanation;
use faultline_words::frame::{Evidence, Line, Severity};
use faultline_words::story::{Sentence, read_once};
use gloo::timers::callback::Timeout;
use std::collections::VecDeque;
use std::rc::Rc;
use web_sys::Element;
use yew::prelude::*;

/// Minimum interval between screen reader announcements, in wall-clock ms.
const ANNOUNCE_MS: u32 = 3_000;
/// Number of the latest events that are listed while there is no fault to explain.
const LATEST: usize = 4;
/// Maximum number of sentences in one screen reader announcement.
const ANNOUNCED_MAX: usize = 2;

#[derive(Properties, PartialEq)]
pub struct Props {
    pub story: Rc<VecDeque<Line>>,
    pub hues: Rc<Vec<u8>>,
    pub names: Rc<Vec<String>>,
    pub explanations: Rc<Vec<Explanation>>,
    /// Number of the latest events that are listed below the explanation of a fault.
    #[prop_or_default]
    pub latest: usize,
    /// Receives clicks on a line's "why" button. `None` hides the buttons.
    #[prop_or_default]
    pub send: Option<Callback<Message>>,
    /// Whether to list every event below the explanations, as in print.
    #[prop_or_default]
    pub is_whole: bool,
    /// Whether screen readers treat the explanations' titles as headings of level 4. Set this only
    /// below a heading of level 3, so that the page skips no level.
    #[prop_or_default]
    pub is_in_outline: bool,
}

/// The explanations, or all events when expanded. The list scrolls to new events unless the user has scrolled up.
#[component]
pub fn Story(props: &Props) -> Html {
    let list = use_node_ref();
    let was_at_end = use_mut_ref(|| true);
    {
        let (list, was_at_end) = (list.clone(), was_at_end.clone());
        use_effect_with(props.story.clone(), move |_| {
            // Do not scroll if the user has scrolled up to read.
            if let Some(list) = list.cast::<Element>().filter(|_| *was_at_end.borrow()) {
                list.set_scroll_top(list.scroll_height());
            }
        });
    }
    let onscroll = {
        let list = list.clone();
        Callback::from(move |_: Event| {
            if let Some(list) = list.cast::<Element>() {
                let below = list.scroll_height() - list.scroll_top() - list.client_height();
                *was_at_end.borrow_mut() = below < 24;
            }
        })
    };
    let is_open = use_state(|| false);
    let sentences = read_once(props.story.iter());
    let has_fault = props.explanations.iter().any(|explanation| explanation.began_ns.is_some());
    // The explanation of the harm without a fault says what these events say.
    let is_explained = |(sentence, _): &&(Sentence, usize)| {
        !props.explanations.is_empty()
            && matches!(sentence.line.evidence, Some(Evidence::Mark { .. } | Evidence::Failures))
    };
    let mut latest = Vec::from_iter(sentences.iter().filter(|sentence| !is_explained(sentence)));
    latest.drain(..latest.len().saturating_sub(if has_fault { props.latest } else { LATEST }));
    let has_more = latest.len() < sentences.len();
    let is_expanded = *is_open && has_more;
    let listed = if is_expanded || props.is_whole { Vec::from_iter(&sentences) } else { latest };
    let toggle = {
        let is_open = is_open.clone();
        move |_| is_open.set(!*is_open)
    };
    html! {
        <>
            if props.story.is_empty() && props.explanations.is_empty() { <p class="hint">{ text!("story.nothing") }</p> }
            if !props.explanations.is_empty() && !is_expanded {
                { draw(Explanations { all: props.explanations.clone(), hues: props.hues.clone(), names: props.names.clone(), send: props.send.clone(), is_in_outline: props.is_in_outline, is_open: props.is_whole }) }
            }
            // Scrollable regions must be reachable by keyboard.
            <ol class="story" ref={list} hidden={listed.is_empty()} tabindex="0" aria-label={text!("story.transcript")} {onscroll}>
                { for listed.iter().map(|sentence| show(sentence, props)) }
            </ol>
            if has_more && !props.is_whole {
                <button class="plain all-events" aria-expanded={is_expanded.to_string()} onclick={toggle}>
                    if is_expanded && !props.explanations.is_empty() { { text!("story.back") } } else { { text!("story.all", count = sentences.len()) } }
                </button>
            }
        </>
    }
}

/// Renders one event.
fn show((sentence, others): &(Sentence, usize), props: &Props) -> Html {
    let line = sentence.line;
    let (class, words) = match line.severity {
        Severity::Plain => ("", ""),
        Severity::Good => ("good", text!("story.good")),
        Severity::Warning => ("warning", text!("story.warning")),
        Severity::Violation => ("violation", text!("story.violation")),
    };
    // A line about all designs needs no design names.
    let is_of_some = sentence.clusters.len() < props.names.len();
    let name = |(place, cluster): (usize, &u8)| {
        let (hue, name) = (props.hues.get(usize::from(*cluster))?, props.names.get(usize::from(*cluster))?);
        let separator = if place + 1 < sentence.clusters.len() { " · " } else { ": " };
        Some(
            html! { <><span class={classes!("of-cluster", "in-sentence", format!("k{hue}"))}>{ name.clone() }</span>{ separator }</> },
        )
    };
    let why = props.send.as_ref().zip(line.evidence.clone().zip(line.cluster)).map(
        |(send, (evidence, cluster))| {
            let number = line.number;
            let onclick = send.reform(move |_: MouseEvent| match evidence {
                Evidence::Mark { at_ns } => Message::Look(Sight::Mark { cluster, at_ns }),
                Evidence::Failures => Message::OpenPopup(Popup::Trace(cluster, Question::Answers), None),
                _ => Message::Look(Sight::Turn { cluster, line: number }),
            });
            html! { <button class="why" {onclick}>{ text!("story.why") }</button> }
        },
    );
    html! {
        <li key={line.number} class={class}>
            <i></i>
            <p>
                if !words.is_empty() { <span class="hidden">{ words }</span> }
                if is_of_some { { for sentence.clusters.iter().enumerate().filter_map(name) } }
                { marked(&line.text) }
                if *others > 0 { { " " }{ text!("story.alike", count = *others) } }
                { " " }<time>{ text!("story.at", time = number::seconds(line.at_ns)) }</time>
                { why }
            </p>
        </li>
    }
}

/// Renders text with `**bold**` and backtick code markup, and labels an English message inside it.
pub fn marked(text: &str) -> Html {
    match faultline_texts::split_english(text).map(|pieces| pieces.map(with_emphasis)) {
        Some([before, english, after]) => html! { <>{ before }{ quoted_english(english) }{ after }</> },
        None => with_emphasis(text),
    }
}

fn with_emphasis(text: &str) -> Html {
    let part = |(index, part): (usize, &str)| {
        if index % 2 == 1 {
            html! { <b>{ part.to_string() }</b> }
        } else {
            let code = |(index, part): (usize, &str)| {
                if index % 2 == 1 {
                    html! { <code>{ part.to_string() }</code> }
                } else {
                    html! { part.to_string() }
                }
            };
            part.split('`').enumerate().map(code).collect()
        }
    };
    text.split("**").enumerate().map(part).collect()
}

#[derive(Properties, PartialEq)]
pub struct AnnouncerProps {
    pub story: Rc<VecDeque<Line>>,
}

/// A live region that periodically announces the most important new events to screen readers.
pub struct Announcer {
    announcement: String,
    heard_ns: u64,
    timer: Option<Timeout>,
}

impl Component for Announcer {
    type Message = ();
    type Properties = AnnouncerProps;

    fn create(_: &Context<Self>) -> Self {
        Announcer { announcement: String::new(), heard_ns: 0, timer: None }
    }

    fn changed(&mut self, context: &Context<Self>, _: &AnnouncerProps) -> bool {
        let last_ns = context.props().story.back().map_or(0, |line| line.at_ns);
        if last_ns < self.heard_ns {
            self.heard_ns = last_ns;
        } else if last_ns > self.heard_ns && self.timer.is_none() {
            self.timer = Some(next_announcement(context));
        }
        false
    }

    fn update(&mut self, context: &Context<Self>, (): ()) -> bool {
        let story = &context.props().story;
        let mut new: Vec<&Line> = story.iter().filter(|line| line.at_ns > self.heard_ns).collect();
        self.heard_ns = story.back().map_or(self.heard_ns, |line| line.at_ns);
        // Keep the most severe lines, in time order, dropping plain lines first.
        for expendable in [Severity::Plain, Severity::Good, Severity::Warning, Severity::Violation] {
            let mut excess = new.len().saturating_sub(ANNOUNCED_MAX);
            new.retain(|line| {
                let goes = excess > 0 && line.severity == expendable;
                excess -= usize::from(goes);
                !goes
            });
        }
        let sentences: Vec<String> = new.iter().map(|line| line.text.replace("**", "")).collect();
        self.announcement = sentences.join(" ");
        // Counts keep growing, so the next announcement must replace this one even if it is empty.
        self.timer = (!self.announcement.is_empty()).then(|| next_announcement(context));
        true
    }

    fn view(&self, _: &Context<Self>) -> Html {
        html! { <div class="hidden" aria-live="polite">{ self.announcement.clone() }</div> }
    }
}

fn next_announcement(context: &Context<Announcer>) -> Timeout {
    let link = context.link().clone();
    Timeout::new(ANNOUNCE_MS, move || link.send_message(()))
}
