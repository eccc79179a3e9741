//! Labs: a text, a starting program, and steps that each check the student's program under some faults.
//!
//! `docs/authoring/labs.md` has the format. Nothing here runs a program.

mod parser;
pub mod solutions;

pub use parser::{is_lab, markdown, texts_of};

use crate::lessons::Bundled;
use crate::text::Text;
use faultline_lab_model::Lab;
use faultline_session::link::LinkError;
use faultline_session::packed;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

pub const FOLDER: &str = "static/labs";
/// The reference of what a program can use, which the page shows beside the editor.
pub const REFERENCE: &str = "static/labs/reference.md";
/// The area of the labs' translations.
pub const AREA: &str = "labs";
pub const LAB_BYTES_MAX: usize = 512 << 10;

macro_rules! bundled {
    ($name:literal, $text:expr) => {
        Bundled { name: $name, text: $text }
    };
}

pub const LABS: &[Bundled] = faultline_content::labs!(bundled);

/// A student's programs in one lab, by [`Step::program`].
pub type Programs = BTreeMap<String, String>;

#[derive(Clone, Debug, PartialEq)]
pub struct LabFile {
    pub title: String,
    pub about: String,
    pub minutes: u32,
    /// The names of the lessons that explain its subject.
    pub lessons: Vec<String>,
    pub introduction: Vec<Text>,
    /// At least one.
    pub steps: Vec<Step>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Step {
    pub id: String,
    pub title: String,
    pub text: Vec<Text>,
    pub hints: Vec<Vec<Text>>,
    /// The id of the first step that has the same program. A step goes on with the program of the one before, unless it has
    /// a starting program of its own.
    pub program: String,
    /// The step's check, of the starting program.
    pub check: Lab,
    pub weight: f64,
}

impl LabFile {
    /// Returns the names of those of a student's programs that no step uses.
    pub(crate) fn unknown<'a>(&self, programs: &'a Programs) -> impl Iterator<Item = &'a String> {
        programs.keys().filter(|name| self.steps.iter().all(|step| step.program != **name))
    }
}

/// The content of a link to a program.
#[derive(Serialize, Deserialize)]
struct Shared {
    faultline_program: u32,
    source: String,
}

/// Returns the address that shows a program in a lab's step, with its `#`.
pub fn link_to(lab: &str, step: &str, source: &str) -> Result<String, LinkError> {
    let shared = Shared { faultline_program: 1, source: source.to_string() };
    Ok(format!("#/lab/{lab}/{step}/{}", packed::pack(&serde_json::to_string(&shared).expect("it is JSON"))?))
}

/// Returns the program in the last part of such an address.
pub fn program_in(link: &str) -> Result<String, LinkError> {
    match serde_json::from_str(&packed::unpack(link)?.json) {
        Ok(Shared { faultline_program: 1, source }) => Ok(source),
        Ok(other) => Err(LinkError::Version(other.faultline_program.to_string())),
        Err(_) => Err(LinkError::Damaged("it holds no program")),
    }
}
