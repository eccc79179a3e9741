//! The layers of a picture that change far less often than its cards. Each is a view, so it is drawn only when it changes.

use super::cut::Cut;
use crate::markup::render;
use crate::view::View;
use faultline_markup::Node;
use faultline_page_state::shared::Shared;
use faultline_picture::{Cards, marks};
use faultline_session::following::FollowedKey;
use faultline_words::frame::Layout;
use std::rc::Rc;
use yew::prelude::*;

#[derive(PartialEq)]
pub enum Content {
    /// The lanes of zones, and the frames of regions.
    Places,
    /// The columns of shards, the lines of network partitions and the rings, with the node that is inspected.
    Stores(Rc<Vec<Cut>>, Option<u16>),
    /// The followed key's place in each store of a design, and the crosses of network partitions.
    KeyPlaces(Shared<Layout>, Rc<FollowedKey>, Rc<Vec<Cut>>),
    KeyWords(Shared<Layout>, Rc<FollowedKey>),
}

#[derive(PartialEq)]
pub struct Layer {
    pub cards: Shared<Cards>,
    pub cluster: u8,
    pub content: Content,
}

impl View for Layer {
    fn view(&self) -> Html {
        let (cards, cluster) = (&*self.cards, usize::from(self.cluster));
        render(match &self.content {
            Content::Places => Node::from(marks::places(cards)),
            Content::Stores(cuts, selected) => {
                let lines = cuts.iter().map(|cut| marks::cut_line(&cut.marks, cards.size.0));
                [marks::columns(cards)]
                    .into_iter()
                    .chain(lines)
                    .chain([marks::rings(cards, *selected)])
                    .collect()
            }
            Content::KeyPlaces(layout, key, cuts) => {
                let places = layout.clusters.get(cluster).map(|cluster| cards.key_places(cluster, key));
                places.into_iter().chain(cuts.iter().map(|cut| marks::cut_crosses(&cut.marks))).collect()
            }
            Content::KeyWords(layout, key) => layout
                .clusters
                .get(cluster)
                .map(|cluster| cards.key_words(cluster, key))
                .into_iter()
                .collect(),
        })
    }
}
