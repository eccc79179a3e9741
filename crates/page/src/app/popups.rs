//! Renders the open menu or dialog. At most one is open at a time.

use super::{App, Popup};
use crate::board::Designs;
use crate::breaking::BreakPanel;
use crate::clipboard::ByHand;
use crate::dialog::Anchor;
use crate::evidence::{EvidencePanel, TracePanel};
use crate::faults::{AllFaults, FaultForm};
use crate::later::later;
use crate::playground::Question;
use crate::playground::{
    AllCharts, BillPanel, DesignMenu, Explained, FileMenu, FilmDialog, Futures, Languages, Legend, MainMenu,
    NodeMenu, Playback, RecordedReport, Shortcuts, TrafficForm, reached,
};
use faultline_page_state::run::{ClusterNow, Run};
use faultline_words::explanation::Reason;
use faultline_words::frame::ClusterLayout;
use std::rc::Rc;
use yew::prelude::*;

impl App {
    pub(super) fn popup(&self) -> Html {
        let Some((popup, anchor)) = &self.overlays.popup else { return Html::default() };
        let (run, anchor, send) =
            (self.player.run.as_ref().filter(|_| self.location.is_playground()), *anchor, self.send.clone());
        match (popup, run) {
            (Popup::Menu, _) => {
                later!(panels, MainMenu { has_run: run.is_some(), theme: self.theme, anchor, send })
            }
            (Popup::Shortcuts, _) => {
                later!(panels, Shortcuts { has_run: self.location.is_playground(), send })
            }
            (Popup::Languages, _) => later!(panels, Languages { send }),
            (Popup::ByHand(what, text), _) => {
                later!(panels, ByHand { what: *what, text: text.clone(), send })
            }
            (Popup::Designs, _) => {
                later!(board, Designs { running: run.map(|_| self.edits.running.clone()), send })
            }
            (_, Some(run)) => self.popup_of_run(run, popup, anchor),
            (_, None) => Html::default(),
        }
    }

    fn popup_of_run(&self, run: &Run, popup: &Popup, anchor: Anchor) -> Html {
        let send = self.send.clone();
        let layout = run.layout.clone();
        let counts_views = run.clusters.iter().any(|cluster| !cluster.partitions.is_empty());
        match popup {
            Popup::Menu | Popup::Shortcuts | Popup::Languages | Popup::ByHand(..) | Popup::Designs => {
                Html::default()
            }
            Popup::Faults => {
                later!(panels, AllFaults { of_counting: crate::faults::Kind::of_counting(run), send })
            }
            Popup::Charts => later!(panels, AllCharts { data: self.player.charts.clone(), send }),
            Popup::Playback => {
                let (asked_speed, seed, trace_hash, events) =
                    (self.player.speed(), layout.seed, run.trace_hash, run.events);
                later!(
                    panels,
                    Playback {
                        asked_speed,
                        reached: reached(&run.moment, asked_speed),
                        seed,
                        trace_hash,
                        events,
                        anchor,
                        send
                    }
                )
            }
            &Popup::Design(cluster) => later!(
                panels,
                DesignMenu { layout, cluster, is_board: self.stage.boards.has(cluster), anchor, send }
            ),
            &Popup::Legend(cluster) => {
                let now = run.clusters.get(usize::from(cluster)).cloned().unwrap_or_default();
                later!(
                    panels,
                    Legend { layout, cluster, now, shows_bands: self.player.fast.shows_bands(cluster), send }
                )
            }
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
            Popup::Node(address, part) => {
                let (address, faults, for_ms) = (address.clone(), run.faults.clone(), self.for_ms);
                later!(panels, NodeMenu { address, part: part.clone(), layout, faults, anchor, for_ms, send })
            }
            Popup::Futures => later!(panels, Futures { branches: run.branches.clone(), anchor, send }),
            Popup::Bill(cluster) => {
                let name = layout
                    .clusters
                    .get(usize::from(*cluster))
                    .map_or(String::new(), |one| faultline_texts::name(&one.name).to_string());
                let bill = run.bill.clone().filter(|bill| bill.cluster == *cluster);
                later!(panels, BillPanel { name, hues: run.hues.clone(), bill, send })
            }
            Popup::Trace(cluster, question) => self.trace(run, *cluster, *question, None),
            Popup::NamedRequest(..) => self.trace(run, 0, Question::Answers, None),
            Popup::Cause(cluster, cause) => self.trace(run, *cluster, Question::Answers, Some(cause.clone())),
            Popup::Evidence(sight) => later!(
                panels,
                EvidencePanel {
                    sight: *sight,
                    marks: run.marks.clone(),
                    end_ns: run.layout.end_ns,
                    clusters: layout
                        .clusters
                        .iter()
                        .map(|cluster| faultline_texts::name(&cluster.name).to_string())
                        .collect(),
                    worker_answer: self.overlays.worker_answer.clone(),
                    send,
                }
            ),
            Popup::Explained { title, here, term } => {
                let (title, here, term) = (title.clone(), here.clone(), term.clone());
                later!(finder, Explained { title, here, term, anchor, send })
            }
            Popup::Breaking | Popup::Fixing => {
                let (cluster, fixes) = (
                    self.stage.boards.open.unwrap_or(0),
                    matches!(self.overlays.popup, Some((Popup::Fixing, _))),
                );
                later!(
                    breaking,
                    BreakPanel { running: self.edits.running.clone(), layout, cluster, fixes, send }
                )
            }
            Popup::Traffic => later!(panels, TrafficForm { key_parts: self.files.key_parts, anchor, send }),
            Popup::Files => later!(panels, FileMenu { counts_views, anchor, send }),
            Popup::Film(link) => {
                let (name, key_name) = (layout.scenario_name.clone(), self.stage.typed_key.clone());
                later!(
                    film,
                    FilmDialog {
                        link: link.clone(),
                        name,
                        key_name,
                        faults: run.faults.clone(),
                        now_ns: run.moment.time_ns,
                        end_ns: layout.end_ns,
                        send
                    }
                )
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

impl App {
    fn trace(&self, run: &Run, cluster: u8, question: Question, cause: Option<Rc<Reason>>) -> Html {
        let (Some(now), Some(hue)) =
            (run.clusters.get(usize::from(cluster)), run.hues.get(usize::from(cluster)))
        else {
            return Html::default();
        };
        let named = if let Some((Popup::NamedRequest(example, plan), _)) = self.overlays.popup {
            Some((example, plan))
        } else {
            None
        };
        let (layout, answer, send) = (run.layout.clone(), self.overlays.trace.clone(), self.send.clone());
        later!(
            panels,
            TracePanel { cluster, layout, now: now.clone(), hue: *hue, question, cause, named, answer, send }
        )
    }
}
