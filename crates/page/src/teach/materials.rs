//! The lessons needed for grading, with their scenarios: the teacher's own, and the site's lessons that
//! submissions refer to.

use super::inbox::{INBOX, InboxFile};
use super::wording::Wording;
use crate::learn::{Entry, read_entries};
use crate::opening::LESSONS;
use crate::{gallery, site};
use base64::prelude::{BASE64_STANDARD, Engine};
use faultline_learn::files::name_of;
use faultline_learn::grades::catalog::Source;
use faultline_learn::hand_in::field_in;
use faultline_learn::lab;
use faultline_learn::lesson::Lesson;
use faultline_learn::plan::Plan;
use faultline_learn::plan::submission::{Submission, is_submission};
use faultline_learn::scorm::{self, Files};
use faultline_learn::translation::lesson_file;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub struct Materials {
    pub lessons: Vec<Source>,
    pub plans: Vec<Source>,
    pub labs: Vec<Source>,
    /// The teacher's levels of the campaign, and then the site's if a plan has one.
    pub levels: Vec<Source>,
    /// The title of each plan among the files or inside a submission, by name.
    plan_titles: BTreeMap<String, String>,
    /// The name under which this tab shows each of the teacher's valid lessons, by file path.
    pub shown_as: BTreeMap<String, String>,
    /// The paths of the teacher's files that some lesson uses.
    pub used: BTreeSet<String>,
    /// The lessons that the site lists.
    pub listed: Vec<Entry>,
    /// The text of the site's untranslated glossary, loaded only if there is a lesson to check.
    pub glossary: Option<String>,
    pub wording: Wording,
}

