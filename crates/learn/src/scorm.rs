//! A lesson or a plan as a SCORM 1.2 package: one zip file that a learning management system (LMS) takes as an activity.
//!
//! ```text
//! imsmanifest.xml   the lesson's title, its first page, and every file
//! lesson.html       embed.html with the lesson's name, and with scorm.js, which talks to the LMS
//! everything else   the site as it was built, with the lesson, its scenarios and its images
//! ```
//!
//! The whole site is in it, so links to the playground work and nothing is asked of another host. What a teacher has added to the
//! site for other lessons is left out. The same files give the same bytes, on the command line and in the page.

use super::lesson::Lesson;
use super::markdown::is_name;
use super::plan::Plan;
use faultline_file_kind::decode;
use faultline_markup::escape;
use faultline_scenario::{self as scenario, document::parse_tree};
use serde_json::Value;
use std::collections::BTreeMap;
use std::io::{Cursor, Write};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipWriter};

/// File contents, keyed by path within a site.
pub type Files = BTreeMap<String, Vec<u8>>;

/// The file whose first line lists all files of the built site.
pub const LIST: &str = "service-worker.js";
/// Maximum size of a SCORM package before compression, in bytes.
pub const PACKAGE_BYTES_MAX: usize = 100 << 20;
/// The longest title that SCORM 1.2 allows.
const TITLE_CHARS_MAX: usize = 200;
const FIRST_PAGE: &str = "lesson.html";
/// The folders whose content is listed in an `index.json`. Teachers add and remove files there.
const LISTING: [&str; 10] = [
    "lessons",
    "walkthroughs",
    "labs",
    "plans",
    "scenarios",
    "interviews",
    "campaign",
    "challenges",
    "incidents",
    "texts",
];

/// An error while building a SCORM package.
#[derive(Debug, thiserror::Error)]
pub enum PackError {
    #[error(
        "the site's {0} is missing or of another version; take a whole site of this version of Faultline"
    )]
    Site(String),
    #[error(
        "`{0}` cannot be the name of a lesson; rename its file, with lower-case letters, digits and hyphens, such as slow-disk.md"
    )]
    Name(String),
    #[error("the package would hold more than {} MB; take smaller images", PACKAGE_BYTES_MAX >> 20)]
    TooLarge,
    #[error("the pass mark is {0}; it must be from 0 to 100 per cent")]
    PassMark(u8),
    #[error("the lesson needs the file {0}, which is missing; put it with the lesson")]
    Missing(String),
    #[error(
        "the plan needs the file {0}, which the site lacks; add it to the site, or take its item out of the plan"
    )]
    MissingItem(String),
    #[error("{name}.md: {why}")]
    Lesson { name: String, why: String },
    #[error("{name}.json: {why}")]
    Scenario { name: String, why: String },
    #[error("the zip file could not be made: {0}")]
    Zip(#[from] zip::result::ZipError),
}

/// Returns the file name of a lesson's SCORM package.
pub fn file_name(lesson: &str) -> String {
    format!("{lesson}-scorm.zip")
}

/// Returns the path of a lesson within a site.
pub fn lesson_path(name: &str) -> String {
    format!("static/lessons/{name}.md")
}

/// Returns the path of a lesson's image within a site.
pub fn image_path(file: &str) -> String {
    format!("static/lessons/{file}")
}

/// Returns the path of a scenario within a site.
pub fn scenario_path(name: &str) -> String {
    format!("static/scenarios/{name}.json")
}

/// Returns the paths of the site files that a package includes. `list` is the content of [`LIST`].
pub fn site_files(list: &[u8]) -> Result<Vec<String>, PackError> {
    let read = || {
        let line = str::from_utf8(list).ok()?.lines().next()?;
        let site = parse_tree(line.strip_prefix("const SITE=")?.strip_suffix(';')?).ok()?;
        let paths = site["files"].as_array()?.iter().filter_map(|file| file[0].as_str());
        // Some systems refuse an upload that has a program in it.
        Some(paths.filter(|path| *path != "serve.py").map(str::to_string).collect())
    };
    read().ok_or_else(|| PackError::Site(LIST.to_string()))
}

