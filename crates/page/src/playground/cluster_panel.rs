//! One cluster: its name, its figures, its picture.

use super::figures::FigureRow;
use super::term::term;
use crate::app::Message;
use crate::board::Boards;
use crate::motion::FastLayer;
use crate::picture::{Arrangement, Picture};
use crate::run::ClusterNow;
use crate::shared::Shared;
use crate::view::{View, draw};
use faultline_session::frame::{ArcKind, ClusterLayout, Layout};
use faultline_texts::text;
use std::rc::Rc;
use yew::prelude::*;

/// Slow enough to follow single messages: one between zones takes about a third of a second.
const SPEED_OF_MESSAGES: f64 = 0.002;

#[derive(PartialEq)]
pub struct ClusterPanel {
    pub cluster: u8,
    pub layout: Shared<Layout>,
    pub hue: u8,
    pub now: ClusterNow,
    pub selected: Option<u16>,
    pub doubted: Rc<Vec<u16>>,
    pub is_drawing: bool,
    pub shows_bands: bool,
    pub fast: FastLayer,
    pub boards: Boards,
    pub send: Callback<Message>,
}

impl View for ClusterPanel {
    fn view(&self) -> Html {
        let Some(layout) = self.layout.clusters.get(usize::from(self.cluster)) else {
            return Html::default();
        };
        let cluster = self.cluster;
        let right_size = self.send.reform(move |_| Message::RightSize(cluster));
        let has_service = layout.nodes.iter().any(|node| node.role == "collector");
        let is_open = self.boards.has(cluster);
        // Another one is changed: this one leaves it the stage.
        let has_stepped_back = self.boards.open.is_some() && !is_open;
        let arrangement = if is_open { Arrangement::Board } else { Arrangement::Usual };
        let is_drawn = is_open || layout.kind == "design";
        let per_second = if is_drawn { self.now.figures.throughput_per_second } else { 0.0 };
        html! {
            <section class={classes!("cluster", format!("k{}", self.hue), has_service.then_some("of-service"),
                is_drawn.then_some("drawn"), is_open.then_some("of-board"), has_stepped_back.then_some("back"))} aria-label={layout.name.clone()}>
                <div class="cluster-head">
                    if is_open { <div id={format!("board-head-{cluster}")} class="board-head"></div> }
                    <h2>{ layout.name.clone() }</h2><p>{ layout.summary.clone() }</p>
                    { self.ways(is_open, has_stepped_back) }
                </div>
                { draw(FigureRow {
                    cluster: self.cluster, figures: self.now.figures.clone(), only: Rc::default(), opens_bill: true,
                    send: self.send.clone(),
                }) }
                <div class="board">
                    if !has_stepped_back {
                        <Picture cluster={self.cluster} layout={self.layout.clone()} nodes={self.now.nodes.clone()}
                            cuts={self.now.cuts.clone()} partitions={self.now.partitions.clone()} selected={self.selected} doubted={self.doubted.clone()}
                            is_drawing={self.is_drawing} {arrangement} {per_second} fast={self.fast.clone()} send={self.send.clone()} />
                    }
                    if is_open { <div id={format!("board-{cluster}")} class="board-ground"></div> }
                </div>
                <p class="legend">
                    { for marks(layout, &self.now, self.shows_bands).map(|mark| term(mark.words, mark.about, mark.term, &self.send)) }
                    if self.shows_bands {
                        <button class="plain inline" onclick={self.send.reform(|_| Message::SetSpeed(SPEED_OF_MESSAGES))}>{ text!("cluster.slow-down") }</button>
                    }
                    <button class="plain inline right-size" aria-label={text!("cluster.right-size-it", cluster = layout.name)} title={text!("cluster.right-size-about")}
                        onclick={right_size}>{ text!("cluster.right-size") }</button>
                </p>
            </section>
        }
    }
}

impl ClusterPanel {
    /// From one design in front to all of them, and to another one.
    fn ways(&self, is_open: bool, has_stepped_back: bool) -> Html {
        let show =
            |boards: Boards| self.send.reform(move |_: MouseEvent| Message::ShowBoards(boards.clone()));
        let clusters = &self.layout.clusters;
        let name = &clusters[usize::from(self.cluster)].name;
        // Finished systems are large: beside each other they can only be looked at.
        let beside = Boards::open(&self.layout, self.cluster, None);
        let all = if beside.are_beside { beside } else { Boards::one(None, None) };
        html! {
            <>
                if is_open && clusters.len() > 1 && !self.boards.are_beside {
                    <button onclick={show(all)}>{ text!("cluster.side-by-side") }</button>
                }
                if has_stepped_back {
                    <button aria-label={text!("cluster.change-it", cluster = name)} onclick={show(Boards::one(Some(self.cluster), None))}>{ text!("cluster.change") }</button>
                }
            </>
        }
    }
}

/// A mark of a picture.
pub struct MarkMeaning {
    /// What it is called, and what it stands for, in a few words.
    pub words: &'static str,
    /// In a sentence or two.
    pub about: &'static str,
    /// The word of the glossary behind it.
    term: &'static str,
}

/// What the marks mean that are to be seen in this picture now.
pub fn marks(
    layout: &ClusterLayout,
    now: &ClusterNow,
    shows_bands: bool,
) -> impl Iterator<Item = MarkMeaning> {
    let has = |role: &str| layout.nodes.iter().any(|node| node.role == role);
    let has_arc = |kind: ArcKind| now.nodes.iter().any(|node| node.arc.is_some_and(|(_, its)| its == kind));
    let mark = |is_there: bool, words, about, term| is_there.then_some(MarkMeaning { words, about, term });
    let marks = [
        mark(shows_bands, text!("cluster.mark-band"), text!("cluster.about-band"), ""),
        mark(!shows_bands, text!("cluster.mark-messages"), text!("cluster.about-messages"), ""),
        mark(true, text!("cluster.mark-fill"), text!("cluster.about-fill"), "utilisation"),
        mark(
            now.nodes.iter().any(|node| node.primary),
            text!("cluster.mark-crown"),
            text!("cluster.about-crown"),
            "primary",
        ),
        mark(has("ring-node"), text!("cluster.mark-gossip"), text!("cluster.about-gossip"), "gossip"),
        mark(has("config"), text!("cluster.mark-checks"), text!("cluster.about-checks"), "failure detector"),
        mark(
            has_arc(ArcKind::HealthCheck),
            text!("cluster.mark-missed"),
            text!("cluster.about-missed"),
            "failover",
        ),
        mark(
            has_arc(ArcKind::Suspicion),
            text!("cluster.mark-suspicion"),
            text!("cluster.about-suspicion"),
            "failure detector",
        ),
        mark(
            has_arc(ArcKind::Checkpoint),
            text!("cluster.mark-checkpoint"),
            text!("cluster.about-checkpoint"),
            "checkpoint",
        ),
        mark(
            !now.partitions.is_empty(),
            text!("cluster.mark-partitions"),
            text!("cluster.about-partitions"),
            "event log",
        ),
    ];
    marks.into_iter().flatten()
}
