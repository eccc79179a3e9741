//! One scene of one design: nodes with the values that they hold, and values on the lines between them.

use crate::markup::render;
use faultline_by_hand::fitting::{Fitted, chip_width, text_width};
use faultline_by_hand::geometry::{Curve, Point, Rect};
pub use faultline_by_hand::marks::hue;
use faultline_by_hand::marks::{self, chip, curve_path, person, server};
use faultline_by_hand::playback::{Message, MessageState, Node, Played, Scene, Shown, Wait};
use faultline_texts::text;
use yew::prelude::*;

/// Maximum number of messages drawn on one link. The panel lists the rest.
const MESSAGES_MAX: usize = 3;
/// How far an arrow of the wait-for graph bends aside.
const WAIT_BEND: f64 = 26.0;

pub(super) fn px(number: f64) -> String {
    format!("{number:.1}")
}

pub(super) fn at((x, y): Point) -> String {
    format!("translate({x:.1} {y:.1})")
}

/// Renders a design's diagram at one playback step. `aim` is called with the name of a clicked node.
pub fn picture(
    design: &Played,
    Fitted { geometry, shows_values, .. }: &Fitted,
    scene: usize,
    aim: Option<&Callback<String>>,
    target: &str,
) -> Html {
    let (scene, bounds) = (&design.scenes[scene], design.stores.bounds(geometry));
    let node = |(index, node): (usize, &Node)| {
        let (rect, shown) = (geometry.nodes[index], &scene.nodes[index]);
        if node.hue.is_some() {
            return render(person(node, shown, rect));
        }
        let name = node.name.clone();
        let onclick = aim.map(|aim| aim.reform(move |_: MouseEvent| name.clone()));
        let class = classes!(
            "hand-node",
            shown.is_down.then_some("down"),
            shown.acts.then_some("acts"),
            (node.name == target).then_some("aimed")
        );
        html! { <g {class} data-node={node.name.clone()} transform={at((rect.left(), rect.top()))} {onclick}>{ render(server(design, node, shown, rect, *shows_values)) }</g> }
    };
    let links = || design.links.iter().zip(&geometry.links).enumerate();
    html! {
        <svg role="img" aria-label={in_words(design, scene)} width={px(bounds.width)} height={px(bounds.height)}
            viewBox={format!("{:.1} {:.1} {:.1} {:.1}", bounds.left(), bounds.top(), bounds.width, bounds.height)}>
            <g>{ for links().map(|(index, (_, curve))| render(marks::link(curve, scene.cuts.contains(&index)))) }</g>
            { render(design.stores.draw(geometry)) }
            <g>{ for design.nodes.iter().enumerate().map(node) }</g>
            <g>{ for scene.waits.iter().map(|own| wait(own, &geometry.nodes)) }</g>
            <g>{ for links().flat_map(|(_, (link, curve))| messages(scene, *link, curve)) }</g>
        </svg>
    }
}

/// Describes a design's state at one playback step in text, for screen readers.
fn in_words(design: &Played, scene: &Scene) -> String {
    let node = |(node, shown): (&Node, &Shown)| {
        let locks = shown.rows.iter().filter(|row| row.lock.is_some()).map(|row| &row.note);
        let rows = shown.values().flat_map(|row| [&row.key, &row.chip.text, &row.note]).chain(locks);
        let words: Vec<&str> = [&shown.state]
            .into_iter()
            .chain(rows)
            .map(String::as_str)
            .filter(|word| !word.is_empty())
            .collect();
        (!words.is_empty()).then(|| format!("{}: {}.", node.title, words.join(" ")))
    };
    let nodes: Vec<String> = design.nodes.iter().zip(&scene.nodes).filter_map(node).collect();
    text!("hand.picture", nodes = nodes.join(" "))
}