/// Builds a lesson's SCORM zip file, with an optional pass mark in per cent. `site` must hold the built site, the
/// lesson's file and every file that the lesson refers to.
pub fn pack_with_pass_mark(
    name: &str,
    lesson: &Lesson,
    site: Files,
    pass_mark: Option<u8>,
) -> Result<Vec<u8>, PackError> {
    if !is_name(name) || name == "glossary" {
        return Err(PackError::Name(name.to_string()));
    }
    let own = own_files(name, lesson, &site)?;
    package(Activity { kind: "lesson", name, title: &lesson.title, pass_mark }, own, site)
}

/// Packs a plan as one activity, with one score for its lessons and exercises. `site` has the files of all its items.
pub fn pack_plan(plan: &Plan, site: Files, pass_mark: Option<u8>) -> Result<Vec<u8>, PackError> {
    let mut own = Files::from([(format!("static/plans/{}.json", plan.name), plan.to_text().into_bytes())]);
    for (name, path) in item_files(plan) {
        let content = site.get(&path).ok_or_else(|| PackError::MissingItem(path.clone()))?;
        if path == lesson_path(name) {
            let lesson = Lesson::parse(&decode(content).0).map_err(|mistakes| PackError::Lesson {
                name: name.to_string(),
                why: mistakes[0].to_string(),
            })?;
            own.append(&mut own_files(name, &lesson, &site)?);
        }
        own.insert(path, content.clone());
    }
    package(Activity { kind: "plan", name: &plan.name, title: &plan.title, pass_mark }, own, site)
}

/// Returns the name and site path of each plan item that is stored as a file.
pub fn item_files(plan: &Plan) -> impl Iterator<Item = (&str, String)> {
    plan.items().filter_map(|item| item.work.file()).map(|(folder, name)| {
        let ending = if ["lessons", "walkthroughs", "labs"].contains(&folder) { "md" } else { "json" };
        (name, format!("static/{folder}/{name}.{ending}"))
    })
}

/// The lesson or plan that the learning management system shows and scores.
#[derive(Clone, Copy)]
struct Activity<'a> {
    /// The type of activity: `lesson` or `plan`.
    kind: &'static str,
    name: &'a str,
    title: &'a str,
    pass_mark: Option<u8>,
}

/// Adds the built site and the manifest to the activity's own files, and zips them.
fn package(activity: Activity, mut files: Files, mut site: Files) -> Result<Vec<u8>, PackError> {
    if let Some(mark) = activity.pass_mark.filter(|mark| *mark > 100) {
        return Err(PackError::PassMark(mark));
    }
    for path in site_files(&site.remove(LIST).unwrap_or_default())? {
        match site.remove(&path) {
            Some(content) => drop(files.entry(path).or_insert(content)),
            None if LISTING.iter().any(|folder| path.starts_with(&format!("static/{folder}/"))) => {}
            None => return Err(PackError::Site(path)),
        }
    }
    write_pages(activity, &mut files)?;
    let unlisted = if activity.kind == "lesson" { activity.name } else { "" };
    for folder in LISTING {
        shorten_index(folder, unlisted, &mut files);
    }
    files.insert("imsmanifest.xml".to_string(), manifest(activity, &files).into_bytes());
    zipped(&files)
}

/// Collects a lesson's file, images and scenarios from the site.
fn own_files(name: &str, lesson: &Lesson, site: &Files) -> Result<Files, PackError> {
    let take = |path: String, file: String| {
        let content = site.get(&path).cloned().ok_or(PackError::Missing(file))?;
        Ok::<_, PackError>((path, content))
    };
    let mut own = Files::from([take(lesson_path(name), format!("{name}.md"))?]);
    let named = lesson.files();
    for image in named.images {
        own.extend([take(image_path(image), image.to_string())?]);
    }
    for name in named.scenarios {
        let (path, content) = take(scenario_path(name), format!("{name}.json"))?;
        scenario::parse(&decode(&content).0)
            .map_err(|error| PackError::Scenario { name: name.to_string(), why: error.to_string() })?;
        own.insert(path, content);
    }
    Ok(own)
}

