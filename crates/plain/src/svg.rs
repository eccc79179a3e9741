//! Draws the layout of [`faultline_picture`] as SVG, with the classes of `static/picture.css`.

use faultline_picture::{
    CROWN, Card, CardState, Cards, Form, LINE_HEIGHT, Label, Lane, Ring, TEXT_INSET, TITLE_BASELINE,
    TITLE_INSET, TRACK_WIDTH, Wire, WireUse,
};
use faultline_scenario::kind::Kind;
use faultline_session::frame::{ClusterFrame, ClusterLayout, Layout};
use faultline_texts::text;
use maud::{Markup, html};

/// Rounds a coordinate to a tenth of a pixel.
fn px(value: f32) -> f32 {
    (value * 10.0).round() / 10.0
}

pub fn picture(class: &str, layout: &Layout, index: usize, frame: &ClusterFrame, size: (f32, f32)) -> Markup {
    let design = &layout.clusters[index];
    let cards = Cards::of(layout, design, false, size);
    let (width, height) = (cards.size.0.ceil(), cards.size.1.ceil());
    let layer = |is_frame: bool| {
        let of_layer = cards.cards.iter().filter(|one| (one.form == Form::OpenPart) == is_frame);
        html! { @for one in of_layer { (card(one, &state(one, design, frame))) } }
    };
    html! {
        svg class=(class) role="img" aria-label=(text!("picture.title", cluster = faultline_texts::name(&design.name))) width=(width) height=(height)
            viewBox={ "0 0 " (width) " " (height) } {
            @for one in &cards.lanes { (lane(one, "lane")) }
            @for one in &cards.regions { (lane(one, "region")) }
            (layer(true))
            @for one in &cards.rings { (ring(one)) }
            g.wires { @for one in &cards.wires { (wire(one)) } }
            (layer(false))
        }
    }
}

pub fn state(card: &Card, design: &ClusterLayout, frame: &ClusterFrame) -> CardState {
    match card.form {
        Form::Part | Form::OpenPart => CardState::of_part(card, design, &frame.parts, &frame.nodes, &[]),
        Form::Nodes | Form::Disc { .. } => CardState::of(card, design, &frame.nodes, &[]),
    }
}

fn lane(Lane { name, rect, label, .. }: &Lane, class: &str) -> Markup {
    html! {
        g class=(class) {
            rect x=(px(rect.x)) y=(px(rect.y)) width=(px(rect.width)) height=(px(rect.height)) rx="10" {}
            text x=(px(label.x)) y=(px(label.bottom() - 2.0)) { (name) }
        }
    }
}

fn card(card: &Card, state: &CardState) -> Markup {
    let (rect, is_disc) = (card.rect, matches!(card.form, Form::Disc { .. }));
    let corner = if is_disc { px(rect.width / 2.0) } else { 8.0 };
    let shape = |class: &str, shift: f32| {
        html! { rect class=(class) x=(shift) y=(0.0 - shift) width=(px(rect.width)) height=(px(rect.height)) rx=(corner) {} }
    };
    let baseline = |line: usize| TITLE_BASELINE + LINE_HEIGHT * line as f32;
    let is_open = card.form == Form::OpenPart;
    html! {
        g class={ "named" @if is_disc { " disc" } @if is_open { " open" } @if let Some(colour) = card.colour { " owner-" (colour % 8) } }
            transform={ "translate(" (px(rect.x)) " " (px(rect.y)) ")" } {
            @if card.nodes.len() > 1 && card.icon != Kind::Users && !is_open { (shape("behind", 3.0)) }
            (shape("body", 0.0)) (shape("rim", 0.0))
            @if is_disc {
                @for number in &card.title { text.card-title x=(corner) y=(corner + 4.0) { (number) } }
            } @else {
                @if state.has_crown { path.crown transform="translate(15 13.5)" d=(CROWN) {} }
                @else { path.part-icon transform="translate(5.7 6.1)scale(0.62)" d=(card.icon.spec().icon) {} }
                @for (line, words) in card.title.iter().enumerate() { text.card-title x=(TITLE_INSET) y=(baseline(line)) { (words) } }
                @for (line, words) in (card.title.len()..).zip(&state.lines) { text x=(TEXT_INSET) y=(baseline(line) + 1.0) { (words) } }
            }
        }
    }
}

fn wire(wire: &Wire) -> Markup {
    let points: Vec<String> = wire.path.iter().map(|(x, y)| format!("{} {}", px(*x), px(*y))).collect();
    let class = match wire.use_for {
        WireUse::Drawn { is_later: true } | WireUse::Replication => Some("later"),
        WireUse::Gossip => Some("gossip"),
        WireUse::Drawn { .. } | WireUse::Calls => None,
    };
    html! {
        g class=[class] {
            path.line d={ "M" (points.join("L")) } {}
            @if let Some(corners) = arrow(wire) { path.arrow d={ "M" @for (x, y) in corners { (px(x)) " " (px(y)) " " } "Z" } {} }
            @if let Some(Label { rect, lines, .. }) = &wire.label {
                @for (row, line) in lines.iter().enumerate() {
                    text x=(px(rect.centre().0)) y=(px(rect.y + Label::LINE_HEIGHT * (row as f32 + 0.8))) { (line) }
                }
            }
        }
    }
}

/// Returns the corners of a wire's arrowhead. Replication and gossip have none.
pub fn arrow(wire: &Wire) -> Option<[(f32, f32); 3]> {
    let size = match wire.use_for {
        WireUse::Drawn { .. } => 9.0,
        WireUse::Calls => 6.3,
        WireUse::Replication | WireUse::Gossip => return None,
    };
    let tip = *wire.path.last()?;
    let distance = |point: &(f32, f32)| libm::hypotf(tip.0 - point.0, tip.1 - point.1);
    let from = wire.path.iter().rfind(|point| distance(point) >= 4.0)?;
    let (x, y) = ((tip.0 - from.0) * size / distance(from), (tip.1 - from.1) * size / distance(from));
    Some([tip, (tip.0 - x - y / 2.0, tip.1 - y + x / 2.0), (tip.0 - x + y / 2.0, tip.1 - y - x / 2.0)])
}

fn ring(ring: &Ring) -> Markup {
    html! {
        g.ring {
            @for range in &ring.ranges {
                path class={ "owned owner-" (range.colour % 8) } stroke-width=(TRACK_WIDTH) d=(ring.arcs(ring.radius, &range.owned)) {}
            }
            @for key in &ring.keys {
                @let (x, y) = key.label.centre();
                g.key {
                    circle cx=(px(key.at.0)) cy=(px(key.at.1)) r="4" {}
                    text.card-title x=(px(x)) y=(px(y - 2.5)) { (key.lines[0]) }
                    text x=(px(x)) y=(px(y + 11.0)) { (key.lines[1]) }
                }
            }
        }
    }
}
