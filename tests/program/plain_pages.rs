//! The plain pages that `faultline site` writes.

use crate::checkout::root;
use crate::command_line::{Scratch, error, faultline, refused};
use faultline_plain::Site;
use std::fs;

const HOSTILE: &str = r#"+++
title = "<script>alert(1)</script> & \"more\""
about = "\"><img src=x onerror=alert(1)> <!-- /Plain page -->"
minutes = 3
+++
Text with `<b>code</b>` and $a < b$.

```figure
id = "one"
scenario = "one-server"
assumes = "One server."
caption = "<i>caption</i>"
```
"#;

/// A site whose only content is a teacher's lesson.
fn teachers_site(name: &str) -> Scratch {
    let site = Scratch::new(name);
    for folder in ["static/lessons", "static/scenarios"] {
        fs::create_dir_all(site.0.join(folder)).unwrap();
    }
    let data = ["glossary", "first-minute", "scenarios/videos", "scenarios/one-server"];
    for file in
        data.map(|name| format!("static/{name}.json")).iter().map(String::as_str).chain(["index.html"])
    {
        site.file(file, fs::read(root().join(file)).unwrap());
    }
    site.file("version.txt", "1");
    site.file("static/lessons/mine.md", HOSTILE);
    site.file(
        "static/lessons/index.json",
        r#"[{"file": "mine.md", "title": "<Mine>"}, {"file": "../../up.md"}]"#,
    );
    site
}

fn page(name: &str) -> Option<String> {
    let file = Site::new(&|name| fs::read(root().join(name)).ok()).generate_file(name)?;
    Some(String::from_utf8(file).unwrap())
}

#[test]
fn a_teachers_lesson_gets_a_page_on_which_its_text_stays_text() {
    let site = teachers_site("plain-teacher");
    let read = |name: &str| fs::read_to_string(site.0.join(name)).expect(name);
    let refresh = |more: &[&str]| faultline(&[&["site", &site.path(""), "--refresh"], more].concat());
    let output = refresh(&["--address", "https://example.org/db"]);
    assert_eq!(output.status.code(), Some(0), "{}", error(&output));

    let lesson = read("learn/mine.html");
    assert!(
        lesson.contains("<h1>&lt;script&gt;alert(1)&lt;/script&gt; &amp; &quot;more&quot;</h1>"),
        "{lesson}"
    );
    for markup in ["<script>alert", "<img", "<b>code", "<i>caption", "<Mine>"] {
        assert!(
            !lesson.contains(markup) && !read("learn/index.html").contains(markup),
            "{markup} became markup"
        );
    }
    for part in [
        "<svg class=\"for-wide\"",
        "<math",
        "<link rel=\"canonical\" href=\"https://example.org/db/learn/mine.html\">",
        "content=\"https://example.org/db/previews/learn-mine.png\"",
    ] {
        assert!(lesson.contains(part), "{part} is missing");
    }
    assert!(fs::read(site.0.join("previews/learn-mine.png")).unwrap().starts_with(b"\x89PNG"));
    assert!(read("sitemap.xml").contains("<loc>https://example.org/db/learn/mine.html</loc>"));
    assert!(!read("sitemap.xml").contains("up.html"), "a name that leaves its folder got a page");

    // A lesson with a mistake is named, its former page goes, and the other pages are written.
    site.file("static/lessons/mine.md", HOSTILE.replace("one-server", "no-such"));
    site.file("static/lessons/unlisted.md", HOSTILE);
    let output = refresh(&[]);
    for note in ["no page for unlisted;", "sitemap.xml and the canonical links were removed"] {
        assert!(error(&output).contains(note), "{}", error(&output));
    }
    assert_eq!(output.status.code(), Some(1));
    assert!(
        error(&output).contains("learn/mine.html: figure `one`: static/scenarios/no-such.json is missing")
    );
    assert!(!site.0.join("learn/mine.html").exists() && !site.0.join("sitemap.xml").exists());
    assert_eq!(read("index.html").matches("id=\"plain\"").count(), 1, "a refresh adds to the front page");
}

