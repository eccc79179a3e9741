//! Builds the edges of the wait-for graph between a script's clients.

use crate::playback::{Exchange, Row, Scene, Wait};
use faultline_texts::text;

/// Returns the locks in a scene, each as its row, its client's index, and whether the client is still waiting
/// for it.
fn locks(scene: &Scene) -> impl Iterator<Item = (&Row, usize, bool)> {
    let rows = scene.nodes.iter().flat_map(|node| &node.rows);
    rows.filter_map(|row| Some((row, usize::from(row.chip.hue?), row.lock?.is_waiting)))
}

/// Returns a wait-for edge from `waiter` to each other client that holds a lock on `key`.
fn arrows<'s>(scene: &'s Scene, waiter: usize, key: &'s str) -> impl Iterator<Item = Wait> + 's {
    let holders = locks(scene)
        .filter(move |(row, client, is_waiting)| row.key == key && *client != waiter && !is_waiting);
    holders.map(move |(_, holder, _)| Wait { waiter, holder, key: key.to_string(), is_deadlock: false })
}

/// Adds the edges of the lock wait-for graph to each snapshot of a playback. `deadlocks` has the indexes of
/// the requests that were deadlock victims, and `keys` has the key of each request.
///
/// A server breaks a deadlock as soon as the cycle closes, so no snapshot contains the whole cycle. It is
/// drawn in the last earlier snapshot in which each client still holds its locks.
pub(crate) fn add_waits(scenes: &mut [Scene], requests: &[Exchange], keys: &[String], deadlocks: &[usize]) {
    for scene in scenes.iter_mut() {
        let waiting = locks(scene).filter(|(.., is_waiting)| *is_waiting);
        scene.waits = waiting.flat_map(|(row, waiter, _)| arrows(scene, waiter, &row.key)).collect();
    }
    for victim in deadlocks.iter().map(|request| &requests[*request]) {
        let has_locks = |scene: usize| locks(&scenes[scene]).any(|(_, client, _)| client == victim.client);
        let Some(ended) = victim.ended else { continue };
        let Some(before) = (victim.sent..ended).rfind(|scene| has_locks(*scene)) else { continue };
        let open = requests
            .iter()
            .zip(keys)
            .filter(|(open, _)| open.sent <= before && open.ended.is_none_or(|at| at > before));
        let mut circle =
            Vec::from_iter(open.flat_map(|(open, key)| arrows(&scenes[before], open.client, key)));
        let (waiters, holders): (Vec<usize>, Vec<usize>) =
            circle.iter().map(|wait| (wait.waiter, wait.holder)).unzip();
        circle.retain(|wait| waiters.contains(&wait.holder) && holders.contains(&wait.waiter));
        circle.iter_mut().for_each(|wait| wait.is_deadlock = true);
        scenes[before].waits = circle;
    }
    // The answer to an earlier request would look like the answer to the waiting request.
    for scene in scenes {
        for wait in &scene.waits {
            scene.nodes[wait.waiter].rows =
                vec![Row { note: text!("hand.waits").to_string(), ..Row::default() }];
        }
    }
}
