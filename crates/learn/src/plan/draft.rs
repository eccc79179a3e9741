//! A study plan under edit, and the edits that the page offers to teachers.

use super::{ITEMS_MAX, Item, NAME_CHARS_MAX, PLANS, Plan, SECTIONS_MAX, Section, Work};
use crate::files::name_of;
use faultline_engine::random::name_hash;
use faultline_exercise::Kind;
use serde::{Deserialize, Serialize};

/// The position of an item in a plan: the section index, and the item's index within that section.
pub type ItemPosition = (usize, usize);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Draft {
    pub plan: Plan,
    /// Whether the plan's name is frozen, because students may have saved work under it. Otherwise the name
    /// follows the title.
    pub keeps_name: bool,
    /// The index of the section to which newly selected items are added.
    pub target: usize,
}

pub enum Edit {
    Title(String),
    About(String),
    Homework(bool),
    /// Marks the plan as shared with students, which freezes its name.
    Shared,
    /// Gives the plan a new name, so that it is distinct from the version that was shared.
    Detach,
    /// Toggles an item in the study plan: adds it to the current section, or removes all items for the same
    /// content.
    Tick(Work),
    Replace(ItemPosition, Work),
    Remove(ItemPosition),
    /// Moves an item up or down. At the edge of its section, the item moves into the adjacent section.
    Move {
        place: ItemPosition,
        is_up: bool,
    },
    AddSection,
    Heading(usize, String),
    Target(usize),
    /// Swaps a section with the one before it.
    RaiseSection(usize),
    /// Removes a section with its items.
    RemoveSection(usize),
}

impl Default for Draft {
    fn default() -> Draft {
        Draft { plan: Plan::new("plan", ""), keeps_name: false, target: 0 }
    }
}

impl Draft {
    /// Starts a draft from an existing plan. A copy of one of the site's plans gets a new name.
    pub fn of(mut plan: Plan, is_copy: bool) -> Draft {
        if is_copy {
            plan.name = name_for(&plan.title);
        }
        if plan.sections.is_empty() {
            plan.sections.push(Section::default());
        }
        Draft { target: plan.sections.len() - 1, plan, keeps_name: !is_copy }
    }

    /// Returns whether the plan has an item for the same content as `work`, ignoring level and count.
    pub fn has(&self, work: &Work) -> bool {
        self.plan.items().any(|item| is_same(&item.work, work))
    }

    /// Applies an edit. An edit of a position that does not exist is ignored.
    pub fn edit(&mut self, edit: Edit) {
        let _ = self.try_edit(edit);
        if self.plan.sections.is_empty() {
            self.plan.sections.push(Section::default());
        }
        self.target = self.target.min(self.plan.sections.len() - 1);
    }

    fn try_edit(&mut self, edit: Edit) -> Option<()> {
        let (has_room, count) = (self.plan.items().count() < ITEMS_MAX, self.plan.sections.len());
        match edit {
            Edit::Title(title) => {
                if !self.keeps_name {
                    self.plan.name = name_for(&title);
                }
                self.plan.title = title;
            }
            Edit::Shared => self.keeps_name = true,
            Edit::Detach => {
                let (name, title) = (&self.plan.name, &self.plan.title);
                let of_title = name_for(title);
                self.plan.name = if of_title == *name { with_hash(&of_title, name) } else { of_title };
                self.keeps_name = false;
            }
            Edit::About(about) => self.plan.about = about,
            Edit::Homework(is_homework) => self.plan.is_homework = is_homework,
            Edit::Tick(work) if self.has(&work) => {
                for section in &mut self.plan.sections {
                    section.items.retain(|item| !is_same(&item.work, &work));
                }
            }
            Edit::Tick(work) => self.items(self.target).filter(|_| has_room)?.push(work.into()),
            Edit::Replace((section, index), work) => self.items(section)?.get_mut(index)?.work = work,
            Edit::Remove(place) => drop(self.take(place)?),
            Edit::Move { place: (section, index), is_up } => {
                let (section_to, index_to) = match (is_up, index) {
                    (true, 0) => (section.checked_sub(1)?, self.items(section - 1)?.len()),
                    (true, _) => (section, index - 1),
                    (false, _) if index + 1 < self.items(section)?.len() => (section, index + 1),
                    (false, _) => (Some(section + 1).filter(|next| *next < count)?, 0),
                };
                let item = self.take((section, index))?;
                self.items(section_to)?.insert(index_to, item);
            }
            Edit::AddSection if count < SECTIONS_MAX => {
                self.plan.sections.push(Section::default());
                self.target = count;
            }
            Edit::Heading(section, heading) => self.plan.sections.get_mut(section)?.heading = heading,
            Edit::Target(section) => self.target = section,
            Edit::RaiseSection(section) if (1..count).contains(&section) => {
                self.plan.sections.swap(section - 1, section);
                self.target = section - 1;
            }
            Edit::RemoveSection(section) if section < count => drop(self.plan.sections.remove(section)),
            Edit::AddSection | Edit::RaiseSection(_) | Edit::RemoveSection(_) => {}
        }
        Some(())
    }

    fn items(&mut self, section: usize) -> Option<&mut Vec<Item>> {
        Some(&mut self.plan.sections.get_mut(section)?.items)
    }

    fn take(&mut self, (section, index): ItemPosition) -> Option<Item> {
        self.items(section).filter(|items| index < items.len()).map(|items| items.remove(index))
    }
}

fn is_same(one: &Work, other: &Work) -> bool {
    match (one, other) {
        (Work::Exercises { kind, .. }, Work::Exercises { kind: other, .. }) => {
            let family = |name: &str| Kind::find(name).map(Kind::family);
            kind == other || family(kind).is_some_and(|own| Some(own) == family(other))
        }
        (Work::MockExam(_), Work::MockExam(_)) => true,
        _ => one == other,
    }
}

/// Derives a plan's name from its title. Appends hash digits if the title is not ASCII, is too long, or gives
/// a reserved name.
fn name_for(title: &str) -> String {
    let umlauts = [('ä', "ae"), ('ö', "oe"), ('ü', "ue"), ('ß', "ss")];
    let spelled = umlauts
        .into_iter()
        .fold(title.to_lowercase(), |text, (umlaut, letters)| text.replace(umlaut, letters));
    let words = name_of(&format!("{spelled}.json"));
    let words =
        if title.contains(|letter: char| letter.is_ascii_alphanumeric()) { words.as_str() } else { "plan" };
    let is_taken = words == "new" || PLANS.iter().any(|bundled| bundled.name == words);
    if title.is_ascii() && words.len() <= NAME_CHARS_MAX && !is_taken {
        return words.to_string();
    }
    with_hash(words, title)
}

fn with_hash(words: &str, hashed: &str) -> String {
    const HASH_CHARS: usize = 7;
    let short = words[..words.len().min(NAME_CHARS_MAX - HASH_CHARS)].trim_end_matches('-');
    format!("{short}-{:06x}", name_hash(hashed) >> 40)
}