#[test]
fn a_lesson_written_in_german_has_german_labels_and_links() {
    let site = teachers_site("plain-german");
    site.file("static/lessons/mine.md", HOSTILE.replace("minutes = 3", "minutes = 3\nlanguage = \"de-CH\""));
    let read = |name: &str| fs::read(site.0.join(name)).or_else(|_| fs::read(root().join(name))).ok();
    let html = String::from_utf8(Site::new(&read).generate_file("learn/mine.html").unwrap()).unwrap();
    assert!(html.contains("<html lang=\"de-CH\"") && html.contains("3 Minuten"), "{html}");
    assert!(html.contains("href=\"../de/learn/index.html\"") && !html.contains("href=\"../learn/"), "{html}");
}

#[test]
fn the_list_has_each_chapter_once_and_one_for_lessons_without_a_chapter() {
    let site = teachers_site("plain-chapters");
    let lessons = [("a", "Copies"), ("b", ""), ("c", "Copies")].map(|(name, chapter)| {
        site.file(&format!("static/lessons/{name}.md"), HOSTILE);
        serde_json::json!({"file": format!("{name}.md"), "title": name, "chapter": chapter})
    });
    site.file("static/lessons/index.json", serde_json::to_string(&lessons).unwrap());
    let read = |name: &str| fs::read(site.0.join(name)).ok();
    let html = String::from_utf8(Site::new(&read).generate_file("learn/index.html").unwrap()).unwrap();
    let order =
        ["<span>1</span>Copies</h2>", ">a</a>", ">c</a>", "<span>2</span>More lessons</h2>", ">b</a>"];
    assert!(order.map(|part| html.find(part).expect(part)).is_sorted(), "{html}");
    assert_eq!(html.matches("class=\"chapter\"").count(), 2);
}

#[test]
fn a_figure_whose_caption_points_to_the_primary_shows_its_crown() {
    let read = |name: &str| fs::read(root().join(name)).ok();
    let page = Site::new(&read).generate_file("learn/failover-and-lost-writes.html").unwrap();
    let html = String::from_utf8(page).unwrap();
    assert!(html.contains("The crown marks the primary") && html.contains("class=\"crown\""), "{html}");
}

#[test]
fn a_wrong_address_or_folder_is_refused() {
    let (site, empty) = (teachers_site("plain-refused"), Scratch::new("plain-empty"));
    refused(&["site", &site.path(""), "--refresh", "--address", "example.org"], &["--address", "https://"]);
    refused(&["site", &empty.path(""), "--refresh"], &["has no site"]);
    refused(&["site", &site.path("")], &["is not empty", "--refresh"]);
}

#[test]
fn a_page_exists_in_each_language_that_has_its_text() {
    let german = page("de/learn/latency-and-queues.html").unwrap();
    for part in [
        "<html lang=\"de\"",
        "href=\"../../zh/learn/latency-and-queues.html\"",
        "href=\"../../styles.css\"",
        "Sprachmodell",
        "previews/de-learn-",
    ] {
        assert!(german.contains(part), "{part} is missing");
    }
    assert!(page("walkthrough/chat.html").is_some_and(|html| html.contains("id=\"requirements\"")));
    assert_eq!(page("de/walkthrough/chat.html"), None);
}

