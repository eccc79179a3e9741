//! Checks that a run spread over several workers ("lanes") shows the page exactly what a single driver would.

use faultline_content::presets::{self, PRESETS};
use faultline_driver::driver::Driver;
use faultline_driver::lanes::{Leader, Outgoing};
use faultline_driver::protocol::{FromWorker, ToWorker};
use faultline_driver::question::{Question, Sight};
use faultline_report::{for_page, questions};
use faultline_scenario::fault::{FaultSpec, Selector};
use faultline_session::command::Command;
use faultline_session::frames::Frame;
use faultline_words::frame::{Evidence, Line, MarkFrame, SeriesPoint};
use proptest::prelude::*;
use std::collections::BTreeMap;

/// A test double of the page, with its main worker and that worker's lanes.
#[derive(Default)]
struct Page {
    driver: Driver,
    leader: Option<Leader>,
    lanes: [Driver; 4],
    frame: Option<Frame>,
    story: BTreeMap<u32, Line>,
    marks: Vec<MarkFrame>,
    series: [Vec<SeriesPoint>; 4],
    /// The worker's responses other than frames.
    heard: Vec<FromWorker>,
    has_to_draw: bool,
    /// For each frame, the run's current time and its target time.
    moments: Vec<(u64, Option<u64>)>,
}

/// Handles a message as the page's worker would, and returns the responses.
fn answer(driver: &mut Driver, message: ToWorker) -> Vec<FromWorker> {
    match &message {
        ToWorker::Follow(order) => vec![driver.follow(order)],
        ToWorker::File { .. } => for_page::answer(driver, &message).into_iter().collect(),
        ToWorker::Ask(question) => {
            let Ok(Question::Look(sight)) = postcard::from_bytes(question) else {
                panic!("only looks are asked for")
            };
            let seen = questions::look(driver.session().expect("a run is open"), &sight);
            vec![FromWorker::Remark(seen.expect("there is something to see").svg)]
        }
        _ => driver.handle(message, &mut || 0.0),
    }
}

impl Page {
    /// Sends a message, and waits until it is fully processed and drawn.
    fn say(&mut self, message: ToWorker) {
        self.driver.explain_frames();
        let left = match &mut self.leader {
            Some(leader) => leader.hear_page(&mut self.driver, message, &mut || 0.0),
            None => Some(message),
        };
        let mut answers = left.map_or_else(Vec::new, |message| answer(&mut self.driver, message));
        loop {
            for said in self.pass_on(answers) {
                self.hear(said);
            }
            answers = if std::mem::take(&mut self.has_to_draw) {
                answer(&mut self.driver, ToWorker::Drawn)
            } else if self.driver.wants_slice() {
                self.driver.slice(&mut || 0.0)
            } else {
                return;
            };
        }
    }

    fn pass_on(&mut self, answers: Vec<FromWorker>) -> Vec<FromWorker> {
        let Some(leader) = &mut self.leader else { return answers };
        leader.hear_driver(&mut self.driver, answers, &mut || 0.0);
        let (mut posts, mut for_page) = (leader.take_posts(), Vec::new());
        while !posts.is_empty() {
            match posts.remove(0) {
                Outgoing::Page(said) => for_page.push(said),
                Outgoing::Lane(lane, message) => {
                    for said in answer(&mut self.lanes[lane], message) {
                        assert!(
                            leader.hear_lane(&mut self.driver, lane, said, &mut || 0.0),
                            "lane {lane} failed"
                        );
                    }
                }
            }
            posts.extend(leader.take_posts());
        }
        for_page
    }

    fn hear(&mut self, said: FromWorker) {
        let FromWorker::Frame(mut frame) = said else { return self.heard.push(said) };
        self.moments.push((frame.time_ns, frame.leads_to_ns));
        if frame.reset {
            self.story.clear();
            self.marks.clear();
        }
        self.story.extend(frame.narration.drain(..).map(|line| (line.number, line)));
        self.marks.append(&mut frame.marks);
        self.marks.sort_by_key(|mark| (mark.at_ns, mark.cluster));
        for (series, cluster) in self.series.iter_mut().zip(&mut frame.clusters) {
            series.truncate(frame.series_from as usize);
            series.append(&mut cluster.series);
            // These are sent when they change, which is in different frames.
            (cluster.labels, cluster.arcs, cluster.moving_arcs) = Default::default();
        }
        self.frame = Some(Frame { reset: false, series_from: 0, ..*frame });
        self.has_to_draw = true;
    }

