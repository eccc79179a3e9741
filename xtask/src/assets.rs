//! Copies the assets that `index.html` lists, and inserts the script tags that `Trunk.toml` defines.
//!
//! Trunk would do this, but building Trunk takes longer than everything else together.
//!
//! **To add a file to the site.** Add a `data-trunk` line to `index.html`. The build also caches the file for
//! offline use (`xtask/src/offline.rs`). Test: `tests/browser/offline.test.mjs`.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, bail, ensure};

use crate::content_version::files_below;
use crate::{checkout, compile, process};

const SETTINGS: &str = "Trunk.toml";

/// Empties `site`, and fills it with `index.html` and its assets, as the Trunk bundler would.
pub fn lay_out(site: &Path) -> Result<()> {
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

/// The script and preload tags from `Trunk.toml`, which load the WebAssembly module.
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

/// The processed `index.html`, and the assets that it lists.
struct Page {
    html: String,
    assets: Vec<Asset>,
}

/// A file or folder to copy into the site.
#[derive(Debug, PartialEq, Eq)]
struct Asset {
    /// The asset's source path, relative to the checkout.
    from: String,
    /// The target folder within the site. A folder's content is copied directly into it.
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
