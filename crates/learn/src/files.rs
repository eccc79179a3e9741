//! The files that a lesson depends on: images and scenarios.

use super::lesson::Lesson;
use super::mistake::Problem;
use super::text::Inline;
use serde::Serialize;
use std::collections::BTreeSet;

/// The file extensions of supported image formats.
pub const IMAGE_ENDINGS: [&str; 7] = ["png", "jpg", "jpeg", "svg", "webp", "gif", "avif"];

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Image {
    /// The image's path, relative to the lesson's folder. It never leaves that folder.
    pub file: String,
    /// The description for readers who cannot see the image.
    pub alt: String,
    /// The caption under the image. May be empty.
    pub caption: String,
    pub line: usize,
}

/// The images and scenarios that must be copied with a lesson to another site.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Files<'a> {
    /// Image paths, relative to the lesson's folder.
    pub images: BTreeSet<&'a str>,
    /// Names of the scenarios that the lesson uses, including bundled scenarios.
    pub scenarios: BTreeSet<&'a str>,
}

impl Lesson {
    pub fn files(&self) -> Files<'_> {
        let mut files = Files { images: BTreeSet::new(), scenarios: BTreeSet::new() };
        files
            .scenarios
            .extend(self.figures().map(|live| live.figure.scenario.as_str()).filter(|name| !name.is_empty()));
        self.inlines(&mut |part| match part {
            Inline::Image(image) => files.images.extend([image.file.as_str()]),
            Inline::Link { to, .. } => files.scenarios.extend(to.scenario()),
            _ => {}
        });
        files
    }
}

impl Image {
    pub(super) fn new(address: &str, alt: String, caption: &str, line: usize) -> Result<Image, Problem> {
        let file = address.trim_start_matches("./").replace("%20", " ");
        let is_plain = |step: &str| {
            !step.is_empty()
                && !step.starts_with('.')
                && !step.contains(|sign: char| sign.is_ascii_control() || ":\\?#%".contains(sign))
        };
        let ending = file.rsplit_once('.').map_or("", |(_, ending)| ending);
        let problem = if !file.split('/').all(is_plain) {
            "must be a file in the lesson's folder or below it, such as `images/ring.png`, without : \\ ? # % in its name".to_string()
        } else if !IMAGE_ENDINGS.iter().any(|known| known.eq_ignore_ascii_case(ending)) {
            format!("must end in one of: {}", IMAGE_ENDINGS.join(", "))
        } else if alt.trim().is_empty() {
            format!("needs a description for readers who cannot see it: ![Three nodes on a ring]({address})")
        } else {
            return Ok(Image { file, alt, caption: caption.to_string(), line });
        };
        Err(Problem::Fields(format!("the image `{}` {problem}", super::markup_lints::excerpt(address))))
    }
}

/// Derives a lesson's name from its file name, using only lower-case letters, digits and hyphens.
pub fn name_of(file: &str) -> String {
    let stem = file.rsplit_once('.').map_or(file, |(stem, _)| stem).to_ascii_lowercase();
    let letters = stem.chars().map(|letter| if letter.is_ascii_alphanumeric() { letter } else { ' ' });
    let words: Vec<String> = letters.collect::<String>().split_whitespace().map(str::to_string).collect();
    if words.is_empty() { "lesson".to_string() } else { words.join("-") }
}
