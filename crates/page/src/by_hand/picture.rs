//! One scene of one design: nodes with the values that they hold, and values on the lines between them.

use faultline_by_hand::geometry::{Curve, Geometry, HEAD, PERSON, Point, ROW, Rect};
use faultline_by_hand::playback::{Chip, Message, MessageState, Node, Played, Row, Scene, Shown};
use faultline_texts::text;
use yew::prelude::*;

/// Messages on one line that are drawn. The panel lists all.
const MESSAGES_MAX: usize = 3;
/// How much larger than its natural size a picture is drawn at most.
const ZOOM_MAX: f64 = 1.2;
/// The width of a digit on a chip.
const DIGIT: f64 = 9.0;

/// The class that gives a client's colour, or that of values which no client of the script wrote.
pub fn hue(hue: Option<u8>) -> &'static str {
    hue.map_or("initial", |hue| ["client-1", "client-2", "client-3", "client-4"][usize::from(hue) % 4])
}

fn px(number: f64) -> String {
    format!("{number:.1}")
}

fn at((x, y): Point) -> String {
    format!("translate({x:.1} {y:.1})")
}

/// `aim` hears the name of a node that is pressed.
pub fn picture(
    design: &Played,
    geometry: &Geometry,
    scene: usize,
    aim: Option<&Callback<String>>,
    target: &str,
) -> Html {
    let (scene, bounds) = (&design.scenes[scene], geometry.bounds);
    let node = |(index, node): (usize, &Node)| {
        let (rect, shown) = (geometry.nodes[index], &scene.nodes[index]);
        if node.hue.is_some() {
            return person(node, shown, rect);
        }
        let name = node.name.clone();
        let onclick = aim.map(|aim| aim.reform(move |_: MouseEvent| name.clone()));
        let class = classes!(
            "hand-node",
            shown.is_down.then_some("down"),
            shown.acts.then_some("acts"),
            (node.name == target).then_some("aimed")
        );
        html! { <g {class} data-node={node.name.clone()} transform={at((rect.left(), rect.top()))} {onclick}>{ server(node, shown, rect) }</g> }
    };
    let links = || design.links.iter().zip(&geometry.links).enumerate();
    html! {
        <svg role="img" aria-label={in_words(design, scene)} width={px(bounds.width * ZOOM_MAX)} height={px(bounds.height * ZOOM_MAX)}
            viewBox={format!("{:.1} {:.1} {:.1} {:.1}", bounds.left(), bounds.top(), bounds.width, bounds.height)}>
            <g>{ for links().map(|(index, (_, curve))| line(curve, scene.cuts.contains(&index))) }</g>
            <g>{ for design.nodes.iter().enumerate().map(node) }</g>
            <g>{ for links().flat_map(|(_, (link, curve))| messages(scene, *link, curve)) }</g>
        </svg>
    }
}

