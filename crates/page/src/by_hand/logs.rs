//! A table of a Raft group's servers: role, term, vote, election timer, and the log with its committed
//! prefix.

use super::picture::hue;
use crate::number::milliseconds;
use faultline_by_hand::playback::{Group, LogEntry, ServerLog};
use faultline_texts::{text, title_separator};
use yew::prelude::*;

/// Renders the Raft logs. `expire` is called with a server's name to force its election timeout.
pub fn logs(groups: &[Group], expire: Option<&Callback<String>>) -> Html {
    let group = |group: &Group| {
        let indexes =
            (group.first_index..).take(group.servers.first().map_or(0, |server| server.entries.len()));
        html! {
            <table aria-label={text!("hand.raft.logs")}>
                <thead><tr>
                    <th scope="col">{ text!("hand.raft.server") }</th>
                    <th scope="col">{ text!("hand.raft.timer") }</th>
                    { for indexes.map(|index| html! { <th scope="col" class="index">{ index.to_string() }</th> }) }
                </tr></thead>
                <tbody>{ for group.servers.iter().map(|own| server(own, expire)) }</tbody>
            </table>
        }
    };
    html! {
        if !groups.is_empty() {
            <div class="hand-logs" role="group" tabindex="0" aria-label={text!("hand.raft.logs")}>
                { for groups.iter().map(group) }
                <p class="quiet">{ text!("hand.raft.legend") }</p>
            </div>
        }
    }
}

fn server(server: &ServerLog, expire: Option<&Callback<String>>) -> Html {
    let name = server.name.clone();
    let onclick = expire.map(|expire| expire.reform(move |_: MouseEvent| name.clone()));
    let title = server.title.split_once(title_separator()).map_or(server.title.as_str(), |(_, own)| own);
    let timer = |(left, longest): (u32, u32)| {
        let time = milliseconds(f64::from(left));
        let label = text!("hand.raft.expire", node = server.title, time);
        html! {
            <button disabled={onclick.is_none()} onclick={onclick.clone()} title={label.clone()} aria-label={label}>
                <svg viewBox="-10 -10 20 20" aria-hidden="true">
                    <circle r="7" /><circle class="left" r="7" pathLength={longest.to_string()} stroke-dasharray={format!("{left} {longest}")} />
                </svg>
                { time }
            </button>
        }
    };
    html! {
        <tr class={classes!(server.is_leader.then_some("leads"), server.is_down.then_some("down"))} data-server={server.name.clone()}>
            <th scope="row"><b>{ title.to_string() }</b><span>{ server.state.clone() }</span></th>
            <td class="timer">{ for server.timer.map(timer) }</td>
            { for server.entries.iter().map(|own| html! { <td>{ for own.iter().map(entry) }</td> }) }
        </tr>
    }
}

fn entry(LogEntry { term, chip }: &LogEntry) -> Html {
    let state = if chip.is_outline { text!("hand.kept.uncommitted") } else { text!("hand.label.committed") };
    html! {
        <>
            <span class={classes!("entry", hue(chip.hue), chip.is_outline.then_some("outline"))} role="img" aria-label={format!("{}, {state}", chip.text)}>{ chip.text.clone() }</span>
            <small>{ text!("hand.raft.term", term) }</small>
        </>
    }
}
