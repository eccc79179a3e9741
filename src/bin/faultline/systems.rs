//! `faultline systems`, and `--defaults-of`.

use super::error::CommandError;
use super::output;
use faultline_scenario::Scenario;
use faultline_scenario::design::draw;
use faultline_scenario::document::fits;
use faultline_scenario::error::UnknownName;
use faultline_scenario::parse::from_tree;
use faultline_scenario::systems::{System, bundled};
use faultline_sweep::path::tree_of;
use serde_json::{Value, json};
use std::fmt::Write;
use std::process::ExitCode;

const HEAD: &str = "\
How each kind of part compares with the real systems that it stands for. \"Here\" means the simulator.

Faultline's own defaults have short time-outs, so that a run of a minute shows a whole failure. To give a part the
defaults of a real system, run `faultline run FILE --defaults-of \"Kafka 4\"`. They replace what the part had.
";

/// Prints all systems, or those whose name or kind contains `name`.
pub fn systems(name: Option<&str>, json: bool) -> Result<ExitCode, CommandError> {
    let (all, wanted) = (bundled(), name.unwrap_or_default().to_lowercase());
    let names = all.iter().map(|(_, system)| system.name.clone()).collect();
    let is_wanted =
        |(kind, system): &(&str, System)| *kind == wanted || system.name.to_lowercase().contains(&wanted);
    let found = Vec::from_iter(all.into_iter().filter(is_wanted));
    if found.is_empty() {
        return Err(CommandError::NoSuchSystem {
            unknown: Box::new(UnknownName::new("system", name.unwrap_or_default(), names)),
        });
    }
    if json {
        output::print_json(&Vec::from_iter(found.into_iter().map(entry)))?;
    } else {
        output::print(
            &found.iter().fold(HEAD.to_string(), |text, (kind, system)| text + &described(kind, system)),
        )?;
    }
    Ok(ExitCode::SUCCESS)
}

fn described(kind: &str, system: &System) -> String {
    let mut text = format!("\n# {}, as a part of the kind {kind}\n", system.name);
    let defaults = system.defaults.iter().map(|(path, value)| format!("{path}: {value}")).collect();
    let lists = [
        ("Both do this", &system.modelled),
        ("The simulator differs", &system.differs),
        ("The simulator lacks", &system.missing),
        ("Its defaults, as settings", &defaults),
        ("Sources", &system.sources),
    ];
    for (title, lines) in lists.iter().filter(|(_, lines)| !lines.is_empty()) {
        let _ = writeln!(text, "\n{title}:\n- {}", lines.join("\n- "));
    }
    text
}

/// Returns the descriptions of the real systems as JSON, for `--json`.
pub fn entries() -> Vec<Value> {
    bundled().into_iter().map(entry).collect()
}

fn entry((kind, system): (&str, System)) -> Value {
    let System { name, date, sources, defaults, modelled, differs, missing } = system;
    json!({
        "name": name, "kind": kind, "modelled": modelled, "differs": differs, "missing": missing,
        "defaults": defaults, "sources": sources, "date": date,
    })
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
