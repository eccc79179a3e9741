//! The address that *Share* copies on a page without a run.

use crate::{route, site};
use faultline_scenario::document::parse_tree;
use faultline_texts::language;
use web_sys::Url;

/// The file that lists the site's static HTML pages: see `crates/plain`.
const PAGES: &str = "static/pages.json";

/// Returns the URL of the current route's static HTML page, for which chat apps show a preview. Without one,
/// returns the current URL, with the language.
pub async fn address() -> String {
    let hash = route::hash();
    let address = crate::language::link_to(&hash);
    plain_page(&hash)
        .await
        .and_then(|page| Url::new_with_base(&page, &address).ok())
        .map_or(address, |url| url.href())
}

async fn plain_page(hash: &str) -> Option<String> {
    let (path, step) = match hash.strip_prefix("#/")?.split('/').collect::<Vec<&str>>()[..] {
        ["learn"] => ("learn/index".to_string(), String::new()),
        // A lesson that was opened from a file can have the name of one of the site's.
        ["learn", name] if site::is_brought(&format!("static/lessons/{name}.md")) => return None,
        [folder @ ("learn" | "plan" | "walkthrough"), name] => (format!("{folder}/{name}"), String::new()),
        ["walkthrough", name, step] if step != "print" => (format!("walkthrough/{name}"), format!("#{step}")),
        _ => return None,
    };
    let pages = parse_tree(&site::read(PAGES).await.ok()?).ok()?;
    let exists = |file: &String| pages.as_array().is_some_and(|pages| pages.iter().any(|page| page == file));
    let file = [format!("{}/{path}.html", language()), format!("{path}.html")].into_iter().find(exists)?;
    Some(file + &step)
}
