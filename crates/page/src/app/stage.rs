//! The playground's layout: four headline questions, the pictures, the side rail and the timeline.

use super::{App, Message};
use crate::board::{BoardCommand, BoardEditors};
use crate::campaign::LevelPanel;
use crate::challenge::ChallengePanel;
use crate::faults::{FaultList, Palette};
use crate::icon::icon;
use crate::later::later;
use crate::outage::{self, OutagePanel};
use crate::playground::{
    Announcer, ClusterPanel, EndingPanel, InspectorPanel, LatestEvent, Questions, Story, TimeChart,
    TimeTools, Timeline, ToTry, Tools, Transport, ViolationButton, last_begun, reached,
};
use crate::rows::{RowsPanel, Use};
use crate::view::{draw, draw_keyed};
use faultline_driver::protocol::ToWorker;
use faultline_page_state::boards::Boards;
use faultline_page_state::route::{Route, Task};
use faultline_page_state::run::Run;
use faultline_picture::{Cards, shows_nodes};
use faultline_texts::text;
use faultline_words::frame::{ClusterLayout, Layout};
use std::rc::Rc;
use yew::prelude::*;

/// The size of one of three pictures in a window of 1280×720, in pixels.
const THIRD: (f32, f32) = (329.0, 456.0);

/// Returns whether a run has three designs whose nodes do not fit side by side on a laptop.
pub(super) fn is_crowded(layout: &Layout) -> bool {
    let overflows = |cluster: &ClusterLayout| {
        shows_nodes(layout, cluster) && Cards::of(layout, cluster, false, THIRD).size.1 > THIRD.1
    };
    layout.clusters.len() == 3 && layout.clusters.iter().any(overflows)
}

impl App {
    pub(super) fn playground(&self, run: &Run) -> Html {
        let (chosen, is_open) = self.question;
        html! {
            <>
                if let Some((Task::Level, name)) = self.location.task() {
                    { later!(campaign, LevelPanel { name: name.to_string().into(), is_over: run.moment.is_finished, running: self.edits.running.clone(), send: self.send.clone() }) }
                }
                { draw(Questions {
                    layout: run.layout.clone(), hues: run.hues.clone(), figures: run.clusters.iter().map(|cluster| cluster.figures.clone()).collect(),
                    before_change: self.edits.before_change(), is_over: run.moment.is_finished, chosen, is_open, shown: self.stage.shown, shown_beside: self.stage.shown_beside(run.clusters.len()), is_outdated: self.edits.running.has_draft() && !self.edits.running.rest_runs, send: self.send.clone(),
                }) }
                { self.stage(run) }
                if self.stage.is_presented {
                    <section class="told-now" aria-label={text!("story.title")}>
                        { later!(panels, LatestEvent { story: run.story.clone(), hues: run.hues.clone(), names: self.player.names.clone() }) }
                        <button aria-label={text!("transport.present-end")} title={text!("transport.present-end")}
                            onclick={self.send.reform(|_| Message::Present(false))}>{ icon("close") }</button>
                    </section>
                }
                { self.rail(run) }
                { self.time(run) }
            </>
        }
    }

    /// Returns the name of the followed key and the text in its field, if a picture shows a store from inside.
    fn followed_key(&self, run: &Run) -> Option<(String, String)> {
        let shows_store = |(index, cluster): (u8, &ClusterLayout)| {
            let has_nodes = !self.stage.boards.has(index) && shows_nodes(&run.layout, cluster);
            cluster
                .parts
                .iter()
                .any(|part| ["database", "ring"].contains(&part.kind.as_str()) && (has_nodes || part.is_open))
        };
        let name = run.clusters.first().map(|now| now.key.name.clone()).unwrap_or_default();
        (0..).zip(&run.layout.clusters).any(shows_store).then(|| (name, self.stage.typed_key.clone()))
    }

