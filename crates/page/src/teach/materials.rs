//! The lessons that the pile needs, each with its scenarios: those that were given, and those of the site that hand-ins name.

use super::pile::{Given, PILE};
use crate::learn::{Entry, read_entries};
use crate::opening::LESSONS;
use crate::{gallery, site};
use base64::prelude::{BASE64_STANDARD, Engine};
use faultline_learn::files::name_of;
use faultline_learn::grades::shelf::Source;
use faultline_learn::hand_in::field_in;
use faultline_learn::lesson::Lesson;
use faultline_learn::plan::Plan;
use faultline_learn::plan::submission::{Submission, is_submission};
use faultline_learn::scorm::{self, Files};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub struct Materials {
    pub lessons: Vec<Source>,
    pub plans: Vec<Source>,
    /// For each given lesson that can be read, by its path: the name under which this tab shows it.
    pub shown_as: BTreeMap<String, String>,
    /// The paths of the given files that a lesson uses.
    pub used: BTreeSet<String>,
    /// The lessons that the site lists.
    pub listed: Vec<Entry>,
    /// The text of the site's glossary, where a lesson is checked.
    pub glossary: Option<String>,
}

impl Materials {
    pub async fn of_pile() -> Materials {
        let (mut given, mut plans, mut named) = (Vec::new(), Vec::new(), BTreeSet::new());
        PILE.with_borrow_mut(|pile| {
            pile.take_back();
            for (path, file) in &pile.files {
                match file {
                    Given::Lesson(text) => given.push((path.clone(), text.clone())),
                    Given::Plan(text) => {
                        named.extend(Plan::parse(text).iter().flat_map(Plan::lessons).map(String::from));
                        plans.push(Source { file: path.clone(), text: text.clone(), ..Source::default() });
                    }
                    Given::HandIn(text) if is_submission(text) => {
                        let submission = Submission::parse(text);
                        named.extend(submission.iter().flat_map(|one| one.plan.lessons()).map(String::from));
                    }
                    Given::HandIn(text) => named.extend(field_in(text, "lesson")),
                    _ => {}
                }
            }
        });
        let mut materials =
            Materials { plans, listed: read_entries().await.unwrap_or_default(), ..Materials::default() };
        if !given.is_empty() {
            materials.glossary = site::read("static/glossary.json").await.ok();
        }
        let mut readable = Vec::new();
        for (file, text) in given {
            let name = name_of(split(&file).1);
            if !materials.is_listed(&name) {
                named.remove(&name);
            }
            if materials.add(Source { file, name, text, is_given: true, ..Source::default() }).await {
                readable.push(materials.lessons.len() - 1);
            }
        }
        for name in named.into_iter().filter(|name| gallery::is_name(name)) {
            let file = format!("{LESSONS}/{name}.md");
            if let Ok(text) = site::read(&file).await {
                materials.add(Source { file, name, text, ..Source::default() }).await;
            }
        }
        // This comes last, so that the site's lessons were read with the site's scenarios.
        readable.into_iter().for_each(|place| materials.show(place));
        materials
    }

    /// The files that a lesson can name, as paths from its folder: those that were given, and the site's lessons.
    pub fn beside(&self, lesson: &str) -> Vec<String> {
        let mut paths: Vec<String> = self.listed.iter().map(|entry| format!("{}.md", entry.name())).collect();
        PILE.with_borrow(|pile| {
            paths.extend(
                pile.files.keys().filter_map(|path| path.strip_prefix(split(lesson).0)).map(String::from),
            );
        });
        paths
    }

    /// A given lesson with its scenarios and images, by their paths in a site.
    pub fn files_of(&self, path: &str) -> Files {
        let mut files = Files::new();
        if let Some(source) = self.lessons.iter().find(|lesson| lesson.file == path) {
            files.insert(scorm::lesson_path(&source.name), source.text.clone().into_bytes());
            for (name, text) in &source.scenarios {
                files.extend(text.clone().map(|text| (scorm::scenario_path(name), text.into_bytes())));
            }
            files.extend(
                images_of(source).into_iter().map(|(image, bytes)| (scorm::image_path(&image), bytes)),
            );
        }
        files
    }

