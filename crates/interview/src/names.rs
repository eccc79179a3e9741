//! The display titles of a design's nodes and parts. The interviewer uses these rather than the identifiers
//! in files.

use faultline_scenario::Scenario;
use faultline_scenario::kind::Kind;
use faultline_session::Session;
use faultline_session::layout::layout;
use faultline_words::frame::Layout;
use faultline_words::titles::{Titles, part_title};

pub struct Names {
    layout: Layout,
    titles: Titles,
}

impl Names {
    /// Computes the display titles of the nodes and components in a valid scenario's first design.
    pub fn of(scenario: &Scenario) -> Names {
        let layout = layout(&Session::open(scenario.clone(), None, Vec::new(), None).expect("it is valid"));
        Names { titles: Titles::of(&layout, Some(0)), layout }
    }

    /// Replaces the node names in a text with their display titles.
    pub fn put_into(&self, text: &str) -> String {
        self.titles.put_into(text)
    }

    /// Returns the titles of the parts with these keys, separated by commas.
    pub fn of_parts(&self, keys: &[String]) -> String {
        let parts = self.layout.clusters[0].parts.iter().filter(|part| keys.contains(&part.key));
        Vec::from_iter(parts.map(part_title)).join(", ")
    }

    /// Returns the title and node count of each component of the design, except the users.
    pub fn parts(&self) -> impl Iterator<Item = (String, usize)> {
        let parts = self.layout.clusters[0].parts.iter().filter(|part| part.kind != Kind::Users.name());
        parts.map(|part| (part_title(part), part.nodes.len() - part.assistants))
    }
}
