//! Replaces the internal names of nodes in a view with the titles that the picture shows.

use crate::view::{RowsView, StatementState};
use faultline_words::frame::Layout;
use faultline_words::titles::Titles;

impl RowsView {
    pub fn with_titles(mut self, layout: &Layout) -> RowsView {
        let nodes = layout.clusters.get(usize::from(self.cluster)).map_or(&[][..], |own| &own.nodes);
        let titles = Titles::of(layout, Some(self.cluster));
        for card in self.groups.iter_mut().flat_map(|group| &mut group.nodes) {
            card.title = nodes.get(usize::from(card.node)).map(|own| own.title.clone()).unwrap_or_default();
            card.state = titles.put_into(&card.state);
        }
        let events = self.history.iter_mut().flat_map(|history| &mut history.events).map(|own| &mut own.text);
        // A server's error message can quote what was typed.
        let statements = self.clients.iter_mut().flat_map(|client| &mut client.statements);
        let answers = statements
            .filter(|own| own.state != StatementState::Failed)
            .flat_map(|own| own.details.iter_mut().chain([&mut own.summary]));
        for text in events.chain(answers).chain(&mut self.loss) {
            *text = titles.put_into(text);
        }
        self
    }
}
