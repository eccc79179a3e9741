//! Draws the layout of [`faultline_picture`] as SVG, with the classes of `static/picture.css`.

use crate::markup::render;
use faultline_picture::{Card, CardState, Cards, Form, marks};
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
            @for one in &cards.lanes { (render(marks::lane(one, "lane"))) }
            @for one in &cards.regions { (render(marks::lane(one, "region"))) }
            (layer(true))
            @for one in &cards.rings { (render(marks::ring(one, None))) }
            g.wires { @for one in &cards.wires { (render(marks::wire(one, None, None))) } }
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

fn card(card: &Card, state: &CardState) -> Markup {
    let (is_disc, is_open) = (matches!(card.form, Form::Disc { .. }), card.form == Form::OpenPart);
    html! {
        g class={ "named" @if is_disc { " disc" } @if is_open { " open" } @if let Some(colour) = card.colour { " " (marks::colour_class(colour)) } }
            transform={ "translate(" (px(card.rect.x)) " " (px(card.rect.y)) ")" } {
            (render(card.surface())) (render(card.face(state)))
        }
    }
}
