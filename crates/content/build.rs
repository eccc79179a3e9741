//! Turns the `index.json` of each folder of content into a macro: see `src/lib.rs`.

use std::fmt::Write;
use std::path::Path;
use std::{env, fs};

use serde_json::Value;

/// Each content folder in `static/`, with the extension of its files.
const FOLDERS: [(&str, &str); 9] = [
    ("scenarios", "json"),
    ("lessons", "md"),
    ("walkthroughs", "md"),
    ("labs", "md"),
    ("plans", "json"),
    ("campaign", "json"),
    ("challenges", "json"),
    ("incidents", "json"),
    ("interviews", "json"),
];

fn main() {
    let root = Path::new(&env::var("CARGO_MANIFEST_DIR").expect("cargo sets it")).join("../../static");
    let macros: String = FOLDERS.iter().map(|(folder, extension)| list(&root, folder, extension)).collect();
    let macros = macros + &former_interviews(&root);
    let out = Path::new(&env::var("OUT_DIR").expect("cargo sets it")).join("lists.rs");
    fs::write(out, macros).expect("cargo's folder can be written to");
}

fn list(root: &Path, folder: &str, extension: &str) -> String {
    let index = root.join(folder).join("index.json");
    println!("cargo::rerun-if-changed={}", index.display());
    let text =
        fs::read_to_string(&index).unwrap_or_else(|error| panic!("static/{folder}/index.json: {error}"));
    let entries: Vec<Value> = serde_json::from_str(&text)
        .unwrap_or_else(|error| panic!("static/{folder}/index.json must be a list: {error}"));
    let mut calls = String::new();
    for entry in &entries {
        let name = entry["name"].as_str().or(entry["file"].as_str());
        let name =
            name.unwrap_or_else(|| panic!("static/{folder}/index.json: {entry} needs a `name` or a `file`"));
        let name = name.strip_suffix(&format!(".{extension}")).unwrap_or(name);
        let file = root.join(folder).join(format!("{name}.{extension}"));
        writeln!(calls, "$each!({name:?}, include_str!({file:?})),")
            .expect("writing to a string cannot fail");
    }
    format!(
        "/// The files of `static/{folder}/`.\n#[macro_export]\nmacro_rules! {folder} {{ ($each:ident) => {{ &[{calls}] }}; }}\n"
    )
}

/// Generates the macro that lists earlier editions of interview questions, which are in no `index.json`.
fn former_interviews(root: &Path) -> String {
    let folder = root.join("interviews/former");
    println!("cargo::rerun-if-changed={}", folder.display());
    let entries = fs::read_dir(&folder).expect("static/interviews/former is a folder");
    let mut files: Vec<_> = entries.map(|entry| entry.expect("it can be listed").path()).collect();
    files.retain(|file| file.extension().is_some_and(|extension| extension == "json"));
    files.sort();
    let mut calls = String::new();
    for file in &files {
        let name = file.file_stem().expect("it has a name");
        writeln!(calls, "$each!({name:?}, include_str!({file:?})),")
            .expect("writing to a string cannot fail");
    }
    format!(
        "/// The files of `static/interviews/former/`.\n#[macro_export]\nmacro_rules! former_interviews {{ ($each:ident) => {{ &[{calls}] }}; }}\n"
    )
}