    fn is_listed(&self, name: &str) -> bool {
        self.listed.iter().any(|entry| entry.name() == name)
    }

    /// Adds a lesson with its scenarios. False if it cannot be read.
    async fn add(&mut self, mut source: Source) -> bool {
        let lesson = Lesson::parse(&source.text).ok();
        let names: BTreeSet<String> =
            lesson.iter().flat_map(|lesson| lesson.files().scenarios).map(String::from).collect();
        for name in names {
            let folder = split(&source.file).0;
            let near = [folder.to_string(), format!("{}scenarios/", split(folder.trim_end_matches('/')).0)];
            let mut text = near.iter().find_map(|near| self.scenario(&name, &|folder| folder == near));
            if text.is_none() && gallery::is_name(&name) {
                text = site::read(&gallery::file_of(&name)).await.ok();
            }
            // A scenario that lies elsewhere may be a student's, so it never takes the place of the site's.
            if let Some(text) = text.or_else(|| self.scenario(&name, &|_| true)) {
                source.scenarios.insert(name, Ok(text));
            }
        }
        self.lessons.push(source);
        lesson.is_some()
    }

    /// The text of a given scenario with this name, from a folder that is accepted.
    fn scenario(&mut self, name: &str, accepts: &dyn Fn(&str) -> bool) -> Option<String> {
        PILE.with_borrow(|pile| {
            pile.files.iter().find_map(|(path, given)| match (given, split(path)) {
                (Given::Scenario(text), (folder, file)) if accepts(folder) && name_of(file) == name => {
                    self.used.insert(path.clone());
                    Some(text.clone())
                }
                _ => None,
            })
        })
    }

    /// Keeps a given lesson for this tab, so that it can be opened like one of the site.
    fn show(&mut self, place: usize) {
        let source = &self.lessons[place];
        let mut name = source.name.clone();
        while self.is_listed(&name) || self.shown_as.values().any(|other| *other == name) {
            name.push_str("-opened");
        }
        for (scenario, text) in &source.scenarios {
            if let Ok(text) = text
                && self.used.iter().any(|path| name_of(split(path).1) == *scenario)
            {
                bring(gallery::file_of(scenario), text);
            }
        }
        if bring(format!("{LESSONS}/{name}.md"), &source.text) {
            self.shown_as.insert(source.file.clone(), name);
        }
        for (image, bytes) in images_of(source) {
            // Browsers tell the other kinds of images apart by their content.
            let kind = if image.to_ascii_lowercase().ends_with(".svg") { "svg+xml" } else { "png" };
            bring(
                scorm::image_path(&image),
                &format!("data:image/{kind};base64,{}", BASE64_STANDARD.encode(bytes)),
            );
            self.used.insert(format!("{}{image}", split(&source.file).0));
        }
    }
}

/// The given images that a lesson names, by their paths from its folder.
fn images_of(source: &Source) -> Files {
    let Ok(lesson) = Lesson::parse(&source.text) else { return Files::new() };
    PILE.with_borrow(|pile| {
        let given = |image: &str| match pile.files.get(&format!("{}{image}", split(&source.file).0))? {
            Given::Image(bytes) => Some((image.to_string(), bytes.clone())),
            _ => None,
        };
        lesson.files().images.into_iter().filter_map(given).collect()
    })
}

fn bring(name: String, text: &str) -> bool {
    let is_kept = site::bring(&name, text).is_some();
    PILE.with_borrow_mut(|pile| pile.brought.push(name));
    is_kept
}

/// A path's folder, with its last slash, and its file.
pub fn split(path: &str) -> (&str, &str) {
    path.split_at(path.rfind('/').map_or(0, |slash| slash + 1))
}
