//! The timeline: faults as bands, violations as marks, other branches below, and the playhead.

use crate::app::Message;
use crate::icon::icon;
use crate::number;
use crate::size_watch::SizeWatch;
use crate::view::{View, draw};
use faultline_driver::protocol::ToWorker;
use faultline_driver::question::Sight;
use faultline_engine::order::ascending;
use faultline_page_state::run::Moment;
use faultline_picture::TEXT_SIZE;
use faultline_picture::lettering::{shortened, width_of};
use faultline_texts::text;
use faultline_words::frame::{BranchFrame, FaultFrame, FaultTouch, Line, MarkFrame, Severity};
use std::collections::VecDeque;
use std::rc::Rc;
use web_sys::{Element, HtmlElement, KeyboardEvent, PointerEvent};
use yew::prelude::*;

/// Height of a fault's bar on the timeline, with and without its label, in pixels.
const BAND_HEIGHTS: (usize, usize) = (18, 5);
/// Maximum number of rows of fault bars on the timeline. Further bars share the last row.
const BAND_ROWS: usize = 3;
/// The least gap between the labels of two faults in one row, in pixels.
const LABEL_GAP: f32 = 18.0;
/// Number of positions along the timeline at which violations are marked. Violations at the same position
/// share a marker.
const MARKS_MAX: u64 = 300;
/// Maximum number of the run's alternative branches drawn below the timeline.
const FUTURES_MAX: usize = 3;
/// The fraction of the timeline that one arrow key press moves the playhead.
const KEY_STEP: f64 = 0.01;

#[derive(Properties, PartialEq)]
pub struct Props {
    pub moment: Moment,
    pub end_ns: u64,
    pub faults: Rc<Vec<FaultFrame>>,
    pub branches: Rc<Vec<BranchFrame>>,
    pub story: Rc<VecDeque<Line>>,
    pub marks: Rc<Vec<MarkFrame>>,
    /// Whether the user can open space-time diagrams from the timeline.
    #[prop_or_default]
    pub can_look: bool,
    /// A chart to show instead of the plain bar.
    #[prop_or_default]
    pub chart: Option<Html>,
    pub send: Callback<Message>,
}