    fn lanes(&self) -> Option<usize> {
        self.leader.as_ref()?.lanes()
    }

    /// Returns the page's state as text, so that NaN values compare equal.
    fn shown(&self) -> String {
        // Lines of different designs in one nanosecond have no order.
        let mut story: Vec<Line> =
            self.story.values().map(|line| Line { number: 0, ..line.clone() }).collect();
        for moment in
            story.chunk_by_mut(|one, next| one.at_ns == next.at_ns && one.cluster.and(next.cluster).is_some())
        {
            moment.sort_by_key(|line| line.cluster);
        }
        format!("{:#?}", (&self.frame, story, &self.marks, &self.series, &self.heard))
    }
}

/// Two pages for comparison: one with a single driver, and one with lanes.
#[derive(Default)]
struct Both {
    alone: Page,
    spread: Page,
}

impl Both {
    fn open(name: &str, cores: usize) -> Both {
        Both::open_with(name, cores, |rate_per_s| rate_per_s.min(60.0))
    }

    fn open_with(name: &str, cores: usize, rate_per_s: impl Fn(f64) -> f64) -> Both {
        let mut scenario = presets::find(name).expect(name).scenario().expect("it is valid");
        scenario.workload.rate_per_s = rate_per_s(scenario.workload.rate_per_s);
        let scenario = serde_json::to_string(&scenario).expect("it is JSON");
        let mut both = Both::default();
        both.spread.leader = Some(Leader::new(cores));
        both.say(ToWorker::Open { scenario, seed: None, commands: Vec::new(), play: false });
        both
    }

    fn say(&mut self, message: ToWorker) {
        for page in [&mut self.alone, &mut self.spread] {
            page.heard.clear();
            page.moments.clear();
            page.say(message.clone());
        }
        let (alone, spread) = (self.alone.shown(), self.spread.shown());
        if let Some(at) = alone.lines().zip(spread.lines()).position(|(left, right)| left != right) {
            let around = |text: &str| {
                text.lines().skip(at.saturating_sub(4)).take(9).map(str::trim).collect::<String>()
            };
            panic!("after {message:?}\nalone: {}\nlanes: {}", around(&alone), around(&spread));
        }
    }
}

fn seek(ms: u64) -> ToWorker {
    ToWorker::Seek { time_ns: ms * 1_000_000 }
}

fn crash(node: &str, for_ms: Option<f64>) -> ToWorker {
    ToWorker::Act(Command::Begin {
        fault: FaultSpec::Crash { nodes: Selector::node(node), disk_lost: false },
        for_ms,
    })
}

