//! The picture of one cluster: where things stand ([`scene`]), the slow layer that shows them ([`view`]), and the window through
//! which it is seen ([`viewport`]).

mod board_scene;
mod curve;
mod cut;
mod cut_mark;
pub mod lettering;
mod node_mark;
mod part_mark;
mod partition_strip;
mod path_scene;
mod region_marks;
mod ring_scene;
mod ring_track;
mod scene;
pub mod signs;
mod sql_scene;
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
