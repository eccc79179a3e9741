//! The entries of the browser's storage: their keys, and how two versions of each are merged.
//!
//! A constant that ends in `-` or `:` is a prefix, which a name follows. `static/kept.html` describes each key to users.

use crate::merge::{FINAL, Rule, rows};
use serde_json::Value;

pub const LESSON: &str = "faultline-lesson-";
pub const LAST_LESSON: &str = "faultline-last-lesson";
pub const PLAN: &str = "faultline-plan-";
/// The link or name of the plan that the student follows.
pub const FOLLOWING: &str = "faultline-following";
/// The plan that a teacher is writing.
pub const DRAFT_PLAN: &str = "faultline-draft-plan";
/// The names of the homework that this browser's user has written.
pub const OWN_PLANS: &str = "faultline-own-plans";
pub const EXERCISES: &str = "faultline-exercises";
/// The random number under which this browser counts its exercises. It stays out of progress files.
pub const TALLY: &str = "faultline-tally";
pub const WALKTHROUGH: &str = "faultline-walkthrough-";
pub const LAB: &str = "faultline-lab-";
/// A program that was edited in a lesson's figure.
pub const FIGURE_PROGRAM: &str = "faultline-lab-figure:";
pub const STUDENT: &str = "faultline-student";
pub const STUDENT_ID: &str = "faultline-student-id";
/// A challenge that was won.
pub const CHALLENGE: &str = "faultline-challenge-";
/// The most stars with which a level of the campaign was won.
pub const LEVEL: &str = "faultline-level-";
pub const INTERVIEW: &str = "faultline-interview-";
/// The time spent in the current phase of an interview.
pub const CLOCK: &str = "faultline-clock-";
/// What the player has done in an incident. Its name and seed follow.
pub const INCIDENT: &str = "faultline-incident-";
/// An incident that was diagnosed without a mistake.
pub const SOLVED_INCIDENT: &str = "faultline-solved-";
/// The scenario with which an outage was prevented.
pub const OUTAGE: &str = "faultline-outage-";
/// The design on the board.
pub const BOARD: &str = "faultline-board";
pub const CHALLENGE_BOARD: &str = "faultline-board-challenge-";
pub const LEVEL_BOARD: &str = "faultline-board-level-";
/// The scenario with which a level was last won. The next level begins with its design.
pub const LEVEL_WIN: &str = "faultline-board-won-";
/// One of *My designs*. The time of saving follows, in ms.
pub const DESIGN: &str = "faultline-board-design-";
/// Text that was typed and not yet submitted, by field.
pub const TYPED: &str = "faultline-typed";
/// An [`OtherVersion`](crate::OtherVersion).
pub const OTHER_VERSION: &str = "faultline-other-";
/// A teacher's points for written answers. They stay out of progress files, because a student's file must not set them.
pub const MARKS: &str = "faultline-marks";

/// A kind of entry that belongs in a progress file.
pub(crate) struct Kind {
    pub key: &'static str,
    /// Whether the entry is JSON, and not plain text.
    pub is_json: bool,
    pub rule: Rule,
    /// Whether an entry holds work. Some are written as soon as a page is opened.
    pub has_work: fn(&Value) -> bool,
}

const fn json(key: &'static str, rule: Rule, has_work: fn(&Value) -> bool) -> Kind {
    Kind { key, is_json: true, rule, has_work }
}

const fn plain(key: &'static str, rule: Rule, has_work: fn(&Value) -> bool) -> Kind {
    Kind { key, is_json: false, rule, has_work }
}

