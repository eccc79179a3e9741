//! Imports a Docker Compose file as a scenario.
//!
//! ```text
//! text ─ yaml ─▶ documents ─ project ─▶ services ─ container ─▶ containers ─ roles, parts ─▶ parts ─ wires, design ─▶ scenario
//! ```
//!
//! A Compose file says which services run and which reference each other, but not what traffic they exchange.
//! So much is guessed, and every guess is reported. Only the names and counts of services reach the scenario
//! or a message; no environment value, command or image does.
//!
//! Left out: other files (`.env`, `env_file`, `include`, a proxy's configuration), isolation by networks,
//! volumes, health checks and resource limits.
//!
//! **To recognise another image.** Add a keyword in `images.rs`, and in `systems.rs` if its behaviour is known. Tests:
//! `tests/suite/roles.rs`, `tests/suite/systems.rs`.

mod capture;
mod container;
mod design;
mod images;
mod interpolation;
mod merge;
mod node;
mod parts;
mod profiles;
mod project;
mod references;
mod roles;
mod spaces;
mod store_proxies;
mod systems;
mod wires;
mod workers;
mod yaml;

use faultline_scenario::ScenarioError;
use serde_json::Value;
use thiserror::Error;

/// Maximum size of a Compose file, in bytes.
pub const BYTES_MAX: usize = 1 << 20;
/// Maximum number of services in a Compose file.
pub const SERVICES_MAX: usize = 200;

/// An imported scenario, with notes on how it differs from its Compose file.
#[derive(Clone, Debug, PartialEq)]
pub struct Imported {
    /// The imported scenario as JSON. It is always valid.
    pub scenario: Value,
    /// One sentence for each guess that the importer made.
    pub guessed: Vec<String>,
    pub left_out: Vec<String>,
}

/// Why a Compose file could not be imported.
#[derive(Clone, Debug, PartialEq, Error)]
pub enum ImportError {
    #[error("it is larger than {} MiB, which is the limit for a Compose file", BYTES_MAX >> 20)]
    TooLarge,
    #[error("line {line}, column {column} is not valid YAML: {problem}")]
    Yaml { line: usize, column: usize, problem: String },
    #[error("line {line}: its aliases expand to more than {} MiB; write fewer aliases inside of anchors", yaml::EXPANDED_BYTES_MAX >> 20)]
    Expansion { line: usize },
    #[error("line {line} is nested more than {} levels deep, which no Compose file needs", yaml::DEPTH_MAX)]
    TooDeep { line: usize },
    #[error(
        "it has no `services`; a Compose file lists its containers there, each with an `image` or a `build`"
    )]
    NoServices,
    #[error(
        "line {line}, column {column} has {} (U+{:04X}), which YAML reads as a letter; replace it, and any others, with an ordinary space",
        spaces::name(*character), u32::from(*character)
    )]
    UnicodeSpace { line: usize, column: usize, character: char },
    #[error(
        "its services are all in the files under `include`; `docker compose config` prints them as one file"
    )]
    OnlyIncludes,
    #[error("the service `{service}` is not a map; write its settings below it, such as `image: postgres`")]
    NotAService { service: String },
    #[error(
        "the service `{service}` extends a service that the file does not have; correct the name, or add `file`"
    )]
    NoBase { service: String },
    #[error(
        "the `extends` of the service `{service}` form a loop, or a chain of more than {}; end them at a service without `extends`",
        project::EXTENDS_MAX
    )]
    ExtendsLoop { service: String },
    #[error("at the service `{service}`, merged services exceed {} MiB; inherit less through `extends`, or use fewer documents", yaml::EXPANDED_BYTES_MAX >> 20)]
    MergeExpansion { service: String },
    #[error("it is a Kubernetes manifest, and only Docker Compose files are read")]
    Kubernetes,
    #[error("it has {count} services, and at most {SERVICES_MAX} are read")]
    TooMany { count: usize },
    #[error("none of its services answers requests or stores rows; add the services that use them. {}", left_out.join(" "))]
    NothingRuns { left_out: Vec<String> },
    #[error("no design that runs could be made of it; add `depends_on` to say who calls whom ({0})")]
    Refused(ScenarioError),
}

/// The importer's notes for the user: what it guessed, and what it left out.
#[derive(Default)]
struct Notes {
    guessed: Vec<String>,
    left_out: Vec<String>,
}

/// Imports a Compose file of any format version as a scenario.
pub fn import(text: &str) -> Result<Imported, ImportError> {
    if text.len() > BYTES_MAX {
        return Err(ImportError::TooLarge);
    }
    let mut notes = Notes::default();
    let project = project::load(&yaml::parse(text, &mut notes)?, &mut notes)?;
    let mut parts = parts::of(container::all(&project, &mut notes), &mut notes);
    let wires = wires::of(&mut parts, &mut notes);
    let scenario = design::scenario(project.name.as_deref(), &parts, &wires, &mut notes)?;
    Ok(Imported { scenario, guessed: notes.guessed, left_out: notes.left_out })
}
