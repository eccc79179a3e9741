//! The dialog that follows one request: a choice of examples, and a waterfall of where the time goes.

use crate::app::Message;
use crate::dialog::Dialog;
use crate::motion::FastLayer;
use crate::picture::{Picture, Viewport};
use crate::playground::{Question, marked};
use crate::site;
use crate::view::View;
use faultline_driver::protocol::ToWorker;
use faultline_page_state::run::ClusterNow;
use faultline_page_state::shared::Shared;
use faultline_session::trace_view::{Row, TraceAnswer, TraceQuestion, Waterfall};
use faultline_texts::text;
use faultline_words::explanation::Reason;
use faultline_words::frame::Layout;
use faultline_words::trace_words::Example;
use std::rc::Rc;
use yew::prelude::*;

/// The examples that are offered, each with whether it is a write.
const EXAMPLES: [(Example, bool); 7] = [
    (Example::Typical, false),
    (Example::Typical, true),
    (Example::Slow, false),
    (Example::Slow, true),
    (Example::Failed, false),
    (Example::OldRead, false),
    (Example::LostWrite, true),
];

#[derive(Clone, PartialEq, Properties)]
pub struct TracePanel {
    pub cluster: u8,
    pub layout: Shared<Layout>,
    pub now: ClusterNow,
    pub hue: u8,
    /// The headline question from which the dialog was opened. It decides the first example.
    pub question: Question,
    /// The cause whose example is shown, in place of a choice.
    pub cause: Option<Rc<Reason>>,
    /// The example and the index of the named request that is shown, in place of a choice.
    pub named: Option<(Example, u8)>,
    /// The worker's answer, or `None` until it arrives.
    pub answer: Option<Rc<TraceAnswer>>,
    pub send: Callback<Message>,
}

impl View for TracePanel {
    fn view(&self) -> Html {
        html! { <Follower ..self.clone() /> }
    }
}

impl TracePanel {
    fn offered(&self) -> impl Iterator<Item = (Example, bool)> {
        let figures = &self.now.figures;
        let is_there = [1, 1, 1, 1, figures.unanswered_as_told, figures.stale_reads, figures.answers.lost]
            .map(|count| count > 0);
        EXAMPLES.into_iter().zip(is_there).filter_map(|(example, is_there)| is_there.then_some(example))
    }

    fn first(&self) -> (Example, bool) {
        if let Some(cause) = &self.cause {
            return (cause.example_kind(), false);
        }
        if let Some((example, _)) = self.named {
            // A request that is rejected after a stale read has not failed.
            let figures = &self.now.figures;
            let is_stale =
                example == Example::Failed && figures.unanswered_as_told == 0 && figures.stale_reads > 0;
            return (if is_stale { Example::OldRead } else { example }, false);
        }
        let fits = |(example, _): &(Example, bool)| match self.question {
            Question::Answers => *example == Example::Failed,
            Question::Right => matches!(example, Example::OldRead | Example::LostWrite),
            Question::Fast | Question::Cost => *example == Example::Slow,
        };
        self.offered().filter(fits).last().unwrap_or(EXAMPLES[0])
    }
}

fn label((example, is_write): (Example, bool)) -> String {
    match example {
        Example::Typical => text!("trace.choose.typical", is_write),
        Example::Slow => text!("trace.choose.slow", is_write),
        Example::Failed => text!("trace.choose.failed").to_string(),
        Example::OldRead => text!("trace.choose.old-read").to_string(),
        _ => text!("trace.choose.lost-write").to_string(),
    }
}

