//! Extracts the defaults from `static/systems/`. The page embeds this crate, and must not embed the prose of those
//! files.

use serde_json::{Map, Value};
use std::path::Path;
use std::{env, fs};

const FOLDER: &str = "../../static/systems";

fn main() {
    println!("cargo::rerun-if-changed={FOLDER}");
    let mut defaults = Map::new();
    for entry in fs::read_dir(FOLDER).expect("the folder of systems can be listed") {
        let path = entry.expect("the folder of systems can be listed").path();
        if path.extension().is_some_and(|extension| extension == "json") {
            let text = fs::read_to_string(&path).expect("a file of systems can be read");
            let systems: Vec<Value> =
                serde_json::from_str(&text).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
            for system in systems {
                defaults.insert(
                    system["name"].as_str().expect("a system has a name").into(),
                    system["defaults"].clone(),
                );
            }
        }
    }
    let out = Path::new(&env::var("OUT_DIR").expect("cargo sets OUT_DIR")).join("defaults.json");
    fs::write(out, Value::from(defaults).to_string()).expect("OUT_DIR can be written");
}
