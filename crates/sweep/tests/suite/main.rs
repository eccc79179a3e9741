//! The tests of this crate, in one binary.

mod forecast;
mod right_size;
mod sample_knobs;
mod settings;
