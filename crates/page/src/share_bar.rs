//! A stacked bar whose segments are as wide as their shares.

use yew::prelude::*;

/// Estimated width of one letter, as a fraction of the bar. A label that does not fit is shown only as a
/// tooltip and in the table below.
const LETTER: f64 = 0.013;

/// Renders a stacked bar from segment names and their shares of the width, from 0 to 1.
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
    // Hidden from screen readers, since the numbers are also given as text.
    html! { <svg class="share-bar" width="100%" height="26" aria-hidden="true">{ parts }</svg> }
}
