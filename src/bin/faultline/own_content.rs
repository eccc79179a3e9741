//! `faultline site --add`: turns a folder of a teacher's files into files of a site, with their entries in its indexes.

use super::error::CommandError;
use super::site::Files;
use super::{campaign, input, lab, pack, plan};
use faultline_campaign::level::is_level;
use faultline_learn::files::name_of;
use faultline_learn::lab::is_lab;
use faultline_learn::lesson::LESSON_BYTES_MAX;
use faultline_learn::review::Entry;
use faultline_learn::scorm;
use faultline_scenario::document::parse_tree;
use serde_json::{Value, json};
use std::path::{Path, PathBuf};

/// Names that the page's addresses use for something else.
const RESERVED: [&str; 5] = [
    "lessons/glossary.md",
    "lessons/index.md",
    "lessons/for-teachers.md",
    "plans/new.json",
    "campaign/index.json",
];

/// Returns the files to add to `site`, and its changed indexes. A file replaces the site's own of the same name.
pub fn files(folder: &Path, site: &Files) -> Result<Files, CommandError> {
    let listed = folder.read_dir().and_then(|entries| entries.map(|entry| Ok(entry?.path())).collect());
    let mut paths: Vec<PathBuf> =
        listed.map_err(|error| CommandError::Unreadable { path: folder.to_owned(), error })?;
    paths.sort();
    let (mut added, mut plans, mut levels) = (Files::new(), Vec::new(), Vec::new());
    for path in &paths {
        let file = path.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
        let is_content = file.ends_with(".json") || file.ends_with(".md") && file != "readme.md";
        if !is_content || file.starts_with('.') || !path.is_file() {
            continue;
        }
        let (text, own) = (input::text_up_to(path, LESSON_BYTES_MAX)?, format!("{}.md", name_of(&file)));
        let (kind, entry, text) = if is_level(&text) {
            let stage = campaign::read(path)?;
            let (file, title) = (format!("{}.json", stage.level().name), &stage.level().title);
            levels.push((stage.index(), json!({"file": file, "title": title})));
            ("campaign", json!({"file": file}), text)
        } else if file.ends_with(".json") {
            // A scenario comes with the lesson that names it.
            if !text.contains("faultline_plan") {
                continue;
            }
            let plan = plan::read(path)?;
            let entry =
                json!({"file": format!("{}.json", plan.name), "title": plan.title, "about": plan.about});
            plans.push((path, plan));
            ("plans", entry, text)
        } else if is_lab(&text) {
            let (_, lab) = lab::read(path, &[])?;
            (
                "labs",
                json!({"file": own, "title": lab.title, "about": lab.about, "minutes": lab.minutes}),
                text,
            )
        } else {
            let lesson = pack::parsed(path, &text)?;
            added.append(&mut pack::files_near(path, &lesson)?);
            ("lessons", json!(Entry::of(&own, &lesson)), text)
        };
        let name = format!("{kind}/{}", entry["file"].as_str().unwrap_or_default());
        if RESERVED.contains(&name.as_str())
            || added.insert(format!("static/{name}"), text.into_bytes()).is_some()
        {
            return Err(CommandError::Site(format!(
                "{}: the name {name} is taken; choose another",
                path.display()
            )));
        }
        if kind != "campaign" {
            list(&mut added, site, kind, entry)?;
        }
        eprintln!("added static/{name}");
    }
    // The index has to list a level after the one that it follows.
    levels.sort_by_key(|(index, _)| *index);
    levels.into_iter().try_for_each(|(_, entry)| list(&mut added, site, "campaign", entry))?;
    for (path, plan) in &plans {
        if let Some((_, file)) =
            scorm::item_files(plan).find(|(_, file)| !added.contains_key(file) && !site.contains_key(file))
        {
            return Err(CommandError::Site(format!(
                "{}: {}",
                path.display(),
                scorm::PackError::MissingItem(file)
            )));
        }
    }
    Ok(added)
}

/// Puts an entry into the index of a kind of content, in place of one for the same file.
fn list(added: &mut Files, site: &Files, kind: &str, entry: Value) -> Result<(), CommandError> {
    let index = format!("static/{kind}/index.json");
    let text = added
        .get(&index)
        .or(site.get(&index))
        .map_or("[]".into(), |bytes| faultline_file_kind::decode(bytes).0);
    let Ok(Value::Array(mut entries)) = parse_tree(&text) else {
        return Err(CommandError::Site(format!(
            "the site's {index} is not a list in JSON; correct it, or write a new site"
        )));
    };
    match entries.iter_mut().find(|other| other["file"] == entry["file"]) {
        // The former entry may have fields that no file gives, such as the lesson that a lab follows.
        Some(Value::Object(other)) => other.extend(entry.as_object().cloned().unwrap_or_default()),
        _ => entries.push(entry),
    }
    let lines = Vec::from_iter(entries.iter().map(|entry| format!("  {entry}")));
    added.insert(index, format!("[\n{}\n]\n", lines.join(",\n")).into_bytes());
    Ok(())
}
