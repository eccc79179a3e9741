//! Deprecated ledgers that runs no longer use, kept for library compatibility.
#![allow(deprecated)]

pub mod copies;
pub mod updates;