/// What the picture shows, for those who hear the page.
fn in_words(design: &Played, scene: &Scene) -> String {
    let node = |(node, shown): (&Node, &Shown)| {
        let rows = shown.rows.iter().flat_map(|row| [&row.key, &row.chip.text, &row.note]);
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

fn path(Curve { from, control, to }: &Curve) -> String {
    format!("M{:.1} {:.1}Q{:.1} {:.1} {:.1} {:.1}", from.0, from.1, control.0, control.1, to.0, to.1)
}

fn line(curve: &Curve, is_cut: bool) -> Html {
    html! {
        <g class={classes!("hand-line", is_cut.then_some("is-cut"))}>
            <path d={path(curve)} />
            if is_cut { <path class="cross" transform={at(curve.at(0.5))} d="M-7 -7L7 7M7 -7L-7 7" /> }
        </g>
    }
}

/// A text that is pressed together where it would be wider than its room.
fn words(class: &'static str, text: &str, (x, y): Point, room: f64, letter: f64) -> Html {
    let length = (text.chars().count() as f64 * letter > room).then(|| px(room));
    html! { <text {class} x={px(x)} y={px(y)} textLength={length} lengthAdjust="spacingAndGlyphs">{ text.to_string() }</text> }
}

fn chip_width(chip: &Chip) -> f64 {
    (chip.text.chars().count() as f64 * DIGIT + 16.0).clamp(38.0, 72.0)
}

fn chip(chip: &Chip, centre: Point, is_outline: bool) -> Html {
    let width = chip_width(chip);
    html! {
        <g class={classes!("hand-chip", hue(chip.hue), (chip.is_outline || is_outline).then_some("outline"))} transform={at(centre)}>
            <rect x={px(-width / 2.0)} y="-13" width={px(width)} height="26" rx="7" />
            { words("", &chip.text, (0.0, 5.0), width - 8.0, DIGIT) }
        </g>
    }
}

/// A value with its key and its note, from `left` on.
fn row(row: &Row, (left, y): Point, width: f64) -> Html {
    if row.chip.text.is_empty() {
        return words("note", &row.note, (left, y), width, 6.1);
    }
    let (chip_width, has_note) = (chip_width(&row.chip), !row.note.is_empty());
    let (x, room) = (left + chip_width + 7.0, width - chip_width - 7.0);
    html! {
        <g class="hand-row">
            { chip(&row.chip, (left + chip_width / 2.0, y), false) }
            { words("key", &row.key, (x, y + if has_note { -2.0 } else { 4.0 }), room, 6.6) }
            if has_note { { words("note", &row.note, (x, y + 11.5), room, 6.1) } }
        </g>
    }
}

fn server(node: &Node, shown: &Shown, rect: Rect) -> Html {
    // What tells it from the other nodes of its part stands first.
    let (part, title) = node.title.split_once(", ").unwrap_or(("", &node.title));
    let second =
        [part, &shown.state].into_iter().filter(|words| !words.is_empty()).collect::<Vec<_>>().join(" · ");
    let (middle, room) = (rect.width / 2.0, rect.width - 12.0);
    let rows = (0..)
        .zip(&shown.rows)
        .map(|(index, own)| row(own, (10.0, HEAD + ROW * (f64::from(index) + 0.5) - 2.0), rect.width - 16.0));
    html! {
        <>
            <rect class="box" width={px(rect.width)} height={px(rect.height)} rx="12" />
            { words("title", title, (middle, if second.is_empty() { 26.0 } else { 19.0 }), room, 8.2) }
            { words("state", &second, (middle, 33.0), room, 6.1) }
            { for rows }
        </>
    }
}

fn person(node: &Node, shown: &Shown, rect: Rect) -> Html {
    let y = PERSON + ROW / 2.0;
    html! {
        <g class={classes!("hand-person", hue(node.hue))} data-node={node.name.clone()} transform={at((rect.centre.0, rect.top()))}>
            <circle cy="12" r="10" />
            <path d="M-18 44q0 -20 18 -20t18 20z" />
            { words("title", &node.title, (0.0, 60.0), rect.width, 8.2) }
            { for shown.rows.iter().map(|own| match own.chip.text.as_str() {
                "" => words("answer", &own.note, (0.0, y + 2.0), rect.width, 7.2),
                _ => row(own, (-42.0, y), rect.width - 16.0),
            }) }
        </g>
    }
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
    let degrees = |from: Point, to: Point| js_sys::Math::atan2(to.1 - from.1, to.0 - from.0).to_degrees();
    let (middle, heading) = (curve.at(0.5), degrees(curve.from, curve.to));
    let is_stopped = message.state != MessageState::Travels;
    // Several that are stopped on one line would cover each other with the same word.
    let has_label = if is_stopped {
        index == 0 || message.state == MessageState::Held
    } else {
        !message.chips.is_empty()
    };
    let width: f64 = message.chips.iter().take(2).map(|own| chip_width(own) + 2.0).sum();
    let mut left = -width / 2.0;
    let chips = message.chips.iter().take(2).map(|own| {
        left += chip_width(own) + 2.0;
        chip(own, (left - chip_width(own) / 2.0 - 1.0, 0.0), is_stopped)
    });
    let chips: Html = chips.collect();
    let pill = message.label.chars().count() as f64 * 6.8 + 14.0;
    html! {
        <g key={format!("{} {} {} {index}", message.from, message.to, message.label)} class={classes!("hand-message", state, hue(message.hue))}>
            <path class="way" d={path(&curve)} />
            <path class="head" transform={format!("{} rotate({:.1})", at(curve.to), degrees(curve.control, curve.to))} d="M0 0L-10 -5V5Z" />
            // The style sheet moves it along the x axis, which is turned to its way here.
            <g transform={format!("{} rotate({heading:.1})", at((middle.0 + offset.0, middle.1 + offset.1)))}><g class="moves"><g transform={format!("rotate({:.1})", -heading)}>
                if message.chips.is_empty() {
                    <rect class="pill" x={px(-pill / 2.0)} y="-11" width={px(pill)} height="22" rx="11" />
                    <text class="on-pill" y="4">{ message.label.clone() }</text>
                }
                { chips }
                if has_label { <text class="label" y="-18">{ label.to_string() }</text> }
            </g></g></g>
        </g>
    }
}
