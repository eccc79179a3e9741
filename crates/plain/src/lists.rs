//! The pages that are lists: all lessons, a plan, and the glossary.

use crate::figure::Still;
use crate::markup::render;
use crate::page::{Content, Page, Subject};
use crate::site::Site;
use faultline_exercise::Kind;
use faultline_learn::glossary::Glossary;
use faultline_learn::listing::{Entry, chapters};
use faultline_learn::plan::{Item, Plan, Work, duration};
use faultline_learn::{markup, outline};
use faultline_texts::text;
use maud::{Html, html};

fn content(title: &str, description: &str, back: Option<(&str, String)>, body: Html) -> Content {
    let main = html! {
        main.gallery.learn {
            div.gallery-head {
                @if let Some((words, href)) = back { p.where { a href=(href) { (words) } } }
                h1 { (title) }
                p { (description) }
            }
            (body)
        }
    };
    Content {
        title: title.to_string(),
        description: description.to_string(),
        language: None,
        main,
        still: None,
    }
}

/// Lists the lessons by chapter. It also links to all plans and walkthroughs, so that a crawler finds every page.
pub fn lessons(site: &Site, page: &Page, all: &[Page]) -> Content {
    let entries = site.index("lessons");
    let links = |folder: &str, subject: fn(String) -> Subject| {
        html! { ul.ways-out { @for entry in site.index(folder) { li { a href=(page.link(all, subject(entry.name().to_string()))) { (entry.title) } } } } }
    };
    let address_of = |name: &str| page.link(all, Subject::Lesson(name.to_string()));
    let row = |entry: &Entry| {
        let minutes = entry.stated_minutes().map(duration).unwrap_or_default();
        outline::lesson_row(entry, &address_of, outline::mark(), &minutes)
    };
    let body = html! {
        div.way {
            aside.walked {
                h2 { (text!("plan.came-for")) } (links("plans", Subject::Plan))
            }
            div.chapters {
                @for (index, (title, lessons)) in chapters(&entries).into_iter().enumerate() {
                    (render(outline::chapter(index, title, lessons.into_iter().map(row).collect())))
                }
            }
        }
        section.group {
            h2 { (text!("walk.title")) }
            @if !page.is_original() { p.hint { (text!("language.in-english")) } }
            div lang="en" { (links("walkthroughs", Subject::Walkthrough)) }
        }
    };
    content(text!("learn.title"), text!("learn.about"), None, body)
}

pub fn glossary(site: &Site, page: &Page, all: &[Page]) -> Result<Content, String> {
    let glossary = Glossary::parse(&site.text("static/glossary.json")?)?;
    let body = render(markup::glossary(&glossary.entries));
    let back = (text!("learn.all"), page.link(all, Subject::Lessons));
    Ok(content(text!("learn.glossary"), text!("learn.glossary_about"), Some(back), body))
}

pub fn plan(site: &Site, page: &Page, all: &[Page], name: &str) -> Result<Content, String> {
    let plan =
        Plan::parse(&site.text(&format!("static/plans/{name}.json"))?).map_err(|error| error.to_string())?;
    let listed = ["lessons", "walkthroughs", "campaign", "challenges", "interviews", "labs"]
        .map(|folder| (folder, site.index(folder)));
    let entry = |work: &Work| {
        let (folder, name) = work.file()?;
        listed.iter().find(|(own, _)| *own == folder)?.1.iter().find(|entry| entry.name() == name)
    };
    let minutes = |item: &Item| item.minutes(entry(&item.work).and_then(Entry::stated_minutes));
    let item = |item: &Item| {
        let href = match &item.work {
            Work::Lesson(name) => page.link(all, Subject::Lesson(name.into())),
            Work::Walkthrough(name) => page.link(all, Subject::Walkthrough(name.into())),
            Work::Lab(name) => page.live(&format!("#/lab/{name}")),
            Work::Level(name) => page.live(&format!("#/campaign/{name}")),
            Work::Challenge(name) => page.live(&format!("#/challenge/{name}")),
            Work::Interview(name) => page.live(&format!("#/interview/{name}")),
            Work::Exercises { kind, .. } => page.live(&format!("#/exercise/{kind}")),
            Work::MockExam(_) => page.live(&format!("#/plan/{name}/exam")),
        };
        let title = match &item.work {
            Work::Exercises { kind, .. } => Kind::find(kind).map(|kind| (kind.title)()),
            Work::MockExam(_) => Some(text!("plan.exam")),
            work => entry(work).map(Entry::heading).or(work.file().map(|(_, name)| name)),
        };
        outline::row(
            outline::mark(),
            outline::link(&href, title.unwrap_or_default()),
            item.work.label(),
            &duration(minutes(item)),
        )
    };
    let body = html! {
        div.way {
            aside.walked.with-scripts { p.hint { (text!("plain.loading")) } }
            div.plan-sections {
                @for section in plan.sections.iter().filter(|section| !section.items.is_empty()) {
                    (render(outline::plan_section(&section.heading, section.items.iter().map(minutes).sum(), section.items.iter().map(item).collect())))
                }
            }
        }
    };
    let first_lesson = plan.lessons().first().and_then(|name| site.lesson("lessons", name).ok());
    let still = first_lesson.and_then(|lesson| Still::of(site, &lesson.figures().next()?.figure).ok());
    let back = (text!("learn.all"), page.link(all, Subject::Lessons));
    Ok(Content { still, ..content(&plan.title, &plan.about, Some(back), body) })
}
