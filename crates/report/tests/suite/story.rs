//! Checks that the narration reports each turning point once, and nothing that did not happen.

use faultline_content::presets;
use faultline_driver::{driver::Driver, protocol::FromWorker, protocol::ToWorker};
use faultline_engine::SimTime;
use faultline_session::Session;
use faultline_session::frames::ending_of;
use faultline_session::frames::explanations;
use faultline_test_runs::story::{tells, tells_with};
use faultline_words::copy_figures::CopyFigures;
use faultline_words::ending::ending;
use faultline_words::frame::{Figures, Line, NARRATION_MAX, Severity};
use faultline_words::story::{PendingLine, Story, Topic, read};

fn ran(name: &str) -> Session {
    let scenario = presets::find(name).expect("a bundled scenario").scenario().expect("it is valid");
    let mut session = Session::open(scenario, None, Vec::new(), None).expect("it opens");
    session.run_until(session.end());
    session
}

fn lines(session: &Session) -> Vec<&Line> {
    session.narration().collect()
}

/// Returns the index of the first narration line that was made from the given text key.
fn at(lines: &[&Line], key: &str) -> usize {
    let found = lines.iter().position(|line| tells(&line.text, key));
    found.unwrap_or_else(|| panic!("nothing tells {key}: {lines:#?}"))
}

#[test]
fn a_crash_is_told_by_what_broke_who_noticed_who_took_over_and_what_was_lost() {
    let session = ran("primary-crash");
    let lines = lines(&session);
    let fault = "mysql-1-1 and ring-1 crashed";
    let turns: [&dyn Fn(&str) -> bool; 7] = [
        &|text| text.contains(&format!("**{fault}**")),
        &|text| tells(text, "said.failing") && !tells_with(text, "said.failing", &[("errors", "1")]),
        &|text| tells(text, "said.counts_as_dead"),
        &|text| tells_with(text, "said.promoted", &[("node", "mysql-1-2")]),
        &|text| tells(text, "said.promotion_lost"),
        &|text| tells(text, "said.succeeding"),
        &|text| tells_with(text, "said.lifted", &[("fault", fault)]),
    ];
    let places = turns.map(|is_turn| lines.iter().position(|line| is_turn(&line.text)));
    let places =
        places.map(|place| place.unwrap_or_else(|| panic!("a turn is missing: {places:?} {lines:#?}")));
    assert!(places.is_sorted(), "{places:?}");
    assert!(lines.len() < 40, "{} lines", lines.len());
    let lost = session.clusters()[0].lost_acknowledged_writes();
    let text = &lines[places[4]].text;
    assert!(
        lost > 1 && tells_with(text, "said.promotion_lost", &[("lost", lost.to_string().as_str())]),
        "{text}"
    );
}

#[test]
fn a_lease_is_told_to_run_out_when_it_does_and_before_somebody_takes_over() {
    let session = ran("github-2018");
    let lines = lines(&session);
    let ran_out = lines[at(&lines, "said.lease_ran_out")];
    let of_cluster: Vec<&Line> =
        lines.iter().filter(|line| line.cluster == ran_out.cluster).copied().collect();
    let takes_over = of_cluster[at(&of_cluster, "said.promoted")];
    assert!(ran_out.at_ns < takes_over.at_ns, "{} and {}", ran_out.text, takes_over.text);
}

#[test]
fn what_happens_again_is_one_line_that_counts_all_of_it() {
    let session = ran("with-a-cache");
    let of_cache = |line: &&&Line| tells(&line.text, "said.stale_reads");
    let lines = lines(&session);
    let stale: Vec<&&Line> = lines.iter().filter(of_cache).collect();
    // Before the one fault of this run, and after it.
    assert_eq!(stale.len(), 2, "{lines:#?}");
    let counted = |line: &&&Line| -> u64 {
        let number = line.text.split("**").nth(1).expect("a number stands out").replace(',', "");
        number.parse().expect("it is whole")
    };
    let all: u64 = session.clusters().iter().map(|run| run.recorder().counts.stale_reads).sum();
    assert_eq!(stale.iter().map(counted).sum::<u64>(), all);
    // Nobody had promised that a cache is up to date.
    assert!(stale.iter().all(|line| line.severity == Severity::Warning && line.evidence.is_some()));
    assert!(session.state().marks().iter().all(|mark| !mark.is_promised));
}