/// The first kind whose prefix matches applies, so longer prefixes come first.
static KINDS: [Kind; 20] = [
    json(LESSON, LESSON_RULE, has_rows),
    json(PLAN, Rule::Plan(&PLAN_RULE), has_rows),
    json(DRAFT_PLAN, Rule::Both(|_| 1), |_| true),
    json(EXERCISES, Rule::Rows(&EXERCISE_RULE), |_| true),
    plain(FIGURE_PROGRAM, TEXT, |_| true),
    json(
        LAB,
        Rule::Fields(&[("programs", Rule::Rows(&TEXT)), ("passed", LATEST_ROWS), ("is_done", Rule::Greater)]),
        has_rows,
    ),
    json(INTERVIEW, Rule::Both(interview_rank), |_| true),
    json(INCIDENT, Rule::One(incident_rank), |play| rows(&play["shift"]) > 0),
    json(OUTAGE, Rule::Both(|_| 1), |_| true),
    json(BOARD, Rule::Both(|scenario| has_parts(scenario).into()), has_parts),
    json(TYPED, LATEST_ROWS, |_| false),
    json(OTHER_VERSION, LATEST, |_| true),
    json(LEVEL, Rule::Greater, |_| true),
    plain(CHALLENGE, LATEST, |_| true),
    plain(SOLVED_INCIDENT, LATEST, |_| true),
    plain(WALKTHROUGH, LATEST, |_| true),
    plain(FOLLOWING, LATEST, |_| true),
    plain(LAST_LESSON, LATEST, |_| false),
    plain(STUDENT_ID, LATEST, |_| false),
    plain(STUDENT, LATEST, |_| false),
];

pub(crate) fn kind_of(key: &str) -> Option<&'static Kind> {
    KINDS.iter().find(|kind| key.starts_with(kind.key))
}

pub(crate) const LATEST: Rule = Rule::One(|_| 0);
const LATEST_ROWS: Rule = Rule::Rows(&LATEST);
const TEXT: Rule = Rule::Both(|text| (text != "").into());

const LESSON_RULE: Rule = Rule::Fields(&[
    // The first prediction counts, so that a second tab gives no second try.
    ("predictions", Rule::Rows(&Rule::One(|_| FINAL))),
    ("tasks", LATEST_ROWS),
    ("practice", LATEST_ROWS),
    ("attempts", LATEST_ROWS),
    (
        "answers",
        Rule::Rows(&Rule::Both(|answer| {
            if answer["is_given"] == true { FINAL } else { (answer["text"] != "").into() }
        })),
    ),
    ("restarts", Rule::Greater),
    ("first_saved_as", Rule::One(|name| if name.is_null() { 0 } else { FINAL })),
]);

const RESPONSES: Rule =
    Rule::Rows(&Rule::One(
        |response| if response["is_right"].is_null() { rows(&response["answers"]) } else { FINAL },
    ));

static PLAN_RULE: Rule = Rule::Fields(&[
    ("student", Rule::One(|name| (name != "").into())),
    ("names", Rule::Set),
    ("responses", RESPONSES),
    ("exam", RESPONSES),
    ("has_finished_exam", Rule::Greater),
    ("ticked", Rule::Set),
]);

const COUNTS: [(&str, Rule); 2] = [("tried", Rule::Greater), ("right", Rule::Greater)];

static EXERCISE_RULE: Rule = Rule::Fields(&[
    ("tried", Rule::Greater),
    ("right", Rule::Greater),
    ("tallies", Rule::Rows(&Rule::Fields(&COUNTS))),
    ("repeat", Rule::One(|repeat| repeat["due_s"].as_u64().unwrap_or(0))),
]);

/// Returns whether any field of an entry is a table or a list with something in it.
fn has_rows(entry: &Value) -> bool {
    entry.as_object().is_some_and(|fields| fields.values().any(|field| rows(field) > 0))
}

/// Returns whether anything is drawn in a scenario.
pub fn has_parts(scenario: &Value) -> bool {
    let is_drawn =
        |cluster: &Value| cluster["design"]["parts"].as_object().is_none_or(|parts| !parts.is_empty());
    [&scenario["clusters"], &scenario["draft"]["clusters"]]
        .into_iter()
        .filter_map(Value::as_array)
        .flatten()
        .any(is_drawn)
}

/// Orders interviews on one question by round, then by phase, then by the questions asked. One that has only begun is 0.
fn interview_rank(interview: &Value) -> u64 {
    const PHASES: [&str; 8] = ["ask", "estimate", "model", "draw", "explain", "defend", "react", "verdict"];
    let phase = PHASES.iter().position(|phase| interview["phase"] == *phase).unwrap_or(0) as u64;
    let round = u64::from(interview["round"].as_u64().unwrap_or(0) as u32);
    round << 24 | phase << 16 | rows(&interview["exchanges"]).min(0xffff)
}

fn incident_rank(play: &Value) -> u64 {
    u64::from(!play["verdict"].is_null()) << 32 | rows(&play["shift"])
}
