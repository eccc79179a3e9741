//! The legend that explains the symbols in a picture.

use super::term::term;
use crate::app::Message;
use crate::dialog::Dialog;
use crate::markup::render;
use crate::view::View;
use faultline_page_state::run::ClusterNow;
use faultline_page_state::shared::Shared;
use faultline_picture::signs::{TROUBLES, sign_of};
use faultline_texts::text;
use faultline_words::frame::{ArcKind, ClusterLayout, Layout};
use yew::prelude::*;

#[derive(PartialEq)]
pub struct Legend {
    pub layout: Shared<Layout>,
    pub cluster: u8,
    pub now: ClusterNow,
    pub shows_bands: bool,
    pub send: Callback<Message>,
}

impl View for Legend {
    fn view(&self) -> Html {
        let Some(cluster) = self.layout.clusters.get(usize::from(self.cluster)) else {
            return Html::default();
        };
        let mark = |mark: MarkMeaning| html! { <li><b>{ term(mark.words, mark.about, mark.term, &self.send) }</b><p>{ mark.about }</p></li> };
        let troubles = TROUBLES.into_iter().filter_map(sign_of).map(|sign| {
            html! { <li><svg viewBox="-10 -10 20 20" width="22" height="22" aria-hidden="true">{ render(sign.badge((0.0, 0.0), 1.0)) }</svg>{ sign.words }</li> }
        });
        html! {
            <Dialog title={text!("cluster.legend")} class="legend-dialog" on_close={self.send.reform(|()| Message::ClosePopup)}>
                <ul class="troubles">{ for troubles }</ul>
                <p class="hint">{ text!("cluster.legend-about") }</p>
                <ul class="meanings">{ for marks(cluster, &self.now, self.shows_bands).map(mark) }</ul>
            </Dialog>
        }
    }
}

/// One entry of a picture's legend.
pub struct MarkMeaning {
    /// The symbol's short label.
    pub words: &'static str,
    /// An explanation of the symbol, in a sentence or two.
    pub about: &'static str,
    /// The related glossary term, or empty.
    term: &'static str,
}

/// Returns the legend entries for the symbols currently visible in a picture.
pub fn marks(
    layout: &ClusterLayout,
    now: &ClusterNow,
    shows_bands: bool,
) -> impl Iterator<Item = MarkMeaning> {
    let has = |role: &str| layout.nodes.iter().any(|node| node.role == role);
    let has_arc = |kind: ArcKind| now.nodes.iter().any(|node| node.arc.is_some_and(|(_, its)| its == kind));
    let mark = |is_there: bool, words, about, term| is_there.then_some(MarkMeaning { words, about, term });
    let marks = [
        mark(shows_bands, text!("cluster.mark-band"), text!("cluster.about-band"), ""),
        mark(!shows_bands, text!("cluster.mark-messages"), text!("cluster.about-messages"), ""),
        mark(true, text!("cluster.mark-fill"), text!("cluster.about-fill"), "utilisation"),
        mark(
            now.nodes.iter().any(|node| node.primary),
            text!("cluster.mark-crown"),
            text!("cluster.about-crown"),
            "primary",
        ),
        mark(
            !now.key.stores.is_empty() && layout.kind != "design",
            text!("cluster.mark-key"),
            text!("cluster.about-key"),
            "",
        ),
        mark(has("ring-node"), text!("cluster.mark-gossip"), text!("cluster.about-gossip"), "gossip"),
        mark(
            !layout.ring_keys.is_empty() && layout.kind != "design",
            text!("cluster.mark-ranges"),
            text!("cluster.about-ranges"),
            "consistent hashing",
        ),
        mark(
            has_arc(ArcKind::HealthCheck),
            text!("cluster.mark-missed"),
            text!("cluster.about-missed"),
            "failover",
        ),
        mark(
            has_arc(ArcKind::Suspicion),
            text!("cluster.mark-suspicion"),
            text!("cluster.about-suspicion"),
            "failure detector",
        ),
        mark(
            has_arc(ArcKind::Checkpoint),
            text!("cluster.mark-checkpoint"),
            text!("cluster.about-checkpoint"),
            "checkpoint",
        ),
        mark(
            !now.partitions.is_empty(),
            text!("cluster.mark-partitions"),
            text!("cluster.about-partitions"),
            "event log",
        ),
    ];
    marks.into_iter().flatten()
}
