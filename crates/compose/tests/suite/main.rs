//! The tests of this crate, in one binary.

mod compose;
mod loading;
mod roles;
mod systems;
mod wiring;
