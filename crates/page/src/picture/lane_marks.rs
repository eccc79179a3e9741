//! Draws the lines and marks of a network partition.

use crate::markup::render;
use faultline_picture::marks::rounded;
use faultline_picture::{CutMarks, MARK_RADIUS};
use yew::prelude::*;

/// Width of one tooth of the zigzag line that shows a network partition, in pixels.
const TOOTH: f32 = 16.0;

pub fn cut_mark(marks: &CutMarks, width: f32) -> Html {
    let border = |y: &f32| {
        let teeth = format!("l{0} -6l{0} 6", TOOTH / 2.0).repeat(((width - 8.0) / TOOTH) as usize);
        html! { <path class="border" d={format!("M4 {:.1}{teeth}", y + 3.0)} /> }
    };
    let cross = |(x, y): &(f32, f32)| {
        html! {
            <g class="cross" transform={format!("translate({x:.1},{y:.1})")}>
                <circle r={MARK_RADIUS.to_string()} /><path d="M-2.6 -2.6L2.6 2.6M2.6 -2.6L-2.6 2.6" />
            </g>
        }
    };
    html! {
        <g class="cut" aria-hidden="true">
            { for marks.lines.iter().map(border) }
            { for marks.crosses.iter().map(cross) }
            if let Some((rect, name)) = marks.label {
                { render(rounded(rect, rect.height / 2.0)) }
                <text class="cut-name" x={rect.centre().0.to_string()} y={(rect.centre().1 + 4.0).to_string()}>{ name }</text>
            }
        </g>
    }
}
