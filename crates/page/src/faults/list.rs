//! The list of active and past faults, with the effect of each.

use super::kind::{Effect, Kind};
use crate::app::Message;
use crate::icon::icon;
use crate::number;
use crate::view::View;
use faultline_driver::protocol::ToWorker;
use faultline_driver::question::Sight;
use faultline_engine::order::places_by;
use faultline_scenario::fault::FaultSpec;
use faultline_session::command::Command;
use faultline_texts::text;
use faultline_words::active::describe;
use faultline_words::frame::{FaultFrame, FaultTouch};
use std::rc::Rc;
use yew::prelude::*;

/// Maximum number of faults listed. The timeline shows all of them.
const LINES_MAX: usize = 5;

#[derive(PartialEq)]
pub struct FaultList {
    pub faults: Rc<Vec<FaultFrame>>,
    /// Short names of the clusters.
    pub names: Rc<Vec<String>>,
    pub now_s: u64,
    /// Whether a healed network partition has a button that shows what became of the writes accepted on each
    /// side.
    pub opens_ledger: bool,
    pub send: Callback<Message>,
}

impl View for FaultList {
    fn view(&self) -> Html {
        if self.faults.is_empty() { Html::default() } else { self.list() }
    }
}

impl FaultList {
    fn list(&self) -> Html {
        // Active faults first, then the most recently lifted, then scheduled faults.
        let rank = |fault: &&FaultFrame| {
            let is_to_come =
                fault.begin_ns > self.now_s * 1_000_000_000 && !fault.active && !has_touched(fault);
            (
                if fault.active {
                    0
                } else if is_to_come {
                    2
                } else {
                    1
                },
                if is_to_come { fault.begin_ns } else { u64::MAX - fault.begin_ns },
            )
        };
        let order = places_by(self.faults.len(), |at| {
            rank(&&self.faults[at]).0 << 62 | rank(&&self.faults[at]).1 >> 2
        });
        // The narration covers faults that are over.
        let is_told = |fault: &&FaultFrame| {
            !fault.active && rank(fault).0 == 1 && (fault.groups.is_empty() || !self.opens_ledger)
        };
        // Once a fault has begun, leave scheduled faults to the timeline, to make room for the narration.
        let has_begun = self.faults.iter().any(|fault| rank(&fault).0 < 2);
        let is_listed = |fault: &&FaultFrame| !(is_told(fault) || has_begun && rank(fault).0 == 2);
        let faults: Vec<&FaultFrame> =
            order.iter().map(|at| &self.faults[*at as usize]).filter(is_listed).collect();
        let line = |fault: &&FaultFrame| {
            let is_to_come = rank(fault).0 == 2;
            let words = if is_to_come {
                html! { <span>{ text!("faults.to-come", begin = number::seconds(fault.begin_ns)) }</span> }
            } else {
                touched(fault, &self.names)
            };
            let lift = fault.active.then(|| {
            let number = fault.number;
            let onclick = self.send.reform(move |_| Message::Send(ToWorker::Act(Command::Lift { fault: number })));
            html! { <button class="lift" {onclick}>{ text!("faults.lift") }<span class="hidden">{ format!(": {}", fault.label) }</span></button> }
        });
            let skip = fault.time_left.as_ref().map(|time| {
                let begin = |_| Message::Send(ToWorker::Act(Command::Begin { fault: FaultSpec::SkipAhead {}, for_ms: None }));
                html! { <p>{ text!("inspector.bulk_work.left", time) }{ " " }<button class="lift" title={text!("faults.skip-ahead-about")} onclick={self.send.reform(begin)}>{ text!("faults.skip-ahead") }</button></p> }
            });
            let was_cut = !fault.active && !is_to_come && !fault.groups.is_empty() && self.opens_ledger;
            let ledger = was_cut.then(|| {
                let sight = Sight::Cut { cluster: 0, fault: fault.number };
                let onclick = self.send.reform(move |_: MouseEvent| Message::Look(sight));
                html! { <button class="lift" {onclick}>{ text!("cut.open") }</button> }
            });
            html! {
                <li key={fault.number} class={classes!(fault.active.then_some("active"), is_to_come.then_some("to-come"))}>
                    { icon(icon_of(&fault.name)) }
                    <div><b>{ without_orphan(&fault.label) }</b>{ skip }if fault.time_left.is_none() { { words } }</div>
                    { lift }{ ledger }
                </li>
            }
        };
        if faults.is_empty() {
            return Html::default();
        }
        html! {
            <section class="fault-list" aria-label={text!("faults.list")}>
                <ul>{ for faults.iter().take(LINES_MAX).map(line) }</ul>
            </section>
        }
    }
}

/// Keeps a label's last word, often a number, on one line with the word before it.
fn without_orphan(label: &str) -> String {
    label.rsplit_once(' ').map_or_else(|| label.to_string(), |(most, last)| format!("{most}\u{a0}{last}"))
}

fn icon_of(name: &str) -> &'static str {
    Kind::named(name).map_or("partition", |kind| kind.appearance().icon)
}

fn has_touched(fault: &FaultFrame) -> bool {
    fault.touched.iter().any(|touch| *touch != FaultTouch::default())
}

/// Renders a fault's effect on each cluster.
fn touched(fault: &FaultFrame, names: &[String]) -> Html {
    if !has_touched(fault) {
        let stops_nothing = |kind: Kind| {
            kind.appearance().effect == Effect::Changes || matches!(kind, Kind::LoadSpike | Kind::HotKey)
        };
        if Kind::named(&fault.name).is_none_or(stops_nothing) {
            let words = if fault.active { text!("faults.under-way") } else { text!("faults.over") };
            return html! { <>{ words }</> };
        }
        let nothing =
            if fault.active { text!("faults.stops-nothing") } else { text!("faults.stopped-nothing") };
        return html! { <>{ nothing }</> };
    }
    // Other faults may overlap, so the wording does not attribute the effect to this fault.
    let told = |touch: &FaultTouch| {
        let touched = describe(touch);
        if fault.active { text!("faults.since", touched) } else { text!("faults.meanwhile", touched) }
    };
    let of_cluster = |(touch, name): (&FaultTouch, &String)| {
        html! { <p>if names.len() > 1 { <strong>{ name.clone() }</strong>{ " " } }{ told(touch) }</p> }
    };
    // Collapsed, since these numbers would push the narration out of view, and cover a different time span
    // from the metrics above the picture.
    html! { <details><summary>{ text!("faults.figures") }</summary>{ for fault.touched.iter().zip(names).map(of_cluster) }</details> }
}
