//! `faultline lesson pack`: a lesson as a package for a learning management system.

use super::error::CommandError;
use super::input;
use super::{lesson, output, site};
use clap::Args;
use faultline_content::presets;
use faultline_learn::files::name_of;
use faultline_learn::lesson::{LESSON_BYTES_MAX, Lesson};
use faultline_learn::scorm::{self, Files, PACKAGE_BYTES_MAX};
use serde_json::{Value, json};
use std::io::{self, IsTerminal, Read};
use std::path::{Path, PathBuf};

#[derive(Args)]
#[command(after_help = "\
The package has the lesson, its scenarios and images, and the page. It reports progress, score and time.
Nothing is run: `faultline lesson check` says whether the lesson holds.")]
pub struct PackOptions {
    /// A lesson of the site, or a file; `-` is standard input.
    #[arg(value_name = "NAME|FILE")]
    lesson: PathBuf,
    #[command(flatten)]
    package: PackageOptions,
}

/// The packaging options that lessons and plans share.
#[derive(Args)]
pub struct PackageOptions {
    /// Makes a SCORM 1.2 package, as Moodle and Canvas take it.
    #[arg(long, required = true)]
    scorm: bool,
    /// The minimum score that counts as passed. Without a pass mark, the course only records completion.
    #[arg(long, value_name = "PERCENT", value_parser = clap::value_parser!(u8).range(0..=100))]
    pub pass_mark: Option<u8>,
    /// The zip file, or `-` for standard output; NAME-scorm.zip if not given.
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Takes the site in this folder, with its lessons, in place of the program's own.
    #[arg(long, value_name = "DIR")]
    pub site: Option<PathBuf>,
    /// Prints the name, the file and its size as JSON.
    #[arg(long)]
    json: bool,
}

impl PackageOptions {
    /// Returns the package's output path, after checking that it can be written.
    pub fn out(&self, name: &str) -> Result<PathBuf, CommandError> {
        let out = self.out.clone().unwrap_or_else(|| scorm::file_name(name).into());
        output::check_out(Some(&out), self.json)?;
        if output::is_standard(&out) && io::stdout().is_terminal() {
            return Err(output::refused(&out, "a terminal cannot show a zip file; name a file"));
        }
        Ok(out)
    }

    /// Writes the package, and prints a confirmation. `about` holds the JSON output's fields that describe
    /// the content.
    pub fn save(&self, out: &Path, zip: &[u8], mut about: Value) -> Result<(), CommandError> {
        output::check_not_input(out)?;
        output::write_binary(out, zip)?;
        let file = out.display().to_string();
        if self.json {
            (about["file"], about["bytes"]) = (file.into(), zip.len().into());
            return output::print_json(&about);
        }
        let megabytes = zip.len() as f64 / 1e6;
        output::print_beside(
            Some(out),
            &format!("{file}: {megabytes:.1} MB. Upload it to your course as a SCORM package.\n"),
        )
    }
}

/// Parses a lesson's text. The error is its first mistake, reported for `path`.
pub fn parsed(path: &Path, text: &str) -> Result<Lesson, CommandError> {
    Lesson::parse(text).map_err(|mut mistakes| CommandError::Lesson {
        path: path.to_path_buf(),
        mistake: Box::new(mistakes.swap_remove(0)),
    })
}

pub fn pack(PackOptions { lesson: path, package: options }: &PackOptions) -> Result<(), CommandError> {
    let name = name_of(&path.file_name().unwrap_or_default().to_string_lossy());
    let out = options.out(&name)?;
    let mut site = site::files(options.site.as_deref())?;
    let is_file = path.as_os_str() != name.as_str() || path.is_file();
    let text = match &options.site {
        _ if is_file => input::text_up_to(path, LESSON_BYTES_MAX)?,
        Some(folder) => input::text_up_to(&folder.join(scorm::lesson_path(&name)), LESSON_BYTES_MAX)?,
        None => lesson::bundled(&name)?.text.to_string(),
    };
    let lesson = parsed(path, &text)?;
    if is_file {
        site.append(&mut files_near(path, &lesson)?);
    }
    site.insert(scorm::lesson_path(&name), text.into_bytes());
    let zip = scorm::pack_with_pass_mark(&name, &lesson, site, options.pass_mark)
        .map_err(|error| CommandError::Site(format!("{}: {error}", path.display())))?;
    options.save(&out, &zip, json!({ "lesson": name, "title": lesson.title }))
}

/// Reads a lesson's scenarios and images from where `lesson check` finds them, keyed by their paths in a
/// site.
pub fn files_near(path: &Path, lesson: &Lesson) -> Result<Files, CommandError> {
    let (named, mut files) = (lesson.files(), Files::new());
    for name in named.scenarios.into_iter().filter(|name| presets::find(name).is_none()) {
        let places = ["", "../scenarios/"].map(|folder| path.with_file_name(format!("{folder}{name}.json")));
        if let Some(place) = places.iter().find(|place| place.is_file()) {
            files.insert(scorm::scenario_path(name), input::text(place, "scenario")?.into_bytes());
        }
    }
    // Reading one byte past the package limit is enough to trigger the size error.
    let mut room = PACKAGE_BYTES_MAX as u64 + 1;
    for image in named.images {
        let (path, mut content) = (path.with_file_name(image), Vec::new());
        if path.is_file() {
            let read = input::open(&path).and_then(|file| file.take(room).read_to_end(&mut content));
            room -= read.map_err(|error| CommandError::Unreadable { path, error })? as u64;
            files.insert(scorm::image_path(image), content);
        }
    }
    Ok(files)
}
