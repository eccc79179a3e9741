//! Cache busting: the site's version is a hash of all its files, so a browser never mixes cached old files
//! with new ones.
//!
//! Only HTML pages are rewritten, by appending `?v=<version>` to every site file that they refer to. From
//! there the version is inherited: `boot.js` reads it from its own URL and adds it to whatever it loads,
//! including the WebAssembly and the worker, which do the same. No compiled file has to be edited, every URL
//! stays relative, and the same files work without a version.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

use crate::fingerprint;

/// The length of the site's version in hex digits. 48 bits are ample to tell deployments apart.
const VERSION_LENGTH: usize = 12;

/// Computes the site's version, appends it to the URLs in the site's pages, and returns it.
pub fn stamp(site: &Path) -> Result<String> {
    let version = version_of(site)?;
    for page in
        files_below(site)?.iter().filter(|file| file.extension().is_some_and(|ending| ending == "html"))
    {
        let html = fs::read_to_string(page).with_context(|| format!("reading {}", page.display()))?;
        let stamped = stamp_html(&html, &version, |url| site.join(url).is_file());
        fs::write(page, stamped)?;
    }
    Ok(version)
}

fn version_of(site: &Path) -> Result<String> {
    let mut pieces = Vec::new();
    for file in files_below(site)? {
        let content = fs::read(&file).with_context(|| format!("reading {}", file.display()))?;
        let name = name_in(site, &file)?;
        pieces.push(format!("{name}\n{}\n", content.len()).into_bytes());
        pieces.push(content);
    }
    let mut version = fingerprint::of(pieces);
    version.truncate(VERSION_LENGTH);
    Ok(version)
}

/// Returns a site file's URL path, with forward slashes on every platform.
pub fn name_in(site: &Path, file: &Path) -> Result<String> {
    Ok(file.strip_prefix(site)?.to_string_lossy().replace('\\', "/"))
}

/// Lists all files under a folder recursively, sorted.
pub fn files_below(folder: &Path) -> Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder).with_context(|| format!("reading {}", folder.display()))? {
        let path = entry?.path();
        if path.is_dir() {
            files.extend(files_below(&path)?);
        } else {
            files.push(path);
        }
    }
    files.sort();
    Ok(files)
}

/// Returns `html` with `?v=<version>` appended to each `href` and `src` that names a site file.
fn stamp_html(html: &str, version: &str, is_file_of_site: impl Fn(&str) -> bool) -> String {
    let mut stamped = String::with_capacity(html.len());
    let mut rest = html;
    while let Some((before, quote, url, after)) = next_reference(rest) {
        stamped += before;
        stamped += url;
        if is_file_of_site(url) {
            stamped += "?v=";
            stamped += version;
        }
        stamped.push(quote);
        rest = after;
    }
    stamped + rest
}

/// Splits `html` at its first `href` or `src` value, into (text before, quote character, value, text after).
fn next_reference(html: &str) -> Option<(&str, char, &str, &str)> {
    let attributes = [" href=\"", " src=\"", " href='", " src='"];
    let (start, attribute) = attributes.iter().filter_map(|name| Some((html.find(name)?, name))).min()?;
    let quote = if attribute.ends_with('"') { '"' } else { '\'' };
    let (before, value_on) = html.split_at(start + attribute.len());
    let (url, after) = value_on.split_once(quote)?;
    Some((before, quote, url, after))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_of_the_site_are_stamped_and_nothing_else_is() {
        let html = r##"<link rel="icon" href="./icon.svg"><a href="#top" src=''>x</a><script src='boot.js'></script>
            <a href="https://example.org/boot.js">elsewhere</a> data-href="boot.js" "##;
        let expected = r##"<link rel="icon" href="./icon.svg?v=1"><a href="#top" src=''>x</a><script src='boot.js?v=1'></script>
            <a href="https://example.org/boot.js">elsewhere</a> data-href="boot.js" "##;
        assert_eq!(stamp_html(html, "1", |url| ["./icon.svg", "boot.js"].contains(&url)), expected);
    }
}
