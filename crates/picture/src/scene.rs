//! Draws a whole design at one moment as SVG, for everything that does not move: plain pages, previews and films.

use crate::marks;
use crate::{Card, CardState, Cards, CutMarks, Form};
use faultline_markup::{Element, Node, element};
use faultline_session::following::FollowedKey;
use faultline_words::frame::{ClusterFrame, ClusterLayout};

pub struct Scene<'s> {
    pub cards: &'s Cards,
    pub cluster: &'s ClusterLayout,
    pub frame: &'s ClusterFrame,
    pub key: &'s FollowedKey,
    pub cuts: &'s [CutMarks],
    /// Nodes, each with the number of the sentence that names it.
    pub numbers: &'s [(u16, u16)],
}

impl Scene<'_> {
    pub fn draw(&self) -> Node {
        let Scene { cards, cluster, key, cuts, .. } = *self;
        let cut_off = Vec::from_iter(cuts.iter().flat_map(|cut| cut.cut_off.iter().copied()));
        let layer = |are_frames: bool| {
            let own = cards.cards.iter().filter(|card| (card.form == Form::OpenPart) == are_frames);
            element("g").children(own.map(|card| self.card(card, &cut_off)))
        };
        let wires = cards.wires.iter().enumerate().map(|(index, wire)| {
            marks::wire(wire, None, None)
                .class_if(cuts.iter().any(|cut| cut.severed.contains(&index)), "severed")
        });
        Node::from_iter([
            marks::places(cards),
            layer(true),
            marks::columns(cards),
            element("g").children(cuts.iter().map(|cut| marks::cut_line(cut, cards.size.0))),
            marks::rings(cards, None),
            element("g").class("wires").children(wires),
            cards.key_places(cluster, key),
            element("g").children(cuts.iter().map(marks::cut_crosses)),
            layer(false),
            cards.key_words(cluster, key),
            marks::numbers(cards, self.numbers),
        ])
    }

    fn card(&self, card: &Card, cut_off: &[u16]) -> Element {
        let (parts, nodes) = (&self.frame.parts, &self.frame.nodes);
        let state = CardState::of_any(card, self.cluster, parts, nodes, cut_off).with_key(card, self.key);
        element("g")
            .class(&card.classes(&state))
            .at((card.rect.x, card.rect.y))
            .child(card.surface())
            .child(card.face(&state))
            .children(card.badge(&state))
    }
}