#[component]
pub fn Timeline(props: &Props) -> Html {
    let bar = use_node_ref();
    let is_held = use_mut_ref(|| false);
    // The range being selected, as fractions of the timeline.
    let selected = use_state(|| None::<(f64, f64)>);
    let share = |time_ns: u64| (time_ns as f64 / props.end_ns.max(1) as f64).clamp(0.0, 1.0);
    let head = share(props.moment.time_ns);
    {
        // Publish the playhead to the whole section, for the charts below. That restyles the section, so skip
        // it if the timeline has its own chart.
        let bar = bar.clone();
        use_effect_with(props.chart.is_none().then_some((head * 10_000.0) as i64), move |head| {
            let section = bar.cast::<Element>().and_then(|bar| bar.closest(".time").ok().flatten());
            if let (Some(section), Some(head)) = (section, head) {
                let style = wasm_bindgen::JsCast::unchecked_into::<HtmlElement>(section).style();
                let _ = style.set_property("--head", &format!("{:.4}", *head as f64 / 10_000.0));
            }
        });
    }
    // Fault labels depend on the width, so redraw on resize even when no frames arrive.
    let redraw = use_force_update();
    use_effect_with(bar.clone(), move |bar| {
        let watch = bar
            .cast::<Element>()
            .and_then(|bar| SizeWatch::of(&bar, Callback::from(move |()| redraw.force_update())));
        move || drop(watch)
    });
    let seek = {
        let (send, end_ns, frontier_ns) = (props.send.clone(), props.end_ns, props.moment.frontier_ns);
        Callback::from(move |share: f64| {
            let time_ns = ((share.clamp(0.0, 1.0) * end_ns as f64) as u64).min(frontier_ns);
            send.emit(Message::Send(ToWorker::Seek { time_ns }));
        })
    };
    let at_pointer = {
        let bar = bar.clone();
        move |event: &PointerEvent| {
            let place = bar.cast::<Element>()?.get_bounding_client_rect();
            Some((f64::from(event.client_x()) - place.left()) / place.width().max(1.0))
        }
    };
    let onpointerdown = {
        let (seek, at_pointer, is_held, bar) =
            (seek.clone(), at_pointer.clone(), is_held.clone(), bar.clone());
        let (selected, can_look) = (selected.clone(), props.can_look);
        Callback::from(move |event: PointerEvent| {
            if let Some(bar) = bar.cast::<HtmlElement>() {
                let _ = bar.set_pointer_capture(event.pointer_id());
                let _ = bar.focus();
            }
            if event.shift_key() && can_look {
                return selected.set(at_pointer(&event).map(|share| (share, share)));
            }
            *is_held.borrow_mut() = true;
            if let Some(share) = at_pointer(&event) {
                seek.emit(share);
            }
        })
    };
    let onpointermove = {
        let (seek, is_held, at_pointer, selected) =
            (seek.clone(), is_held.clone(), at_pointer.clone(), selected.clone());
        Callback::from(move |event: PointerEvent| {
            if let (Some((from, _)), Some(to)) = (*selected, at_pointer(&event)) {
                selected.set(Some((from, to)));
            } else if let Some(share) = at_pointer(&event).filter(|_| *is_held.borrow()) {
                seek.emit(share);
            }
        })
    };
    let let_go = {
        let (selected, send, end_ns) = (selected.clone(), props.send.clone(), props.end_ns as f64);
        Callback::from(move |_: PointerEvent| {
            *is_held.borrow_mut() = false;
            if let Some((one, other)) = *selected {
                selected.set(None);
                let at = |share: f64| (share.clamp(0.0, 1.0) * end_ns) as u64;
                let (from_ns, to_ns) = (at(one.min(other)), at(one.max(other)));
                if from_ns < to_ns {
                    send.emit(Message::Look(Sight::Stretch { cluster: 0, from_ns, to_ns }));
                }
            }
        })
    };
    let onkeydown = {
        let frontier = share(props.moment.frontier_ns);
        Callback::from(move |event: KeyboardEvent| {
            let target = match event.key().as_str() {
                "ArrowLeft" | "ArrowDown" => head - KEY_STEP,
                "ArrowRight" | "ArrowUp" => head + KEY_STEP,
                "PageDown" => head - KEY_STEP * 10.0,
                "PageUp" => head + KEY_STEP * 10.0,
                "Home" => 0.0,
                "End" => frontier,
                _ => return,
            };
            event.prevent_default();
            seek.emit(target);
        })
    };
    let (now, end) = (number::clock(props.moment.time_ns), number::length(props.end_ns));
    html! {
        <div class="timeline">
            { draw(Bands { width: bar.cast::<Element>().map_or(600, |bar| bar.client_width()), end_ns: props.end_ns, faults: props.faults.clone() }) }
            <div class="slider" ref={bar} role="slider" tabindex="0" aria-label={text!("timeline.time")}
                aria-valuemin="0" aria-valuemax={(props.moment.frontier_ns / 1_000_000).to_string()}
                aria-valuenow={(props.moment.time_ns / 1_000_000).to_string()} aria-valuetext={text!("timeline.now", now, end)}
                {onpointerdown} {onpointermove} onpointerup={let_go.clone()} onpointercancel={let_go} {onkeydown}>
                { props.chart.clone() }
                <svg class="track" width="100%" aria-hidden="true">
                    if props.chart.is_none() {
                        <rect class="room" x="0" y="3" width="100%" height="12" rx="6" />
                        <rect class="run" x="0" y="3" width={percent(share(props.moment.frontier_ns))} height="12" rx="6" />
                        <rect class="gone" x="0" y="3" width={percent(head)} height="12" rx="6" />
                    }
                    if let Some((from, to)) = *selected {
                        <rect class="selected" x={percent(from.min(to))} y="0" width={percent((to - from).abs())} height="100%" />
                    }
                    <line class="head" x1={percent(head)} x2={percent(head)} y1="-2" y2="100%" />
                    <svg x={percent(head)} y="0" overflow="visible"><path class="head" d="M-4 -4H4L0 2Z" /></svg>
                </svg>
            </div>
            { draw(Marks { end_ns: props.end_ns, story: props.story.clone(), marks: props.marks.clone(), can_look: props.can_look, send: props.send.clone() }) }
            { draw(Branches { end_ns: props.end_ns, branches: props.branches.clone() }) }
            <div class="ticks" aria-hidden="true">{ ticks(props.end_ns) }</div>
        </div>
    }
}

#[derive(PartialEq)]
struct Bands {
    /// The timeline's width, in pixels.
    width: i32,
    end_ns: u64,
    faults: Rc<Vec<FaultFrame>>,
}

