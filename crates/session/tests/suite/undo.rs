//! Tests that a single history undoes both edits and faults, and continues after the page has reopened its
//! run.

use faultline_driver::driver::Driver;
use faultline_driver::protocol::{FromWorker, Resumption, Steps, ToWorker};
use faultline_scenario::fault::{FaultSpec, Selector};
use faultline_session::command::Command;
use serde_json::json;

#[derive(Default)]
struct Page {
    driver: Driver,
    steps: Option<Steps>,
}

fn shop(services: u32) -> String {
    let parts =
        json!({"people": {"users": {}}, "app": {"service": {"nodes": services}}, "db": {"database": {}}});
    let design = json!({"parts": parts, "wires": [["people", "app"], ["app", "db"]]});
    json!({"version": 1, "name": "shop", "title": "Shop", "duration_ms": 2_000, "workload": {"rate_per_s": 50}, "clusters": [{"design": design}]}).to_string()
}

impl Page {
    fn open(scenario: String, earlier: Option<Steps>, how: Resumption) -> Page {
        let mut page = Page::default();
        page.say(ToWorker::Open { scenario, seed: None, commands: Vec::new(), play: false });
        page.say(ToWorker::Resume { earlier, how });
        page
    }

    fn say(&mut self, message: ToWorker) {
        for answer in self.driver.handle(message, &mut || 0.0) {
            match answer {
                FromWorker::Steps(steps) => self.steps = Some(steps),
                FromWorker::Refused(why) => panic!("{why}"),
                _ => {}
            }
        }
        self.driver.slice(&mut || 0.0);
    }

    /// Returns the number of service nodes, the number of commands, and the simulated time in milliseconds.
    fn state(&self) -> (usize, usize, u64) {
        let session = self.driver.session().unwrap();
        let names = &session.clusters()[0].blueprint().directory.names;
        (
            names.iter().filter(|name| name.starts_with("app-")).count(),
            session.commands().len(),
            session.now().0 / 1_000_000,
        )
    }

    /// Returns a page on which a second service node was added and then killed.
    fn edited_and_broken() -> Page {
        let mut page = Page::open(shop(1), None, Resumption::Board);
        page.say(ToWorker::Seek { time_ns: 500_000_000 });
        page.say(ToWorker::Redraw { scenario: shop(2) });
        let fault = FaultSpec::Kill { nodes: Selector::node("app-service-2") };
        page.say(ToWorker::Act(Command::Begin { fault, for_ms: None }));
        page
    }
}

#[test]
fn edits_and_faults_are_taken_back_in_turn_at_the_same_moment() {
    let mut page = Page::edited_and_broken();
    let hash = page.driver.session().unwrap().trace_hash();
    for (message, state) in [
        (ToWorker::Undo, (2, 0, 500)),
        (ToWorker::Undo, (1, 0, 500)),
        (ToWorker::Undo, (1, 0, 500)),
        (ToWorker::Redo, (2, 0, 500)),
        (ToWorker::Redo, (2, 1, 500)),
    ] {
        page.say(message);
        assert_eq!(page.state(), state);
    }
    assert_eq!(page.driver.session().unwrap().trace_hash(), hash);
}

#[test]
fn a_node_that_was_removed_and_a_fault_that_a_restart_dropped_come_back() {
    let mut page = Page::edited_and_broken();
    for (change, state) in
        [(ToWorker::Redraw { scenario: shop(1) }, (1, 1)), (ToWorker::Restart { seed: None }, (2, 0))]
    {
        page.say(change);
        assert_eq!((page.state().0, page.state().1), state);
        page.say(ToWorker::Undo);
        assert_eq!((page.state().0, page.state().1), (2, 1));
    }
}

#[test]
fn a_board_that_is_opened_again_has_its_faults_and_its_history() {
    let mut page = Page::open(shop(2), Page::edited_and_broken().steps, Resumption::Board);
    assert_eq!(page.state(), (2, 1, 0));
    page.say(ToWorker::Undo);
    page.say(ToWorker::Undo);
    assert_eq!(page.state(), (1, 0, 0));
}

#[test]
fn a_page_that_is_closed_between_two_answers_keeps_its_faults_and_its_history() {
    for change in [ToWorker::Redraw { scenario: shop(4) }, ToWorker::Undo] {
        let mut page = Page::edited_and_broken();
        page.say(ToWorker::Redraw { scenario: shop(3) });
        let (mut board, mut steps) = (shop(3), page.steps.clone());
        for answer in page.driver.handle(change, &mut || 0.0) {
            match answer {
                FromWorker::Scenario { kept, .. } => board = kept.scenario,
                FromWorker::Steps(sent) => steps = Some(sent),
                _ => continue,
            }
            let opened = Page::open(board.clone(), steps.clone(), Resumption::Board);
            assert_eq!(opened.state().1, 1, "the fault is still there");
            assert!(opened.steps.unwrap().history.can_undo());
        }
        assert_ne!(board, shop(3));
    }
}

#[test]
fn another_run_takes_a_history_only_as_its_next_step() {
    let earlier = Page::edited_and_broken().steps;
    for how in [Resumption::IfSame, Resumption::Board] {
        assert!(!Page::open(shop(3), earlier.clone(), how).steps.unwrap().history.can_undo());
    }
    let mut page = Page::open(shop(3), earlier, Resumption::Next);
    page.say(ToWorker::Undo);
    assert_eq!(page.state(), (2, 1, 0));
    let damaged = Steps { now: "1.nonsense".to_string(), ..Steps::default() };
    assert!(!Page::open(shop(1), Some(damaged), Resumption::Next).steps.unwrap().history.can_undo());
}
