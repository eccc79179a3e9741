//! The pages of the manual, from the Markdown files in `docs/`.

use crate::page::Content;
use maud::{Html, html};
use pulldown_cmark::{CowStr, Event, Options, Parser, Tag, TagEnd};

/// The name and the text of each file.
const PAGES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/manual.rs"));
/// The longest description of a page, in characters. Search engines show no more.
const DESCRIPTION_CHARS_MAX: usize = 160;

/// The table of contents is `README.md` in the repository, and `index.html` on the site.
fn page_name(file: &str) -> &str {
    if file == "README" { "index" } else { file }
}

pub fn names() -> impl Iterator<Item = &'static str> {
    PAGES.iter().map(|(file, _)| page_name(file))
}

pub fn render(name: &str) -> Content {
    let (_, markdown) = PAGES.iter().find(|(file, _)| page_name(file) == name).expect("`names` listed it");
    let events: Vec<Event> = Parser::new_ext(markdown, Options::ENABLE_TABLES).collect();
    let first = |is_start: fn(&Tag) -> bool| {
        let start = events.iter().position(|event| matches!(event, Event::Start(tag) if is_start(tag)));
        start.map(|start| words(&events[start..])).unwrap_or_default()
    };
    let title = first(|tag| matches!(tag, Tag::Heading { .. }));
    let description = shortened(&first(|tag| matches!(tag, Tag::Paragraph)));
    let mut body = String::new();
    pulldown_cmark::html::push_html(&mut body, for_site(&events).into_iter());
    let body = body
        .replace("<table>", "<div class=\"scroll\" tabindex=\"0\"><table>")
        .replace("</table>", "</table></div>")
        // The security policy forbids inline styles.
        .replace(" style=\"text-align: right\"", " class=\"right\"");
    let main = html! {
        main.lesson.manual {
            @if name != "index" { p.where { a href={ ("../".repeat(name.matches('/').count())) "index.html" } { "Manual" } } }
            (Html::from_already_escaped(body))
        }
    };
    Content { title, description, language: None, main, still: None }
}

/// Returns the text of the heading or paragraph at the start of `events`.
fn words(events: &[Event]) -> String {
    let inside = events
        .iter()
        .take_while(|event| !matches!(event, Event::End(TagEnd::Heading(_) | TagEnd::Paragraph)));
    let text = |event: &Event| match event {
        Event::Text(text) | Event::Code(text) => text.to_string(),
        Event::SoftBreak => " ".to_string(),
        _ => String::new(),
    };
    inside.map(text).collect()
}

fn shortened(text: &str) -> String {
    match text.char_indices().nth(DESCRIPTION_CHARS_MAX) {
        Some((end, _)) => {
            format!("{} …", text[..end].rsplit_once(' ').map_or(&text[..end], |(words, _)| words))
        }
        None => text.to_string(),
    }
}

/// Gives headings the anchors that they have on GitHub, and points links at the site. A link or an image that
/// leads to another file of the repository becomes text.
fn for_site<'a>(events: &[Event<'a>]) -> Vec<Event<'a>> {
    let mut is_link_kept = false;
    let rewrite = |(index, event): (usize, &Event<'a>)| match event.clone() {
        Event::Start(Tag::Heading { level, classes, attrs, .. }) => {
            let heading = words(&events[index..]).to_lowercase().replace(' ', "-");
            let id: String =
                heading.chars().filter(|sign| sign.is_alphanumeric() || "-_".contains(*sign)).collect();
            Some(Event::Start(Tag::Heading { level, id: Some(id.into()), classes, attrs }))
        }
        Event::Start(Tag::Link { link_type, dest_url, title, id }) => {
            let url = url_on_site(&dest_url);
            is_link_kept = url.is_some();
            url.map(|url| Event::Start(Tag::Link { link_type, dest_url: CowStr::from(url), title, id }))
        }
        Event::End(TagEnd::Link) => is_link_kept.then(|| event.clone()),
        Event::Start(Tag::Image { .. }) | Event::End(TagEnd::Image) => None,
        Event::Html(html) | Event::InlineHtml(html) => {
            (!html.starts_with("<!--")).then_some(Event::Text(html))
        }
        other => Some(other),
    };
    events.iter().enumerate().filter_map(rewrite).collect()
}

fn url_on_site(url: &str) -> Option<String> {
    if url.starts_with("https://") || url.starts_with('#') {
        return Some(url.to_string());
    }
    let (file, anchor) = url.split_once(".md")?;
    let (folder, name) = file.split_at(file.rfind('/').map_or(0, |slash| slash + 1));
    let is_page = PAGES.iter().any(|(own, _)| own.rsplit('/').next() == Some(name));
    is_page.then(|| format!("{folder}{}.html{anchor}", page_name(name)))
}
