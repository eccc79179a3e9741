//! The markup of a statement with its answer, for the live page and the plain front page.

use crate::view::{ShownStatement, StatementState};
use faultline_markup::{Node, element};

/// Draws an item of a console's log. A slot is a sentence with `**` around its bold words.
pub fn draw(own: &ShownStatement) -> Node<String> {
    let class = match own.state {
        StatementState::Open => "open",
        StatementState::WaitsForLock => "waits",
        StatementState::Done => "done",
        StatementState::Wrong => "wrong",
        StatementState::Failed => "refused",
    };
    let (from, to) = own.error_at.unwrap_or_default();
    let text = element("code")
        .attribute("lang", "en")
        .child(&own.text[..from])
        .children((from < to).then(|| element("mark").child(&own.text[from..to])))
        .child(&own.text[to..]);
    let heading = |name: &String| element("th").attribute("scope", "col").child(&**name);
    let row =
        |row: &Vec<String>| element("tr").children(row.iter().map(|value| element("td").child(&**value)));
    let table = element("table")
        .child(element("thead").child(element("tr").children(own.columns.iter().map(heading))))
        .child(element("tbody").children(own.rows.iter().map(row)));
    let summary = match own.state {
        // A server's message can quote what was typed, which stays text.
        StatementState::Failed => element("span").attribute("lang", "en").child(&*own.summary),
        _ => element("span").child(Node::Slot(own.summary.clone())),
    };
    let details = own.details.iter().map(|detail| format!(" · {detail}"));
    element("li")
        .class(class)
        .child(text)
        .children((!own.rows.is_empty()).then_some(table))
        .child(element("p").child(summary.class("summary")).children(details))
        .into()
}
