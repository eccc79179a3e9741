//! The markup of the cards, for the live page and the plain front page. Its classes are those of `static/cards.css`.

use crate::view::{Cell, Group, NodeCard, RowState, RowsView, ShownRow};
use faultline_markup::{Element, Node, element};
use faultline_measure::written::whole;
use faultline_texts::text;

/// The attribute of a row that can be chosen. [`id_of`] reads its value.
pub const ROW_ID: &str = "data-row";

/// Whether a row can be chosen, and the id of the one that is.
#[derive(Clone, Copy)]
pub enum Choice<'c> {
    Off,
    On(Option<&'c [u8]>),
}

pub fn attribute_of(id: &[u8]) -> String {
    id.iter().map(|byte| format!("{byte}.")).collect()
}

pub fn id_of(attribute: &str) -> Option<Vec<u8>> {
    attribute.split_terminator('.').map(|byte| byte.parse().ok()).collect()
}

/// Draws a card for each node. With several shards, each is a column. The nodes of a single group stand side by side.
pub fn draw(view: &RowsView, choice: Choice) -> Node {
    let has_rows = |group: &&Group| group.nodes.iter().any(|node| node.more > 0 || !node.rows.is_empty());
    let is_alone = view.groups.iter().filter(has_rows).count() == 1;
    let group = |(place, group): (usize, &Group)| {
        let title = element("p").class("rows-title").child(&*group.title);
        element("div")
            .class(&format!("rows-group k{}", place % 4))
            .class_if(is_alone || view.is_ring || group.nodes.len() > 3, "wide")
            .class_if(view.is_ring && view.columns.concat().len() <= 24, "of-ring")
            .children((!group.title.is_empty()).then_some(title))
            .children(group.nodes.iter().map(|node| card(view, node, choice)))
    };
    element("div").class("rows-groups").children(view.groups.iter().enumerate().map(group)).into()
}

fn card(view: &RowsView, card: &NodeCard, choice: Choice) -> Element {
    let crown = card.is_primary.then(|| element("span").attribute("aria-hidden", true).child("♛ "));
    let name = element("b").children(crown).child(&*card.title);
    let heading = || element("th").attribute("scope", "col");
    let state = heading().child(element("span").class("hidden").child(text!("rows.state")));
    let headings = view
        .columns
        .iter()
        .map(|name| {
            heading()
                .class_if(is_short(name), "short")
                .attribute("title", name)
                .child(element("span").child(&**name))
        })
        .chain([state]);
    let table = element("table")
        .child(element("thead").child(element("tr").children(headings)))
        .child(element("tbody").children(card.rows.iter().map(|own| row(own, choice))));
    let more = match (card.rows.len(), card.more) {
        (0, 0) => Some(text!("rows.none").to_string()),
        (0, more) => Some(text!("rows.only-others", count = whole(more))),
        (_, 0) => None,
        (_, more) => Some(text!("rows.more", count = whole(more))),
    };
    element("div")
        .class("rows-node")
        .class_if(card.is_hurt, "hurt")
        .attribute("role", "group")
        .attribute("aria-label", &card.title)
        .child(element("p").class("rows-name").child(name).child(element("span").child(&*card.state)))
        .children((!card.rows.is_empty()).then_some(table))
        .children(more.map(|words| element("p").class("rows-more").child(words)))
}

fn row(row: &ShownRow, choice: Choice) -> Element {
    let is_chosen = match choice {
        Choice::Off => None,
        Choice::On(id) => Some(id == Some(&row.id)),
    };
    let cell = |(place, cell): (usize, &Cell)| {
        let text = cell.text.as_deref().unwrap_or_default();
        // The whole row takes a click, and the button gives the keyboard a way to it.
        let content = match is_chosen.filter(|_| place == 0) {
            Some(is_chosen) => element("button")
                .attribute("aria-pressed", is_chosen)
                .attribute("aria-label", text!("rows.history-of", row = text)),
            None => element("span"),
        };
        let timestamp = cell.timestamp.as_deref().map(|own| element("small").child(own));
        element("td")
            .class_if(is_short(text), "short")
            .attribute("title", text)
            .child(content.child(text))
            .children(timestamp)
    };
    // The state of an absent row has the room of its values.
    let filled = row.cells.iter().rposition(|cell| cell.text.is_some()).map_or(1, |last| last + 1);
    let shown = element("tr")
        .class(class_of(row.state))
        .class_if(is_chosen == Some(true), "chosen")
        .children(row.cells[..filled].iter().enumerate().map(cell))
        .child(
            element("td")
                .class("rows-state")
                .attribute("colspan", 1 + row.cells.len() - filled)
                .child(&*row.label),
        );
    match choice {
        Choice::Off => shown,
        Choice::On(_) => shown.attribute(ROW_ID, attribute_of(&row.id)),
    }
}

/// A short text is never cut or wrapped.
fn is_short(text: &str) -> bool {
    text.chars().count() <= 8
}

fn class_of(state: RowState) -> &'static str {
    match state {
        RowState::Current => "",
        RowState::JustWritten => "new",
        RowState::OnItsWay | RowState::Missing | RowState::Hint => "absent",
        RowState::Stale | RowState::OnlyHere => "differs",
        RowState::Locked | RowState::Uncommitted => "held",
        RowState::Deleted => "deleted",
        RowState::Lost => "lost",
        RowState::NeverArrived | RowState::BeforeLoss => "bereft",
    }
}
