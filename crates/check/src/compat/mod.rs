//! Deprecated checkers that runs no longer use, kept for library compatibility.
#![allow(deprecated)]

pub mod unseen;
