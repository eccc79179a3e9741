//! The page as a whole.

use super::{App, Message, Page, Popup};
use crate::board::BoardEditors;
use crate::breaking::BreakPanel;
use crate::challenge::{ChallengeList, ChallengePanel};
use crate::clipboard::ByHand;
use crate::dialog::Anchor;
use crate::evidence::EvidencePanel;
use crate::faults::{FaultForm, FaultList, Palette};
use crate::first::FirstPage;
use crate::gallery::Gallery;
use crate::icon::icon;
use crate::interview::InterviewPage;
use crate::later::later;
use crate::learn::LearnPage;
use crate::on_call::OnCallPage;
use crate::playground::{
    Announcer, BillPanel, Charts, ClusterPanel, EndingPanel, Explained, FileMenu, Futures, Header,
    InspectorPanel, Narrator, NodeMenu, RecordedReport, Shortcuts, Timeline, ToldNow, TrafficForm, Transport,
    marked,
};
use crate::run::{ClusterNow, Run};
use crate::view::{draw, draw_keyed};
use faultline_session::frame::ClusterLayout;
use faultline_texts::text;
use std::rc::Rc;
use yew::prelude::*;

impl App {
    pub(super) fn page(&self) -> Html {
        let run = self.player.run.as_ref().filter(|_| self.page == Page::Playground);
        let (title, question) = match run {
            Some(run) => {
                let replays = self.replayed().map(|(file, _)| text!("traffic.replays", file));
                (run.layout.title.clone(), replays.unwrap_or_else(|| run.layout.question.clone()))
            }
            None => (String::new(), String::new()),
        };
        let is_presented = self.is_presented && run.is_some();
        let class = classes!(
            "app",
            if self.page == Page::Playground { "at-playground" } else { "at-gallery" },
            is_presented.then_some("presented")
        );
        html! {
                   <div {class}>
                       { draw(Header {
        title: title.into(), question: question.into(), theme: self.theme, has_run: run.is_some(), send: self.send.clone(),
        }) }
                       { match (self.page, run) {
                           (Page::Gallery, _) => later!(gallery, Gallery {}),
                           (Page::Sizing, _) => self.sizing(),
                           (Page::OnCall, _) => later!(on_call, OnCallPage { path: self.on_call.clone(), send: self.send.clone() }),
                           (Page::Interview, _) => self.interview(),
                           (Page::First, _) => later!(first, FirstPage {}),
                           (Page::Learn, _) => later!(learn, LearnPage { path: self.learn.clone(), files: self.files }),
                           (Page::Challenges, _) => later!(board, ChallengeList {}),
                           (Page::Playground, Some(run)) => self.playground(run),
                           (Page::Playground, None) => self.waiting(),
                       } }
                       { self.notice() }
                       { self.panel.clone().unwrap_or_default() }
                       if let (Some(run), Some((popup, anchor))) = (&self.player.run, &self.popup) {
                           { self.popup(run, popup, *anchor) }
                       }
                   </div>
               }
    }

    fn interview(&self) -> Html {
        let board = self.is_interviewed.then(|| self.running.clone());
        later!(
            interview,
            InterviewPage { path: self.interview.clone(), files: self.files, board, send: self.send.clone() }
        )
    }

    fn waiting(&self) -> Html {
        let opening = self.opening.as_deref().unwrap_or(text!("app.opening-any")).to_string();
        html! {
            <main class="waiting"><p role="status">{ opening }</p><p><a href="#/">{ text!("app.all-scenarios") }</a></p></main>
        }
    }

    fn sizing(&self) -> Html {
        match &self.sizing {
            Some(sizing) => sizing.view(),
            None => html! {
                <main class="waiting">
                    <p>{ text!("sizing.no-run") }</p>
                    <p><a href="#/">{ text!("app.all-scenarios") }</a></p>
                </main>
            },
        }
    }