#[test]
fn a_story_is_the_same_however_often_it_is_listened_to() {
    let mut often =
        Session::open(ran("zone-partition").scenario().clone(), None, Vec::new(), None).expect("it opens");
    for step in 1..=900 {
        often.run_until(SimTime(often.end().0 * step / 900));
    }
    let once = ran("zone-partition");
    assert_eq!(lines(&often), lines(&once));
}

/// A page that receives only incremental updates ends up with the complete narration.
#[test]
fn frames_bring_each_line_as_it_is_now() {
    let mut driver = Driver::new();
    let scenario = serde_json::to_string(ran("primary-crash").scenario()).expect("JSON");
    let mut time = 0.0;
    let mut clock = || {
        time += 0.4;
        time
    };
    let mut heard: Vec<Line> = Vec::new();
    let mut said =
        driver.handle(ToWorker::Open { scenario, seed: None, commands: Vec::new(), play: false }, &mut clock);
    said.extend(driver.handle(ToWorker::Speed(20.0), &mut clock));
    said.extend(driver.handle(ToWorker::Play, &mut clock));
    loop {
        let mut is_over = false;
        for said in said.drain(..) {
            let FromWorker::Frame(frame) = said else { continue };
            is_over = frame.finished;
            for line in frame.narration {
                match heard.iter_mut().find(|known| known.number == line.number) {
                    Some(known) => *known = line,
                    None => heard.push(line),
                }
            }
        }
        if is_over {
            break;
        }
        said = driver.handle(ToWorker::Drawn, &mut clock);
        said.extend(driver.slice(&mut clock));
    }
    let all: Vec<Line> = driver.session().expect("a run").narration().cloned().collect();
    assert_eq!(heard, all);
}

fn tell(story: &mut Story, at: u64, cluster: u8, topic: Option<Topic>, text: &str) {
    let (at, severity) = (SimTime(at), Severity::Plain);
    story.tell(PendingLine {
        at,
        cluster: Some(cluster),
        topic,
        severity,
        text: text.to_string(),
        evidence: None,
    });
}

#[test]
fn lines_are_changed_until_something_else_breaks_and_equal_ones_are_counted() {
    let mut story = Story::default();
    tell(&mut story, 1, 0, Some(Topic::Dead), "one is dead");
    tell(&mut story, 2, 0, None, "it rains.");
    tell(&mut story, 3, 0, Some(Topic::Dead), "two are dead");
    tell(&mut story, 4, 0, None, "it rains.");
    tell(&mut story, 5, 0, None, "it rains.");
    story.begin_episode();
    tell(&mut story, 6, 0, Some(Topic::Dead), "three are dead");
    let told: Vec<(u64, &str)> = story.lines().map(|line| (line.at_ns, line.text.as_str())).collect();
    assert_eq!(told, [(1, "two are dead"), (2, "it rains. (3 times)"), (6, "three are dead")]);
    let new: Vec<u32> = story.since(3).map(|line| line.number).collect();
    assert_eq!(new, [1, 2], "changed since the third time something was told");
}

#[test]
fn a_long_story_keeps_its_beginning_and_its_end() {
    let mut story = Story::default();
    for number in 0..NARRATION_MAX as u64 + 50 {
        let severity = if number < 3 { Severity::Warning } else { Severity::Plain };
        let text = format!("number {number}");
        story.tell(PendingLine {
            at: SimTime(number),
            cluster: None,
            topic: None,
            severity,
            text,
            evidence: None,
        });
    }
    let told: Vec<&str> = story.lines().map(|line| line.text.as_str()).collect();
    assert_eq!(told.len(), NARRATION_MAX);
    assert_eq!(told[..4], ["number 0", "number 1", "number 2", "number 53"]);
    assert_eq!(told.last(), Some(&&*format!("number {}", NARRATION_MAX + 49)));
}

