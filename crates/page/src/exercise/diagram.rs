//! Draws the diagram of an exercise as SVG.
//!
//! Every option also has a button below the picture. So shapes are for the pointer only, and screen readers get the diagram's text.

use super::fields::Form;
use faultline_exercise::Diagram;
use faultline_exercise::diagram::{Anchor, Item, Shape, Tone};
use yew::prelude::*;

/// Height of a text box in an exercise's diagram. The next constants give an arrowhead's length and
/// half-width.
const ENTRY_HEIGHT: f32 = 26.0;
const HEAD: (f32, f32) = (9.0, 4.0);

pub fn diagram(diagram: &Diagram, form: &Form) -> Html {
    let (width, height) = (diagram.width, diagram.height);
    html! {
        <div class="exercise-picture">
            <ul class="hidden">{ for diagram.text.iter().map(|line| html! { <li>{ line.clone() }</li> }) }</ul>
            <svg width={width.to_string()} height={height.to_string()} viewBox={format!("0 0 {width} {height}")} role="presentation">
                { for diagram.items.iter().map(|item| self::item(item, form)) }
            </svg>
        </div>
    }
}

fn item(item: &Item, form: &Form) -> Html {
    let number = |value: &f32| format!("{value:.1}");
    let label = |x: f32, y: f32, label: &str| {
        html! { if !label.is_empty() { <text x={number(&x)} y={number(&y)} text-anchor="middle">{ label.to_string() }</text> } }
    };
    let shape = match &item.shape {
        Shape::Entry { x, y, width, field } => {
            return html! {
                <foreignObject x={number(x)} y={number(y)} width={number(width)} height={number(&ENTRY_HEIGHT)}>
                    <div xmlns="http://www.w3.org/1999/xhtml">{ form.entry(field) }</div>
                </foreignObject>
            };
        }
        Shape::Text { x, y, text, anchor, is_bold } => {
            let anchor = match anchor {
                Anchor::Start => "start",
                Anchor::Middle => "middle",
                Anchor::End => "end",
            };
            html! { <text class={classes!("free", is_bold.then_some("bold"))} x={number(x)} y={number(y)} text-anchor={anchor}>{ text.clone() }</text> }
        }
        Shape::Box { x, y, width, height, label: words } => html! {
            <>
                <rect class="filled" x={number(x)} y={number(y)} width={number(width)} height={number(height)} rx="5" />
                { label(x + width / 2.0, y + height / 2.0, words) }
            </>
        },
        Shape::Circle { x, y, radius, label: words } => html! {
            <><circle class="filled" cx={number(x)} cy={number(y)} r={number(radius)} />{ label(*x, *y, words) }</>
        },
        Shape::Ring { x, y, radius } => {
            html! { <circle class="stroked" cx={number(x)} cy={number(y)} r={number(radius)} /> }
        }
        Shape::Line { points, is_arrow } => html! {
            <>
                if item.chooses.is_some() { <polyline class="grip" points={listed(points)} /> }
                <polyline class="stroked" points={listed(points)} />
                if let Some(head) = head(points).filter(|_| *is_arrow) { <polygon points={listed(&head)} /> }
            </>
        },
    };
    let tone = match item.tone {
        Tone::Plain => "tone-plain".to_string(),
        Tone::Faint => "tone-faint".to_string(),
        Tone::Good => "tone-good".to_string(),
        Tone::Bad => "tone-bad".to_string(),
        Tone::Series(index) => format!("k{}", index % 4),
    };
    let option = item.chooses.as_ref().filter(|_| !form.is_final);
    let is_chosen = option.is_some_and(|(field, option)| form.is_chosen(field, option));
    let onclick = option.map(|(field, option)| form.toggle(field, option).reform(|_: MouseEvent| ()));
    let class = classes!(
        tone,
        item.is_dashed.then_some("dashed"),
        option.map(|_| "pressable"),
        is_chosen.then_some("chosen")
    );
    html! { <g {class} {onclick} aria-hidden="true">{ shape }</g> }
}

fn listed(points: &[(f32, f32)]) -> String {
    points.iter().map(|(x, y)| format!("{x:.1},{y:.1}")).collect::<Vec<String>>().join(" ")
}

/// Returns the corners of the arrowhead at the end of a line.
fn head(points: &[(f32, f32)]) -> Option<[(f32, f32); 3]> {
    let [.., from, tip] = points else { return None };
    let length = libm::hypotf(tip.0 - from.0, tip.1 - from.1).max(0.1);
    let (along, across) = ((tip.0 - from.0) / length, (tip.1 - from.1) / length);
    let corner = |side: f32| (tip.0 - along * HEAD.0 - across * side, tip.1 - across * HEAD.0 + along * side);
    Some([*tip, corner(HEAD.1), corner(-HEAD.1)])
}
