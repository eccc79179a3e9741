//! Generates parts of the site's HTML pages.
//!
//! `index.html` gets the text of all scenarios, so that the gallery (`#/`) is readable before or without the
//! WebAssembly. `embed.html`, the page for an iframe, is derived from `index.html`, so that both load the
//! same files under the same Content-Security-Policy.

use std::fmt::Write;
use std::fs;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use faultline_markup::escape;
use serde_json::Value;

/// The placeholder in `index.html` that the gallery of scenarios replaces.
const GALLERY: &str = "<!-- The scenarios, to be read while the page loads. -->";
/// The markers around the section of `index.html` that `embed.html` omits.
const LEFT_OUT: (&str, &str) = ("<!-- Left out of embed.html", "<!-- Until here. -->");

/// Generates `embed.html`, and inserts the gallery into `index.html`.
pub fn write(site: &Path) -> Result<()> {
    let index = site.join("index.html");
    let html = fs::read_to_string(&index).with_context(|| format!("reading {}", index.display()))?;
    fs::write(site.join("embed.html"), embedded(&html)?)?;
    let gallery = gallery(&site.join("static/scenarios"))?;
    fs::write(&index, replaced(&html, GALLERY, &gallery)?)?;
    Ok(())
}

/// Under `trunk serve`, lets Trunk's script reload the page after a change. Other builds have no such script.
pub fn allow_live_reload(site: &Path) -> Result<()> {
    let index = site.join("index.html");
    let html = fs::read_to_string(&index).with_context(|| format!("reading {}", index.display()))?;
    if !html.contains("__TRUNK_ADDRESS__") {
        return Ok(());
    }
    let html = replaced(&html, "script-src 'self'", "script-src 'self' 'unsafe-inline'")?;
    // This starts the service worker, which would go on showing the page as it was before the change.
    Ok(fs::write(index, replaced(&html, "<script type=\"module\" src=\"afterwards.js\"></script>", "")?)?)
}

/// Derives `embed.html` from `index.html`: a page with only the figure, which reports its height to the
/// embedding page.
fn embedded(html: &str) -> Result<String> {
    let (before, rest) = html.split_once(LEFT_OUT.0).context("index.html marks nothing to be left out")?;
    let (_, after) = rest.split_once(LEFT_OUT.1).context("index.html does not say where that ends")?;
    let html = format!("{before}<script type=\"module\" src=\"embed.js\"></script>{after}");
    let html = replaced(&html, "<html ", "<html data-page=\"embed\" ")?;
    // A figure has no `main` element or heading of its own, so the embedding page adds them.
    let beginning = "<main><h1 class=\"hidden\">A run of Faultline</h1><div id=\"app\" data-page=\"embed\">";
    let html = replaced(&html, "<div id=\"app\">", beginning)?;
    let html = replaced(&html, "<main class=\"waiting\"", "<div class=\"waiting\"")?;
    let html = replaced(&html, "</main>", "</div>")?;
    let html = replaced(&html, "<div id=\"update\"", "</main><div id=\"update\"")?;
    let html = replaced(&html, "<h1>Faultline</h1>", "<p><b>Faultline</b></p>")?;
    // The gallery is another page here.
    let html = replaced(&html, "<a href=\"#/\">", "<a href=\"./#/\" target=\"_blank\">")?;
    replaced(&html, GALLERY, "")
}

fn replaced(html: &str, old: &str, new: &str) -> Result<String> {
    ensure!(html.matches(old).count() == 1, "index.html does not have `{old}` exactly once");
    Ok(html.replace(old, new))
}

/// Renders the static gallery of the featured scenarios. The style sheet shows it when the URL ends in its id, `#/`.
fn gallery(scenarios: &Path) -> Result<String> {
    let read = |name: &str| -> Result<Value> {
        let path = scenarios.join(name);
        let text = fs::read_to_string(&path).with_context(|| format!("reading {}", path.display()))?;
        serde_json::from_str(&text).with_context(|| format!("reading {}", path.display()))
    };
    let mut html = String::from(
        "<main id=\"/\" lang=\"en\" class=\"gallery first\"><div class=\"gallery-head\"><h1>What would you like to break?</h1>\
         <p>The simulation is loading. Here is what it can show.</p></div>",
    );
    let index = read("index.json")?;
    html.push_str(
        "<section class=\"group featured\"><h2 class=\"hidden\">Scenarios</h2><ul class=\"cards\">",
    );
    let entries = index.as_array().context("static/scenarios/index.json is no list")?;
    for entry in entries.iter().filter(|entry| entry["featured"] == true) {
        let file = entry["file"].as_str().context("an entry of static/scenarios/index.json names no file")?;
        let scenario = read(file)?;
        let text = |field: &str| escape(scenario[field].as_str().unwrap_or_default());
        let name = file.trim_end_matches(".json");
        write!(
            html,
            "<li class=\"card\"><h3><a href=\"#/s/{name}\">{}</a></h3><p class=\"question\">{}</p></li>",
            text("title"),
            text("question")
        )?;
    }
    html.push_str("</ul></section></main>");
    Ok(html)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checkout;

    fn page(name: &str) -> String {
        fs::read_to_string(checkout::root().join(name)).expect(name)
    }

    #[test]
    fn an_embedded_page_is_marked_and_installs_nothing() {
        let embedded = embedded(&page("index.html")).expect("index.html is as it is expected");
        assert!(embedded.contains("<div id=\"app\" data-page=\"embed\">"));
        assert!(embedded.contains("src=\"embed.js\"") && embedded.contains("Content-Security-Policy"));
        for left_out in ["src=\"afterwards.js\"", "rel=\"manifest\"", GALLERY] {
            assert!(page("index.html").contains(left_out), "index.html has no {left_out} to leave out");
            assert!(!embedded.contains(left_out), "{left_out}");
        }
    }

    #[test]
    fn the_gallery_has_the_text_of_the_featured_scenarios() {
        let folder = checkout::root().join("static/scenarios");
        let html = gallery(&folder).expect("every scenario can be read");
        assert_eq!(html.matches("<li class=\"card\">").count(), 8);
        assert!(html.contains("<a href=\"#/s/primary-crash\">"));
    }

    #[test]
    fn every_page_has_the_same_content_security_policy() {
        let policy = |html: &str| -> String {
            let (_, after) = html.split_once("default-src").expect("it has one");
            after.split('"').next().unwrap_or_default().to_owned()
        };
        assert_eq!(policy(&page("static/kept.html")), policy(&page("index.html")));
    }
}