    fn playground(&self, run: &Run) -> Html {
        // Suggestions give way when there is something to read.
        let is_quiet = self.inspected.is_none() && run.story.len() < 6;
        let has_boards = self.boards.open.is_some();
        let arrangement = match run.clusters.len() {
            2.. if has_boards && !self.boards.are_beside => "one-in-front".to_string(),
            clusters => format!("clusters-{clusters}"),
        };
        html! {
            <>
                { draw(Transport {
                    moment: run.moment, asked_speed: self.player.speed(), end_ns: run.layout.end_ns, seed: run.layout.seed,
                    trace_hash: run.trace_hash, events: run.events, futures: run.branches.len(),
                    changed: self.changed, is_board_open: self.boards.open.is_some(), send: self.send.clone(),
                }) }
                <main class={classes!("stage", arrangement, has_boards.then_some("of-boards"))}>
                    if self.boards.are_there {
                        { later!(board, BoardEditors {
                            layout: run.layout.clone(), figures: run.clusters.iter().map(|cluster| cluster.figures.clone()).collect(),
                            hues: run.hues.clone(), progress: run.moment.progress(), running: self.running.clone(),
                            interventions: self.interventions.get(), boards: self.boards.clone(), send: self.send.clone(),
                        }) }
                    }
                    // In a list of their own: one more cluster must not make the boards' editor anew.
                    <>{ for (0..run.clusters.len()).map(|index| self.cluster(run, index)) }</>
                    if self.is_drawing {
                        <p class="drawing-hint" role="status">
                            { text!("app.draw-a-line") }
                            <button onclick={self.send.reform(|_| Message::StopDrawing)}>{ text!("app.draw-nothing") }</button>
                        </p>
                    }
                </main>
                if self.is_presented {
                    <section class="told-now" aria-label={text!("story.title")}>
                        { later!(panels, ToldNow { story: run.story.clone(), hues: run.hues.clone(), names: self.player.names.clone() }) }
                        <button aria-label={text!("transport.present-end")} title={text!("transport.present-end")}
                            onclick={self.send.reform(|_| Message::Present(false))}>{ icon("close") }</button>
                    </section>
                }
                <aside class="rail" aria-label={text!("app.rail")}>
                    if let Some(name) = &self.challenge {
                        { later!(board, ChallengePanel { name: name.clone(), running: self.running.clone(), send: self.send.clone() }) }
                    }
                    if self.is_interviewed { { self.interview() } }
                    <button class="breaker" aria-haspopup="dialog" onclick={self.send.reform(|_| Message::OpenPopup(Popup::Breaking, None))}>
                        { icon("inspect") }{ text!("break.title") }
                    </button>
                    <div id="board-side"></div>
                    // A run that is over can't be broken any more.
                    if run.moment.is_finished {
                        { later!(panels, EndingPanel {
                            story: run.story.clone(), faults: run.faults.clone(), charts: self.player.charts.clone(), trace_hash: run.trace_hash,
                            layout: run.layout.clone(), hues: run.hues.clone(),
                            figures: run.clusters.iter().map(|cluster| cluster.figures.clone()).collect(),
                        }) }
                    } else {
                        <Palette faults={run.faults.clone()} has_service={run.clusters.iter().any(|cluster| !cluster.partitions.is_empty())} send={self.send.clone()} />
                    }
                    { draw(FaultList {
                        opens_ledger: true,
                        faults: run.faults.clone(), names: self.player.names.clone(),
                        now_s: run.moment.time_ns / 1_000_000_000, send: self.send.clone(),
                    }) }
                    if let Some(address) = &self.inspected {
                        { later!(panels, InspectorPanel {
                            address: address.clone(), layout: run.layout.clone(), inspector: run.inspector.clone(),
                            send: self.send.clone(),
                        }) }
                    }
                    { things_to_try(&run.layout.things_to_try, (is_quiet || self.is_newcomer) && !run.moment.is_finished) }
                    { draw(Narrator { story: run.story.clone(), hues: run.hues.clone(), names: self.player.names.clone(), send: self.send.clone() }) }
                    <Announcer story={run.story.clone()} />
                </aside>
                <section class="time" aria-label={text!("app.time")}>
                    <Timeline moment={run.moment} end_ns={run.layout.end_ns} faults={run.faults.clone()}
                        branches={run.branches.clone()} story={run.story.clone()} marks={run.marks.clone()} can_look=true send={self.send.clone()} />
                    if let Some(data) = &self.player.charts { <Charts data={data.clone()} send={self.send.clone()} /> }
                </section>
            </>
        }
    }

    fn cluster(&self, run: &Run, index: usize) -> Html {
        let now = &run.clusters[index];
        let cluster = index as u8;
        let inspected = self.inspected.as_ref().filter(|address| address.cluster == cluster);
        let selected = inspected.and_then(|address| address.nodes.first()).copied();
        let doubted =
            selected.and_then(|node| now.nodes.get(usize::from(node))).map(|node| node.believes_dead.clone());
        let panel = ClusterPanel {
            cluster,
            layout: run.layout.clone(),
            hue: run.hues[index],
            now: now.clone(),
            selected,
            doubted: Rc::new(doubted.unwrap_or_default()),
            is_drawing: self.is_drawing,
            shows_bands: self.player.fast.shows_bands(cluster),
            fast: self.player.fast.clone(),
            boards: self.boards.clone(),
            send: self.send.clone(),
        };
        draw_keyed(index, panel)
    }

