//! The entries of the global search, and their ranking.

use crate::faults::Kind;
use crate::gallery;
use crate::site;

use faultline_scenario::document::parse_tree;
use faultline_texts::text;
use serde_json::Value;

pub struct Entry {
    pub kind: EntryKind,
    pub title: String,
    pub about: String,
    /// Extra keywords that match the entry.
    also: String,
    /// A topic's title and synonyms, each normalised by [`plain`]. Empty for other entries.
    terms: Vec<String>,
    pub to: To,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum EntryKind {
    Challenge,
    Level,
    Exercise,
    Fault,
    Lab,
    Lesson,
    NotCovered,
    Page,
    Plan,
    Scenario,
    Setting,
    Walkthrough,
    Word,
}

impl EntryKind {
    pub fn label(self) -> &'static str {
        match self {
            EntryKind::Challenge => text!("finder.challenge"),
            EntryKind::Level => text!("plan.level"),
            EntryKind::Exercise => text!("finder.exercise"),
            EntryKind::Fault => text!("finder.fault"),
            EntryKind::Lab => text!("plan.lab"),
            EntryKind::Lesson => text!("finder.lesson"),
            EntryKind::NotCovered => text!("finder.not-covered"),
            EntryKind::Page => text!("finder.page"),
            EntryKind::Plan => text!("finder.plan"),
            EntryKind::Scenario => text!("finder.scenario"),
            EntryKind::Setting => text!("finder.setting"),
            EntryKind::Walkthrough => text!("finder.walkthrough"),
            EntryKind::Word => text!("finder.word"),
        }
    }
}

/// The destination of a search result.
pub enum To {
    /// A route within the site.
    Page(String),
    /// The form for injecting a fault.
    Fault(Kind),
    /// The dialog that searches for faults that break the design.
    Breaking,
    /// The page for sending requests by hand.
    ByHand,
    /// The setting whose label is the entry's title.
    Setting,
}

impl Entry {
    pub fn fault(kind: Kind) -> Entry {
        let appearance = kind.appearance();
        let about = kind.questions().meaning.to_string();
        Entry {
            kind: EntryKind::Fault,
            title: appearance.title.to_string(),
            about,
            also: appearance.name.replace('_', " "),
            terms: Vec::new(),
            to: To::Fault(kind),
        }
    }

    /// Creates a search entry from an item of a JSON index file, given the names of its fields.
    fn listed(
        kind: EntryKind,
        value: &Value,
        [title, about, also]: [&str; 3],
        to: impl Fn(&Value) -> To,
    ) -> Entry {
        let string = |field: &str| value[field].as_str().unwrap_or_default().to_string();
        let also = match &value[also] {
            Value::Array(words) => words.iter().filter_map(Value::as_str).collect::<Vec<_>>().join(" "),
            _ => string(also),
        };
        Entry { kind, title: string(title), about: string(about), also, terms: Vec::new(), to: to(value) }
    }

    /// Creates a search entry from an item of `static/topics.json`: a lecture term and the page that covers
    /// it.
    fn topic(value: &Value) -> Entry {
        let to = value["to"].as_str().unwrap_or("/learn");
        let kind = match to.split('/').nth(1) {
            _ if value["is_covered"] == false => EntryKind::NotCovered,
            Some("learn") => EntryKind::Lesson,
            Some("s" | "outage") => EntryKind::Scenario,
            Some("challenge") => EntryKind::Challenge,
            _ => EntryKind::Page,
        };
        let terms = value["also"].as_array().into_iter().flatten().chain([&value["title"]]);
        Entry {
            terms: terms.filter_map(Value::as_str).map(plain).collect(),
            ..Entry::listed(kind, value, ["title", "about", "also"], |_| To::Page(to.to_string()))
        }
    }

    /// Ranks the entry against a lower-case query, where 0 is best. Returns `None` if the entry does not
    /// match.
    fn misfit(&self, wanted: &str) -> Option<u8> {
        let title = self.title.to_ascii_lowercase();
        let has_all = |text: &str| wanted.split_whitespace().all(|word| text.contains(word));
        let term = plain(wanted);
        let has_word = |own: &String| term.len() > 2 && format!(" {own}").contains(&format!(" {term}"));
        // An empty query keeps the original order, with pages first.
        if wanted.is_empty() || self.terms.contains(&term) {
            Some(0)
        } else if title.starts_with(wanted) {
            Some(1)
        } else if has_all(&title) || self.terms.iter().any(has_word) {
            Some(2)
        } else if has_all(&format!("{title} {} {}", self.also, self.about).to_ascii_lowercase()) {
            Some(3)
        } else {
            None
        }
    }
}

/// Normalises a term by removing case, punctuation and plural "s".
fn plain(term: &str) -> String {
    let term = term.to_ascii_lowercase();
    let words = term
        .split(|sign: char| sign.is_ascii() && !sign.is_ascii_alphanumeric())
        .filter(|word| !word.is_empty());
    words.map(|word| word.strip_suffix('s').unwrap_or(word)).collect::<Vec<_>>().join(" ")
}

