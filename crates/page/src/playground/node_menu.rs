//! The context menu of a node or part.

use crate::app::{Message, Popup};
use crate::board::BoardCommand;
use crate::dialog::{Anchor, Dialog};
use crate::icon::icon;
use crate::menu::{entry, list};
use crate::view::View;
use faultline_driver::protocol::ToWorker;
use faultline_page_state::shared::Shared;
use faultline_page_state::stage::NodeAddress;
use faultline_scenario::fault::{FaultSpec, Selector};
use faultline_session::command::Command;
use faultline_texts::text;
use faultline_words::frame::{ClusterLayout, FaultFrame, Layout, PartLayout};
use faultline_words::titles::part_title;
use std::rc::Rc;
use web_sys::{Event, HtmlSelectElement};
use yew::prelude::*;

#[derive(PartialEq)]
pub struct NodeMenu {
    pub address: NodeAddress,
    /// The key of the part that was clicked on a board. The part may have no nodes yet.
    pub part: Option<String>,
    pub layout: Shared<Layout>,
    pub faults: Rc<Vec<FaultFrame>>,
    pub anchor: Anchor,
    pub for_ms: Option<f64>,
    pub send: Callback<Message>,
}

impl View for NodeMenu {
    fn view(&self) -> Html {
        let address = &self.address;
        let Some(cluster) = self.layout.clusters.get(usize::from(address.cluster)) else {
            return Html::default();
        };
        let named = |node: &u16| cluster.nodes.get(usize::from(*node));
        let names: Vec<String> =
            address.nodes.iter().filter_map(named).map(|node| node.name.clone()).collect();
        let close = self.send.reform(|()| Message::ClosePopup);
        let part = cluster.parts.iter().find(|part| Some(&part.key) == self.part.as_ref());
        let Some(first) = address.nodes.first().and_then(named) else {
            let title = part.map(part_title).unwrap_or_default();
            return html! { <Dialog {title} class="menu" anchor={self.anchor} on_close={close}>{ for part.map(|part| self.edits(part)) }</Dialog> };
        };
        let zone = self.layout.zones.get(usize::from(first.zone)).cloned().unwrap_or_default();
        let title = match names.as_slice() {
            [_] => text!("node.title", node = first.title, zone),
            several if first.role == "client" => text!("node.clients", count = several.len(), zone),
            several => {
                let has_it =
                    |part: &&PartLayout| address.nodes.first().is_some_and(|node| part.nodes.contains(node));
                let part = cluster.parts.iter().find(has_it).map(part_title).unwrap_or_default();
                text!("node.part", part, count = several.len())
            }
        };
        let all = || Selector { nodes: names.clone(), ..Selector::default() };
        let acts_on = |fault: &&FaultFrame| {
            let nodes = fault.nodes.get(usize::from(address.cluster));
            fault.active && nodes.is_some_and(|nodes| address.nodes.iter().any(|node| nodes.contains(node)))
        };
        let lift = |fault: &FaultFrame| {
            let number = fault.number;
            let onclick =
                self.send.reform(move |_| Message::Send(ToWorker::Act(Command::Lift { fault: number })));
            let close = self.send.reform(|_: MouseEvent| Message::ClosePopup);
            let onclick = Callback::from(move |event: MouseEvent| {
                onclick.emit(event.clone());
                close.emit(event);
            });
            let words = match fault.name.as_str() {
                "crash" | "kill" => text!("node.start").to_string(),
                _ => text!("node.lift", fault = fault.label),
            };
            html! { <button class="lifts" {onclick}>{ icon("ok") }<span>{ words }</span></button> }
        };
        let begin = |name: &'static str, words: &'static str, fault: FaultSpec, for_ms: Option<f64>| {
            let onclick = self.send.reform(move |_| Message::Begin(fault.clone(), for_ms));
            html! { <button {onclick}>{ icon(name) }<span>{ words }</span></button> }
        };
        let feels = |fault: &str| first.faults.iter().any(|name| name == fault);
        let has_crashed =
            self.faults.iter().filter(acts_on).any(|fault| ["crash", "kill"].contains(&fault.name.as_str()));
        let has_it = |cluster: &&ClusterLayout| cluster.nodes.iter().any(|node| names.contains(&node.name));
        let (for_ms, is_shared) = (self.for_ms, self.layout.clusters.iter().filter(has_it).count() > 1);
        let inspect = {
            let address = address.clone();
            self.send.reform(move |_| Message::Inspect(Some(address.clone())))
        };
        html! {
            <Dialog {title} class="menu" anchor={self.anchor} on_close={close}>
                { for part.map(|part| self.edits(part)) }
                { self.which(cluster) }
                if is_shared { <p class="hint">{ text!("node.every-design") }</p> }
                { list(html! { <>
                    <button onclick={inspect}>{ icon("inspect") }<span>{ text!("node.inspect") }</span></button>
                    { for self.faults.iter().filter(acts_on).map(lift) }
                    if !feels("crash") && first.role != "client" {
                        <p>{ text!("node.no-machine") }</p>
                    }
                    if feels("crash") && !has_crashed {
                        { begin("crash", text!("node.crash"), FaultSpec::Crash { nodes: all(), disk_lost: false }, for_ms) }
                        if feels("slow_disk") {
                            { begin("crash", text!("node.crash-disk"), FaultSpec::Crash { nodes: all(), disk_lost: true }, for_ms) }
                        }
                        { begin("kill", text!("node.kill"), FaultSpec::Kill { nodes: all() }, for_ms) }
                        { begin("restart_node", text!("node.restart"), FaultSpec::Restart { nodes: all() }, None) }
                        { begin("pause_node", text!("node.pause"), FaultSpec::Pause { nodes: all() }, for_ms) }
                    }
                    if feels("slow_machine") {
                        { begin("slow_machine", text!("node.slow"), FaultSpec::SlowMachine { nodes: all(), factor: 10.0 }, for_ms) }
                    }
                    if feels("slow_disk") {
                        { begin("slow_disk", text!("node.slow-disk"), FaultSpec::SlowDisk { nodes: all(), factor: 20.0 }, for_ms) }
                    }
                    if feels("clock_skew") {
                        { begin("clock_skew", text!("node.clock-ahead"), FaultSpec::ClockSkew { nodes: all(), offset_ms: 5_000.0 }, for_ms) }
                        { begin("clock_skew", text!("node.clock-back"), FaultSpec::ClockSkew { nodes: all(), offset_ms: -5_000.0 }, for_ms) }
                    }
                    if feels("errors") {
                        { begin("warning", text!("node.errors"), FaultSpec::Errors { nodes: all(), share: 0.5 }, for_ms) }
                    }
                    { begin("isolate", text!("node.isolate"), FaultSpec::Partition { groups: vec![all(), Selector::all()] }, for_ms) }
                </> }) }
            </Dialog>
        }
    }
}

