//! A part of a design in the picture: its box, with its name, how busy it is, and how many nodes it has.

use super::board_scene::{PartBox, name};
use super::scene::Mark;
use crate::number;
use crate::view::View;
use faultline_session::frame::{ClusterLayout, NodeFrame, PartLayout};
use faultline_texts::text;
use yew::prelude::*;

/// How busy a part is, is said in steps, so that it is drawn anew only when it looks different.
const LOAD_STEP: f32 = 0.05;
/// A line of words, and a letter of a name.
const LINE: f32 = 17.0;
const LETTER: f32 = 7.4;
/// A letter of what stands below it, with a little room.
const SMALL_LETTER: f32 = 7.0;

/// What a closed part looks like now.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct PartView {
    /// Below its name; the same where there is less room, if it can be said shorter.
    pub figure: String,
    pub brief: String,
    /// `× 3`; nothing for a single node.
    pub count: String,
    /// Of its busiest node, 0 to 1.
    pub load: f32,
    /// Nobody answers there, or nothing runs yet.
    pub is_down: bool,
    pub is_troubled: bool,
}

impl PartView {
    /// Of a part of this cluster. `per_second` is what all users ask for; none where several parts of them share it.
    pub fn new(
        part: &PartLayout,
        cluster: &ClusterLayout,
        nodes: &[NodeFrame],
        per_second: Option<f64>,
    ) -> PartView {
        let own: Vec<&NodeFrame> =
            part.nodes.iter().filter_map(|node| nodes.get(usize::from(*node))).collect();
        // Proxies, and whoever watches a database, are no further copies of it.
        let is_copy = |node: &&u16| {
            let role = cluster.nodes.get(usize::from(**node)).map(|node| node.role.as_str());
            part.kind != "database" || role == Some("mysql")
        };
        let copies = part.nodes.iter().filter(is_copy).count();
        let count = if copies > 1 { text!("board.times", count = copies) } else { String::new() };
        if part.kind == "users" {
            let figure = match per_second {
                Some(rate) => text!("board.a-second", count = number::count(rounded(rate))),
                None => String::new(),
            };
            return PartView { figure, ..PartView::default() };
        }
        let up = own.iter().filter(|node| node.up).count();
        let copies_up = part
            .nodes
            .iter()
            .filter(is_copy)
            .filter(|node| nodes.get(usize::from(**node)).is_some_and(|node| node.up));
        let copies_up = copies_up.count();
        // The busiest node is the one that people wait for.
        let load = own.iter().map(|node| node.load.clamp(0.0, 1.0)).fold(0.0, f32::max);
        let load = (load / LOAD_STEP).round() * LOAD_STEP;
        let busy = |is_brief: bool| text!("board.busy", percent = (load * 100.0).round(), is_brief);
        let figure = match up {
            _ if own.is_empty() => text!("board.not-running").to_string(),
            0 if own.len() == 1 => text!("picture.down").to_string(),
            _ if copies_up < copies => text!("board.down", down = copies - copies_up, nodes = copies),
            _ if up < own.len() => text!("board.others-down", down = own.len() - up),
            _ => busy(false),
        };
        let brief = if up < own.len() || own.is_empty() { String::new() } else { busy(true) };
        let is_troubled = up < own.len() || own.iter().any(|node| node.paused || node.slow);
        PartView { figure, brief, count, load: load.min(1.0), is_down: up == 0, is_troubled }
    }
}

/// Two digits are enough to read.
fn rounded(rate: f64) -> u64 {
    let rate = (rate + 0.5) as u64;
    let mut unit = 1;
    while rate / unit >= 100 {
        unit *= 10;
    }
    (rate + unit / 2) / unit * unit
}

/// It is there to be looked at. Where a design can be changed, something to hold it by lies above it.
#[derive(PartialEq)]
pub struct PartMark {
    pub mark: Mark,
    pub view: PartView,
}

impl View for PartMark {
    fn view(&self) -> Html {
        let PartMark { mark, view } = self;
        let (half_width, half_height) = (mark.half_width(), mark.radius);
        let class = classes!("part", view.is_down.then_some("down"), view.is_troubled.then_some("troubled"));
        let (x, y) = ((-half_width).to_string(), (-half_height).to_string());
        let (width, height) = ((half_width * 2.0).to_string(), (half_height * 2.0).to_string());
        let level = half_height * 2.0 * view.load;
        // As many lines as fit, the name first.
        let mut lines = vec![shortened(&mark.label, half_width)];
        let of = |figure: &String| {
            let below = [&view.count, figure].into_iter().filter(|words| !words.is_empty());
            below.cloned().collect::<Vec<_>>().join(" · ")
        };
        let (below, brief) = (of(&view.figure), of(&view.brief));
        let is_long = below.chars().count() as f32 * SMALL_LETTER > half_width * 2.0;
        let below = if is_long && !view.brief.is_empty() { brief } else { below };
        lines.extend(Some(below).filter(|words| !words.is_empty()));
        lines.truncate(((half_height * 2.0 - 6.0) / LINE).max(1.0) as usize);
        let first = 4.5 - (lines.len() as f32 - 1.0) * LINE / 2.0;
        let words = |(number, line): (usize, &String)| {
            // A name that just fits would touch the rim.
            let is_long = line.chars().count() as f32 * LETTER > half_width * 2.0 - 10.0;
            let class = match number {
                0 if is_long => "part-name long",
                0 => "part-name",
                _ => "part-figure",
            };
            html! { <text {class} y={(first + LINE * number as f32).to_string()}>{ line.clone() }</text> }
        };
        let said = [&mark.label, &view.figure, &view.count];
        let said: Vec<&str> = said.into_iter().map(String::as_str).filter(|said| !said.is_empty()).collect();
        html! {
            <g {class} role="img" transform={format!("translate({:.1},{:.1})", mark.at.x, mark.at.y)}>
                <title>{ said.join(", ") }</title>
                <rect class="body" x={x.clone()} y={y.clone()} width={width.clone()} height={height.clone()} rx="11" />
                if level > 0.0 {
                    <rect class="load" x={x.clone()} y={(half_height - level).to_string()} width={width.clone()}
                        height={level.to_string()} rx={level.min(11.0).to_string()} />
                }
                <rect class="rim" {x} {y} {width} {height} rx="11" />
                { for lines.iter().enumerate().map(words) }
            </g>
        }
    }
}

fn shortened(name: &str, half_width: f32) -> String {
    let room = (half_width * 2.0 / LETTER) as usize;
    if name.chars().count() <= room {
        return name.to_string();
    }
    name.chars().take(room.saturating_sub(1)).chain(['…']).collect()
}

/// The frame of an open part, below its nodes.
pub fn part_frame(part: &PartLayout, place: &PartBox) -> Html {
    let (half_width, half_height) = place.half;
    let (x, y) = (place.at.x - half_width, place.at.y - half_height);
    html! {
        <g class="part-frame">
            <rect x={x.to_string()} y={y.to_string()} width={(half_width * 2.0).to_string()}
                height={(half_height * 2.0).to_string()} rx="14" />
            <text class="part-name" x={(x + 14.0).to_string()} y={(y + 19.0).to_string()}>
                { shortened(&name(part), half_width - 24.0) }
            </text>
        </g>
    }
}