    fn stage(&self, run: &Run) -> Html {
        let arrangement = match run.clusters.len() {
            2.. if self.stage.boards.open.is_some() && !self.stage.boards.are_beside => {
                "one-in-front".to_string()
            }
            clusters => format!("clusters-{clusters}"),
        };
        // Drawn designs are wide, so two of them are stacked, unless an open part makes them tall.
        let shows_lanes = run.layout.is_about_zones && self.stage.boards.open.is_none();
        let is_tall = |cluster: &ClusterLayout| {
            run.clusters.len() == 2 && cluster.parts.iter().any(|part| part.is_open)
        };
        let are_wide = !shows_lanes
            && run.layout.clusters.iter().all(|cluster| cluster.kind == "design" && !is_tall(cluster));
        let class = classes!(
            "stage",
            arrangement,
            are_wide.then_some("of-drawings"),
            self.stage.is_crowded.then_some("crowded"),
            self.stage.shows_palette.then_some("with-palette"),
            self.stage.is_drawing.then_some("cutting"),
            self.has_rows(run).then_some("of-rows"),
        );
        html! {
            <main {class}>
                if self.stage.boards.are_there {
                    { later!(board, BoardEditors {
                        layout: run.layout.clone(), figures: run.clusters.iter().map(|cluster| cluster.figures.clone()).collect(),
                        parts: run.clusters.iter().map(|cluster| cluster.parts.clone()).collect(),
                        requests: self.requests.clone(), hues: run.hues.clone(), progress: run.moment.progress(), running: self.edits.running.clone(),
                        interventions: self.interventions, faults_begun: self.faults_begun, boards: self.stage.boards.clone(), shows_palette: self.stage.shows_palette,
                        order: self.order.clone(), send: self.send.clone(),
                    }) }
                }
                // A separate list, so that adding a cluster does not recreate the board editor.
                <div class="pictures">{ for (0..run.clusters.len()).map(|index| self.cluster(run, index)) }</div>
                if self.has_rows(run) { { self.rows(run) } }
                { draw(Tools {
                    shows_rows: run.has_tables().then(|| self.has_rows(run)),
                    shows_palette: self.stage.shows_palette, shows_settings: self.stage.boards.sought.is_some(), changed: self.edits.changed, drawing: Some(Boards::open(&run.layout, self.stage.shown, None)).filter(|boards| shows_lanes && boards.are_beside),
                    followed_key: self.followed_key(run).filter(|_| !run.has_tables()), shown: self.stage.shown, offers_by_hand: run.clusters.len() < 4 && !self.stage.is_crowded && !run.has_tables(),
                    is_own: matches!(crate::route::current(), Route::Build | Route::Link(_)), can_undo: self.history.can_undo, can_redo: self.history.can_redo, send: self.send.clone(),
                }) }
                if self.stage.is_drawing {
                    <p class="drawing-hint" role="status">
                        { text!("app.draw-a-line") }
                        <button onclick={self.send.reform(|_| Message::StopDrawing)}>{ text!("app.draw-nothing") }</button>
                    </p>
                }
            </main>
        }
    }

    /// Returns whether *Rows* stands in place of the pictures. New parts are dropped into a picture.
    fn has_rows(&self, run: &Run) -> bool {
        self.stage.shows_rows && run.has_tables() && !self.stage.shows_palette
    }

    fn rows(&self, run: &Run) -> Html {
        let shown = self.stage.shown.min(run.clusters.len() as u8 - 1);
        let used_by = Use::Playground {
            show_design: self.send.reform(Message::ShowDesign),
            open_year: self.send.reform(move |_| Message::RightSize(shown, crate::sizing::Mode::Year)),
            open_tables: self
                .send
                .reform(move |_| Message::BoardCommand(shown, BoardCommand::Tables(String::new()))),
        };
        let send = self.send.reform(|request| match request {
            ToWorker::Rows(..) => Message::Query(request),
            _ => Message::Send(request),
        });
        RowsPanel::of(run, shown, self.player.rows.clone(), used_by, send).render()
    }