#[test]
fn what_clusters_have_in_common_is_read_once() {
    let mut story = Story::default();
    for (at, cluster, text) in [(0, 0, "same"), (1, 1, "same"), (2, 0, "other"), (600_000_000, 2, "same")] {
        tell(&mut story, at, cluster, None, text);
    }
    let read = read(story.lines());
    let read: Vec<(&str, &[u8])> = read.iter().map(|one| (one.line.text.as_str(), &*one.clusters)).collect();
    assert_eq!(
        read,
        [("same", &[0, 1][..]), ("other", &[0]), ("same", &[2])],
        "half a second later is another time"
    );
}

#[test]
fn a_run_ends_with_what_it_lost_and_one_thing_to_try() {
    let ended = ending_of(&ran("primary-crash"));
    let [sql, ring] = &ended.designs[..] else { panic!("{ended:?}") };
    assert!(sql.sentence.contains("lost 197") && !sql.is_good, "{sql:?}");
    assert_eq!(ring.cells[1], "0");
    assert!(ring.sentence.contains("of all requests failed"), "{ring:?}");
    assert!(ended.next.contains("(synchronous replication)"), "{}", ended.next);

    let all_well = Figures { invoked: 10_000, ok: 10_000, ..Figures::default() };
    let worse = Figures { ok: 9_000, failed: 1_000, lost_acknowledged_writes: 7, ..all_well.clone() };
    let ended = ending([("Mine", "design", &worse), ("Yours", "design", &all_well)].into_iter());
    assert!(ended.next.contains("**Yours**: it lost nothing"), "{}", ended.next);
    let said = &ended.designs[0].sentence;
    assert!(said.contains("lost 7") && said.contains("10 %"), "what else went wrong is said too: {said}");

    let twice = Figures {
        lost_acknowledged_writes: 0,
        copies: Some(CopyFigures {
            repeated: 3,
            effects_twice: 5,
            missing: 77,
            diverged_rows: 9,
            ..Default::default()
        }),
        ..worse.clone()
    };
    let said = &ending([("A", "design", &twice)].into_iter()).designs[0].sentence;
    assert!(said.ends_with("failed or got no answer."), "{said}");
    assert!(said.contains("on 3 writes") && said.contains("lack 77") && !said.contains("9 rows"), "{said}");

    let of_copies = |copies: CopyFigures, has_backlog: bool| {
        let figures = Figures { copies: Some(copies), has_backlog, ..all_well.clone() };
        let came = ending([("A", "design", &figures)].into_iter()).designs.remove(0);
        assert!(!came.is_good, "{came:?}");
        came.sentence
    };
    assert!(
        of_copies(CopyFigures { diverged_rows: 1, ..Default::default() }, false)
            .contains("1 row has a different value")
    );
    assert!(
        of_copies(CopyFigures { waiting: 330, ..Default::default() }, true)
            .contains("**330** writes are still waiting")
    );

    let unasked = ending([("A", "design", &Figures::default())].into_iter());
    assert_eq!(unasked.designs[0].sentence, "No request was made.");

    let failure_advice = Some("Add one.".to_string());
    let failed = Figures { ok: 9_000, failed: 1_000, failure_advice, ..all_well.clone() };
    assert_eq!(ending([("A", "design", &failed)].into_iter()).next, "Add one.");

    let one_of_many = Figures { ok: 9_999, unknown: 1, ..all_well.clone() };
    let ended = ending([("A", "design", &all_well), ("B", "design", &one_of_many)].into_iter());
    let answered = ended.designs.iter().map(|came| came.cells[0].as_str()).collect::<Vec<_>>();
    assert_eq!(answered, ["100 %", "99.99 %"], "all of them only where it is so");
    let sentences = ended.designs.iter().map(|came| came.sentence.as_str()).collect::<Vec<_>>();
    assert!(sentences[0].contains("answered every request"), "{sentences:?}");
    assert!(sentences[1].contains("all but **1** request"), "{sentences:?}");
    assert!(ended.designs.iter().all(|came| came.is_good));
}

