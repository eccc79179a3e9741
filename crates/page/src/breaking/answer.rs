//! Renders the progress and result of a fault search.

use super::dialog::{Act, SCHEDULES};
use super::fault_search::FaultSearch;
use crate::app::Message;
use crate::icon::icon;
use crate::number;
use crate::playground::marked;
use faultline_quantity::Unit;
use faultline_scenario::fault::ScheduledFault;
use faultline_search::remedies::Weighed;
use faultline_search::setup::end_ms;
use faultline_search::words::steps;
use faultline_search::{Break, Finding};
use faultline_session::question::Sight;
use faultline_session::titles::Titles;
use faultline_texts::text;
use std::cmp::Reverse;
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
    let (value, words) = match search.has_found() {
        true => (most, text!("break.shrinking").to_string()),
        false => (tried, text!("break.progress", tried, most)),
    };
    html! {
        <>
            <label class="progress"><progress max={most.to_string()} value={value.to_string()} />{ words }</label>
            <p class="hint trying">{ fault_search.titles.put_into(&now) }</p>
        </>
    }
}

pub fn answer(
    fault_search: &FaultSearch,
    finding: &Finding,
    act: &Callback<Act>,
    send: &Callback<Message>,
) -> Html {
    let (is_broken, titles) = (finding.broken.is_some(), &fault_search.titles);
    let (class, mark, title) = match () {
        () if is_broken => ("broken", "bad", text!("break.yes")),
        () if finding.has_held() => ("held", "ok", text!("break.not-yet")),
        () => ("undecided", "warning", text!("break.undecided")),
    };
    html! {
        <>
            <div class={classes!("found", class)} role="status">
                <h3>{ icon(mark) }{ title }</h3>
                <p>{ titles.put_into(&finding.sentence()) }</p>
                <p class="hint">{ finding.caveat() }</p>
            </div>
            if let Some(broken) = &finding.broken {
                if !broken.faults.is_empty() { { bands(broken, titles) } }
                if !broken.story.is_empty() { { story(broken, titles) } }
                <div class="form-foot">
                    { open_at_moment(broken, send) }
                    if fault_search.remedies.is_empty() { <button onclick={act.reform(|_| Act::Remedies)}>{ text!("break.remedies") }</button> }
                </div>
                if !fault_search.remedies.is_empty() { { remedies(fault_search, act, send) } }
            } else {
                if let Some(closest) = &finding.closest { <p>{ titles.put_into(&closest.sentence) }</p> }
                <div class="form-foot">
                    <button class="primary" onclick={act.reform(|_| Act::More)}>{ text!("break.more", count = SCHEDULES) }</button>
                    if let Some(address) = finding.closest.as_ref().and_then(|closest| closest.address.as_ref()) {
                        <button onclick={opens(address, send)}>{ text!("break.open-closest") }</button>
                    }
                </div>
            }
        </>
    }
}

fn opens(address: &str, send: &Callback<Message>) -> Callback<MouseEvent> {
    let hash = address.trim_start_matches('#').to_string();
    send.reform(move |_| Message::GoTo { hash: hash.clone(), said: text!("break.opened").to_string() })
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
    html! { <button class="primary" {onclick}>{ icon("play") }{ text!("break.open") }</button> }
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
    html! {
        <details class="how"><summary>{ text!("break.story") }</summary><ol>{ for broken.story.iter().map(line) }</ol></details>
    }
}

fn remedies(fault_search: &FaultSearch, act: &Callback<Act>, send: &Callback<Message>) -> Html {
    let pairs = fault_search.pairs.iter().map(|pair| (pair.label.clone(), Some(pair.clone())));
    let waiting = fault_search.firsts.first().map(|_| (text!("break.two-at-once").to_string(), None));
    let all: Vec<(String, Option<Weighed>)> =
        fault_search.remedies.iter().cloned().chain(pairs).chain(waiting).collect();
    let row = |(number, (label, weighed)): (usize, &(String, Option<Weighed>))| {
        let Some((weighed, unchanged)) = weighed.as_ref().zip(all[0].1.as_ref()) else {
            return html! { <li>{ icon("open") }<div><b>{ label.clone() }</b><p class="hint">{ text!("break.waits") }</p></div></li> };
        };
        let (mark, outcome) = match (weighed.holds, weighed.holds_further) {
            (true, true) => ("ok", text!("break.holds")),
            (true, false) => ("warning", text!("break.holds-here")),
            (false, _) => ("bad", text!("break.breaks")),
        };
        let figures = weighed
            .figures(unchanged)
            .map(|(title, figure)| html! { <div><dt>{ title }</dt><dd>{ figure }</dd></div> });
        html! {
            <li data-mark={mark}>
                { icon(mark) }
                <details>
                    <summary><b>{ label.clone() }</b>{ " " }<span>{ outcome }{ " · " }{ text!("break.price", usd = number::dollars(weighed.usd_per_month)) }</span></summary>
                    <p>{ fault_search.titles.put_into(&weighed.verdict) }</p>
                    <dl>{ for figures }</dl>
                </details>
                <div class="ways">
                    if number > 0 {
                        <button aria-label={text!("break.use-named", label)} onclick={act.reform(move |_| Act::Use(number))}>{ text!("break.use") }</button>
                    }
                    if let Some(address) = &weighed.address {
                        <button aria-label={text!("break.open-remedy-named", label)} onclick={opens(address, send)}>{ text!("break.open-remedy") }</button>
                    }
                </div>
            </li>
        }
    };
    let none_holds =
        all.iter().all(|(_, weighed)| weighed.as_ref().is_some_and(|weighed| !weighed.holds_further));
    // Sort working remedies first, but only once all are evaluated, so that rows do not jump.
    let mut ranked: Vec<_> = all.iter().enumerate().collect();
    let mut in_vain = Vec::new();
    if all.iter().all(|(_, weighed)| weighed.is_some()) {
        ranked.sort_by_key(|(number, (_, weighed))| {
            // Among working remedies, prefer the highest answer rate, then the lowest cost.
            let rank = |weighed: &Weighed| {
                let answered = weighed.answered_percent.unwrap_or(0.0).round() as u8;
                (!weighed.holds_further, !weighed.holds, Reverse(answered), weighed.usd_per_month as u64)
            };
            (*number == 0, weighed.as_ref().map(rank))
        });
        let helps = |(number, (_, weighed)): &(usize, &(String, Option<Weighed>))| {
            *number == 0 || weighed.as_ref().is_some_and(|weighed| weighed.holds)
        };
        (ranked, in_vain) = ranked.into_iter().partition(helps);
    }
    html! {
        <section class="remedies" aria-label={text!("break.remedies")}>
            <h3>{ text!("break.remedies") }</h3>
            if none_holds { <p>{ text!("break.no-remedy") }</p> }
            <p class="hint">{ text!("break.remedies-about") }</p>
            <ul>{ for ranked.into_iter().map(row) }</ul>
            if !in_vain.is_empty() {
                <details><summary>{ text!("break.in-vain", count = in_vain.len()) }</summary><ul>{ for in_vain.into_iter().map(row) }</ul></details>
            }
        </section>
    }
}
