//! Space-time diagrams of a moment in the run, drawn by the worker (`report::space_time`).
//!
//! [`EvidencePanel`] shows a broken promise or any time range. [`smaller`] looks for a smaller run that
//! breaks the same promise. [`HistoryPanel`] shows the verdict on an imported history, and [`TracePanel`]
//! the waterfall of one request.

mod history;
mod panel;
mod smaller;
mod trace;

use crate::by_hand::FollowedWrite;
use crate::download::download;
use crate::later::later;
use crate::playground::marked;
use crate::share_bar::share_bar;
use crate::site;
use faultline_driver::question::Picture;
use faultline_texts::text;
use std::rc::Rc;
use yew::prelude::*;

pub use history::HistoryPanel;
pub use panel::EvidencePanel;
pub use trace::TracePanel;

/// The style sheet of space-time diagrams, which exported diagrams embed.
const STYLE: &str = "space-time.css";

/// Maximum number of steps that a space-time diagram may have for its text version to start expanded.
const READ_AT_ONCE: usize = 12;

/// Renders a space-time diagram with its summary sentence and its steps as text.
pub fn show(picture: &Picture, legend: &'static str) -> Html {
    let steps = picture.steps.iter().map(|(at, what)| {
        html! { <li>if !at.is_empty() { <time>{ at.clone() }</time> }<span>{ what.clone() }</span></li> }
    });
    let drawing = Html::from_html_unchecked(picture.svg.clone().into());
    html! {
        <>
            <link rel="stylesheet" href={site::address(STYLE)} />
            if !picture.sentence.is_empty() { <p class="evidence-sentence" role="status">{ marked(&picture.sentence) }</p> }
            if !picture.followed.is_empty() {
                <section key={picture.from_ns} class="followed" aria-label={text!("hand.follow")}>
                    <h3>{ text!("hand.follow") }</h3>
                    { later!(by_hand, FollowedWrite { playback: Rc::new(picture.followed.clone()) }) }
                </section>
            }
            if !picture.svg.is_empty() {
                // Scrollable regions must be reachable by keyboard.
                <div class="scroll drawing" tabindex="0" role="group" aria-label={text!("evidence.drawing")}>{ drawing }</div>
                <p class="hint">{ legend }{ " " }{ picture.note.clone() }</p>
            }
            if !picture.parts.is_empty() { { bar(&picture.parts) } }
            if let Some((head, rows)) = picture.table.split_first() { { table(head, rows) } }
            // A short list of steps is quicker to read than the diagram.
            <details class="evidence-steps" open={picture.steps.len() <= READ_AT_ONCE}><summary>{ text!("evidence.steps") }</summary><ol>{ for steps }</ol></details>
        </>
    }
}

fn bar(parts: &[(String, u64)]) -> Html {
    let all = parts.iter().map(|(_, count)| *count).sum::<u64>() as f64;
    share_bar(parts.iter().map(|(name, count)| (name.as_str(), *count as f64 / all)))
}

fn table(head: &[String], rows: &[Vec<String>]) -> Html {
    let row = |cells: &Vec<String>| {
        let numbers = cells.iter().skip(1).map(|cell| html! { <td>{ cell.clone() }</td> });
        html! { <tr><th scope="row">{ cells.first().cloned() }</th>{ for numbers }</tr> }
    };
    html! {
        <div class="scroll"><table>
            <thead><tr>{ for head.iter().map(|cell| html! { <th scope="col">{ cell.clone() }</th> }) }</tr></thead>
            <tbody>{ for rows.iter().map(row) }</tbody>
        </table></div>
    }
}

fn save(picture: &Picture) {
    // The browser shows its own error if the download fails.
    let name = if picture.svg.is_empty() { "writes.csv" } else { "space-time.svg" };
    let _ = download(name, &picture.file);
}
