//! The tests of this crate, in one binary.

mod on_call;
