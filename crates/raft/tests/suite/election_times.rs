//! The experiments of chapter 9 of Ongaro's thesis, whose elections have neither pre-vote nor check-quorum.

use crate::group::{Group, ms};
use faultline_raft::Settings;

fn group((shortest, longest): (f64, f64), latency_ms: (f64, f64), seed: u64) -> Group {
    let election_spread = longest / shortest - 1.0;
    let plain = Settings::new(5, ms(shortest), ms(shortest / 2.0));
    let mut group =
        Group::new(Settings { election_spread, pre_vote: false, check_quorum: false, ..plain }, seed);
    group.around.latency_ms = latency_ms;
    group
}

/// Returns the milliseconds until a leader is elected, up to ten seconds.
fn time_without_leader(group: &mut Group) -> f64 {
    let crashed = group.around.now;
    group.run_until(10_000.0, |group| group.leader().is_some());
    group.around.now.since(crashed).as_ms_f64()
}

fn sorted(trials: u64, trial: impl Fn(u64) -> f64) -> Vec<f64> {
    let mut times: Vec<f64> = (1..=trials).map(trial).collect();
    times.sort_by(f64::total_cmp);
    times
}

fn mean(times: &[f64]) -> f64 {
    times.iter().sum::<f64>() / times.len() as f64
}

fn assert_near(what: &str, measured: f64, published: f64, share: f64) {
    println!("{what}: {measured:.1}, published {published}");
    assert!((measured / published - 1.0).abs() <= share, "{what}: {measured}, not {published}");
}

/// Measures election times as in figure 16 of the Raft paper. Two followers' logs are too short to win, and a
/// 15 ms broadcast is two trips and two fsyncs. The thesis does not give the variance of these times, which
/// affects the result: see docs/proved.md.
fn on_lan(timeout_ms: (f64, f64), trials: u64) -> Vec<f64> {
    sorted(trials, |seed| {
        let mut group = group(timeout_ms, (0.1, 0.3), seed);
        group.partition(&[&[0, 1, 2]]);
        group.propose(0, 1, None);
        group.run_for(1.0);
        group.around.cuts = vec![(3, 0), (4, 0)];
        group.act(0, |raft, around| raft.confirm_leadership(around));
        group.around.sync_ms = 7.3;
        let lives_ms = timeout_ms.0 / 2.0 * group.around.dice.unit();
        group.run_for(lives_ms);
        group.crash(0);
        time_without_leader(&mut group)
    })
}

#[test]
fn on_a_lan_a_little_randomness_ends_split_votes() {
    let [none, little, more, short] =
        [((150.0, 150.0), 100), ((150.0, 155.0), 1_000), ((150.0, 200.0), 1_000), ((12.0, 24.0), 1_000)]
            .map(|(timeout_ms, trials)| on_lan(timeout_ms, trials));
    for times in [&none, &little, &more, &short] {
        println!(
            "least {:.0}, median {:.0}, mean {:.0}, most {:.0}",
            times[0],
            times[times.len() / 2],
            mean(times),
            times[times.len() - 1]
        );
    }
    assert!(
        [&none, &little, &more, &short]
            .map(|times| mean(times))
            .is_sorted_by(|slower, faster| slower > faster)
    );
    assert_near("median at 150 to 155 ms", little[500], 287.0, 0.3);
    assert_near("mean at 12 to 24 ms", mean(&short), 35.0, 0.3);
}

#[test]
fn on_a_wan_elections_take_as_long_as_in_the_thesis() {
    for (down, published_ms, most_ms) in [(1, 475.0, 1_500.0), (2, 650.0, 3_000.0)] {
        let times = sorted(10_000, |seed| {
            let mut group = group((300.0, 600.0), (30.0, 40.0), seed);
            (0..down).for_each(|id| group.crash(id));
            time_without_leader(&mut group)
        });
        assert_near(&format!("mean with {down} down"), mean(&times), published_ms, 0.1);
        println!("99.9 % within {:.0}", times[9_989]);
        assert!(times[9_989] <= most_ms, "{}", times[9_989]);
    }
}

#[test]
fn votes_split_as_often_as_in_the_thesis() {
    for (latency_ms, published, within) in [(1.0, 0.06, 0.05), (10.0, 5.2, 0.5), (20.0, 18.1, 1.0)] {
        let splits = sorted(20_000, |seed| {
            let mut group = group((200.0, 300.0), (latency_ms, latency_ms), seed);
            group.crash(0);
            time_without_leader(&mut group);
            if group.leader().is_some_and(|leader| group.server(leader).term() == 2) { 0.0 } else { 100.0 }
        });
        assert_near(&format!("per cent at {latency_ms} ms"), mean(&splits), published, within / published);
    }
}