#[test]
fn translations_and_the_sitemap_are_linked_only_by_absolute_addresses() {
    let name = "de/learn/index.html";
    let without = page(name).unwrap();
    assert!(!without.contains("hreflang") && !without.contains("sitemap"), "{without}");
    let read = |name: &str| fs::read(root().join(name)).ok();
    let site = Site::new(&read).at("https://example.org/db").unwrap();
    let html = String::from_utf8(site.generate_file(name).unwrap()).unwrap();
    for part in [
        "hreflang=\"zh\" href=\"https://example.org/db/zh/learn/index.html\"",
        "rel=\"sitemap\" type=\"application/xml\" href=\"https://example.org/db/sitemap.xml\"",
    ] {
        assert!(html.contains(part), "{part} is missing");
    }
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn a_site_at_the_root_of_its_host_gets_a_robots_file_unless_it_has_its_own() {
    let site = teachers_site("plain-robots");
    let robots_at = |address: &str| {
        let output = faultline(&["site", &site.path(""), "--refresh", "--address", address]);
        assert_eq!(output.status.code(), Some(0), "{}", error(&output));
        fs::read_to_string(site.0.join("robots.txt")).ok()
    };
    let generated = "Sitemap: https://example.org/sitemap.xml\n";
    assert_eq!(robots_at("https://example.org").as_deref(), Some(generated));
    assert_eq!(robots_at("https://example.org/db/"), None);

    robots_at("https://example.org");
    let own = format!("{generated}User-agent: *\nDisallow: /plan/\n");
    site.file("robots.txt", &own);
    assert_eq!(robots_at("https://example.org"), Some(own));
}

#[test]
fn the_manual_links_to_its_own_pages_and_loads_no_program() {
    let contents = page("manual/index.html").unwrap();
    assert!(contents.contains("href=\"authoring/lessons.html\"") && !contents.contains(".md\""));
    assert!(!contents.contains("src=\"../afterwards.js") && !contents.contains("id=\"app\""));
    assert!(page("manual/hosting.html").unwrap().contains("<h2 id=\"offline-use\">"));
}

#[test]
fn pages_without_scripts_have_the_colours_of_the_light_theme() {
    let rules = |file: &str, selector: &str| -> Vec<String> {
        let css = fs::read_to_string(root().join("static").join(file)).unwrap();
        let block = css.split_once(selector).unwrap().1.split('}').next().unwrap();
        block.split(';').map(|rule| rule.trim().to_string()).collect()
    };
    assert_eq!(
        rules("plain.css", ":root:not([data-theme]) {"),
        rules("styles.css", "[data-theme=\"light\"] {")
    );
}

#[test]
fn a_scripted_figure_shows_its_clients_and_values_and_tells_its_steps() {
    let lesson = page("learn/quorums.html").unwrap();
    let figure = lesson.split("<figure").nth(1).unwrap();
    for shown in [">Ada</text>", ">Bob</text>", ">10</text>", "<li>C answered from its own replica."] {
        assert!(figure.contains(shown), "{shown} in {figure}");
    }
}

#[test]
fn a_step_that_only_the_second_design_takes_is_listed() {
    let lesson = page("learn/write-skew-and-deadlock.html").unwrap();
    let figure = lesson.split("<figure").nth(2).unwrap().split("</figure>").next().unwrap();
    let last_step = figure.rsplit("<li>").next().unwrap().split("</li>").next().unwrap();
    assert!(last_step.contains("PostgreSQL") && last_step.contains("Bob"), "{last_step}");
}

#[test]
fn a_folder_of_own_files_is_added_and_listed_once_and_a_mistake_changes_nothing() {
    let (site, course) = (teachers_site("added-to"), Scratch::new("added-from"));
    let plan = |lesson: &str| {
        format!(
            r#"{{"faultline_plan": 1, "name": "week-1", "title": "Week 1", "sections": [{{"items": [{{"lesson": "{lesson}"}}]}}]}}"#
        )
    };
    course.file("README.md", "Not a lesson.");
    course.file("My Ping.md", include_str!("../released/5/lesson-with-program.md"));
    course.file("plan.json", plan("my-pong"));
    let arguments = ["site", site.0.to_str().unwrap(), "--refresh", "--add", course.0.to_str().unwrap()];
    refused(&arguments, &["plan.json", "static/lessons/my-pong.md"]);
    assert!(!site.0.join("static/lessons/my-ping.md").exists());

    course.file("plan.json", plan("my-ping"));
    for _ in 0..2 {
        let output = faultline(&arguments);
        assert!(output.status.success(), "{}", error(&output));
    }
    let read = |name: &str| fs::read_to_string(site.0.join(name)).expect(name);
    assert_eq!(read("static/lessons/index.json").matches("my-ping.md").count(), 1);
    assert!(read("static/lessons/index.json").contains("mine.md"), "the site's own entries are gone");
    assert!(read("learn/my-ping.html").contains("pong from Server does not reach Client."));
    assert!(read("plan/week-1.html").contains("learn/my-ping.html"));
}