    fn cluster(&self, run: &Run, index: usize) -> Html {
        let now = &run.clusters[index];
        let cluster = index as u8;
        let inspected = self.stage.inspected.as_ref().filter(|address| address.cluster == cluster);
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
            is_drawing: self.stage.is_drawing,
            is_shown: cluster == self.stage.shown,
            is_beside_shown: cluster == self.stage.shown_beside(run.clusters.len()),
            fits: self.stage.fits,
            fast: self.player.fast.clone(),
            boards: self.stage.boards.clone(),
            send: self.send.clone(),
        };
        draw_keyed(index, panel)
    }

    fn rail(&self, run: &Run) -> Html {
        let replays = self.replayed().map(|(file, _)| text!("traffic.replays", file));
        // After the run has ended, its metrics still describe the replayed file.
        let asks = || run.titled(None, &run.layout.question);
        let about = replays.or_else(|| (!run.moment.is_finished).then(asks)).unwrap_or_default();
        let things: Vec<String> =
            run.layout.things_to_try.iter().map(|thing| run.titled(None, thing)).collect();
        html! {
            <aside class="rail" aria-label={text!("app.rail")}>
                <div id="board-message"></div>
                <div id="board-side"></div>
                if let Some((Task::Challenge, name)) = self.location.task() {
                    { later!(board, ChallengePanel { name: name.to_string().into(), running: self.edits.running.clone(), send: self.send.clone() }) }
                } else if let Route::Interview(path) = self.location.shown() {
                    { self.interview(path) }
                } else if !self.location.has_board() && outage::is_name(&run.layout.scenario_name) {
                    { later!(board, OutagePanel {
                        name: run.layout.scenario_name.clone(), question: about, running: self.edits.running.clone(), send: self.send.clone(),
                    }) }
                } else if !about.is_empty() {
                    <p class="about">{ about }</p>
                }
                if run.moment.is_finished {
                    { later!(panels, EndingPanel {
                        story: run.story.clone(), explanations: run.explanations.clone(), faults: run.faults.clone(), charts: self.player.charts.clone(), trace_hash: run.trace_hash,
                        layout: run.layout.clone(), hues: run.hues.clone(),
                        figures: run.clusters.iter().map(|cluster| cluster.figures.clone()).collect(),
                    }) }
                }
                { draw(Palette { is_over: run.moment.is_finished, send: self.send.clone() }) }
                { draw(FaultList {
                    opens_ledger: true,
                    faults: run.faults.clone(), names: self.player.names.clone(),
                    now_s: run.moment.time_ns / 1_000_000_000, send: self.send.clone(),
                }) }
                if let Some(address) = &self.stage.inspected {
                    { later!(panels, InspectorPanel {
                        address: address.clone(), layout: run.layout.clone(), inspector: run.inspector.clone(),
                        send: self.send.clone(),
                    }) }
                }
                <section class="narrator" aria-label={text!("story.title")}>
                    <h3>{ text!("story.title") }</h3>
                    <Story is_in_outline=true story={run.story.clone()} explanations={run.explanations.clone()} hues={run.hues.clone()} names={self.player.names.clone()} send={self.send.clone()} />
                    { draw(ViolationButton { marks: run.marks.clone(), last_fault_ns: last_begun(&run.faults), send: self.send.clone() }) }
                </section>
                if !run.moment.is_finished { <ToTry {things} /> }
                <Announcer story={run.story.clone()} />
            </aside>
        }
    }

    fn time(&self, run: &Run) -> Html {
        let (asked_speed, send) = (self.player.speed(), &self.send);
        let chart = self
            .player
            .charts
            .clone()
            .map(|data| draw(TimeChart { question: self.question.0, data }))
            .unwrap_or_default();
        html! {
            <section class="time" aria-label={text!("transport.title")} data-trace={format!("{:016x}", run.trace_hash)}>
                { draw(Transport { moment: run.moment, end_ns: run.layout.end_ns, send: send.clone() }) }
                <Timeline moment={run.moment} end_ns={run.layout.end_ns} faults={run.faults.clone()} branches={run.branches.clone()}
                    story={run.story.clone()} marks={run.marks.clone()} can_look=true chart={Some(chart)} send={send.clone()} />
                { draw(TimeTools { asked_speed, reached: reached(&run.moment, asked_speed), futures: run.branches.len(), send: send.clone() }) }
            </section>
        }
    }
}
