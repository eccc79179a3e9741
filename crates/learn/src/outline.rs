//! Describes what surrounds a lesson's text, for the live page and the plain pages: its head, the links to its neighbours, the
//! lists of lessons and plans, and the frame of a walkthrough's step. [`markup`](crate::markup) describes the text itself.

use crate::lesson::Lesson;
use crate::listing::Entry;
use crate::plan::duration;
use crate::text::Text;
use crate::walkthrough::Step;
use faultline_markup::{Element, Node, element};
use faultline_texts::{language, text};

/// Returns the address of the lesson with this name.
pub type AddressOf<'a> = &'a dyn Fn(&str) -> String;

pub fn link<S>(address: &str, words: &str) -> Element<S> {
    element("a").attribute("href", address).child(words)
}

/// Describes the line above a lesson's title: the link to all lessons, its chapter, its duration, and the link to its worksheet.
pub fn breadcrumbs(lesson: &Lesson, entry: Option<&Entry>, all_lessons: &str, worksheet: &str) -> Element {
    let chapter = entry.map(|entry| entry.chapter.as_str()).filter(|chapter| !chapter.is_empty());
    element("p")
        .class("where")
        .attribute("lang", language())
        .child(link(all_lessons, text!("learn.all")))
        .children(chapter.map(|chapter| element("span").child(chapter)))
        .child(element("span").child(duration(lesson.minutes)))
        .child(
            element("span")
                .class("to-print with-scripts")
                .child(link(worksheet, text!("print.as_worksheet"))),
        )
}

/// Describes the lines below a lesson's title: what it is about, and the lessons that it builds on.
pub fn introduction(lesson: &Lesson, entries: &[Entry], address_of: AddressOf) -> Node {
    let title = (!lesson.topic.is_empty()).then(|| element("b").child(lesson.title.as_str()));
    let about = element("p").class("about").children(title).child(lesson.about.as_str());
    let earlier = |name: &String| {
        let entry = entries.iter().find(|entry| entry.name() == name);
        link(&address_of(name), entry.map_or(name.as_str(), Entry::heading))
    };
    let builds_on = (!lesson.builds_on.is_empty()).then(|| {
        let line = element("p").class("builds-on").attribute("lang", language());
        line.child(text!("learn.builds-on")).children(lesson.builds_on.iter().map(earlier))
    });
    [about].into_iter().chain(builds_on).collect()
}

/// Describes the links to the lessons before and after the named one, if it has such neighbours.
pub fn neighbours(name: &str, entries: &[Entry], address_of: AddressOf) -> [Option<Element>; 2] {
    let index = entries.iter().position(|entry| entry.name() == name);
    [("before", text!("learn.before"), -1), ("after", text!("learn.after"), 1)].map(|(class, words, step)| {
        let entry = entries.get(index?.checked_add_signed(step)?)?;
        let lines = [("small", words), ("b", entry.heading()), ("span", entry.about.as_str())];
        let link = element("a").class(class).attribute("href", address_of(entry.name()));
        Some(link.children(lines.map(|(tag, line)| element(tag).child(line))))
    })
}

/// Describes a row of a list of things to study. `mark` shows whether it is done, and `state` how far, or how long it takes.
pub fn row<S>(
    mark: impl Into<Node<S>>,
    link: impl Into<Node<S>>,
    about: impl Into<Node<S>>,
    state: &str,
) -> Element<S> {
    element("li")
        .class("stop")
        .child(mark)
        .child(element("h3").child(link))
        .child(element("p").child(about))
        .child(element("span").class("state").child(state))
}

/// Describes the circle before a row.
pub fn mark<S>() -> Element<S> {
    element("span").class("mark").attribute("aria-hidden", true)
}

/// Describes a lesson's row.
pub fn lesson_row<S>(entry: &Entry, address_of: AddressOf, mark: Element<S>, state: &str) -> Element<S> {
    let about = if entry.topic.is_empty() { &entry.about } else { &entry.title };
    row(mark, link(&address_of(entry.name()), entry.heading()), about.as_str(), state)
}

/// Describes a chapter of lessons. `index` counts from zero.
pub fn chapter<S>(index: usize, title: &str, rows: Node<S>) -> Element<S> {
    let heading = element("h2").child(element("span").child((index + 1).to_string())).child(title);
    section(Some(heading), rows)
}

/// Describes a section of a plan.
pub fn plan_section<S>(title: &str, minutes: u32, rows: Node<S>) -> Element<S> {
    let heading =
        || element("h2").child(element("bdi").child(title)).child(element("small").child(duration(minutes)));
    section((!title.is_empty()).then(heading), rows)
}

fn section<S>(heading: Option<Element<S>>, rows: Node<S>) -> Element<S> {
    element("section").class("chapter").children(heading).child(element("ol").class("stops").child(rows))
}

/// Returns the markup above a walkthrough's step: a link to all walkthroughs, the title and the step's number.
/// `index` counts from zero.
pub fn step_breadcrumbs(walkthrough: &Lesson, index: usize, steps: usize, all_walkthroughs: &str) -> Element {
    let place = text!("walk.place", title = walkthrough.title, number = (index + 1), steps);
    let line = element("p").class("walk-where").child(link(all_walkthroughs, text!("walk.title")));
    line.child(element("span").child(place))
}

/// Divides a step's reasoning into its two columns. A step without a run has its tables and code in the second.
pub fn step_columns<'t>(step: &Step<'t>) -> (Vec<&'t Text>, Vec<&'t Text>) {
    let stays =
        |text: &&Text| !step.figures.is_empty() || !matches!(text, Text::Table { .. } | Text::Code(_));
    step.reasoning.iter().copied().partition(stays)
}
