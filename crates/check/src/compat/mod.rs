//! Former checkers, which no run uses. They stay for programs that use the library.
#![allow(deprecated)]

pub mod unseen;
