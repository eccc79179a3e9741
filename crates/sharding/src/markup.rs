//! The advice as HTML, for the page and for the report that can be saved.

use crate::advice::{Advice, Choice};
use crate::summary::{Row, Section, headings};
use faultline_markup::{Element, Node, element, escape};
use faultline_texts::text;

/// A section with more lines is folded.
const OPEN_LINES_MAX: usize = 8;

const STYLE: &str = "
body { font-size: .875rem; } h2 { margin-top: 1.2rem; } h3, summary { margin: .7rem 0 .2rem; font-size: 1em; font-weight: 600; }
table { width: 100%; margin: .8rem 0; } th, td { text-align: left; padding: .3rem .8rem .3rem 0; } td:not(:last-child) { white-space: nowrap; }
th:first-child { white-space: normal; font-weight: 600; } ul { margin: 0; padding-left: 1.2rem; } li, td { overflow-wrap: anywhere; }
pre { margin: .3rem 0; padding: .6rem; background: #fff; border-radius: 8px; white-space: pre-wrap; overflow-wrap: anywhere; font-size: .8rem; }
.shard-bars { display: inline-block; width: 6rem; height: 1.4rem; margin-right: .4rem; vertical-align: bottom; fill: #0072b2; } .refused { color: #b91f37; }
@media screen and (max-width: 52rem) {
  thead { display: none; } tbody tr { display: grid; grid-template-columns: 1fr 1fr; gap: .3rem .8rem; padding: .5rem; }
  th, td { padding: 0; } td:not(:last-child) { white-space: normal; } tbody th, td:nth-child(4), td:last-child { grid-column: 1 / -1; }
  td::before { content: attr(data-heading); display: block; color: #5a6373; font-size: .75rem; }
}
@media print { body { margin: 0; background: none; } details:not([open]) { display: none; } }
";

fn bars<S>(row: &Row) -> Element<S> {
    const HEIGHT: f32 = 24.0;
    let bar = |(place, share): (usize, &f64)| {
        let height = (*share as f32 * HEIGHT).max(1.0);
        element("rect").pixels(&[
            ("x", place as f32),
            ("y", HEIGHT - height),
            ("width", 0.8),
            ("height", height),
        ])
    };
    (element("svg").class("shard-bars").attribute("aria-hidden", true))
        .attribute("viewBox", format_args!("0 0 {} {HEIGHT}", row.bars.len().max(1)))
        .attribute("preserveAspectRatio", "none")
        .children(row.bars.iter().enumerate().map(bar))
}

/// Returns the table of all designs. `title` gives the first cell of a row.
pub fn comparison<S>(advice: &Advice, title: impl Fn(&Row) -> Node<S>) -> Element<S> {
    let headings = headings();
    let row = |row: Row| {
        let cell = |column: usize| element("td").attribute("data-heading", headings[column]);
        element("tr").child(element("th").attribute("scope", "row").child(title(&row))).children([
            cell(1).child(row.single_shard.as_str()),
            cell(2).child(row.cross_shard_writes.as_str()),
            cell(3).child(bars(&row)).child(row.busiest.as_str()),
            cell(4).class_if(row.is_failing, "refused").child(row.p99),
            cell(5).child(row.cost),
            cell(6).child(row.worst_query),
        ])
    };
    let head = element("tr").children(headings.map(|own| element("th").attribute("scope", "col").child(own)));
    element("table")
        .child(element("thead").child(head))
        .child(element("tbody").children(advice.rows().into_iter().map(row)))
}

pub fn section<S>(Section { title, lines, code, is_detail, is_answer }: Section) -> Element<S> {
    let is_long = lines.len() + code.lines().count() > OPEN_LINES_MAX;
    let head = match is_detail || is_long && !is_answer {
        true => element("details").child(element("summary").child(title)),
        false => element("section").child(element("h3").child(title)),
    };
    let list = (!lines.is_empty())
        .then(|| element("ul").children(lines.into_iter().map(|line| element("li").child(line))));
    head.children(list).children((!code.is_empty()).then(|| element("pre").child(code)))
}

/// Returns a self-contained HTML page. It prints on one sheet, because the details are folded.
pub fn report(advice: &Advice) -> String {
    let sections =
        [Choice::Candidate(0), Choice::Ring].into_iter().flat_map(|choice| advice.sections(choice));
    let body = element("body")
        .child(element("h1").child(advice.heading()))
        .child(element("div").class("scroll").child(comparison(advice, |row| row.title.as_str().into())))
        .child(element("p").class("soft").child(advice.legend()))
        .children(sections.chain(advice.input_sections()).map(section));
    format!(
        "<!doctype html>\n<html lang=\"{}\">\n<head>\n<meta charset=\"utf-8\">\n\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
         <meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src 'unsafe-inline'\">\n\
         <title>{} – Faultline</title>\n<style>{}{STYLE}</style>\n</head>\n{}\n</html>\n",
        faultline_texts::language(),
        escape(text!("shard.scenario.title")),
        faultline_report::page::STYLE,
        html(&body.into())
    )
}

fn html(node: &Node) -> String {
    match node {
        Node::Element(Element { tag, attributes, children }) => {
            let attributes = String::from_iter(
                attributes.iter().map(|(name, value)| format!(" {name}=\"{}\"", escape(value))),
            );
            format!("<{tag}{attributes}>{}</{tag}>", String::from_iter(children.iter().map(html)))
        }
        Node::Text(text) => escape(text),
        Node::List(nodes) => nodes.iter().map(html).collect(),
        Node::Slot(never) => match *never {},
    }
}
