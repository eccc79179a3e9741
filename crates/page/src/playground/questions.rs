//! The four headline questions above the picture, with a plain answer for each design.

use super::figures::{FigureRow, LATENCY_MS_BAD, LATENCY_MS_WATCH};
use crate::app::Message;
use crate::icon::icon;
use crate::number;
use crate::view::{View, draw};
use faultline_measure::written::decimals;
use faultline_page_state::shared::Shared;
use faultline_texts::text;
use faultline_words::answers::{Correctness, correctness, percent};
use faultline_words::conditions::rounded;
use faultline_words::frame::{Answers, Figures, Layout};
use std::rc::Rc;
use yew::prelude::*;

/// The share of answered requests below which a design gets a warning. The next constant is the threshold for
/// "bad".
const ANSWERED_WATCH: f64 = 0.999;
const ANSWERED_BAD: f64 = 0.99;
/// The least share of a gateway's users without a connection that the headline shows.
const OFFLINE_MIN: f64 = 0.01;
/// The factor within which a change in latency is treated as noise.
const SAME_LATENCY: f64 = 1.5;
/// The relative change in cost that is treated as noise, since usage-based cost varies between runs.
const SAME_COST: f64 = 0.02;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Question {
    #[default]
    Answers,
    Right,
    Fast,
    Cost,
}

impl Question {
    pub const ALL: [Question; 4] = [Question::Answers, Question::Right, Question::Fast, Question::Cost];

    pub fn words(self) -> &'static str {
        match self {
            Question::Answers => text!("question.answers"),
            Question::Right => text!("question.right"),
            Question::Fast => text!("question.fast"),
            Question::Cost => text!("question.cost"),
        }
    }

    pub fn tone_of_share(answered: Option<f64>) -> &'static str {
        answered.map_or("", |share| tone(share < ANSWERED_WATCH, share < ANSWERED_BAD))
    }

    pub fn tone_of_latency(p99_ms: Option<f64>) -> &'static str {
        p99_ms.map_or("", |ms| tone(ms >= LATENCY_MS_WATCH, ms >= LATENCY_MS_BAD))
    }

    /// Returns a label for the time span that a headline result, such as latency or cost, covers.
    fn span(self, is_over: bool, is_cost_with_faults: bool) -> &'static str {
        match self {
            Question::Cost if !is_cost_with_faults => text!("question.span.calm"),
            _ if is_over => text!("question.span.run"),
            Question::Right | Question::Cost => text!("question.span.so-far"),
            Question::Answers | Question::Fast => text!("question.span.now"),
        }
    }
}

/// One design's value for a headline result, such as latency or cost.
struct Reply {
    value: String,
    /// A short explanation shown beside the value.
    note: String,
    /// The previous value, if it was different.
    was: Option<String>,
    /// The CSS class for the value's severity: `good`, `watch`, `bad` or empty.
    tone: &'static str,
}

fn tone(is_watched: bool, is_bad: bool) -> &'static str {
    match (is_watched, is_bad) {
        (_, true) => "bad",
        (true, _) => "watch",
        _ => "",
    }
}

fn reply(question: Question, figures: &Figures, before: Option<Answers>) -> Reply {
    let now = figures.answers;
    let offline = figures.delivery.map(|own| own.disconnected as f64 / own.connections as f64);
    let offline = offline.filter(|share| *share >= OFFLINE_MIN);
    match question {
        Question::Answers
            if let Some(share) = offline.filter(|share| now.answered.is_none_or(|own| 1.0 - share < own)) =>
        {
            Reply {
                value: text!("question.offline", share = percent(share)),
                note: text!("question.offline-about").to_string(),
                was: None,
                tone: Question::tone_of_share(Some(1.0 - share)),
            }
        }
        Question::Answers => Reply {
            value: now.answered.map_or("–".to_string(), percent),
            note: match figures.unanswered_as_told {
                0 if figures.rejected > 0 => {
                    text!("question.rejected", count = number::count(figures.rejected))
                }
                0 => text!("question.answers-about").to_string(),
                failed => text!("question.failed", count = number::count(failed)),
            },
            was: before
                .and_then(|before| before.answered)
                .map(percent)
                .filter(|was| Some(was) != now.answered.map(percent).as_ref()),
            tone: Question::tone_of_share(now.answered),
        },
        Question::Right => {
            let Correctness { value, note, tone } = correctness(figures);
            let was = before
                .filter(|before| before.lost != now.lost)
                .map(|before| text!("question.lost", count = number::count(before.lost)));
            Reply { value, note, was, tone: tone.name() }
        }
        Question::Fast => {
            let is_failing = now.answered.is_some_and(|share| share < ANSWERED_BAD);
            let differs = |ms: &f64| now.p99_ms.is_none_or(|now| now.max(*ms) > SAME_LATENCY * now.min(*ms));
            Reply {
                value: number::milliseconds(now.p99_ms.unwrap_or(f64::NAN)),
                note: match figures.delivery.and_then(|own| own.delay_ms.p99).filter(|_| offline.is_none()) {
                    _ if is_failing => text!("question.fast-if-answered").to_string(),
                    Some(ms) => text!("question.fast-delivered", time = number::milliseconds(ms)),
                    None => text!("question.fast-about").to_string(),
                },
                // If the slow requests fail, the rest would falsely appear faster.
                was: before
                    .and_then(|before| before.p99_ms)
                    .filter(|ms| differs(ms) && !(is_failing && now.p99_ms < Some(*ms)))
                    .map(number::milliseconds),
                tone: Question::tone_of_latency(now.p99_ms),
            }
        }
        Question::Cost => {
            let differs = |usd: &f64| *usd > 0.0 && (usd - now.usd_per_month).abs() > SAME_COST * usd;
            Reply {
                value: number::dollars(now.usd_per_month),
                note: text!("cluster.month").to_string(),
                was: before.map(|before| before.usd_per_month).filter(differs).map(number::dollars),
                tone: "",
            }
        }
    }
}