impl NodeMenu {
    /// Renders the menu's editing commands. Copy and Remove apply to all selected parts.
    fn edits(&self, part: &PartLayout) -> Html {
        let cluster = self.address.cluster;
        let order = |sign: &str, words: &'static str, order: BoardCommand| {
            entry(&self.send, sign, words, move || Message::BoardCommand(cluster, order.clone()))
        };
        let opens = if part.is_open { text!("board.close-part") } else { text!("board.open-part") };
        let entries = html! {
            <>
                { order("switches", text!("design.title"), BoardCommand::Settings(part.key.clone())) }
                { order("rename", text!("board.rename"), BoardCommand::Rename(part.key.clone())) }
                { order("duplication", text!("board.duplicate"), BoardCommand::Duplicate) }
                { order("file", text!("board.copy"), BoardCommand::Copy) }
                { order("gallery", opens, BoardCommand::Open(part.key.clone(), !part.is_open)) }
                { order("close", text!("board.remove"), BoardCommand::Remove) }
            </>
        };
        html! { <div class="part-edits">{ list(entries) }</div> }
    }

    /// Renders the dropdown that selects one node of a part, or all its nodes.
    fn which(&self, cluster: &ClusterLayout) -> Html {
        let nodes = &self.address.nodes;
        let is_of_part = |part: &&PartLayout| nodes.first().is_some_and(|node| part.nodes.contains(node));
        let Some(part) = cluster.parts.iter().find(is_of_part) else { return Html::default() };
        if part.nodes.len() < 2 || part.kind == "users" {
            return Html::default();
        }
        let (address, anchor, all, key) =
            (self.address.clone(), self.anchor, part.nodes.clone(), self.part.clone());
        let onchange = self.send.reform(move |event: Event| {
            let chosen = event.target_unchecked_into::<HtmlSelectElement>().value().parse();
            let nodes = chosen.map_or_else(|_| all.clone(), |node: u16| vec![node]);
            Message::OpenPopup(Popup::Node(NodeAddress { nodes, ..address.clone() }, key.clone()), anchor)
        });
        let option = |node: &u16| {
            let name = cluster.nodes.get(usize::from(*node)).map(|node| node.title.clone());
            html! { <option value={node.to_string()} selected={*nodes == [*node]}>{ name }</option> }
        };
        html! {
            <label class="menu-which">
                <span>{ text!("node.which") }</span>
                <select {onchange}>
                    { for part.nodes.iter().map(option) }
                    <option value="all" selected={nodes.len() > 1}>{ text!("node.all", count = part.nodes.len()) }</option>
                </select>
            </label>
        }
    }
}
