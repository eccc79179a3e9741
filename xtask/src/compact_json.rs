//! Taking the white space out of the site's JSON files. Those that the manual tells people to copy or edit stay readable.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};

use crate::content_version::files_below;

/// Files and folders below `static/` that only the page reads.
const READ_BY_THE_PAGE: [&str; 5] =
    ["switches.json", "topics.json", "first-minute.json", "systems", "interviews/guided"];

pub fn run(site: &Path) -> Result<()> {
    for path in READ_BY_THE_PAGE.map(|name| site.join("static").join(name)) {
        let files = if path.is_dir() { files_below(&path)? } else { vec![path] };
        for file in files.iter().filter(|file| file.extension().is_some_and(|ending| ending == "json")) {
            let text = fs::read_to_string(file).with_context(|| format!("reading {}", file.display()))?;
            fs::write(file, compact(&text))?;
        }
    }
    Ok(())
}

/// Reading and writing it again would sort the keys.
fn compact(json: &str) -> String {
    let (mut in_string, mut is_escaped) = (false, false);
    let is_kept = |letter: &char| {
        in_string ^= *letter == '"' && !is_escaped;
        is_escaped = *letter == '\\' && !is_escaped;
        in_string || !letter.is_ascii_whitespace()
    };
    json.chars().filter(is_kept).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strings_numbers_and_the_order_of_keys_stay() {
        let json = r#"{ "z": "a \" b", "y": "c \\",
            "x": [1.0, "d e"] }"#;
        assert_eq!(compact(json), r#"{"z":"a \" b","y":"c \\","x":[1.0,"d e"]}"#);
    }
}
