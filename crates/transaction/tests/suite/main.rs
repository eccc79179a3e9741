//! The tests of this crate, in one binary.

mod commit;
mod isolation;
mod locks;
mod script;
