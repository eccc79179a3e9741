//! One item of a study plan, and its JSON representation.

use crate::markdown::is_name;
use faultline_exercise::{KINDS, Kind, Level};
use faultline_scenario::error::UnknownName;
use faultline_texts::text;
use serde::{Deserialize, Serialize};

/// Maximum number of exercises in one plan item.
pub const COUNT_MAX: u32 = 10;
/// Maximum number of exercises in a mock exam.
pub const EXAM_MAX: u32 = 30;
const MINUTES_MAX: u32 = 600;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(try_from = "Fields", into = "Fields")]
pub struct Item {
    pub work: Work,
    /// The author's time estimate, which overrides the default for this kind of item.
    pub minutes: Option<u32>,
}

/// The activity that a plan item assigns. The strings are content names, as used in URLs.
#[derive(Clone, Debug, PartialEq)]
pub enum Work {
    Lesson(String),
    Exercises {
        kind: String,
        level: Level,
        count: u32,
    },
    /// An ungraded mock exam with this many exercises of the plan's kinds. Results are shown only at the end.
    MockExam(u32),
    Walkthrough(String),
    /// A level of the campaign.
    Level(String),
    Challenge(String),
    Interview(String),
    Lab(String),
}

impl Item {
    /// Returns the item's estimated time in minutes. `listed` is the time that the site's index gives for a
    /// lesson or walkthrough.
    pub fn minutes(&self, listed: Option<u32>) -> u32 {
        self.minutes.or(listed).unwrap_or(match &self.work {
            Work::Exercises { kind, count, .. } => Kind::find(kind).map_or(0, |kind| kind.minutes * count),
            Work::MockExam(count) => 4 * count,
            Work::Lesson(_) | Work::Level(_) => 10,
            Work::Walkthrough(_) | Work::Challenge(_) => 15,
            Work::Interview(_) | Work::Lab(_) => 45,
        })
    }
}

impl From<Work> for Item {
    fn from(work: Work) -> Item {
        Item { work, minutes: None }
    }
}

impl Work {
    /// Returns the lab's name, if the work is a lab.
    pub fn as_lab(&self) -> Option<&str> {
        if let Work::Lab(name) = self { Some(name) } else { None }
    }

    /// Returns a short label for the type of work, such as "Lesson".
    pub fn label(&self) -> String {
        match self {
            Work::Lesson(_) => text!("plan.lesson").to_string(),
            Work::Exercises { count, .. } | Work::MockExam(count) => text!("plan.exercises", count),
            Work::Walkthrough(_) => text!("plan.walkthrough").to_string(),
            Work::Level(_) => text!("plan.level").to_string(),
            Work::Challenge(_) => text!("plan.challenge").to_string(),
            Work::Interview(_) => text!("plan.interview").to_string(),
            Work::Lab(_) => text!("plan.lab").to_string(),
        }
    }

    /// Returns the site folder and name of the item's file, or `None` for exercises, which are built in.
    pub fn file(&self) -> Option<(&'static str, &str)> {
        match self {
            Work::Lesson(name) => Some(("lessons", name)),
            Work::Walkthrough(name) => Some(("walkthroughs", name)),
            Work::Level(name) => Some(("campaign", name)),
            Work::Challenge(name) => Some(("challenges", name)),
            Work::Interview(name) => Some(("interviews", name)),
            Work::Lab(name) => Some(("labs", name)),
            Work::Exercises { .. } | Work::MockExam(_) => None,
        }
    }
}

#[derive(Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
struct Fields {
    #[serde(skip_serializing_if = "Option::is_none")]
    lesson: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    exercise: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    level: Option<Level>,
    #[serde(skip_serializing_if = "Option::is_none")]
    count: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    mock_exam: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    walkthrough: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    campaign: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    challenge: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    interview: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    lab: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    minutes: Option<u32>,
}

impl TryFrom<Fields> for Item {
    type Error = String;

    fn try_from(fields: Fields) -> Result<Item, String> {
        let Fields {
            lesson,
            exercise,
            level,
            count,
            mock_exam,
            walkthrough,
            campaign,
            challenge,
            interview,
            lab,
            minutes,
        } = fields;
        if exercise.is_none() && (level.is_some() || count.is_some()) {
            return Err("only an `exercise` has a `level` and a `count`".to_string());
        }
        for (field, number, most) in [
            ("count", count, COUNT_MAX),
            ("mock_exam", mock_exam, EXAM_MAX),
            ("minutes", minutes, MINUTES_MAX),
        ] {
            if let Some(number) = number.filter(|number| !(1..=most).contains(number)) {
                return Err(format!("{field} is {number}; it must be from 1 to {most}"));
            }
        }
        if let Some(kind) = exercise.as_ref().filter(|kind| Kind::find(kind).is_none()) {
            let kinds = KINDS.iter().map(|kind| kind.name.to_string()).collect();
            return Err(UnknownName::new("exercise", kind, kinds).to_string());
        }
        let (level, count) = (level.unwrap_or(Level::Exam), count.unwrap_or(3));
        let named = [
            lesson.map(Work::Lesson),
            exercise.map(|kind| Work::Exercises { kind, level, count }),
            mock_exam.map(Work::MockExam),
            walkthrough.map(Work::Walkthrough),
            campaign.map(Work::Level),
            challenge.map(Work::Challenge),
            interview.map(Work::Interview),
            lab.map(Work::Lab),
        ];
        let mut named = named.into_iter().flatten();
        let (Some(work), None) = (named.next(), named.next()) else {
            return Err("an item has exactly one of `lesson`, `exercise`, `mock_exam`, `walkthrough`, `campaign`, `challenge`, `interview` and `lab`".to_string());
        };
        match work.file() {
            Some((_, name)) if !is_name(name) => Err(format!(
                "`{name:.60}` is not a valid name; use lower-case letters, digits and hyphens, without a file's ending"
            )),
            _ => Ok(Item { work, minutes }),
        }
    }
}

impl From<Item> for Fields {
    fn from(Item { work, minutes }: Item) -> Fields {
        let mut fields = Fields { minutes, ..Fields::default() };
        match work {
            Work::Lesson(name) => fields.lesson = Some(name),
            Work::Exercises { kind, level, count } => {
                (fields.exercise, fields.level, fields.count) = (Some(kind), Some(level), Some(count));
            }
            Work::MockExam(count) => fields.mock_exam = Some(count),
            Work::Walkthrough(name) => fields.walkthrough = Some(name),
            Work::Level(name) => fields.campaign = Some(name),
            Work::Challenge(name) => fields.challenge = Some(name),
            Work::Interview(name) => fields.interview = Some(name),
            Work::Lab(name) => fields.lab = Some(name),
        }
        fields
    }
}

/// Formats a duration, such as `45 minutes` or `2 h 10 min`.
pub fn duration(minutes: u32) -> String {
    if minutes < 60 {
        text!("learn.minutes", minutes)
    } else {
        text!("learn.hours", hours = (minutes / 60), minutes = (minutes % 60))
    }
}