fn write_pages(Activity { kind, name, .. }: Activity, files: &mut Files) -> Result<(), PackError> {
    let text = |path: &str, part: &str| {
        let text = files.get(path).and_then(|bytes| str::from_utf8(bytes).ok());
        text.filter(|text| text.contains(part)).ok_or_else(|| PackError::Site(path.to_string()))
    };
    text("scorm.js", "LMSInitialize")?;
    // Module scripts run in document order, and scorm.js must start before boot.js.
    let first = text("embed.html", "<script ")?
        .replacen("<html ", &format!("<html data-{kind}=\"{name}\" "), 1)
        .replacen("<script ", "<script type=\"module\" src=\"scorm.js\"></script><script ", 1);
    // A package must not install its service worker on the host of an LMS.
    let installs = |line: &str| line.contains("afterwards.js") || line.contains("rel=\"manifest\"");
    let lines = text("index.html", "afterwards.js")?.split_inclusive('\n');
    let index: String = lines.filter(|line| !installs(line)).collect();
    files.insert(FIRST_PAGE.to_string(), first.into_bytes());
    files.insert("index.html".to_string(), index.into_bytes());
    Ok(())
}

/// Removes the files that the package lacks from a folder's index. Also removes the packaged lesson, which
/// would report no score if opened from the list.
fn shorten_index(folder: &str, lesson: &str, files: &mut Files) {
    let path = format!("static/{folder}/index.json");
    let index = files.get(&path).and_then(|bytes| parse_tree(str::from_utf8(bytes).ok()?).ok());
    let Some(Value::Array(mut entries)) = index else { return };
    entries.retain(|entry| {
        let name = entry["name"].as_str().or(entry.as_str()).unwrap_or_default();
        let file = entry["file"].as_str().map_or_else(|| format!("{name}.json"), str::to_string);
        file != format!("{lesson}.md") && files.contains_key(&format!("static/{folder}/{file}"))
    });
    files.insert(path, Value::Array(entries).to_string().into_bytes());
}

/// Returns the text of `imsmanifest.xml`. Identifiers depend only on the activity's name, so an LMS keeps
/// students' attempts when a package is replaced.
fn manifest(Activity { kind, name, title, pass_mark }: Activity, files: &Files) -> String {
    let mastery = pass_mark.map(|mark| format!("\n        <adlcp:masteryscore>{mark}</adlcp:masteryscore>"));
    let mastery = mastery.unwrap_or_default();
    let title: String = title.chars().filter(|letter| !letter.is_control()).take(TITLE_CHARS_MAX).collect();
    let title = escape(&title);
    let files: String =
        files.keys().map(|path| format!("      <file href=\"{}\"/>\n", as_url(path))).collect();
    format!(
        r#"<?xml version="1.0" encoding="UTF-8"?>
<manifest identifier="faultline-{name}" version="1"
    xmlns="http://www.imsproject.org/xsd/imscp_rootv1p1p2"
    xmlns:adlcp="http://www.adlnet.org/xsd/adlcp_rootv1p2">
  <metadata>
    <schema>ADL SCORM</schema>
    <schemaversion>1.2</schemaversion>
  </metadata>
  <organizations default="course">
    <organization identifier="course">
      <title>{title}</title>
      <item identifier="{kind}-{name}" identifierref="site" isvisible="true">
        <title>{title}</title>{mastery}
      </item>
    </organization>
  </organizations>
  <resources>
    <resource identifier="site" type="webcontent" adlcp:scormtype="sco" href="{FIRST_PAGE}">
{files}    </resource>
  </resources>
</manifest>
"#
    )
}

fn as_url(path: &str) -> String {
    let written = |byte: u8| {
        if byte.is_ascii_alphanumeric() || b"-._/".contains(&byte) {
            char::from(byte).to_string()
        } else {
            format!("%{byte:02X}")
        }
    };
    path.bytes().map(written).collect()
}

fn zipped(files: &Files) -> Result<Vec<u8>, PackError> {
    if files.values().map(Vec::len).sum::<usize>() > PACKAGE_BYTES_MAX {
        return Err(PackError::TooLarge);
    }
    let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
    for (path, content) in files {
        let is_compressed = [".xz", ".png", ".jpg", ".jpeg", ".webp"].iter().any(|end| path.ends_with(end));
        let method = if is_compressed { CompressionMethod::Stored } else { CompressionMethod::Deflated };
        zip.start_file(path.as_str(), SimpleFileOptions::default().compression_method(method))?;
        zip.write_all(content).map_err(zip::result::ZipError::from)?;
    }
    Ok(zip.finish()?.into_inner())
}
