//! The thumbnail of a drawn design, with parts from left to right in the order that requests pass them.

use super::card::Drawn;
use yew::prelude::*;

const WIDTH: f64 = 250.0;
const HEIGHT: f64 = 88.0;
/// Distance from the thumbnail's edges to the centres of the outermost parts.
const MARGIN: f64 = 30.0;

type Point = (f64, f64);

pub fn design_sketch(drawn: &Drawn, fault: &str) -> Html {
    let middles = middles(drawn);
    let wires = drawn.wires.iter().map(|(from, to)| {
        let ((x1, y1), (x2, y2)) = (middles[*from], middles[*to]);
        html! { <path class="sketch-link" d={format!("M{x1:.0} {y1:.0}L{x2:.0} {y2:.0}")} /> }
    });
    let struck = drawn.parts.iter().position(|part| part.kind == struck_kind(fault));
    let mark = struck.map(|place| mark(fault, middles[place]));
    html! {
        <g class="k0">
            { for wires }
            { for drawn.parts.iter().zip(&middles).map(|(part, middle)| shape(&part.kind, part.has_copies, *middle)) }
            <path class="sketch-fault" d={mark} />
        </g>
    }
}

/// Returns the centre of each part, placed one column to the right of its rightmost caller.
fn middles(drawn: &Drawn) -> Vec<Point> {
    let mut columns = vec![0_usize; drawn.parts.len()];
    // One pass per part is enough for any chain, and terminates on cycles.
    for _ in &drawn.parts {
        for (from, to) in &drawn.wires {
            columns[*to] = columns[*to].max(columns[*from] + 1).min(drawn.parts.len());
        }
    }
    let last = columns.iter().copied().max().unwrap_or(0);
    let step = if last == 0 { 0.0 } else { (WIDTH - 2.0 * MARGIN) / last as f64 };
    let middle = |place: usize| {
        let column = columns[place];
        let rows = columns.iter().filter(|other| **other == column).count();
        let row = columns[..place].iter().filter(|other| **other == column).count();
        let x = if last == 0 { WIDTH / 2.0 } else { MARGIN + column as f64 * step };
        (x, HEIGHT * (row as f64 + 0.5) / rows as f64)
    };
    (0..drawn.parts.len()).map(middle).collect()
}

fn shape(kind: &str, has_copies: bool, (x, y): Point) -> Html {
    let path = |x: f64, y: f64| match kind {
        "users" => format!(
            "M{} {}a5 5 0 1 0 10 0a5 5 0 1 0 -10 0M{} {}q0 -9 10 -9q10 0 10 9Z",
            x - 5.0,
            y - 7.0,
            x - 10.0,
            y + 11.0
        ),
        "database" => format!(
            "M{} {}v18q0 5 13 5q13 0 13 -5v-18q0 -5 -13 -5q-13 0 -13 5q0 5 13 5q13 0 13 -5",
            x - 13.0,
            y - 9.0
        ),
        "ring" | "cdn" => format!("M{} {y}a13 13 0 1 0 26 0a13 13 0 1 0 -26 0", x - 13.0),
        "load_balancer" => format!("M{} {y}L{x} {}L{} {y}L{x} {}Z", x - 13.0, y - 13.0, x + 13.0, y + 13.0),
        _ => format!("M{} {}h32v20h-32Z", x - 16.0, y - 10.0),
    };
    html! {
        <>
            if has_copies { <path class="sketch-node" d={path(x + 6.0, y - 6.0)} /> }
            <path class="sketch-node" d={path(x, y)} />
        </>
    }
}

/// Returns the kind of component on which a thumbnail draws this fault's symbol.
fn struck_kind(fault: &str) -> &'static str {
    match fault {
        "load_spike" | "hot_key" => "users",
        _ => "database",
    }
}

fn mark(fault: &str, (x, y): Point) -> String {
    match fault {
        "" => String::new(),
        "load_spike" | "hot_key" => {
            format!("M{} {}l8 -14l5 6l9 -18m-7 0h7v7", x + 9.0, y - 12.0)
        }
        _ => format!("M{} {}l12 12m0 -12l-12 12", x - 6.0, y - 4.0),
    }
}
