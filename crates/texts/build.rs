//! Generates a macro that holds the English texts, so that each text is inlined where it is used and a
//! missing key is a compile error. See `src/lib.rs`.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::{env, fs, path::Path};

/// The path of the English texts, relative to the repository root.
const TEXTS: &str = "static/texts/en.json";

fn main() {
    println!("cargo::rerun-if-changed=../../{TEXTS}");
    let texts =
        fs::read_to_string(format!("../../{TEXTS}")).unwrap_or_else(|error| panic!("{TEXTS}: {error}"));
    let texts: BTreeMap<String, String> = serde_json::from_str(&texts)
        .unwrap_or_else(|error| panic!("{TEXTS} must be one object, a text for each key: {error}"));
    let mut arms = String::new();
    for (key, text) in texts {
        writeln!(arms, "    ({key:?}) => {{ {text:?} }};").expect("writing to a string cannot fail");
    }
    // Without it, a missing text would be a rule that the compiler does not find.
    writeln!(
        arms,
        "    ($key:tt) => {{ compile_error!(concat!(\"{TEXTS} has no text \", stringify!($key))) }};"
    )
    .expect("writing to a string cannot fail");
    let folder = env::var("OUT_DIR").expect("cargo sets it");
    let rules = format!("#[doc(hidden)]\n#[macro_export]\nmacro_rules! english {{\n{arms}}}\n");
    fs::write(Path::new(&folder).join("english.rs"), rules).expect("the folder can be written to");
}
