//! Shows the followed key: its value on each card, its place in a store, and the sentence that says why it is there.

use crate::lettering::{REGULAR, shortened, width_of, wrapped};
use crate::marks::{path, polyline, rounded, text_at};
use crate::state::fitted_into;
use crate::{Card, CardState, Cards, Form, LINE_HEIGHT, Note, Rect, Ring, TEXT_INSET, TEXT_SIZE};
use faultline_markup::{Element, Node, element};
use faultline_scenario::kind::Kind;
use faultline_session::following::{CopyStatus, FollowedKey, KeyCopy, KeyInStore};
use faultline_texts::{separator, text};
use faultline_words::frame::{ClusterLayout, Condition};

/// SVG path data of the speech bubble that marks a node which has heard the rumour, centred on the origin.
pub(crate) const BUBBLE: &str = "M-3 -4H3Q5 -4 5 -2V0Q5 2 3 2H0L-3 5V2Q-5 2 -5 0V-2Q-5 -4 -3 -4Z";

/// Returns the ways to tell a node's value of a key, the longest first.
fn tellings(key: &str, copy: &KeyCopy) -> Vec<String> {
    let Some(value) = &copy.value else {
        return if copy.is_stored() {
            vec![text!("follow.home", key), key.to_string()]
        } else {
            vec![text!("follow.missing", key), text!("rows.state.missing").to_string()]
        };
    };
    let remark = match copy.status {
        CopyStatus::Current | CopyStatus::Missing => None,
        CopyStatus::Stale => Some(text!("follow.stale")),
        CopyStatus::Diverged => Some(text!("follow.diverged")),
        CopyStatus::Moving => Some(text!("follow.moving")),
        CopyStatus::Leftover => Some(text!("follow.leftover")),
        CopyStatus::Hint => Some(text!("follow.hint")),
        CopyStatus::Cached => Some(text!("follow.cached")),
    };
    let remark = remark.map(|remark| format!("{}{remark}", separator())).unwrap_or_default();
    vec![format!("{key} = {value}{remark}"), format!("= {value}{remark}"), format!("{value}{remark}")]
}

impl CardState {
    /// Marks a card whose nodes store the followed key or have heard the rumour. The card of one node also gets its value,
    /// on its last line.
    pub fn with_key(mut self, card: &Card, key: &FollowedKey) -> CardState {
        if matches!(card.form, Form::Part | Form::OpenPart) {
            return self;
        }
        let own = || key.copies.iter().filter(|copy| card.nodes.contains(&copy.node));
        self.stores_key = own().any(KeyCopy::is_stored);
        self.is_informed = card.colour.is_some() && key.informed.contains(&card.nodes[0]);
        let Some(copy) = own().next().filter(|_| card.nodes.len() == 1) else { return self };
        let (tellings, width) = (tellings(&key.name, copy), (card.rect.width - 2.0 * TEXT_INSET) / REGULAR);
        self.value = tellings.first().cloned();
        // On a card with one line, a cache's entry would come and go, and a value would hide that a node is dead or full.
        let is_secondary =
            copy.status == CopyStatus::Cached || matches!(self.condition, Condition::Down | Condition::Full);
        if card.lines > usize::from(is_secondary) {
            let fitting = tellings.iter().find(|line| width_of(line, TEXT_SIZE) <= width);
            self.lines = fitted_into(&self.words, card.rect.width, card.lines - 1);
            self.lines.resize(card.lines - 1, String::new());
            self.lines.extend(fitting.or(tellings.last()).map(|line| shortened(line, width, TEXT_SIZE)));
            self.value_line = Some(copy.status);
        }
        self
    }
}

impl Cards {
    /// Draws what lies behind the cards: the outline of the key's shard, and on a ring the key's token with a line to each
    /// node that stores it.
    pub fn key_places(&self, cluster: &ClusterLayout, key: &FollowedKey) -> Element {
        let columns = self.columns.iter().filter(|column| {
            self.columns.len() > 1
                && in_part(cluster, key, column.part).is_some_and(|store| store.shard == Some(column.shard))
        });
        let rings = self
            .rings
            .iter()
            .filter_map(|ring| Some(self.token(ring, key, in_part(cluster, key, ring.part)?.turns?)));
        element("g")
            .class("key")
            .attribute("aria-hidden", true)
            .children(columns.map(|column| rounded(column.frame, 8.0).class("key-shard")))
            .children(rings)
    }