impl View for Bands {
    fn view(&self) -> Html {
        let share = |time_ns: u64| (time_ns as f64 / self.end_ns.max(1) as f64).clamp(0.0, 1.0);
        let width = self.width as f32;
        // Put each band in the first row where neither it nor its label overlaps another.
        let mut rows_end = [0.0_f32; BAND_ROWS];
        let mut names_end = rows_end;
        let mut placed = Vec::new();
        for fault in self.faults.iter() {
            let end_ns = fault.end_ns.unwrap_or(self.end_ns);
            // A label starts at its band's start, or as far right as it fits.
            let name = shortened(&fault.label, width - TEXT_SIZE, TEXT_SIZE);
            let name_width = width_of(&name, TEXT_SIZE);
            let x = (share(fault.begin_ns) as f32 * width).min(width - name_width).max(0.0);
            let row = rows_end.iter().position(|end| *end <= x).unwrap_or(BAND_ROWS - 1);
            rows_end[row] = (share(end_ns) as f32 * width).max(x + name_width + LABEL_GAP);
            // The last row takes the overflow. A label that does not fit there is only a tooltip.
            let name = (names_end[row] <= x).then_some(name);
            if name.is_some() {
                names_end[row] = x + name_width + LABEL_GAP;
            }
            placed.push((row, fault, end_ns, name, x));
        }
        let rows = placed.iter().map(|(row, ..)| row + 1).max().unwrap_or(1);
        let band = |(row, fault, end_ns, name, x): &(usize, &FaultFrame, u64, Option<String>, f32)| {
            let (from, to) = (share(fault.begin_ns), share(*end_ns));
            let y = (row + 1) * BAND_HEIGHTS.0 - BAND_HEIGHTS.1;
            let (label, begin) = (&fault.label, number::clock(fault.begin_ns));
            let title = match fault.end_ns.map(number::clock) {
                Some(end) => text!("timeline.fault", fault = label, begin, end),
                None => text!("timeline.fault-acts", fault = label, begin),
            };
            html! {
                <g key={fault.number} class={classes!("band", pattern(&fault.name), fault.active.then_some("active"))}>
                    <title>{ title }</title>
                    <rect x={percent(from)} y={y.to_string()} width={percent((to - from).max(0.002))} height={BAND_HEIGHTS.1.to_string()} rx="1" />
                    if let Some(name) = name { <text x={x.to_string()} y={(y - 3).to_string()}>{ name.clone() }</text> }
                </g>
            }
        };
        html! {
            <svg class="bands" width="100%" height={(rows * BAND_HEIGHTS.0 + 1).to_string()} role="img" aria-label={bands_words(&self.faults)}>
                <defs>
                    <pattern id="stripes" width="6" height="6" patternUnits="userSpaceOnUse" patternTransform="rotate(45)"><path class="pattern" d="M0 0V6" /></pattern>
                    <pattern id="points" width="5" height="5" patternUnits="userSpaceOnUse"><circle class="pattern" cx="2.5" cy="2.5" r="0.9" /></pattern>
                    <pattern id="bars" width="5" height="5" patternUnits="userSpaceOnUse"><path class="pattern" d="M0 0V5" /></pattern>
                </defs>
                { for placed.iter().map(band) }
            </svg>
        }
    }
}

/// Returns the CSS class for the texture of a fault's bar on the timeline, so that fault kinds do not differ
/// by colour alone.
fn pattern(name: &str) -> &'static str {
    match name {
        "partition" | "one_way_cut" | "loss" | "delay" | "duplication" => "on-network",
        "load_spike" | "hot_key" => "on-load",
        _ => "on-node",
    }
}

fn bands_words(faults: &[FaultFrame]) -> String {
    if faults.is_empty() {
        return text!("timeline.no-faults").to_string();
    }
    let words: Vec<String> = faults
        .iter()
        .map(|fault| text!("timeline.begun", fault = fault.label, begin = number::clock(fault.begin_ns)))
        .collect();
    text!("timeline.faults", faults = words.join("; "))
}

#[derive(PartialEq)]
struct Marks {
    end_ns: u64,
    story: Rc<VecDeque<Line>>,
    marks: Rc<Vec<MarkFrame>>,
    can_look: bool,
    send: Callback<Message>,
}

/// Renders a timeline marker for each violated guarantee. A click opens its diagram; [`ViolationButton`] is
/// the keyboard equivalent.
impl View for Marks {
    fn view(&self) -> Html {
        let place = |at_ns: u64| at_ns * MARKS_MAX / self.end_ns.max(1);
        let violations = self.story.iter().filter(|line| line.severity == Severity::Violation);
        let broken = || self.marks.iter().filter(|mark| mark.is_promised);
        let mut places =
            ascending(violations.map(|line| place(line.at_ns)).chain(broken().map(|mark| place(mark.at_ns))));
        places.dedup();
        let mark = |at: &u64| {
            let x = percent(*at as f64 / MARKS_MAX as f64);
            let evidence = broken().find(|mark| self.can_look && place(mark.at_ns) == *at).map(sight);
            let class = classes!("violation", evidence.is_some().then_some("opens"));
            let onclick =
                self.send.reform(move |_: MouseEvent| evidence.map_or(Message::DismissNotice, Message::Look));
            html! { <svg key={*at} {x} overflow="visible" {class} {onclick}><rect x="-6" y="-2" width="12" height="12" /><path d="M0 0L4 7H-4Z" /></svg> }
        };
        html! { <svg class="marks" width="100%" height="8" aria-hidden="true">{ for places.iter().map(mark) }</svg> }
    }
}