/// Returns the entries that match a query, best first. Lessons win ties.
pub fn found<'a>(entries: &'a [Entry], wanted: &str) -> Vec<&'a Entry> {
    let wanted = wanted.trim().to_ascii_lowercase();
    let mut found: Vec<_> =
        entries.iter().filter_map(|entry| Some((entry.misfit(&wanted)?, entry))).collect();
    found.sort_by_key(|(misfit, entry)| (*misfit, !wanted.is_empty() && entry.kind != EntryKind::Lesson));
    found.into_iter().map(|(_, entry)| entry).collect()
}

/// Returns search entries for the site's fixed pages.
pub fn pages(has_run: bool) -> Vec<Entry> {
    let page = |title: &'static str, address: &str| Entry {
        kind: EntryKind::Page,
        title: title.to_string(),
        about: String::new(),
        also: String::new(),
        terms: Vec::new(),
        to: To::Page(address.to_string()),
    };
    let mut pages = vec![
        page(text!("gallery.first"), "/first"),
        page(text!("header.scenarios"), "/"),
        page(text!("header.build"), "/build"),
        page(text!("header.practise"), "/practise"),
        page(text!("campaign.title"), "/campaign"),
        page(text!("gallery.challenges"), "/challenges"),
        page(text!("header.learn"), "/learn"),
        page(text!("plan.title"), "/plan"),
        page(text!("exercises.title"), "/exercise"),
        page(text!("labs.title"), "/lab"),
        page(text!("anomalies.title"), "/isolation"),
        page(text!("teach.link"), "/learn/for-teachers"),
        page(text!("on_call.title"), "/on-call"),
        page(text!("walk.title"), "/walkthrough"),
        page(text!("header.interview"), "/interview"),
    ];
    if has_run {
        let about = text!("cluster.right-size-about").to_string();
        pages.push(Entry { about, ..page(text!("cluster.right-size"), "/right-size") });
        pages.push(Entry {
            about: text!("hand.about").to_string(),
            to: To::ByHand,
            ..page(text!("hand.send"), "")
        });
        pages.push(Entry {
            about: text!("break.about").to_string(),
            to: To::Breaking,
            ..page(text!("break.title"), "")
        });
    }
    pages
}

/// Loads search entries from the site's index files, skipping any file that cannot be read.
pub async fn read() -> Vec<Entry> {
    let names = gallery::read_index().await.unwrap_or_default();
    let cards = gallery::read_cards(names).await.unwrap_or_default();
    let mut entries: Vec<Entry> = cards
        .into_iter()
        .map(|card| Entry {
            kind: EntryKind::Scenario,
            to: To::Page(card.address().split_off(1)),
            title: card.title,
            about: card.question,
            also: format!("{} {} {}", card.group, card.things_to_try.join(" "), card.faults.join(" ")),
            terms: Vec::new(),
        })
        .collect();
    for (folder, kind, section) in [
        ("lessons", EntryKind::Lesson, "learn"),
        ("walkthroughs", EntryKind::Walkthrough, "walkthrough"),
        ("labs", EntryKind::Lab, "lab"),
        ("plans", EntryKind::Plan, "plan"),
        ("campaign", EntryKind::Level, "campaign"),
        ("challenges", EntryKind::Challenge, "challenge"),
    ] {
        for value in listed(&format!("static/{folder}/index.json")).await {
            let name = value["name"].as_str().or(value["file"].as_str()).unwrap_or_default();
            let name = name.trim_end_matches(".md").trim_end_matches(".json");
            let mut entry = Entry::listed(kind, &value, ["title", "about", "chapter"], |_| {
                To::Page(format!("/{section}/{name}"))
            });
            entry.also = format!("{} {name} {}", entry.also, entry.title);
            if let Some(topic) = value["topic"].as_str().filter(|topic| !topic.is_empty()) {
                entry.title = topic.to_string();
            }
            entries.push(entry);
        }
    }
    entries.extend(listed("static/topics.json").await.iter().map(Entry::topic));
    entries.extend(faultline_exercise::Kind::current().map(|kind| Entry {
        kind: EntryKind::Exercise,
        title: (kind.title)().to_string(),
        about: (kind.rule)().to_string(),
        also: kind.family().replace('-', " "),
        terms: Vec::new(),
        to: To::Page(format!("/exercise/{}", kind.name)),
    }));
    for entry in listed("static/glossary.json").await {
        let glossary = |_: &Value| To::Page("/learn/glossary".to_string());
        entries.push(Entry::listed(EntryKind::Word, &entry, ["term", "means", "also"], glossary));
    }
    for entry in listed("static/switches.json").await {
        let mut setting =
            Entry::listed(EntryKind::Setting, &entry, ["label", "help", "part"], |_| To::Setting);
        // Also match the name used in scenario files, such as `pool_size`.
        let path = entry["path"].as_str().unwrap_or_default().replace(['_', '.'], " ");
        setting.also = format!("{} {path}", setting.also);
        // Several parts can have a setting with the same label.
        if !entries.iter().any(|other| matches!(other.to, To::Setting) && other.title == setting.title) {
            entries.push(setting);
        }
    }
    entries
}

async fn listed(file: &str) -> Vec<Value> {
    let read = site::read(file).await.ok().and_then(|text| parse_tree(&text).ok());
    match read {
        Some(Value::Array(entries)) => entries,
        _ => Vec::new(),
    }
}
