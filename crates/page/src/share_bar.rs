//! A bar of parts, wide as each is large.

use yew::prelude::*;

/// So much of the width a letter takes, at least: what does not fit stands in the table below, and is told to who points there.
const LETTER: f64 = 0.013;

/// Names, and how much of the whole width each takes: 0 to 1.
pub fn share_bar<'a>(parts: impl Iterator<Item = (&'a str, f64)>) -> Html {
    let mut x = 0.0;
    let part = |(number, (name, share)): (usize, (&str, f64))| {
        let begin = x;
        x += share;
        let percent = |share: f64| format!("{:.2}%", share * 100.0);
        let fits = share > LETTER * (name.chars().count() + 2) as f64;
        html! {
            <g key={number}>
                <title>{ name.to_string() }</title>
                <rect class={format!("part shade-{}", number % 6)} x={percent(begin)} width={percent(share)} height="26" />
                if fits { <text x={percent(begin)} dx="7" y="17">{ name.to_string() }</text> }
            </g>
        }
    };
    let parts: Html = parts.enumerate().map(part).collect();
    // The numbers stand beside it in words.
    html! { <svg class="share-bar" width="100%" height="26" aria-hidden="true">{ parts }</svg> }
}
