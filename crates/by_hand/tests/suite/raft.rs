//! Raft by hand: terms, votes, timers and logs.

use crate::designs::{all, scripted, store};
use faultline_by_hand::playback::{Scene, ServerLog};
use faultline_by_hand::{edit, play};
use faultline_scenario::Scenario;
use faultline_session::run::ScriptPlayer;
use serde_json::{Value, json};

fn scenes(scenario: Scenario) -> Vec<Scene> {
    play(&mut ScriptPlayer::default(), scenario).expect("it is valid").designs.remove(0).scenes
}

fn shard(steps: Value) -> Vec<Scene> {
    let raft = json!({"pre_vote": false, "check_quorum": false});
    scenes(scripted(&store(json!({"database": {"replication": "raft", "raft": raft}})), steps))
}

/// The entries of a server as `term:text`, with a question mark for what is not committed.
fn entries(server: &ServerLog) -> String {
    let entries = server.entries.iter().flatten();
    let words = entries
        .map(|one| format!("{}:{}{}", one.term, one.chip.text, if one.chip.is_outline { "?" } else { "" }));
    words.collect::<Vec<String>>().join(" ")
}

#[test]
fn a_timer_that_runs_out_begins_a_term_and_an_entry_without_a_majority_is_replaced() {
    let sides =
        json!([{"nodes": ["db-mysql-1-1", "people-client-1"]}, {"nodes": ["db-mysql-1-2", "db-mysql-1-3"]}]);
    let scenes = shard(json!([
        {"do": {"partition": {"groups": sides}}}, ["ada", "write", "price", 7], {"next": 1},
        {"do": {"election_timeout": {"nodes": {"nodes": ["db-mysql-1-3"]}}}}, {"wait_ms": 100},
        ["bob", "write", "price", 9], {"lift": "all"}, {"wait_ms": 1_500},
    ]));
    let has_two_leaders =
        |scene: &&Scene| scene.groups[0].servers.iter().filter(|own| own.is_leader).count() == 2;
    let split =
        &scenes.iter().rfind(has_two_leaders).expect("the cut has a leader on each side").groups[0].servers;
    assert_eq!([&split[0].state, &split[2].state], ["leader, term 1", "leader, term 2"]);
    assert!(split[1].state.starts_with("follower, term 2, voted for"), "{}", split[1].state);
    assert!(split[1].timer.is_some() && split[2].timer.is_none());
    assert_eq!([entries(&split[0]), entries(&split[2])], ["1:10 1:7?", "1:10 2:empty 2:9"]);
    let last = &scenes.last().expect("there are scenes").groups[0].servers;
    assert_eq!(Vec::from_iter(last.iter().map(entries)), ["1:10 2:empty 2:9"; 3]);
    assert!(scenes.iter().any(|scene| scene.sentence.contains("drops the entry with 7")));
}

#[test]
fn a_vote_that_is_not_given_is_told_with_its_reason() {
    let expires = |nodes: &[&str]| json!({"do": {"election_timeout": {"nodes": {"nodes": nodes}}}});
    let told =
        |scenes: &[Scene], words: &str| scenes.iter().filter(|scene| scene.sentence.contains(words)).count();
    let [b, c] = ["db-mysql-1-2", "db-mysql-1-3"];
    let careful = store(json!({"database": {"replication": "raft"}}));
    let unwanted = scenes(scripted(&careful, json!([{"wait_ms": 300}, expires(&[c]), expires(&[c])])));
    assert_eq!(told(&unwanted, "no vote, because it still knows of a leader"), 2);
    let split = shard(json!([expires(&[b, c])]));
    assert_eq!(told(&split, "no vote, because it has already voted in term 2"), 3);
    let cut = json!({"do": {"one_way_cut": {"from": {"nodes": ["db-mysql-1-1"]}, "to": {"nodes": [c]}}}});
    let behind = shard(json!([cut, ["ada", "write", "price", 7], expires(&[c])]));
    assert!(told(&behind, "no vote, because its own log is newer") >= 2);
    assert_eq!(told(&shard(json!([expires(&[c])])), "no vote"), 0);
}

#[test]
fn the_same_view_opens_for_a_partition_of_an_event_log() {
    let (_, design) = all().into_iter().find(|(name, _)| *name == "log").expect("it is there");
    let hidden = scripted(&design, json!([["ada", "write", "price", 12], {"wait_ms": 500}]));
    let shown = scenes(edit::with_other_raft_view(&hidden).expect("it is valid"));
    assert!(scenes(hidden).iter().all(|scene| scene.groups.is_empty()));
    let servers = &shown.last().expect("there are scenes").groups[0].servers;
    assert_eq!((servers.len(), servers.iter().filter(|own| own.is_leader).count()), (3, 1));
    assert!(servers.iter().all(|own| entries(own).ends_with(":12")), "{servers:?}");
}
