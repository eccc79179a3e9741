//! Tests of space-time diagrams: the collapsing time axis, and evidence that matches the run.

use faultline_check::history::Operation;
use faultline_check::violation::Broken;
use faultline_content::presets;
use faultline_driver::question::Sight;
use faultline_engine::SimTime;
use faultline_report::questions;
use faultline_report::space_time::axis::Axis;
use faultline_report::space_time::of_run::{self, Explanation};
use faultline_report::space_time::of_turn;
use faultline_report::space_time::{Arrow, Diagram, Lane, Use, svg};
use faultline_session::Session;
use faultline_session::lookback::{Lookback, Stretch, Wanted};
use faultline_session::state::Mark;
use faultline_test_runs::story::tells;
use faultline_words::frame::Evidence;
use proptest::prelude::*;

/// Runs a bundled scenario until the given time, or to its end.
fn run_to(name: &str, until: Option<SimTime>) -> Session {
    let scenario = presets::find(name).expect(name).scenario().expect("bundled scenarios are valid");
    let mut session = Session::open(scenario, None, Vec::new(), None).expect("they can be run");
    session.keep_history();
    session.run_until(until.unwrap_or(session.end()));
    session
}

proptest! {
    #[test]
    fn an_axis_keeps_the_order_of_times_and_stays_in_its_width(
        from in 0_u64..1_000_000_000_000,
        steps in proptest::collection::vec(0_u64..5_000_000_000, 0..30),
    ) {
        let moments: Vec<u64> = steps.iter().scan(from, |at, step| { *at += step; Some(*at) }).collect();
        let to = moments.last().copied().unwrap_or(from) + 1;
        let axis = Axis::new((from, to), moments.clone(), 200.0, 800.0);
        let places: Vec<f64> = moments.iter().map(|at| axis.x(*at)).collect();
        prop_assert!(places.windows(2).all(|pair| pair[0] <= pair[1] + 1e-6), "{places:?}");
        prop_assert!(places.iter().all(|x| (199.9..=1_000.1).contains(x)), "{places:?}");
        prop_assert!(!axis.ticks().is_empty());
        // Nothing happens in what is left out.
        for pair in axis.stretches().windows(2) {
            prop_assert!(moments.iter().all(|at| *at <= pair[0].to || *at >= pair[1].from));
        }
    }
}

#[test]
fn looking_back_is_the_same_run_once_more_and_leaves_it_as_it_is() {
    let session = run_to("cache-and-staleness", None);
    let hash = session.trace_hash();
    let (from, to) = (SimTime::from_ms(7_003), SimTime::from_ms(7_041));
    let mut lookback = Lookback::new(&session, Stretch { cluster: 0, from, to, wanted: Wanted::Everything });
    // In steps of any length.
    while !lookback.run_until(SimTime(lookback.now().0 + 1_234_567)) {}
    let other = run_to("cache-and-staleness", Some(to));
    assert_eq!(lookback.trace_hash(), other.clusters()[0].trace_hash());
    assert_eq!(session.trace_hash(), hash);
    // It saw every operation that was answered meanwhile, and every one that was not yet.
    let tap = lookback.take_tap();
    let was_seen = |operation: &&Operation| operation.completed.is_none_or(|at| at > from);
    let expected: Vec<Operation> = other.clusters()[0].history().filter(|one| was_seen(&one)).collect();
    assert!(expected.len() > 20);
    assert_eq!(tap.operations, expected);
    assert!(tap.journeys.iter().all(|journey| journey.sent <= journey.ended));
}

#[test]
fn the_evidence_of_a_stale_read_is_what_the_history_has() {
    let session = run_to("video-views", None);
    let marks = session.state().marks().to_vec();
    assert!(!marks.is_empty());
    for mark in marks {
        let told = of_run::look(&session, of_run::stretch_of(&mark, session.end()), Some(&mark.violation));
        let Broken::StaleRead { .. } = mark.violation.broken else { panic!("{mark:?}") };
        let history: Vec<Operation> = session.clusters()[usize::from(mark.cluster)].history().collect();
        let find = |at: usize| {
            let id = mark.violation.witnesses[at].operation;
            history.iter().find(|operation| operation.id == id).expect("it is in the history")
        };
        let (read, missed, returned) = (find(0), find(1), find(2));
        assert!(missed.completed.expect("it was acknowledged") < read.invoked);
        assert_eq!(read.result.value, returned.id.0, "the third is what it saw");
        assert_eq!((read.key, missed.key), (mark.violation.key, mark.violation.key));
        assert!(told.sentence.contains(" still read "), "{}", told.sentence);
        assert_eq!(told.diagram.bars.len(), 3);
        // Each of them went somewhere and came back.
        assert!(told.diagram.arrows.len() >= 6, "{:?}", told.diagram.arrows);
    }
}

