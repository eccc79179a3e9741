//! `faultline systems`, and `--defaults-of`.

use super::error::CommandError;
use faultline_scenario::Scenario;
use faultline_scenario::design::draw;
use faultline_scenario::document::fits;
use faultline_scenario::error::UnknownName;
use faultline_scenario::parse::from_tree;
use faultline_scenario::systems::{System, bundled};
use faultline_sweep::path::tree_of;
use serde_json::{Value, json};
use std::fmt::Write;

const HEAD: &str = "\
# Real systems

This page compares each kind of part with the real systems that it stands for. \"Here\" means the simulator.

| row | says |
|---|---|
| modelled | what both do |
| differs | where the simulator behaves differently |
| missing | what the real system does, and the simulator does not |
| defaults | the settings that give a part the real system's defaults |

Faultline's own defaults have short time-outs, so that a run of a minute shows a whole failure. To give a part the defaults of a real
system, select it on the board and open *Real systems of this kind*, or run `faultline run FILE --defaults-of \"Kafka 4\"`.
The defaults replace what the part had, also what you wrote yourself; the command line lists it.

`faultline systems` prints this page.
";

/// Generates the Markdown of `docs/systems.md`.
pub fn page() -> String {
    let mut page = HEAD.to_string();
    for (kind, system) in bundled() {
        let _ = write!(page, "\n## {}\n\n| | as a part of the kind `{kind}` |\n|---|---|\n", system.name);
        let defaults = system.defaults.iter().map(|(path, value)| format!("`{path}`: `{value}`")).collect();
        let sources = format!("sources, read on {}", system.date);
        let rows = [
            ("modelled", &system.modelled),
            ("differs", &system.differs),
            ("missing", &system.missing),
            ("defaults", &defaults),
            (&sources, &system.sources),
        ];
        for (name, lines) in rows.iter().filter(|(_, lines)| !lines.is_empty()) {
            let _ = writeln!(page, "| {name} | {} |", lines.join("<br>").replace('|', "\\|"));
        }
    }
    page
}

/// Returns the descriptions of the real systems as JSON, for `--json`.
pub fn entries() -> Vec<Value> {
    let entry = |(kind, system): (&str, System)| {
        let System { name, date, sources, defaults, modelled, differs, missing } = system;
        json!({
            "name": name, "kind": kind, "modelled": modelled, "differs": differs, "missing": missing,
            "defaults": defaults, "sources": sources, "date": date,
        })
    };
    bundled().into_iter().map(entry).collect()
}

/// Applies a real system's defaults to every part of that system's kind. The name may omit the version.
/// `tell` receives a note on the settings that were replaced.
pub fn with_defaults(
    mut scenario: Scenario,
    name: &str,
    tell: impl FnOnce(String),
) -> Result<Scenario, CommandError> {
    let mut systems = bundled();
    systems.retain(|(_, system)| !system.defaults.is_empty());
    let is_meant = |system: &System| {
        system
            .name
            .split(' ')
            .filter(|word| *word != "Amazon")
            .take(1)
            .chain([&*system.name])
            .any(|own| own.eq_ignore_ascii_case(name))
    };
    let Some((kind, system)) = systems.iter().find(|(_, system)| is_meant(system)) else {
        let names = systems.iter().map(|(_, system)| system.name.clone()).collect();
        return Err(CommandError::NoSuchSystem {
            unknown: Box::new(UnknownName::new("system with defaults", name, names)),
        });
    };
    draw(&mut scenario);
    let mut tree = tree_of(&scenario);
    let designs = tree["clusters"].as_array_mut().into_iter().flatten();
    let parts = designs
        .filter_map(|cluster| cluster["design"]["parts"].as_object_mut())
        .flat_map(|parts| parts.values_mut());
    let sections: Vec<_> = parts.filter_map(|part| part.get_mut(kind)).collect();
    if sections.is_empty() {
        return Err(CommandError::NoPartFor { system: system.name.clone(), kind });
    }
    let mut replaced = std::collections::BTreeSet::new();
    for section in sections {
        for (path, new) in &system.defaults {
            let old = path.split('.').fold(&*section, |around, field| &around[field]);
            let count =
                [("read_level", "r"), ("write_level", "w")].into_iter().find(|(level, _)| level == path);
            if let Some((_, count)) = count.filter(|_| old.is_null()) {
                replaced.insert(format!(
                    "{count} ({} → {path} {new}; {count} has no effect while {path} is set)",
                    section[count]
                ));
            } else if !old.is_null() && !fits(new, old) {
                replaced.insert(if old.is_object() || new.is_object() {
                    format!("{path} (all its settings)")
                } else {
                    format!("{path} ({old} → {new})")
                });
            }
        }
        system.set(section);
    }
    if !replaced.is_empty() {
        tell(format!("the defaults of {} replace: {}", system.name, Vec::from_iter(replaced).join(", ")));
    }
    from_tree(&tree, None).map_err(|error| CommandError::Options { error })
}
