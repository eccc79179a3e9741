//! The site's indexes of all content that a study plan can refer to.

use crate::learn::{Entry, read_index};
use faultline_exercise::Kind;
use faultline_learn::plan::{Item, Work};
use faultline_texts::text;

#[derive(PartialEq)]
pub struct Catalogue {
    pub lessons: Vec<Entry>,
    pub walkthroughs: Vec<Entry>,
    pub levels: Vec<Entry>,
    pub challenges: Vec<Entry>,
    pub interviews: Vec<Entry>,
    pub labs: Vec<Entry>,
}

impl Catalogue {
    /// Loads all content indexes. A missing index gives an empty list.
    pub async fn load() -> Catalogue {
        let list = async |folder: &str| read_index(&format!("static/{folder}")).await.unwrap_or_default();
        Catalogue {
            lessons: list("lessons").await,
            walkthroughs: list("walkthroughs").await,
            levels: list("campaign").await,
            challenges: list("challenges").await,
            interviews: list("interviews").await,
            labs: list("labs").await,
        }
    }

    fn entry(&self, work: &Work) -> Option<&Entry> {
        let list = match work {
            Work::Lesson(_) => &self.lessons,
            Work::Walkthrough(_) => &self.walkthroughs,
            Work::Lab(_) => &self.labs,
            Work::Level(_) => &self.levels,
            Work::Challenge(_) => &self.challenges,
            Work::Interview(_) => &self.interviews,
            Work::Exercises { .. } | Work::MockExam(_) => return None,
        };
        let (_, name) = work.file()?;
        list.iter().find(|entry| entry.name() == name)
    }

    /// Returns whether a plan item refers to a file that the site does not list.
    pub fn lacks(&self, work: &Work) -> bool {
        work.file().is_some() && self.entry(work).is_none()
    }

    pub fn title(&self, work: &Work) -> String {
        match work {
            Work::Exercises { kind, .. } => Kind::find(kind).map_or("", |kind| (kind.title)()),
            Work::MockExam(_) => text!("plan.exam"),
            _ => {
                self.entry(work).map(Entry::heading).or(work.file().map(|(_, name)| name)).unwrap_or_default()
            }
        }
        .to_string()
    }

    pub fn minutes(&self, item: &Item) -> u32 {
        item.minutes(self.entry(&item.work).and_then(Entry::stated_minutes))
    }
}