    fn notice(&self) -> Html {
        let Some(notice) = &self.notice else { return Html::default() };
        let role = if notice.is_refusal { "alert" } else { "status" };
        html! {
            <div class={classes!("notice", notice.is_refusal.then_some("refusal"))} {role}>
                { icon(if notice.is_refusal { "warning" } else { "ok" }) }
                <p>{ marked(&notice.text) }</p>
                if notice.offers_embedding {
                    <button onclick={self.send.reform(|_| Message::CopyEmbedCode)}>{ text!("app.copy-embed-code") }</button>
                }
                <button class="plain" aria-label={text!("app.dismiss")} onclick={self.send.reform(|_| Message::DismissNotice)}>{ icon("close") }</button>
            </div>
        }
    }

    fn popup(&self, run: &Run, popup: &Popup, anchor: Anchor) -> Html {
        let send = self.send.clone();
        let layout = run.layout.clone();
        match popup {
            Popup::Fault(kind) => {
                let nodes = |(cluster, now): (&ClusterLayout, &ClusterNow)| -> Vec<String> {
                    let nodes = cluster.nodes.iter().zip(now.nodes.iter()).filter(|(_, now)| now.primary);
                    nodes.map(|(node, _)| node.name.clone()).collect()
                };
                let primaries = layout.clusters.iter().zip(&run.clusters).flat_map(nodes).collect();
                later!(
                    panels,
                    FaultForm { kind: *kind, layout, primaries, anchor, for_ms: self.for_ms, send }
                )
            }
            Popup::Node(address) => {
                let (address, faults, for_ms) = (address.clone(), run.faults.clone(), self.for_ms);
                later!(panels, NodeMenu { address, layout, faults, anchor, for_ms, send })
            }
            Popup::Futures => later!(panels, Futures { branches: run.branches.clone(), anchor, send }),
            Popup::Bill(cluster) => {
                let name =
                    layout.clusters.get(usize::from(*cluster)).map_or(String::new(), |one| one.name.clone());
                let bill = run.bill.clone().filter(|bill| bill.cluster == *cluster);
                later!(panels, BillPanel { name, hues: run.hues.clone(), bill, send })
            }
            Popup::Evidence(sight) => later!(
                panels,
                EvidencePanel {
                    sight: *sight,
                    marks: run.marks.clone(),
                    end_ns: run.layout.end_ns,
                    clusters: layout.clusters.iter().map(|cluster| cluster.name.clone()).collect(),
                    told: self.told.clone(),
                    send,
                }
            ),
            Popup::Explained { title, here, term } => {
                let (title, here, term) = (title.clone(), here.clone(), term.clone());
                later!(finder, Explained { title, here, term, anchor, send })
            }
            Popup::ByHand(what, text) => later!(panels, ByHand { what: *what, text: text.clone(), send }),
            Popup::Breaking => {
                let cluster = self.boards.open.unwrap_or(0);
                later!(
                    breaking,
                    BreakPanel { running: self.running.clone(), seed: layout.seed, cluster, send }
                )
            }
            Popup::Shortcuts => later!(panels, Shortcuts { send }),
            Popup::Traffic => later!(panels, TrafficForm { key_parts: self.key_parts, anchor, send }),
            Popup::Files => {
                let counts_views = run.clusters.iter().any(|cluster| !cluster.partitions.is_empty());
                later!(panels, FileMenu { counts_views, anchor, send })
            }
            Popup::Recorded { taken, skipped, first_skipped, notes } => {
                let (first_skipped, notes) = (first_skipped.clone(), notes.clone());
                later!(
                    panels,
                    RecordedReport { taken: *taken, skipped: *skipped, first_skipped, notes, send }
                )
            }
        }
    }
}

/// What the scenario suggests; folded away or not.
fn things_to_try(things: &[String], is_open: bool) -> Html {
    if things.is_empty() {
        return Html::default();
    }
    html! {
        <section class="to-try" aria-label={text!("app.try")}>
            <details open={is_open}>
                <summary>{ text!("app.try") }</summary>
                <ul class="try">{ for things.iter().map(|thing| html! { <li>{ thing.clone() }</li> }) }</ul>
            </details>
        </section>
    }
}
