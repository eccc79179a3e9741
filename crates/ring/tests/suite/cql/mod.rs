//! CQL statements on a small world of ring nodes.

mod answers;
mod faults;
mod fuzz;
mod world;
