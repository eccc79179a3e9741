//! The picture of one cluster: where things stand ([`scene`]), and the slow layer that shows them ([`view`]).

mod board_scene;
mod curve;
mod cut;
mod cut_mark;
mod node_mark;
mod part_mark;
mod partition_strip;
mod path_scene;
mod ring_scene;
mod ring_track;
mod row_scene;
mod scene;
mod sql_scene;
mod stroke;
mod view;

pub use board_scene::{boxes, name as part_name};
pub use curve::{Curve, Point};
pub use cut::Cut;
pub use partition_strip::PartitionView;
pub use scene::{Arrangement, Scene};
pub use view::{CutView, Picture};