/// Describes the whole system's request rate, and the share of it that is simulated.
fn load(rate: f32, copies: f64) -> String {
    if copies > 1.0 {
        text!("question.load-share", whole = rounded(rate * copies as f32), copies)
    } else {
        text!("question.load", rate = rounded(rate))
    }
}

#[derive(PartialEq)]
pub struct Questions {
    pub layout: Shared<Layout>,
    pub hues: Rc<Vec<u8>>,
    pub figures: Vec<Rc<Figures>>,
    /// Each design's headline metrics before the last edit, while the comparison is still relevant.
    pub before_change: Rc<Vec<Answers>>,
    /// The headline result, such as latency or cost, that is charted in the timeline.
    pub chosen: Question,
    pub is_open: bool,
    /// Index of the design whose picture is shown on a phone.
    pub shown: u8,
    /// The design whose picture stands beside it, where two of four fit.
    pub shown_beside: u8,
    /// Whether the edited design cannot run, so that the results shown describe an earlier version.
    pub is_outdated: bool,
    pub is_over: bool,
    pub send: Callback<Message>,
}

impl View for Questions {
    fn view(&self) -> Html {
        let is_alone = self.figures.len() == 1;
        let has_gateway = self.figures.iter().any(|figures| figures.delivery.is_some());
        html! {
            <section class={classes!("questions", (!is_alone).then_some("of-several"), has_gateway.then_some("with-delivery"), self.is_outdated.then_some("outdated"))} aria-label={text!("question.all")}>
                <div class="subject">
                    <h1 title={self.layout.title.clone()}>{ self.layout.title.clone() }</h1>
                    { for self.designs().map(|(number, name, hue)| html! { <p class={classes!("design-name", hue)} title={name.to_string()} key={number}>{ name }</p> }) }
                    if self.is_outdated {
                        <p class="note" title={text!("question.outdated")}>{ text!("question.outdated") }</p>
                    } else if let [figures] = &self.figures[..] {
                        <p class="note">{ load(figures.sent_per_second, self.layout.copies) }</p>
                    }
                </div>
                { for Question::ALL.map(|question| self.question(question)) }
                if self.is_open { { self.figure_rows() } }
                if !is_alone { { self.tabs() } }
            </section>
        }
    }
}

impl Questions {
    /// Returns each design's index, name and colour class.
    fn designs(&self) -> impl Iterator<Item = (u8, &str, String)> {
        let designs = (0..).zip(&self.layout.clusters).zip(self.hues.iter());
        designs
            .map(|((number, cluster), hue)| (number, faultline_texts::name(&cluster.name), format!("k{hue}")))
    }

    fn question(&self, question: Question) -> Html {
        let one = |((number, name, hue), figures): ((u8, &str, String), &Rc<Figures>)| {
            let before = self.before_change.get(usize::from(number)).copied().or(figures.before_fault);
            let Reply { value, note, was, tone } = reply(question, figures, before);
            html! {
                <span class={classes!("reply", tone, hue)}>
                    if self.figures.len() > 1 { <span class="hidden">{ format!("{name}: ") }</span> }
                    <b>{ value }if tone == "bad" { { icon("warning") }<span class="hidden">{ text!("question.bad") }</span> }</b>
                    { " " }
                    <span class="note">
                        <span>{ note }</span>
                        if let Some(usd) = figures.usd_added_by_faults.filter(|usd| question == Question::Cost && *usd > 0.0) {
                            <span class="added">{ text!("question.cost-added", usd = decimals(usd, if usd < 0.01 { 4 } else { 2 })) }</span>
                        }
                        if let Some(was) = was { <span class="was">{ text!("question.was", was) }</span> }
                    </span>
                    { " " }
                </span>
            }
        };
        let is_chosen = question == self.chosen;
        let span =
            question.span(self.is_over, self.figures.iter().any(|figures| figures.is_cost_with_faults));
        html! {
            <button class={classes!("asks", is_chosen.then_some("chosen"))} title={text!("question.span")} aria-expanded={(is_chosen && self.is_open).to_string()}
                onclick={self.send.reform(move |_| Message::Ask(question))}>
                <span class="note"><span>{ question.words() }</span>{ " " }<i>{ span }</i>{ " " }</span>
                { for self.designs().zip(&self.figures).map(one) }
            </button>
        }
    }

    fn figure_rows(&self) -> Html {
        let row = |((cluster, name, hue), figures): ((u8, &str, String), &Rc<Figures>)| {
            let figures = FigureRow {
                cluster,
                figures: figures.clone(),
                only: Rc::default(),
                question: Some(self.chosen),
                send: self.send.clone(),
            };
            html! {
                <div role="group" aria-label={text!("question.figures", design = name)}>
                    <p class={classes!("design-name", hue)}>{ name }</p>{ draw(figures) }
                </div>
            }
        };
        html! { <div class="figure-rows">{ for self.designs().zip(&self.figures).map(row) }</div> }
    }

    /// Renders the tabs that select a design where not all pictures fit.
    fn tabs(&self) -> Html {
        let tab = |(number, name, hue): (u8, &str, String)| {
            let onclick = self.send.reform(move |_| Message::ShowDesign(number));
            html! { <button class={classes!("design-name", hue, (number == self.shown_beside).then_some("beside"))} aria-pressed={(number == self.shown).to_string()} {onclick}>{ name }</button> }
        };
        html! { <div class="design-tabs" role="group" aria-label={text!("question.pictures")}>{ for self.designs().map(tab) }</div> }
    }
}