    fn token(&self, ring: &Ring, key: &FollowedKey, turns: f32) -> Node {
        let at = ring.point(turns, ring.radius);
        let cards = key
            .holders()
            .filter_map(|node| self.card_of(node))
            .filter(|card| self.ring_of(*card) == Some(ring));
        let lines = cards.map(|card| path("key-line", &polyline(&[at, self.cards[card].rect.nearest(at)])));
        lines
            .chain([element("circle").class("key-token").pixels(&[("cx", at.0), ("cy", at.1), ("r", 7.5)])])
            .collect()
    }

    /// Draws the words inside each ring, and the sentence below each store.
    pub fn key_words(&self, cluster: &ClusterLayout, key: &FollowedKey) -> Element {
        let note = |Note { part, rect }: &Note| {
            let (width, room) = (rect.width / REGULAR, (rect.height / LINE_HEIGHT) as usize);
            let mut lines = wrapped(&in_part(cluster, key, *part)?.sentence, width, TEXT_SIZE);
            if lines.len() > room {
                let rest = lines.split_off(room - 1).join(" ");
                lines.push(shortened(&rest, width, TEXT_SIZE));
            }
            let y = |row: u8| rect.y + LINE_HEIGHT * (f32::from(row) + 0.75);
            let lines = lines.iter().zip(0..).map(|(line, row)| text_at(line, (rect.centre().0, y(row))));
            Some(element("g").class("key-why").children(lines))
        };
        let inside = self.rings.iter().map(|ring| inside_ring(ring, cluster, key));
        element("g").class("key").children(inside).children(self.notes.iter().filter_map(note))
    }
}

fn in_part<'k>(cluster: &ClusterLayout, key: &'k FollowedKey, part: usize) -> Option<&'k KeyInStore> {
    key.stores.iter().find(|store| store.part == cluster.parts[part].key)
}

/// Draws the ring's name, what its dot is, and how far the rumour has spread. A line that does not fit is left out.
fn inside_ring(ring: &Ring, cluster: &ClusterLayout, key: &FollowedKey) -> Element {
    const MARK: f32 = 13.0;
    let members = ring.ranges.iter().filter(|range| !range.owned.is_empty());
    let (nodes, informed) =
        (members.clone().count(), members.filter(|range| key.informed.contains(&range.node)).count());
    let marked = |words: String, mark: Element, row: f32| {
        let (width, y) = (width_of(&words, TEXT_SIZE) * REGULAR + MARK, ring.centre.1 + row * LINE_HEIGHT);
        let left = ring.centre.0 - width / 2.0;
        let fits = libm::hypotf(width / 2.0, row * LINE_HEIGHT) <= ring.inner_radius();
        fits.then(|| {
            let behind =
                Rect { x: left - 2.0, y: y - LINE_HEIGHT / 2.0, width: width + 2.0, height: LINE_HEIGHT };
            element("g")
                .child(rounded(behind, 6.0).class("inside"))
                .child(mark.at((left + 5.0, y)))
                .child(text_at(&words, (left + MARK, y + 4.0)))
        })
    };
    let dot = || element("circle").class("key-token").attribute("r", 5);
    let hash = in_part(cluster, key, ring.part).and_then(|_| {
        marked(format!("hash({})", key.name), dot(), 0.0).or_else(|| marked("hash".to_string(), dot(), 0.0))
    });
    let bubble = || path("bubble", BUBBLE);
    let rumour = marked(text!("follow.rumour", informed, nodes), bubble(), 1.0)
        .or_else(|| marked(format!("{informed}/{nodes}"), bubble(), 1.0));
    let name = text_at(Kind::Ring.title(), (ring.centre.0, ring.centre.1 - LINE_HEIGHT + 2.0))
        .class("card-title ring-name");
    element("g").class("ring-words").child(name).children(hash).children(rumour.filter(|_| informed > 0))
}
