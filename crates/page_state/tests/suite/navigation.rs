//! Addresses, and what the page shows at them.

use faultline_page_state::location::{Location, Section};
use faultline_page_state::route::{Route, Task};

fn at(address: &str) -> Location {
    let mut location = Location::default();
    location.go(Route::parse(address));
    location
}

#[test]
fn each_released_address_leads_to_its_content() {
    let own = String::from;
    for (address, route, section) in [
        ("", Route::Start, Section::Scenarios),
        ("#/s/primary-crash", Route::Scenario(own("primary-crash")), Section::Scenarios),
        ("#/challenges", Route::Challenges, Section::Practise),
        ("#/challenge/old-prices", Route::Task(Task::Challenge, own("old-prices")), Section::Practise),
        ("#/campaign/", Route::Campaign, Section::Practise),
        ("#/campaign/the-split", Route::Task(Task::Level, own("the-split")), Section::Practise),
        ("#/on-call/the-shop/7", Route::OnCall(own("the-shop/7")), Section::Practise),
        ("#/plan/exam", Route::Study(own("plan/exam")), Section::Learn),
        ("#/lab/raft", Route::Study(own("lab/raft")), Section::Practise),
        ("#/learn/quorums).", Route::Learn(own("quorums")), Section::Learn),
        ("#/learning", Route::Gallery, Section::Scenarios),
        ("#/build", Route::Build, Section::Build),
    ] {
        assert_eq!((at(address).shown(), at(address).section()), (&route, section), "{address}");
    }
}

#[test]
fn a_board_belongs_to_one_visit() {
    let mut location = at("#/interview/chat");
    assert!(!location.is_playground());
    assert!(location.open_board() && location.is_playground() && !location.open_board());
    location.go(Route::parse("#/campaign/the-split"));
    assert_eq!(location.task(), None, "the level has not loaded");
    assert!(location.open_board());
    assert_eq!(location.task(), Some((Task::Level, "the-split")));
    location.go(Route::parse("#/learn"));
    assert!(!location.open_board() && !location.is_playground(), "a late answer opens nothing");
}

#[test]
fn a_run_that_cannot_be_opened_leads_to_its_list() {
    for (address, list) in
        [("#/campaign/x", Route::Campaign), ("#/challenge/x", Route::Challenges), ("#/s/x", Route::Gallery)]
    {
        let mut location = at(address);
        location.go_to_list();
        assert!(*location.shown() == list && !location.is_playground(), "{address}");
    }
}