#[component]
fn Follower(props: &TracePanel) -> Html {
    let chosen = use_state(|| props.first());
    let request = props.cause.as_ref().and_then(|cause| cause.example);
    let fast = use_memo((), |()| FastLayer::new(Callback::noop()));
    let question = TraceQuestion {
        cluster: props.cluster,
        example: chosen.0,
        is_write: chosen.1,
        plan: props.named.map(|(_, plan)| plan),
        request,
    };
    let send = props.send.clone();
    use_effect_with(question, move |question| send.emit(Message::Query(ToWorker::Trace(*question))));
    let answer = props.answer.as_deref().filter(|answer| answer.question == question);
    let (cluster, layout) = (props.cluster, &props.layout);
    let design =
        layout.clusters.get(usize::from(cluster)).map_or("", |design| faultline_texts::name(&design.name));
    let is_small = layout.clusters.get(usize::from(cluster)).is_some_and(|design| design.nodes.len() <= 6);
    let picture = answer.and_then(|answer| answer.waterfalls.first()).map(|waterfall| {
        let now = ClusterNow { numbers: Rc::new(waterfall.path.iter().copied().zip(1..).collect()), ..props.now.clone() };
        html! {
            <figure class={classes!("cluster", "trace-path", is_small.then_some("small"), format!("k{}", props.hue))}>
                <Viewport layout={layout.clone()} {cluster}>
                    <Picture {cluster} layout={layout.clone()} {now} opens_nodes={false} draws_cuts={false} fast={(*fast).clone()} send={Callback::noop()} />
                </Viewport>
                <figcaption class="hint">{ text!("explanation.path") }</figcaption>
            </figure>
        }
    });
    let chip = |example: (Example, bool)| {
        let choose = chosen.setter();
        html! {
            <label class="chip-choice">
                <input type="radio" name="trace-example" checked={example == *chosen} onchange={move |_| choose.set(example)} />
                <span>{ label(example) }</span>
            </label>
        }
    };
    html! {
        <Dialog title={text!("trace.title", design)} class="evidence" on_close={props.send.reform(|()| Message::ClosePopup)}>
            <link rel="stylesheet" href={site::address("trace.css")} />
            if let Some(cause) = &props.cause {
                <p class="evidence-sentence">{ marked(&cause.sentence) }</p>
            } else if props.named.is_none() {
                <div class="chips" role="radiogroup" aria-label={text!("trace.choose")}>{ for props.offered().map(chip) }</div>
                if matches!(chosen.0, Example::Typical | Example::Slow) { <p class="hint">{ text!("trace.latest") }</p> }
            }
            <div class="traces">{
                match answer {
                    None => html! { <p class="hint" role="status">{ text!("evidence.looking") }</p> },
                    Some(answer) if answer.waterfalls.is_empty() => html! { <p role="status">{ text!("trace.none") }</p> },
                    Some(answer) => answer.waterfalls.iter().map(waterfall).collect(),
                }
            }</div>
            { picture }
        </Dialog>
    }
}

fn waterfall(waterfall: &Waterfall) -> Html {
    html! {
        <section class="trace">
            <h3>{ waterfall.heading.clone() }</h3>
            <p>{ waterfall.summary.clone() }{ " " }<b>{ waterfall.shares.clone() }</b></p>
            <ol>{ for waterfall.rows.iter().map(row) }</ol>
            if !waterfall.others.is_empty() {
                <h4>{ text!("trace.others") }</h4>
                <ol class="others">{ for waterfall.others.iter().map(row) }</ol>
            }
            if waterfall.left_out > 0 { <p class="hint">{ text!("trace.more", count = waterfall.left_out) }</p> }
        </section>
    }
}

fn row(row: &Row) -> Html {
    let percent = |fraction: f32| format!("{:.2}%", fraction.min(1.0) * 100.0);
    html! {
        <li class={classes!(format!("spent-{}", row.activity), format!("depth-{}", row.depth.min(5)))}>
            <span class="place">{ row.place.clone() }</span>
            if row.from < 1.0 {
                <svg aria-hidden="true"><rect x={percent(row.from.min(0.99))} width={percent((row.to.min(1.0) - row.from).max(0.01))} height="100%" /></svg>
            } else {
                <i>{ text!("trace.after") }</i>
            }
            <span class="spent">{ row.words.clone() }</span>
            <span class="time">{ row.time.clone() }</span>
        </li>
    }
}
