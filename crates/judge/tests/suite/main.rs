//! The tests of this crate, in one binary.

mod goals;
mod outages;
mod work;