#[test]
fn a_lost_write_shows_the_copy_that_never_came() {
    let session = run_to("primary-crash", None);
    let mut marks = session.state().marks().iter();
    let lost = |mark: &&std::rc::Rc<Mark>| matches!(mark.violation.broken, Broken::Failover { .. });
    let mark = marks.find(lost).expect("the scenario is about it");
    let told = of_run::look(&session, of_run::stretch_of(mark, session.end()), Some(&mark.violation));
    assert!(told.diagram.arrows.iter().any(|arrow| arrow.is_stopped && arrow.is_for == Use::Replication));
    assert_eq!(told.diagram.flags.len(), 1, "the promotion");
    assert!(told.sentence.contains("did not have it"), "{}", told.sentence);
}

/// Returns the diagram for the first narration line that was made from the given text key.
fn led_to(session: &Session, key: &str) -> Explanation {
    let mut lines = session.narration();
    let line = lines.find(|line| tells(&line.text, key)).unwrap_or_else(|| panic!("nothing tells {key}"));
    of_turn::look(session, line).unwrap_or_else(|| panic!("nothing led to {:?}", line.text))
}

#[test]
fn a_turning_point_shows_what_was_heard_and_what_was_not() {
    let session = run_to("primary-crash", None);
    let noticed = led_to(&session, "said.counts_as_dead");
    let unanswered = |told: &Explanation| {
        let asked = told.diagram.arrows.iter().filter(|arrow| arrow.words.contains("are you there?"));
        asked.filter(|arrow| arrow.is_stopped).count()
    };
    assert!(unanswered(&noticed) >= 3, "{:#?}", noticed.steps);
    assert!(noticed.diagram.arrows.iter().all(|arrow| arrow.is_for == Use::Other), "{:#?}", noticed.steps);
    assert!(
        noticed.diagram.flags.iter().any(|flag| flag.words == "this moment"),
        "{:?}",
        noticed.diagram.flags
    );
    let promoted = led_to(&session, "said.promoted");
    let steps: Vec<&str> = promoted.steps.iter().map(|(_, words)| words.as_str()).collect();
    assert!(steps.iter().any(|words| words.ends_with("become the primary")), "{steps:#?}");
    // It can be asked for by the page, by the line's number.
    let line = session.narration().find(|line| tells(&line.text, "said.promoted")).expect("it is told");
    let sight = Sight::Turn { cluster: line.cluster.expect("of a cluster"), line: line.number };
    let picture = questions::look(&session, &sight).expect("it can be seen");
    assert_eq!(picture.sentence, line.text.replace("mysql-1-2", "Shard 1, server 2"));
    assert!(questions::look(&session, &Sight::Turn { cluster: 0, line: 9_999 }).is_err());
}

#[test]
#[ignore = "cargo xtask test --long content"]
fn all_content_every_turning_point_that_offers_a_reason_has_one() {
    let mut seen = [0; 3];
    for name in ["who-is-alive", "semi-sync-degrades", "zone-partition", "retry-storm", "service-reliable"] {
        let session = run_to(name, None);
        for line in session.narration() {
            let kind = match line.evidence {
                None | Some(Evidence::Mark { .. } | Evidence::Views) => continue,
                Some(Evidence::Messages { .. }) => 0,
                Some(Evidence::Copies { .. }) => 1,
                Some(Evidence::Failures) => 2,
            };
            seen[kind] += 1;
            let told = of_turn::look(&session, line).expect("it offers one");
            let own = usize::from(told.diagram.flags.iter().any(|flag| flag.words == "this moment"));
            assert!(told.steps.len() > own, "{name}: {} {:?}", line.text, line.evidence);
        }
    }
    assert!(seen.iter().all(|count| *count > 0), "{seen:?}");
}

#[test]
fn a_lost_message_ends_between_its_receiver_and_the_lane_before() {
    let end_y = |from_lane, to_lane, is_stopped| {
        let lane = Lane { name: String::new(), note: String::new(), is_node: true };
        let arrow = Arrow {
            from_lane,
            to_lane,
            sent_ns: 0,
            ended_ns: 1_000,
            is_for: Use::Request,
            is_stopped,
            words: String::new(),
            label: None,
        };
        let diagram =
            Diagram { to_ns: 1_000, lanes: vec![lane; 3], arrows: vec![arrow], ..Diagram::default() };
        let drawn = svg::inline(&diagram, "");
        let after = drawn.split_once("st-arrow").unwrap().1.split_once("y2=\"").unwrap().1;
        after.split_once('"').unwrap().0.parse::<f64>().unwrap()
    };
    let lanes = [end_y(1, 0, false), end_y(0, 1, false), end_y(0, 2, false)];
    assert_eq!(end_y(0, 2, true), (lanes[1] + lanes[2]) / 2.0);
    assert_eq!(end_y(2, 0, true), (lanes[0] + lanes[1]) / 2.0);
}