#[test]
fn a_new_primary_that_has_no_copy_left_to_wait_for_is_told() {
    for (replicas, is_told) in [(1, true), (2, false)] {
        let session = faultline_test_runs::run(faultline_test_runs::scenario(&serde_json::json!({
            "version": 1, "name": "alone", "title": "Alone", "duration_ms": 7_000, "workload": {"rate_per_s": 100, "reads": 0},
            "clusters": [{"sharded_sql": {"replicas": replicas, "replication": {"semi_synchronous": {}}}}],
            "faults": [{"at_ms": 1_000, "do": {"crash": {"nodes": {"nodes": ["mysql-1-1"]}}}}]
        })));
        assert_eq!(
            session.narration().any(|line| tells(&line.text, "said.waits_alone")),
            is_told,
            "with {replicas} copies"
        );
    }
}

#[test]
fn a_backlog_is_told_at_the_end_and_on_a_terminal() {
    let scenario =
        faultline_scenario::parse(include_str!("../../../../tests/inputs/backlog.json")).expect("it runs");
    let mut session = Session::open(scenario, None, Vec::new(), None).expect("it opens");
    session.run_until(session.end());
    let (report, ending) = (
        faultline_report::run_report::RunReport::of(&session, None, None),
        faultline_session::frames::ending_of(&session),
    );
    assert!(
        !ending.designs[0].is_good && ending.next.starts_with("At **Workers**: Run a second worker,"),
        "{ending:?}"
    );
    let brief = faultline_report::brief::explained(&session, &report, false);
    let waiting = report.clusters[0].writes_waiting.expect("there is a log");
    let said = [
        &format!("{waiting} acknowledged writes still wait"),
        "Does it answer?",
        "Is it right?",
        "Is it fast?",
        "What does it cost?",
        "Workers crashed",
    ];
    let places: Vec<Option<usize>> = said.iter().map(|words| brief.find(*words)).collect();
    assert!(places[0].is_some() && places.is_sorted() && brief.lines().count() <= 24, "one screen: {brief}");
}

#[test]
fn an_ending_does_not_say_that_nothing_was_lost_where_nothing_was_checked() {
    let ended = |wires: &str| {
        let scenario = faultline_test_runs::scenario(&faultline_test_runs::sketches::drawn(wires));
        ending_of(&faultline_test_runs::run(scenario)).designs.remove(0)
    };
    let no_store = ended("people>app app>mail");
    assert!(
        no_store.sentence.contains("No row was checked") && !no_store.sentence.contains("lost nothing"),
        "{no_store:?}"
    );
    assert_eq!(no_store.cells[1..3], ["–", "–"]);
    for wires in ["people>app app>db db>db2", "people>app people>app2 app>db app2>db2 db>db2"] {
        let stored = ended(wires);
        assert!(
            stored.sentence.contains("lost nothing") && !stored.sentence.contains("checked"),
            "{stored:?}"
        );
    }
}

#[test]
fn the_explanations_have_the_lost_writes_of_the_header_at_every_moment() {
    for name in ["double-booking", "clock-skew", "two-primaries", "zone-partition"] {
        let scenario = presets::find(name).unwrap().scenario().unwrap();
        let mut session = Session::open(scenario, None, Vec::new(), None).unwrap();
        let mut checked = 0;
        for ms in (1_030..15_000).step_by(770) {
            session.run_until(SimTime::from_ms(ms));
            let lost = Vec::from_iter(session.clusters().iter().map(|run| run.lost_acknowledged_writes()));
            for (design, total) in (0..).zip(&lost).filter(|(_, total)| **total > 0) {
                let is_loss = |line: &Line| line.cluster == Some(design) && line.lost_writes.is_some();
                let effects = explanations(&session, design.into()).into_iter().flat_map(|own| own.effects);
                let explained = effects.filter(|own| own.effect == "lost_writes").filter_map(|own| own.count);
                assert_eq!(explained.sum::<u64>(), *total, "{name}, {ms} ms");
                let counted: u64 =
                    session.narration().filter(|line| is_loss(line)).flat_map(|line| line.lost_writes).sum();
                assert!(
                    counted <= *total && counted + 5 >= total * 9 / 10,
                    "{name}, {ms} ms: {counted} of {total}"
                );
                checked += 1;
            }
        }
        assert!(checked > 3, "{name}");
    }
}
