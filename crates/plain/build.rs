//! Lists the pages of the manual, so that the program carries them.

use std::path::Path;
use std::{env, fs, io};

fn main() -> io::Result<()> {
    let root = Path::new(&env::var("CARGO_MANIFEST_DIR").expect("cargo sets it")).join("../..");
    println!("cargo::rerun-if-changed=../../docs");
    let mut pages = Vec::new();
    for folder in ["", "authoring/"] {
        for entry in fs::read_dir(root.join("docs").join(folder))? {
            let path = entry?.path();
            if let Some(name) = path.file_name().and_then(|name| name.to_str()?.strip_suffix(".md")) {
                pages.push(format!("(\"{folder}{name}\", include_str!({path:?}))"));
            }
        }
    }
    pages.sort();
    let list = Path::new(&env::var("OUT_DIR").expect("cargo sets it")).join("manual.rs");
    fs::write(list, format!("&[{}]", pages.join(", ")))
}
