//! Renders the progress and result of a fault search.

use super::dialog::{Act, SCHEDULES};
use super::fault_search::FaultSearch;
use crate::app::Message;
use crate::icon::icon;

use crate::playground::marked;
use faultline_quantity::Unit;
use faultline_scenario::fault::ScheduledFault;

use faultline_driver::question::Sight;
use faultline_search::setup::end_ms;
use faultline_search::words::steps;
use faultline_search::{Break, Finding};
use faultline_texts::text;
use faultline_words::titles::Titles;

use yew::prelude::*;

pub fn progress(fault_search: &FaultSearch) -> Html {
    let search = &fault_search.search;
    let (tried, most) = (search.schedules(), search.schedules_max());
    let trying = search.trying().filter(|faults| !faults.is_empty());
    let now = match trying {
        _ if !fault_search.is_under_way() => text!("break.stopped").to_string(),
        Some(faults) => text!("break.trying", steps = steps(search.stage(), faults)),
        None => text!("break.calm").to_string(),
    };
    let (value, words) = if search.has_found() {
        (most, text!("break.shrinking").to_string())
    } else {
        (tried, text!("break.progress", tried, most))
    };
    html! {
        <>
            <label class="progress"><progress max={most.to_string()} value={value.to_string()} />{ words }</label>
            <p class="hint trying">{ fault_search.titles.put_into(&now) }</p>
        </>
    }
}

/// `place` is the index of the search among those of the dialog.
pub fn answer(
    (place, fault_search): (usize, &FaultSearch),
    finding: &Finding,
    act: &Callback<Act>,
    send: &Callback<Message>,
) -> Html {
    let (is_broken, titles) = (finding.broken.is_some(), &fault_search.titles);
    let (class, mark, title) = if is_broken {
        ("broken", "bad", text!("break.yes"))
    } else if finding.has_held() {
        ("held", "ok", text!("break.not-yet"))
    } else {
        ("undecided", "warning", text!("break.undecided"))
    };
    html! {
        <>
            <div class={classes!("found", class)} role="status">
                <h3>{ icon(mark) }{ title }</h3>
                <p><b>{ finding.promise.describe() }{ "." }</b>{ " " }{ titles.put_into(&finding.sentence()) }</p>
                <p class="hint">{ finding.caveat() }</p>
            </div>
            if let Some(broken) = &finding.broken {
                if !broken.faults.is_empty() { { bands(broken, titles) } }
                if !broken.story.is_empty() { { story(broken, titles) } }
                <div class="form-foot">{ open_at_moment(broken, send) }</div>
            } else {
                if let Some(closest) = &finding.closest { <p>{ titles.put_into(&closest.sentence) }</p> }
                <div class="form-foot">
                    <button onclick={act.reform(move |_| Act::More(place))}>{ text!("break.more", count = SCHEDULES) }</button>
                    if let Some(address) = finding.closest.as_ref().and_then(|closest| closest.address.as_ref()) {
                        <button onclick={opens(address, send)}>{ text!("break.open-closest") }</button>
                    }
                </div>
            }
        </>
    }
}

pub fn opens(address: &str, send: &Callback<Message>) -> Callback<MouseEvent> {
    let hash = address.trim_start_matches('#').to_string();
    send.reform(move |_| Message::GoTo {
        hash: hash.clone(),
        arrival_notice: text!("break.opened").to_string(),
    })
}

fn open_at_moment(broken: &Break, send: &Callback<Message>) -> Html {
    let Some(address) = &broken.address else {
        return html! { <p class="hint">{ text!("break.too-large") }</p> };
    };
    let sight = broken.evidence.as_ref().map(|evidence| Sight::Mark { cluster: 0, at_ns: evidence.at_ns });
    let (time_ns, open, send) = (libm::round(broken.at_ms * 1e6) as u64, opens(address, send), send.clone());
    let onclick = move |event| {
        send.emit(Message::OpenNextAt { time_ns, sight });
        open.emit(event);
    };
    html! { <button {onclick}>{ icon("play") }{ text!("break.open") }</button> }
}

/// Renders each fault as a bar on a time axis, and marks when the guarantee was violated.
fn bands(broken: &Break, titles: &Titles) -> Html {
    let until_ms = broken.faults.iter().map(end_ms).fold(broken.at_ms, f64::max) * 1.05;
    let row = |words: String, when: String, from_ms: f64, for_ms: f64| {
        let [x, width] = [from_ms, for_ms].map(|ms| format!("{:.1}%", ms / until_ms * 100.0));
        html! {
            <li>
                <span>{ words }</span>
                <svg aria-hidden="true">if for_ms > 0.0 { <rect {x} {width} height="14" rx="4" /> } else { <circle cx={x} cy="7" r="6" /> }</svg>
                <time>{ when }</time>
            </li>
        }
    };
    let time = |ms| Unit::Ms.written(ms);
    let band = |one: &ScheduledFault| {
        let when = format!("{} – {}", time(one.at_ms), time(end_ms(one)));
        row(titles.put_into(&one.fault.describe()), when, one.at_ms, end_ms(one) - one.at_ms)
    };
    html! {
        <ol class="fault-bands">
            { for broken.faults.iter().map(band) }
            { row(text!("break.moment").to_string(), time(broken.at_ms),  broken.at_ms, 0.0) }
        </ol>
    }
}

fn story(broken: &Break, titles: &Titles) -> Html {
    let line = |(ms, line): &(f64, String)| html! { <li><time>{ Unit::Ms.written(*ms) }</time><span>{ marked(&titles.put_into(line)) }</span></li> };
    // The statements are what explains a broken rule.
    let is_of_rule = broken
        .scenario
        .checks
        .promised()
        .any(|own| matches!(own, faultline_scenario::promise::Promise::NoRows { .. }));
    html! {
        <details class="how" open={is_of_rule}><summary>{ text!("break.story") }</summary><ol>{ for broken.story.iter().map(line) }</ol></details>
    }
}
