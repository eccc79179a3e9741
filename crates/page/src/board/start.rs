//! Starting points for a design: an empty board, a few starter parts, or a bundled scenario.

use super::act::Act;
use super::persistence::kept;
use super::state::Editor;
use crate::app::Message;
use crate::{gallery, site};
use faultline_board::{Drawing, Kind};
use faultline_driver::protocol::ToWorker;
use faultline_learn::translation::SCENARIOS;
use faultline_page_state::route::Route;
use faultline_scenario as scenario;
use faultline_scenario::design::draw;
use faultline_scenario::schema::ClusterSection;
use faultline_texts::{content, text};
use serde_json::json;
use web_sys::{HtmlSelectElement, MouseEvent};
use yew::prelude::*;

/// Starter design: users and a single database server.
const SERVER: &[Kind] = &[Kind::Users, Kind::Database];
/// Starter design: the typical final diagram of a system design interview.
const DIAGRAM: &[Kind] = &[Kind::Users, Kind::Service, Kind::Database];
const RING: &[Kind] = &[Kind::Users, Kind::Ring];

/// The group of bundled scenarios that is offered first.
const ARCHITECTURES: &str = "Architectures from the books";

/// Opens the board stored in the browser, or an empty board.
pub fn begin(send: Callback<Message>) {
    open(&send, kept(&Route::Build).unwrap_or_else(|| empty(text!("board.mine"))));
}

/// Loads a bundled scenario and expands it into editable form.
pub async fn read(name: &str) -> Result<String, String> {
    written_out(&site::read(&gallery::file_of(name)).await?)
}

/// Expands a scenario (JSON) into editable form: clusters become parts and wires, and every setting is
/// explicit.
pub fn written_out(text: &str) -> Result<String, String> {
    let mut scenario = scenario::parse(text).map_err(|error| error.to_string())?;
    draw(&mut scenario);
    for cluster in &mut scenario.clusters {
        if let ClusterSection::Design(drawn) = cluster
            && drawn.parts.values().any(|part| part.kind().counts_views())
        {
            drawn.counting.get_or_insert_default();
        }
    }
    serde_json::to_string(&scenario).map_err(|error| error.to_string())
}

fn open(send: &Callback<Message>, scenario: String) {
    // The user may have navigated away meanwhile.
    if crate::route::current() == Route::Build {
        send.emit(Message::Send(ToWorker::Open { scenario, seed: None, commands: Vec::new(), play: true }));
    }
}

/// Puts parts on an empty board, each wired to the previous part.
pub fn put(drawing: &mut Drawing, kinds: &[Kind]) {
    let mut last: Option<String> = None;
    for kind in kinds {
        // A few parts cannot exceed the part limit.
        last = drawing.add(*kind, last.as_deref(), None).ok().map(|added| added.key);
    }
    if kinds == DIAGRAM {
        let shards = json!([{"from": "A", "to": "M"}, {"from": "N", "to": "Z"}]);
        drawing.set("app", "nodes", json!(2));
        drawing.set("db", "query_proxies", json!(2));
        drawing.set("db", "shard_proxies", json!(1));
        drawing.set("db", "config_nodes", json!(3));
        drawing.set("db", "replicas", json!(1));
        drawing.set("db", "shards", shards);
        drawing.open("db", true);
    }
}

/// The workload of an empty board.
pub(super) fn usual_traffic() -> serde_json::Value {
    json!({"rate_per_s": 200, "reads": 0.9, "keys": 1_000})
}

/// A scenario (JSON) with an empty board.
pub fn empty(name: &str) -> String {
    let scenario = json!({
        "version": 1,
        "name": "board",
        "title": name,
        "duration_ms": 60_000,
        "workload": usual_traffic(),
        "clusters": [{"design": {"name": name, "parts": {}}}],
    });
    scenario.to_string()
}

/// Renders a scenario's title as an option, or its file name if the index has no title.
fn scenario_option(listed: &gallery::Listed) -> Html {
    let is_untitled = listed.title.is_empty();
    let title = if is_untitled { listed.name.replace('-', " ") } else { listed.title.clone() };
    html! { <option lang={is_untitled.then_some("en")} value={listed.name.clone()}>{ title }</option> }
}

impl Editor {
    /// Applies a scenario change proposed from elsewhere in the UI, and clears the proposal.
    pub(super) fn take_proposal(&self, all: &super::BoardEditors) {
        if let Some(scenario) = &all.boards.proposed {
            self.act.emit(if all.boards.announcement.is_empty() {
                Act::Fetched(written_out(scenario))
            } else {
                Act::Proposed(scenario.clone().into(), all.boards.announcement.clone().into())
            });
            all.send.emit(Message::ShowBoards(faultline_page_state::boards::Boards {
                proposed: None,
                ..all.boards.clone()
            }));
        }
    }

    /// Renders the choice of starting points on an empty board.
    pub(super) fn start(&self, act: &Callback<Act>) -> Html {
        let way = |words: &'static str, kinds: &'static [Kind]| {
            let onclick = act.reform(move |_: MouseEvent| Act::Begin(kinds));
            html! { <button {onclick}>{ words }</button> }
        };
        // In an interview nothing hands the candidate a design.
        if matches!(crate::route::current(), Route::Interview(_)) {
            return html! { <div class="board-start"><p>{ text!("room.empty-board") }</p></div> };
        }
        // A bundled scenario would replace all designs.
        let is_alone = self.design.draft["clusters"].as_array().is_none_or(|clusters| clusters.len() == 1);
        let list = |words: &'static str, is_architecture: bool| {
            let listed: Vec<_> = self
                .scenarios
                .iter()
                .filter(|listed| {
                    is_alone && (listed.group == content(SCENARIOS, ARCHITECTURES)) == is_architecture
                })
                .collect();
            let onchange = act.reform(|event: Event| {
                Act::Fetch(event.target_unchecked_into::<HtmlSelectElement>().value())
            });
            html! {
                if !listed.is_empty() {
                    <select aria-label={words} {onchange}>
                        <option value="" selected=true disabled=true>{ words }</option>
                        { for listed.iter().map(|listed| scenario_option(listed)) }
                    </select>
                }
            }
        };
        html! {
            <div class="board-start">
                <p>{ text!("board.empty") }</p>
                <div class="chips">
                    { way(text!("board.start-server"), SERVER) }
                    { way(text!("board.start-diagram"), DIAGRAM) }
                    { way(text!("board.start-ring"), RING) }
                    { list(text!("board.start-architecture"), true) }
                    { list(text!("board.start-scenario"), false) }
                </div>
            </div>
        }
    }
}
