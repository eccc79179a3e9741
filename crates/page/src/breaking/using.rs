//! Puts chosen fixes on the board, or opens them beside the original design.

use super::BreakPanel;
use super::inquiry::Inquiry;
use crate::app::Message;
use faultline_page_state::boards::Boards;
use faultline_scenario::document::parse_tree;
use faultline_session::link::ShareLink;
use faultline_texts::text;
use serde_json::{Value, json};

/// Makes the ticked fixes of a repair one step on the board.
pub fn apply(inquiry: &Inquiry, repair: usize, BreakPanel { running, send, .. }: &BreakPanel) {
    let (request, changes) = (inquiry.request(), inquiry.chosen(repair));
    let fixed = request.scenario_with(&changes).without_draft();
    let are_beside = fixed.clusters.iter().all(|cluster| cluster.kind() == "design");
    let announcement = text!("harden.used", count = changes.len());
    let mut tree = json!(fixed);
    if let Some(kept) = parse_tree(&running.kept).ok().filter(|_| running.has_draft()) {
        let ran = json!(request.scenario);
        for (place, cluster) in tree["clusters"].as_array_mut().into_iter().flatten().enumerate() {
            if let Some(design) = cluster.get_mut("design") {
                keep_idle(
                    design,
                    &ran["clusters"][place]["design"],
                    &kept["draft"]["clusters"][place]["design"],
                );
            }
        }
    }
    send.emit(Message::ClosePopup);
    let boards = Boards::one(Some(request.cluster as u8), None);
    send.emit(Message::ShowBoards(Boards {
        proposed: Some(tree.to_string().into()),
        announcement: announcement.into(),
        are_beside,
        ..boards
    }));
}

/// Adds to a design the parts and wires that are `drawn`, but are not in the design that `ran`.
fn keep_idle(design: &mut Value, ran: &Value, drawn: &Value) {
    for (key, part) in
        drawn["parts"].as_object().into_iter().flatten().filter(|(key, _)| ran["parts"][key].is_null())
    {
        design["parts"][key] = part.clone();
        if let place @ Value::Array(_) = &drawn["board"]["places"][key] {
            design["board"]["places"][key] = place.clone();
        }
    }
    let ends = |wire: &Value| {
        [wire.get(0).unwrap_or(&wire["from"]).clone(), wire.get(1).unwrap_or(&wire["to"]).clone()]
    };
    let has_run =
        |wire: &Value| ran["wires"].as_array().into_iter().flatten().any(|other| ends(other) == ends(wire));
    let idle = drawn["wires"].as_array().into_iter().flatten().filter(|wire| !has_run(wire));
    design["wires"].as_array_mut().into_iter().for_each(|wires| wires.extend(idle.clone().cloned()));
}

/// Opens a copy in which the design stands beside itself with the ticked fixes of a repair.
pub fn compare(inquiry: &Inquiry, repair: usize, send: &yew::Callback<Message>) {
    let progress = inquiry.hardening.progress();
    let (chosen, fixes) =
        (inquiry.chosen(repair), progress.repairs.get(repair).map_or(&[][..], |repair| &repair.fixes));
    // The comparison shows first what an unticked fix was needed for.
    let unticked = fixes.iter().filter(|made| !chosen.contains(&made.change)).map(|made| &made.without);
    let table = progress.table().into_iter().flat_map(|row| &row.trials);
    let scenario = inquiry.request().side_by_side(&chosen, unticked.chain(table));
    let link = ShareLink { seed: scenario.seed, scenario, commands: Vec::new(), trace_hash: None, at: None };
    send.emit(match link.encode() {
        Ok(hash) => Message::GoTo { hash, arrival_notice: text!("break.opened").to_string() },
        Err(why) => Message::Refuse(why.to_string()),
    });
}
