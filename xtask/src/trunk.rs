//! What `index.html` and `Trunk.toml` ask for: that the module is compiled, the files that the page names stand beside
//! it, and the page loads them.
//!
//! Trunk does it where it is installed. Building Trunk takes longer than everything else together, so where it is
//! missing, the little that it does here is done by [`build_alone`]; a test holds both results equal.

use std::collections::{BTreeMap, BTreeSet};
use std::env;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail, ensure};

use crate::compile::{self, Compiling};
use crate::content_version::{files_below, name_in};
use crate::{checkout, process, stand_in};

/// The newest Trunk that Rust 1.95 compiles.
const VERSION: &str = "0.21.14";

const SETTINGS: &str = "Trunk.toml";

/// Fills `dist/` by Trunk, or as Trunk would.
pub fn build(compiling: &Compiling) -> Result<()> {
    match find().filter(|_| compiling.page_is_for != compile::For::Installing) {
        Some(trunk) => build_by(&trunk, compiling, &checkout::dist()),
        None => build_alone(compiling, &checkout::dist()),
    }
}

/// Whether [`hold_against_each_other`] can be done.
pub fn is_installed() -> bool {
    find().is_some()
}

/// Fails unless the site is the same with Trunk and without. `compiling` has compiled it before, or this takes minutes.
pub fn hold_against_each_other(compiling: &Compiling) -> Result<()> {
    let trunk = find().context("Trunk is not installed")?;
    let [by_trunk, alone] = ["by-trunk", "without-trunk"].map(|name| checkout::target().join(name));
    build_by(&trunk, compiling, &by_trunk)?;
    build_alone(compiling, &alone)?;
    // Both are replaced by what belongs to the first part; of Trunk's there is only a stand-in.
    let is_compared = |file: &Path| !file.to_string_lossy().contains(compile::PROGRAM);
    let named = |site: &Path| -> Result<BTreeMap<String, Vec<u8>>> {
        let files = files_below(site)?.into_iter().filter(|file| is_compared(file));
        files.map(|file| Ok((name_in(site, &file)?, fs::read(&file)?))).collect()
    };
    let (by_trunk, alone) = (named(&by_trunk)?, named(&alone)?);
    let names: BTreeSet<&String> = by_trunk.keys().chain(alone.keys()).collect();
    let different: Vec<&str> = names
        .into_iter()
        .filter(|name| by_trunk.get(*name) != alone.get(*name))
        .map(String::as_str)
        .collect();
    ensure!(
        different.is_empty(),
        "with Trunk and without, these files of the site differ: {}",
        different.join(", ")
    );
    Ok(())
}

/// Trunk, if it is installed in the right version.
fn find() -> Option<PathBuf> {
    let file_name = format!("trunk{}", env::consts::EXE_SUFFIX);
    let path = env::var_os("PATH").unwrap_or_default();
    env::split_paths(&path).map(|folder| folder.join(&file_name)).find(|program| {
        let answer = process::answer(Command::new(program).arg("--version"));
        answer.is_some_and(|answer| answer.split_whitespace().nth(1) == Some(VERSION))
    })
}

/// Lets Trunk fill `site`.
fn build_by(trunk: &Path, compiling: &Compiling, site: &Path) -> Result<()> {
    let mut command = Command::new(trunk);
    compiling.configure(&mut command, &[stand_in::folder()?])?;
    // Trunk takes the customary `NO_COLOR=1` for a wrong argument, and a wish to see where a panic came from for
    // one to see where in Trunk a compiler's error was passed on.
    command.env_remove("NO_COLOR").env("RUST_LIB_BACKTRACE", "0");
    command
        .current_dir(checkout::root())
        .args(["build", "--config", SETTINGS, "--log", "warn", "--dist"])
        .arg(site);
    process::run(&mut command).context("the site could not be built")
}

/// Does without Trunk what it would do, into `site`.
fn build_alone(compiling: &Compiling, site: &Path) -> Result<()> {
    compiling.run()?;
    process::empty(site)?;
    let source = checkout::root().join("index.html");
    let html = fs::read_to_string(&source).with_context(|| format!("reading {}", source.display()))?;
    let page = Page::read(&html, &Patterns::read()?)?;
    for asset in &page.assets {
        asset.copy(site).with_context(|| format!("copying {}, which index.html names", asset.from))?;
    }
    fs::write(site.join("index.html"), page.html)?;
    Ok(())
}

/// What `Trunk.toml` puts in place of the module's link.
struct Patterns {
    script: String,
    preload: String,
}

