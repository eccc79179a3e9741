//! The parts of the playground, from top to bottom of the page.

mod bill;
mod charts;
mod cluster_panel;
mod ending;
mod ending_sheet;
mod explained;
mod figures;
mod file_menu;
mod futures;
mod header;
mod inspector;
mod narrator;
mod node_menu;
mod shortcuts;
mod term;
mod timeline;
mod told_now;
mod traffic;
mod transport;

pub use bill::BillPanel;
pub use charts::{ChartData, Charts};
pub use cluster_panel::{ClusterPanel, marks};
pub use ending::EndingPanel;
pub use explained::Explained;
pub use figures::FigureRow;
pub use file_menu::FileMenu;
pub use futures::Futures;
pub use header::Header;
pub use inspector::{InspectorPanel, bring_card};
pub use narrator::{Announcer, Narrator, Story, marked};
pub use node_menu::NodeMenu;
pub use shortcuts::Shortcuts;
pub use timeline::Timeline;
pub use told_now::ToldNow;
pub use traffic::{RecordedReport, TrafficForm};
pub use transport::{Speed, Transport, reached};
