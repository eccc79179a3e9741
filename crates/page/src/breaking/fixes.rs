//! Renders the fixes that make a design hold, each with its price.

use super::dialog::Act;
use super::inquiry::Inquiry;
use super::weak_spots::{mark_of, rows};
use crate::app::Message;
use crate::icon::icon;
use crate::playground::marked;
use faultline_harden::{Made, Repair};
use faultline_report::verdict::Verdict;
use faultline_texts::text;
use yew::prelude::*;

/// `can_use` is false over a copy of the scenario, where the fixes would not be kept.
pub fn repairs(inquiry: &Inquiry, can_use: bool, act: &Callback<Act>, send: &Callback<Message>) -> Html {
    let progress = inquiry.hardening.progress();
    html! { for (place, own) in progress.repairs.iter().enumerate() { { repair(inquiry, (place, own), can_use, act, send) } } }
}

fn repair(
    inquiry: &Inquiry,
    (place, repair): (usize, &Repair),
    can_use: bool,
    act: &Callback<Act>,
    send: &Callback<Message>,
) -> Html {
    let chosen = inquiry.chosen(place);
    let is_whole = chosen.len() == repair.fixes.len();
    let fix = |(number, made): (usize, &Made)| {
        let (is_ticked, change) = (chosen.contains(&made.change), made.change.clone());
        // Its part is gone with another fix.
        let is_moot = !is_ticked && !inquiry.is_unticked(place, &change);
        html! {
            <li>
                <label>
                    <input type="checkbox" checked={is_ticked} disabled={is_moot} onchange={act.reform(move |_| Act::Tick(place, change.clone()))} />
                    <span><b>{ made.part.clone() }</b>{ text!("harden.after-part") }{ made.title.clone() }</span>
                </label>
                <span class="price">{ repair.price_of(number).unwrap_or("…".to_string()) }</span>
                if !is_ticked && !is_moot { <p class="needed" role="status">{ text!("harden.without") }{ marked(&made.need) }</p> }
            </li>
        }
    };
    let mark = if is_whole { mark_of(repair.verdict.unwrap_or(Verdict::Kept)) } else { "warning" };
    let headline = if is_whole {
        repair.headline()
    } else if repair.left.is_empty() {
        text!("harden.unticked").to_string()
    } else {
        text!("harden.unticked.unrun").to_string()
    };
    html! {
        <section class="repair" aria-label={text!("harden.fixes")}>
            if place > 0 { <p class="alone">{ text!("harden.alone", promise = repair.promises[0].describe()) }</p> }
            <div role="status">
                <h3 data-mark={mark}>{ icon(mark) }{ headline }</h3>
            </div>
            if let Some(total) = if is_whole { repair.total() } else { repair.total_of(&chosen) } { <p class="total">{ total }</p> }
            <ul>{ for repair.fixes.iter().enumerate().map(fix) }</ul>
            if is_whole && !repair.left.is_empty() { <h4>{ text!("harden.left") }</h4>{ rows(&Vec::from_iter(&repair.left), send) } }
            if !repair.fixes.is_empty() {
                <div class="form-foot">
                    <button class={(place == 0).then_some("primary")} disabled={chosen.is_empty() || !can_use} onclick={act.reform(move |_| Act::Use(place))}>
                        { text!("harden.use", count = chosen.len()) }
                    </button>
                    <button disabled={chosen.is_empty()} onclick={act.reform(move |_| Act::Compare(place))}>{ text!("harden.compare") }</button>
                </div>
            }
        </section>
    }
}
