//! The picture of one cluster: where things stand ([`scene`]), the slow layer that shows them ([`view`]), and the window through
//! which it is seen ([`viewport`]).

mod board_scene;
mod card_mark;
mod curve;
mod cut;
mod cut_mark;
mod lane_marks;
mod node_mark;
mod open_part;
mod part_mark;
mod partition_strip;
mod region_marks;
mod ring_scene;
mod ring_track;
mod scene;
pub mod signs;
mod stroke;
mod view;
mod viewport;
mod wire_marks;

pub use board_scene::{Plan, TITLE, Wire, is_open};
pub use curve::{Curve, Point};
pub use cut::Cut;
pub use part_mark::describe;
pub use partition_strip::PartitionView;
pub use scene::{Arrangement, Scene};
pub use view::{CutView, Picture};
pub use viewport::{Viewport, point_in};
