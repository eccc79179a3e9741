//! A lesson task: the goal for a figure, and which of its conditions the run meets so far.

use super::open::{Open, RunSoFar, TaskSearch};
use super::progress::RecordedSolution;
use super::state::Message;
use super::words::{line, measured};
use crate::breaking::Attacked;
use crate::figure::LiveFigure;
use crate::icon::icon;
use crate::later::later;
use crate::number;
use faultline_learn::lesson::Block;
use faultline_learn::notation::Notation;
use faultline_learn::task::{ChecklistRow, Task};
use faultline_learn::text::{Inline, change_claims};
use faultline_texts::text;
use yew::prelude::*;

/// Renders a task. With `is_apart`, the task is not directly below its figure, so it repeats the figure's
/// controls.
pub fn task(open: &Open, task: &Task, is_apart: bool, send: &Callback<Message>) -> Html {
    let live = open.live(&task.figure);
    let run = live.and_then(|live| live.run.as_ref());
    let is_by_hand = live.is_some_and(|live| live.figure.script.is_some());
    let reached = open.progress.reached(task);
    let misses_now = run.is_some_and(|run| task.checklist_of(&run.report).iter().any(|row| !row.holds));
    let search = open.searches.get(&task.id);
    let goal = format!("{}-goal", task.id);
    html! {
        <section class={classes!("task", reached.map(|_| "won"))} aria-labelledby={goal.clone()}>
            <p class="kind">{ icon("task") }{ if task.is_practice { text!("learn.practice") } else { text!("learn.task") } }</p>
            <p class="goal" id={goal}>{ line(&task.goal, send) }</p>
            if let Some(live) = live.filter(|_| is_apart && !is_by_hand && !open.waits(&task.figure)) {
                <LiveFigure figure={live.figure.clone()} on_report={live.on_report.clone()} reports_on_the_way=true is_in_task=true />
            }
            if let Some(run) = run.filter(|_| !is_by_hand || reached.is_none()) { { so_far(task, run, is_by_hand, open.lesson.notation) } }
            if let Some(search) = search { { searched(task, search, send) } }
            // Screen readers announce only the outcome, not each intermediate number.
            <div class="outcome" role="status">
                if let Some(reached) = reached {
                    <p class="verdict right">{ icon("ok") }<b>{ text!("learn.reached") }</b></p>
                    if !task.done.is_empty() { { feedback(&of_reader(task, reached), misses_now, send) } }

                } else if is_by_hand { <p>{ text!("learn.by_hand") }</p> }
                else if search.is_none_or(|search| search.found.is_some()) { <p>{ status(run) }</p> }
            </div>
        </section>
    }
}

/// Renders a sticky strip with the goal and progress of a figure's task, visible while the reader works in
/// the figure.
pub fn task_in_sight(open: &Open, figure: &str, send: &Callback<Message>) -> Option<Html> {
    let is_it = |block: &&Block| matches!(block, Block::Figure(written) if written.id == figure);
    let after = open.lesson.blocks.iter().skip_while(|block| !is_it(block)).skip(1);
    let task =
        after.take_while(|block| !matches!(block, Block::Figure(_))).find_map(|block| match block {
            Block::Task(task) if task.figure == figure => Some(task),
            _ => None,
        })?;
    let (live, is_reached) =
        (open.live(figure).filter(|_| !open.waits(figure))?, open.progress.reached(task).is_some());
    let rows = live.run.as_ref().map(|run| task.checklist_of(&run.report)).unwrap_or_default();
    let state = match rows.len() {
        _ if is_reached => text!("learn.task-done").to_string(),
        0 => String::new(),
        all => text!("learn.task-state", met = rows.iter().filter(|row| row.holds).count(), all),
    };
    // Hidden from screen readers, which read the full task below.
    Some(html! {
        <p class={classes!("task-in-sight", is_reached.then_some("won"))} aria-hidden="true" inert=true>
            { icon(if is_reached { "ok" } else { "task" }) }<span>{ line(&task.goal, send) }{ " " }<b>{ state }</b></span>
        </p>
    })
}

/// Renders the progress or result of the fault search against the reader's design.
fn searched(task: &Task, search: &TaskSearch, send: &Callback<Message>) -> Html {
    let id = task.id.clone();
    let on_found = send.reform(move |found| Message::Searched(id.clone(), Box::new(found)));
    match &search.found {
        None => later!(breaking, Attacked { request: search.request.clone(), on_found }),
        Some(Err(why)) => html! { <p role="alert">{ why.clone() }</p> },
        Some(Ok(finding)) => html! {
            <p role="status">
                { finding.sentence() }{ " " }
                if let Some(address) = finding.broken.as_ref().and_then(|broken| broken.address.clone()) {
                    <a href={address} target="_blank">{ text!("break.watch") }</a>
                }
            </p>
        },
    }
}

/// Renders a solved task's feedback. It is folded away while the figure shows a run of which it is not true.
fn feedback(words: &[Inline], misses_now: bool, send: &Callback<Message>) -> Html {
    let words = html! { <p>{ line(words, send) }</p> };
    if !misses_now {
        return words;
    }
    html! { <details><summary>{ text!("learn.reached-earlier") }</summary>{ words }</details> }
}

/// Returns a solved task's feedback text, with the numbers from the reader's own run.
fn of_reader(task: &Task, reached: &RecordedSolution) -> Vec<Inline> {
    let mut done = task.done.clone();
    change_claims(&mut done, &mut |claim| {
        if claim.of == task.id
            && let Some(number) = reached.told.get(&claim.expression)
        {
            claim.text.clone_from(number);
        }
    });
    done
}

/// Returns the status message of an unsolved task.
fn status(run: Option<&RunSoFar>) -> String {
    match run {
        Some(run) if run.is_past_end => text!("learn.past_end").to_string(),
        Some(run) if run.is_at_end => text!("learn.not_reached").to_string(),
        _ => text!("learn.counts_at_end").to_string(),
    }
}

/// Renders a task's checklist. For a run with traffic, each row also shows its measured value.
fn so_far(task: &Task, run: &RunSoFar, is_by_hand: bool, notation: Notation) -> Html {
    let rows = task.checklist_of(&run.report);
    let seconds = number::seconds((run.time_ms * 1e6) as u64);
    let row = |row: &ChecklistRow| {
        html! {
            <li class={if row.holds { "holds" } else { "missing" }}>
                { icon(if row.holds { "ok" } else { "open" }) }
                <span class="hidden">{ if row.holds { text!("learn.holds") } else { text!("learn.is_missing") } }</span>
                <span class="what">{ row.sentence.to_string() }</span>
                if let Some((number, unit)) = row.measured.filter(|_| !is_by_hand) {
                    <b>{ text!("learn.now", number = measured(number, unit, notation)) }</b>
                }
            </li>
        }
    };
    html! {
        if !rows.is_empty() {
            <div class="so-far">
                if !is_by_hand { <p>{ text!("learn.so_far", seconds) }</p> }
                <ul>{ for rows.iter().map(row) }</ul>
            </div>
        }
    }
}
