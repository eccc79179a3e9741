//! The tests of this crate, in one binary.

mod guided_interview;