fn doing() -> impl Strategy<Value = ToWorker> {
    prop_oneof![
        6 => (0..3_000_u64).prop_map(seek),
        2 => Just(crash("ring-2", Some(400.0))),
        1 => Just(crash("query-proxy-1", None)),
        1 => (0..3_u32).prop_map(|fault| ToWorker::Act(Command::Lift { fault })),
        2 => (0..3_u32).prop_map(|id| ToWorker::SwitchBranch { id }),
        3 => Just(ToWorker::StepEvent),
        1 => (0..2_u8).prop_map(|cluster| ToWorker::Bill { cluster: Some(cluster) }),
        1 => (0..2_u8).prop_map(|cluster| ToWorker::Inspect { cluster, node: 3 }),
        2 => Just(ToWorker::FollowKey("zebras".to_string())),
        1 => Just(ToWorker::Share),
        1 => Just(ToWorker::Restart { seed: Some(7) }),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 16, failure_persistence: None, max_shrink_iters: 0, rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn lanes_show_the_same_whatever_is_done(
        doings in prop::collection::vec(doing(), 20),
        cores in 1..4_usize,
    ) {
        let mut both = Both::open("video-views", cores);
        prop_assert_eq!(both.spread.lanes(), Some(cores.min(2)));
        doings.into_iter().for_each(|message| both.say(message));
    }
}

#[test]
#[ignore = "cargo xtask test --long content"]
fn all_content_lanes_tell_bundled_scenarios_of_several_designs_as_one_driver_does() {
    let several = PRESETS.iter().filter(|preset| {
        preset.scenario().is_ok_and(|scenario| scenario.clusters.len() > 1 && !scenario.faults.is_empty())
    });
    for preset in several.step_by(2) {
        println!("{}", preset.name);
        let mut both = Both::open(preset.name, 2);
        both.say(ToWorker::RunToEnd);
    }
}

#[test]
fn a_long_way_back_is_shown_as_it_is_gone_and_a_short_one_is_not() {
    let mut both = Both::open_with("video-views", 2, |_| 3_000.0);
    both.say(seek(9_000));
    both.say(seek(8_900));
    assert!(
        both.spread.moments.iter().all(|(time_ns, _)| *time_ns == 8_900_000_000),
        "{:?}",
        both.spread.moments
    );
    // A future that is left keeps only its first and its last checkpoint.
    both.say(seek(8_000));
    both.say(crash("ring-2", None));
    both.say(ToWorker::SwitchBranch { id: 0 });
    let (first, last) = (both.spread.moments[0], both.spread.moments.last());
    assert!(first.0 < 8_000_000_000 && first.1 == Some(8_000_000_000), "{first:?}");
    assert_eq!(last, Some(&(8_000_000_000, None)));
}

#[test]
fn a_run_that_rests_has_no_lanes_and_no_frames_and_the_next_one_has_both() {
    let mut both = Both::open("video-views", 2);
    both.say(crash("ring-2", None));
    both.say(seek(900));
    (both.alone.frame, both.spread.frame) = (None, None);
    for message in [ToWorker::Rest, ToWorker::StepEvent, seek(100), ToWorker::Play, ToWorker::Share] {
        both.say(message);
        assert_eq!((both.spread.lanes(), both.spread.frame.is_some()), (None, false));
    }
    let [FromWorker::Link(link)] = &both.spread.heard.clone()[..] else { panic!("it was not shared") };
    // The workers end, and all that they knew with them.
    both.spread.lanes = Default::default();
    both.say(ToWorker::OpenLink { link: link.clone(), play: false });
    both.say(seek(900));
    assert_eq!(both.spread.lanes(), Some(2));
    assert!(both.spread.frame.is_some_and(|frame| frame.time_ns == 900_000_000 && frame.faults.len() == 1));
}

#[test]
fn evidence_and_files_come_from_lanes_and_the_driver_goes_on_without_them() {
    let mut both = Both::open("video-views", 2);
    for message in [seek(500), crash("ring-2", None), crash("query-proxy-1", None), seek(25_000)] {
        both.say(message);
    }
    assert_eq!(both.spread.driver.session().expect("it is open").events(), 0, "the driver simulates");
    assert!(both.alone.frame.as_ref().is_some_and(|frame| frame.faults.len() >= 2), "a crash was refused");
    let is_turn = |line: &&Line| {
        line.cluster == Some(1) && !matches!(line.evidence, None | Some(Evidence::Mark { .. }))
    };
    let line = both.alone.story.values().rfind(is_turn).expect("the ring noticed the crash").number;
    both.say(ToWorker::Ask(Question::Look(Sight::Turn { cluster: 1, line }).to_bytes()));
    both.say(ToWorker::File { name: "report.json".into() });
    assert!(matches!(both.spread.heard[..], [FromWorker::File { .. }]), "no file came");
    assert_eq!(both.spread.lanes(), Some(1));
    both.spread.leader.take().expect("it leads").give_up(&mut both.spread.driver);
    both.say(seek(26_000));
}