impl Materials {
    pub async fn of_inbox() -> Materials {
        let (mut given, mut plans, mut named) = (Vec::new(), Vec::new(), BTreeSet::new());
        let (mut submitted, mut own, mut labs) = (Vec::new(), Vec::new(), Vec::new());
        let mut levels = Vec::new();
        INBOX.with_borrow_mut(|inbox| {
            inbox.remove_overrides();
            for (path, file) in &inbox.files {
                match file {
                    InboxFile::Lesson(text) => given.push((path.clone(), text.clone())),
                    InboxFile::Lab(text) => {
                        let (file, name, text) = (path.clone(), name_of(split(path).1), text.clone());
                        labs.push(Source { file, name, text, is_given: true, ..Source::default() });
                    }
                    InboxFile::Level(text) => {
                        let (file, name, text) = (path.clone(), name_of(split(path).1), text.clone());
                        levels.push(Source { file, name, text, is_given: true, ..Source::default() });
                    }
                    InboxFile::Plan(text) => {
                        own.extend(Plan::parse(text));
                        plans.push(Source { file: path.clone(), text: text.clone(), ..Source::default() });
                    }
                    InboxFile::HandIn(text) if is_submission(text) => {
                        submitted.extend(Submission::parse(text).map(|submission| submission.plan));
                    }
                    InboxFile::HandIn(text) => named.extend(field_in(text, "lesson")),
                    _ => {}
                }
            }
        });
        named.extend(submitted.iter().chain(&own).flat_map(Plan::lessons).map(String::from));
        for name in BTreeSet::from_iter(submitted.iter().chain(&own).flat_map(Plan::labs)) {
            let file = format!("{}/{name}.md", lab::FOLDER);
            let text = site::read(&file).await;
            labs.extend(text.map(|text| Source { file, name: name.to_string(), text, ..Source::default() }));
        }
        if submitted.iter().chain(&own).any(|plan| !plan.levels().is_empty()) {
            for entry in crate::learn::read_index("static/campaign").await.unwrap_or_default() {
                let (name, file) =
                    (entry.name().to_string(), format!("static/campaign/{}.json", entry.name()));
                levels.extend(site::read(&file).await.map(|text| Source {
                    file,
                    name,
                    text,
                    ..Source::default()
                }));
            }
        }
        // The teacher's own title comes last, and so replaces that of a submission.
        let plan_titles = submitted.into_iter().chain(own).map(|plan| (plan.name, plan.title)).collect();
        let mut materials = Materials {
            plans,
            labs,
            levels,
            plan_titles,
            listed: read_entries().await.unwrap_or_default(),
            ..Materials::default()
        };
        if !given.is_empty() {
            // `site::read` would translate it, and the check would accept terms that the command line rejects.
            let glossary = site::bytes("static/glossary.json").await.ok().flatten();
            materials.glossary = glossary.and_then(|bytes| String::from_utf8(bytes).ok());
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
        // Do this last, so that the site's lessons were read with the site's own scenarios.
        readable.into_iter().for_each(|place| materials.show(place));
        materials
    }

    /// Returns the paths that a lesson can refer to, relative to its folder: the teacher's files and the
    /// site's lessons.
    pub fn beside(&self, lesson: &str) -> Vec<String> {
        let mut paths: Vec<String> = self.listed.iter().map(|entry| format!("{}.md", entry.name())).collect();
        INBOX.with_borrow(|inbox| {
            paths.extend(
                inbox.files.keys().filter_map(|path| path.strip_prefix(split(lesson).0)).map(String::from),
            );
        });
        paths
    }

    /// Returns one of the teacher's lessons with its scenarios and images, keyed by site path.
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

    /// Returns the heading of a lesson that the site lists, or else its name.
    pub fn heading<'a>(&'a self, name: &'a str) -> &'a str {
        self.listed.iter().find(|entry| entry.name() == name).map_or(name, |entry| entry.heading())
    }

    /// Returns the title of the plan or lesson that a submission names, or else that name.
    pub fn title<'a>(&'a self, name: &'a str) -> &'a str {
        self.plan_titles.get(name).map_or_else(|| self.heading(name), String::as_str)
    }

    fn is_listed(&self, name: &str) -> bool {
        self.listed.iter().any(|entry| entry.name() == name)
    }

    /// Adds a lesson with its scenarios. Returns `false` if the lesson cannot be parsed.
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
            // A scenario in another folder may be a student's, so it never overrides the site's.
            if let Some(text) = text.or_else(|| self.scenario(&name, &|_| true)) {
                source.scenarios.insert(name, Ok(text));
            }
        }
        if let Some(lesson) = &lesson {
            let translated = match lesson_file(&source.name, &source.text) {
                Some(file) => site::read(&file).await.ok().and_then(|text| Lesson::parse(&text).ok()),
                None => None,
            };
            self.wording.add(lesson, translated.as_ref().unwrap_or(lesson));
        }
        self.lessons.push(source);
        lesson.is_some()
    }

    /// Returns the text of the teacher's scenario with this name, from a folder that `accepts` allows.
    fn scenario(&mut self, name: &str, accepts: &dyn Fn(&str) -> bool) -> Option<String> {
        INBOX.with_borrow(|inbox| {
            inbox.files.iter().find_map(|(path, given)| match (given, split(path)) {
                (InboxFile::Scenario(text), (folder, file)) if accepts(folder) && name_of(file) == name => {
                    self.used.insert(path.clone());
                    Some(text.clone())
                }
                _ => None,
            })
        })
    }

    /// Stores one of the teacher's lessons for this tab, so that it opens like a bundled lesson.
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
                override_file(gallery::file_of(scenario), text);
            }
        }
        if override_file(format!("{LESSONS}/{name}.md"), &source.text) {
            self.shown_as.insert(source.file.clone(), name);
        }
        for (image, bytes) in images_of(source) {
            // Browsers detect the other image formats from their content.
            let kind = if image.to_ascii_lowercase().ends_with(".svg") { "svg+xml" } else { "png" };
            override_file(
                scorm::image_path(&image),
                &format!("data:image/{kind};base64,{}", BASE64_STANDARD.encode(bytes)),
            );
            self.used.insert(format!("{}{image}", split(&source.file).0));
        }
    }
}

/// Returns the teacher's images that a lesson refers to, by path relative to its folder.
fn images_of(source: &Source) -> Files {
    let Ok(lesson) = Lesson::parse(&source.text) else { return Files::new() };
    INBOX.with_borrow(|inbox| {
        let given = |image: &str| match inbox.files.get(&format!("{}{image}", split(&source.file).0))? {
            InboxFile::Image(bytes) => Some((image.to_string(), bytes.clone())),
            _ => None,
        };
        lesson.files().images.into_iter().filter_map(given).collect()
    })
}

fn override_file(name: String, text: &str) -> bool {
    let is_kept = site::override_file(&name, text).is_some();
    INBOX.with_borrow_mut(|inbox| inbox.overridden.push(name));
    is_kept
}

/// Splits a path into its folder, with the trailing slash, and its file name.
pub fn split(path: &str) -> (&str, &str) {
    path.split_at(path.rfind('/').map_or(0, |slash| slash + 1))
}