impl Patterns {
    fn read() -> Result<Patterns> {
        let path = checkout::root().join(SETTINGS);
        let text = fs::read_to_string(&path).with_context(|| format!("reading {}", path.display()))?;
        let settings: toml::Table = text.parse().with_context(|| format!("reading {}", path.display()))?;
        let text = |name: &str| {
            let found =
                settings.get("build").and_then(|build| build.get(name)).and_then(|value| value.as_str());
            found.map(str::to_owned).with_context(|| format!("{SETTINGS} has no text `{name}` in [build]"))
        };
        let base = text("public_url")?;
        let filled = |pattern: String| {
            let (script, module) =
                (format!("{}.js", compile::PROGRAM), format!("{}_bg.wasm", compile::PROGRAM));
            pattern.replace("{base}", &base).replace("{js}", &script).replace("{wasm}", &module)
        };
        Ok(Patterns { script: filled(text("pattern_script")?), preload: filled(text("pattern_preload")?) })
    }
}

/// `index.html` as it is served, and what it had copied.
struct Page {
    html: String,
    assets: Vec<Asset>,
}

/// A file or folder that the page wants beside it.
#[derive(Debug, PartialEq, Eq)]
struct Asset {
    /// Relative to the checkout.
    from: String,
    /// The folder of the site that it is put into; for a folder, what it becomes.
    into: String,
    is_folder: bool,
}

impl Page {
    fn read(source: &str, patterns: &Patterns) -> Result<Page> {
        const LINK: &str = "<link data-trunk ";
        let (mut html, mut assets, mut rest) = (String::new(), Vec::new(), source);
        while let Some((before, link)) = rest.split_once(LINK) {
            let (link, after) = link.split_once('>').context("a <link> of index.html does not end")?;
            let attribute = |name: &str| -> Option<&str> {
                link.split_once(&format!("{name}=\""))?.1.split_once('"').map(|(value, _)| value)
            };
            html += before;
            match attribute("rel") {
                Some("rust") => html += &patterns.script,
                Some(kind @ ("copy-file" | "copy-dir")) => assets.push(Asset {
                    from: attribute("href").context("a <link> of index.html names no file")?.to_owned(),
                    into: attribute("data-target-path").unwrap_or_default().to_owned(),
                    is_folder: kind == "copy-dir",
                }),
                other => bail!(
                    "index.html asks Trunk for `{}`, which only Trunk can do",
                    other.unwrap_or_default()
                ),
            }
            rest = after;
        }
        html += rest;
        ensure!(html.matches("</head>").count() == 1, "index.html has not one </head>");
        Ok(Page { html: html.replace("</head>", &format!("{}</head>", patterns.preload)), assets })
    }
}

impl Asset {
    fn copy(&self, site: &Path) -> Result<()> {
        let (from, into) = (checkout::root().join(&self.from), site.join(&self.into));
        let copied = if self.is_folder { files_below(&from)? } else { vec![from.clone()] };
        let beside = if self.is_folder { from.as_path() } else { from.parent().unwrap_or(&from) };
        for file in copied {
            let target = into.join(file.strip_prefix(beside)?);
            if let Some(folder) = target.parent() {
                fs::create_dir_all(folder)?;
            }
            fs::copy(&file, &target)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn patterns() -> Patterns {
        Patterns { script: "<script></script>".to_owned(), preload: "<link rel=\"preload\" />".to_owned() }
    }

    #[test]
    fn links_for_trunk_are_followed_and_taken_out() {
        let html = r#"<head>
            <link data-trunk rel="copy-file" href="static/a.json" data-target-path="static" />
            <link data-trunk rel="copy-dir" href="static/b" data-target-path="static/c" />
            <link rel="icon" href="icon.svg" />
            <link data-trunk rel="rust" href="Cargo.toml" />
        </head>"#;
        let page = Page::read(html, &patterns()).expect("it asks for nothing else");
        let asset = |from: &str, into: &str, is_folder| Asset {
            from: from.to_owned(),
            into: into.to_owned(),
            is_folder,
        };
        assert_eq!(
            page.assets,
            [asset("static/a.json", "static", false), asset("static/b", "static/c", true)]
        );
        let lines: Vec<&str> = page.html.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
        let expected = [
            "<head>",
            "<link rel=\"icon\" href=\"icon.svg\" />",
            "<script></script>",
            "<link rel=\"preload\" /></head>",
        ];
        assert_eq!(lines, expected);
    }

    #[test]
    fn what_only_trunk_can_do_is_an_error() {
        let html = "<head><link data-trunk rel=\"sass\" href=\"a.sass\" /></head>";
        let error = Page::read(html, &patterns()).err().expect("styles are not compiled here");
        assert!(error.to_string().contains("sass"), "{error}");
    }
}
