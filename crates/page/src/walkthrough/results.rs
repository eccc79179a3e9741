//! The stated results of a step's runs: the four answers of one run, and a table of alternatives.

use crate::learn::measured;
use crate::number;
use crate::playground::Question;
use faultline_learn::figure::Measured;
use faultline_learn::lesson::LiveFigure;
use faultline_learn::notation::Notation;
use faultline_learn::walkthrough::RunResults;
use faultline_texts::text;
use faultline_words::answers::percent;
use yew::prelude::*;

/// Returns a run's value for a headline result, such as latency or cost, and the CSS class of its severity.
fn answer(question: Question, results: &RunResults) -> (String, &'static str) {
    match question {
        Question::Answers => {
            (results.answered.map_or("–".to_string(), percent), Question::tone_of_share(results.answered))
        }
        Question::Right => (results.right.value.clone(), results.right.tone.name()),
        Question::Fast => (
            number::milliseconds(results.p99_ms.unwrap_or(f64::NAN)),
            Question::tone_of_latency(results.p99_ms),
        ),
        Question::Cost => (number::dollars(results.usd_per_month), ""),
    }
}

/// Renders a run's four headline results (availability, correctness, latency and cost), each with an earlier
/// run's value if that differs.
pub fn four_answers(results: &RunResults, before: Option<&RunResults>) -> Html {
    let one = |question: Question| {
        let (value, tone) = answer(question, results);
        let note = match question {
            Question::Answers => text!("question.answers-about"),
            Question::Right => results.right.note.as_str(),
            Question::Fast if Question::tone_of_share(results.answered) == "bad" => {
                text!("question.fast-if-answered")
            }
            Question::Fast => text!("walk.fast-about"),
            Question::Cost => text!("cluster.month"),
        };
        let was = before.map(|before| answer(question, before).0).filter(|was| *was != value);
        html! {
            <div>
                <dt>{ question.words() }</dt>
                <dd><b class={tone}>{ value }</b>{ " " }<span>{ note.to_string() }</span></dd>
                if let Some(was) = was { <dd class="was">{ text!("question.was", was) }</dd> }
            </div>
        }
    };
    html! { <dl class="walk-answers" aria-label={text!("question.all")}>{ for Question::ALL.map(one) }</dl> }
}

fn value_of(measure: &Measured, results: &RunResults) -> String {
    results
        .measure(&measure.label)
        .map_or("–".to_string(), |value| measured(value, &measure.unit, Notation::default()))
}

/// Renders the custom metrics of a walkthrough step that has a single run.
pub fn measures(live: &LiveFigure) -> Html {
    let Some(results) = live.results.as_ref().filter(|_| !live.figure.measures.is_empty()) else {
        return Html::default();
    };
    let one = |measure: &Measured| html! { <span>{ measure.label.clone() }{ ": " }<b>{ value_of(measure, results) }</b></span> };
    html! { <p class="walk-measures">{ for live.figure.measures.iter().map(one) }</p> }
}

/// Renders a table with one row per run. Clicking a row shows that run.
pub fn table(figures: &[&LiveFigure], shown: &LiveFigure, on_choose: &Callback<String>) -> Html {
    let mut measures: Vec<&Measured> = Vec::new();
    for measure in figures.iter().flat_map(|live| &live.figure.measures) {
        measures.extend(measures.iter().all(|other| other.label != measure.label).then_some(measure));
    }
    let row = |live: &&LiveFigure| {
        let (id, results) = (live.id.clone(), live.results.as_ref()?);
        let standard = |question| {
            let (value, tone) = answer(question, results);
            html! { <td class={tone}>{ value }</td> }
        };
        let own = |measure: &&Measured| html! { <td>{ value_of(measure, results) }</td> };
        Some(html! {
            <tr>
                <th scope="row">
                    <button class="plain" aria-pressed={(live.id == shown.id).to_string()} onclick={on_choose.reform(move |_| id.clone())}>{ live.figure.caption.clone() }</button>
                </th>
                { for measures.iter().map(own) }{ for Question::ALL.map(standard) }
            </tr>
        })
    };
    // The step's own measures distinguish its runs, so they come first, where a phone shows them.
    let standard = [text!("walk.answered"), text!("walk.right"), text!("walk.p99"), text!("cluster.month")];
    let own = measures.iter().map(|measure| measure.label.as_str());
    let heads = [text!("walk.run")].into_iter().chain(own).chain(standard).map(String::from);
    html! {
        <div class="scroll walk-runs" tabindex="0">
            <table>
                <thead><tr>{ for heads.map(|head| html! { <th scope="col">{ head }</th> }) }</tr></thead>
                <tbody>{ for figures.iter().filter_map(row) }</tbody>
            </table>
        </div>
    }
}