fn sight(mark: &MarkFrame) -> Sight {
    Sight::Mark { cluster: mark.cluster, at_ns: mark.at_ns }
}

/// Returns the start time of the most recently started fault, in ns, or 0 if none has started.
pub fn last_begun(faults: &[FaultFrame]) -> u64 {
    let has_begun = |fault: &&FaultFrame| {
        fault.active || fault.touched.iter().any(|touch| *touch != FaultTouch::default())
    };
    faults.iter().filter(has_begun).map(|fault| fault.begin_ns).max().unwrap_or(0)
}

#[derive(PartialEq)]
pub struct ViolationButton {
    pub marks: Rc<Vec<MarkFrame>>,
    pub last_fault_ns: u64,
    pub send: Callback<Message>,
}

/// Renders the button that opens the first violation since the last fault.
impl View for ViolationButton {
    fn view(&self) -> Html {
        let broken = self.marks.iter().filter(|mark| mark.is_promised).count();
        // If no promise was broken, still offer the stale reads.
        let worth = || self.marks.iter().filter(|mark| mark.is_promised || broken == 0);
        let since = worth().find(|mark| mark.at_ns >= self.last_fault_ns);
        let first = since.or_else(|| worth().next()).map(sight);
        let words = if broken == 0 { text!("evidence.old") } else { text!("evidence.broken") };
        html! {
            <div class="looks">
                if let Some(first) = first {
                    <button class="plain broken" onclick={self.send.reform(move |_: MouseEvent| Message::Look(first))}>
                        { icon("warning") }{ words }
                    </button>
                }
            </div>
        }
    }
}

#[derive(PartialEq)]
struct Branches {
    end_ns: u64,
    branches: Rc<Vec<BranchFrame>>,
}

impl View for Branches {
    fn view(&self) -> Html {
        let share = |time_ns: u64| (time_ns as f64 / self.end_ns.max(1) as f64).clamp(0.0, 1.0);
        let others: Vec<&BranchFrame> =
            self.branches.iter().filter(|branch| !branch.current).rev().take(FUTURES_MAX).collect();
        if others.is_empty() {
            return Html::default();
        }
        let branch = |(row, branch): (usize, &&BranchFrame)| {
            let (from, to) = (share(branch.forked_at_ns), share(branch.frontier_ns));
            let y = row * 13 + 6;
            // Put the label after, before or on the line, wherever it fits.
            let (x, dx, anchor) = match (from, to) {
                (_, ..=0.75) => (to, "6", "start"),
                (0.25.., _) => (from, "-6", "end"),
                _ => (from, "12", "start"),
            };
            html! {
                <g key={branch.id} class="future">
                    <line x1={percent(from)} x2={percent(to.max(from + 0.004))} y1={y.to_string()} y2={y.to_string()} />
                    <text x={percent(x)} {dx} y={(y + 4).to_string()} text-anchor={anchor}>{ branch.label.clone() }</text>
                </g>
            }
        };
        html! {
            <svg class="futures" width="100%" height={(others.len() * 13 + 2).to_string()} aria-hidden="true">
                { for others.iter().enumerate().map(branch) }
            </svg>
        }
    }
}

/// Renders the time axis, with about six ticks at round numbers of seconds.
fn ticks(end_ns: u64) -> Html {
    let end_s = end_ns as f64 / 1e9;
    let rough = end_s / 6.0;
    let power = libm::pow(10.0, libm::floor(libm::log10(rough.max(1e-9))));
    let step = [1.0, 2.0, 5.0, 10.0]
        .into_iter()
        .map(|factor| factor * power)
        .find(|step| *step >= rough)
        .unwrap_or(rough);
    let count = (end_s / step) as usize;
    let tick = |number: usize| {
        let at_s = step * number as f64;
        let label = format!("{} s", number::seconds((at_s * 1e9) as u64));
        let share = at_s / end_s;
        let anchor = if number == 0 {
            "start"
        } else if share > 0.97 {
            "end"
        } else {
            "middle"
        };
        html! { <text x={percent(share)} y="11" text-anchor={anchor}>{ label }</text> }
    };
    html! { <svg width="100%" height="14">{ for (0..=count).map(tick) }</svg> }
}

fn percent(share: f64) -> String {
    format!("{:.2}%", share * 100.0)
}