/// Renders an arrow from a waiting client to the lock's holder. Opposite arrows bend to different sides.
fn wait(Wait { waiter, holder, key, is_deadlock, .. }: &Wait, nodes: &[Rect]) -> Html {
    let (one, other) = (nodes[*waiter], nodes[*holder]);
    let is_down = (other.centre.1 - one.centre.1).abs() > (other.centre.0 - one.centre.0).abs();
    let way = if is_down { other.centre.1 - one.centre.1 } else { other.centre.0 - one.centre.0 }.signum();
    let end = |rect: Rect, ahead: f64| {
        if is_down {
            (rect.centre.0 - way * 12.0, rect.centre.1 + ahead * rect.height / 2.0)
        } else {
            (rect.centre.0 + ahead * 26.0, rect.top() + 24.0 + way * 6.0)
        }
    };
    let (from, to) = (end(one, way), end(other, -way));
    let aside = if is_down { (-way * WAIT_BEND, 0.0) } else { (0.0, way * WAIT_BEND) };
    let curve =
        Curve { from, control: ((from.0 + to.0) / 2.0 + aside.0, (from.1 + to.1) / 2.0 + aside.1), to };
    html! {
        <g class={classes!("hand-wait", hue(Some(*waiter as u8)), is_deadlock.then_some("deadlock"))}>
            <path class="way" d={curve_path(&curve)} />
            { head(&curve) }
            <text class="label" transform={at(curve.at(0.5))} y="4">{ key.clone() }</text>
        </g>
    }
}

fn degrees(from: Point, to: Point) -> f64 {
    js_sys::Math::atan2(to.1 - from.1, to.0 - from.0).to_degrees()
}

fn head(curve: &Curve) -> Html {
    html! { <path class="head" transform={format!("{} rotate({:.1})", at(curve.to), degrees(curve.control, curve.to))} d="M0 0L-10 -5V5Z" /> }
}

fn messages(scene: &Scene, (one, other): (usize, usize), curve: &Curve) -> Vec<Html> {
    let is_here = |message: &&Message| [(one, other), (other, one)].contains(&(message.from, message.to));
    let here: Vec<&Message> = scene.messages.iter().filter(is_here).take(MESSAGES_MAX).collect();
    let (across, down) = ((curve.to.0 - curve.from.0).abs(), (curve.to.1 - curve.from.1).abs());
    let draw = |(index, own): (u32, &&Message)| {
        let aside = f64::from(index) - (here.len() - 1) as f64 / 2.0;
        let offset = if across > down { (0.0, aside * 44.0) } else { (aside * 62.0, 0.0) };
        message(own, if own.from == one { *curve } else { curve.reversed() }, offset, index)
    };
    (0..).zip(&here).map(draw).collect()
}

fn message(message: &Message, curve: Curve, offset: Point, index: u32) -> Html {
    let (state, label) = match message.state {
        MessageState::Travels => ("travels", message.label.as_str()),
        MessageState::Held => ("held", text!("hand.is-held")),
        MessageState::Queued => ("held", text!("hand.is-queued")),
        MessageState::Cut => ("stopped", text!("hand.is-cut")),
        MessageState::Lost => ("stopped", text!("hand.is-lost")),
    };
    let (middle, heading) = (curve.at(0.5), degrees(curve.from, curve.to));
    let is_stopped = message.state != MessageState::Travels;
    // Several stopped messages on one link would overlap with the same label.
    let has_label = if is_stopped {
        index == 0 || message.state == MessageState::Held
    } else {
        !message.chips.is_empty()
    };
    let width: f64 = message.chips.iter().take(2).map(|own| chip_width(&own.text) + 2.0).sum();
    let mut left = -width / 2.0;
    let chips = message.chips.iter().take(2).map(|own| {
        left += chip_width(&own.text) + 2.0;
        render(chip(own, (left - chip_width(&own.text) / 2.0 - 1.0, 0.0), is_stopped))
    });
    let chips: Html = chips.collect();
    let pill = text_width(&message.label) + 14.0;
    html! {
        <g key={format!("{} {} {} {index}", message.from, message.to, message.label)} class={classes!("hand-message", state, hue(message.hue))}>
            <path class="way" d={curve_path(&curve)} />
            { head(&curve) }
            // The style sheet animates along the x axis, so rotate that axis to the message's direction.
            <g transform={format!("{} rotate({heading:.1})", at((middle.0 + offset.0, middle.1 + offset.1)))}><g class="moves"><g transform={format!("rotate({:.1})", -heading)}>
                if message.chips.is_empty() {
                    <rect class="pill" x={px(-pill / 2.0)} y="-11" width={px(pill)} height="22" rx="11" />
                    <text class="on-pill" y="4">{ message.label.clone() }</text>
                }
                { chips }
                if has_label { <text class="label" y="-16">{ label.to_string() }</text> }
            </g></g></g>
        </g>
    }
}
