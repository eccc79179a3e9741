//! Writes the list of files that the service worker caches for offline use, which is the whole site.
//!
//! The list is written into `service-worker.js` itself, so that the file changes with every version, which is
//! how browsers notice an update. `version.txt` lets the worker ask which version the host has.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use serde_json::{Value, json};

use crate::content_version::{files_below, name_in};
use crate::fingerprint;

const WORKER: &str = "service-worker.js";
/// The length of each file's hash in hex digits, the same as for the site's version.
const HASH_LENGTH: usize = 12;

/// Writes the version and file list into the service worker. Call it last, when all other files are final.
pub fn write(site: &Path, version: &str) -> Result<()> {
    let path = site.join(WORKER);
    let worker = fs::read_to_string(&path).with_context(|| format!("reading {}", path.display()))?;
    let (files, bytes) = list(site)?;
    let own = json!({ "version": version, "files": files });
    fs::write(&path, format!("const SITE={own};\n{worker}"))?;
    fs::write(site.join("version.txt"), version)?;
    println!("For use without a network: {} files, {} KB", files.len(), bytes / 1_000);
    Ok(())
}

/// Returns the name and hash of each site file, and their total size.
fn list(site: &Path) -> Result<(Vec<Value>, usize)> {
    let (mut files, mut bytes) = (Vec::new(), 0);
    for path in files_below(site)? {
        let name = name_in(site, &path)?;
        if name == WORKER {
            continue;
        }
        let content = fs::read(&path).with_context(|| format!("reading {}", path.display()))?;
        let hash = fingerprint::of([&content]);
        bytes += content.len();
        files.push(json!([name, hash[..HASH_LENGTH]]));
    }
    Ok((files, bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_worker_is_told_of_every_file_but_itself() {
        let site = std::env::temp_dir().join(format!("faultline-offline-{}", std::process::id()));
        fs::create_dir_all(site.join("static")).expect("a folder can be made");
        fs::write(site.join(WORKER), "SITE.version").expect("written");
        fs::write(site.join("static/one.json"), "abc").expect("written");
        write(&site, "0123456789ab").expect("the site is complete");
        let worker = fs::read_to_string(site.join(WORKER)).expect("read");
        let version = fs::read_to_string(site.join("version.txt")).expect("read");
        fs::remove_dir_all(&site).expect("deleted");
        let list = r#""files":[["static/one.json","ba7816bf8f01"]]"#;
        assert!(worker.starts_with("const SITE={") && worker.contains(list), "{worker}");
        assert!(worker.ends_with("\nSITE.version"));
        assert_eq!(version, "0123456789ab");
    }
}
