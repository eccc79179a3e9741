//! Keeps a user's work in the browser's key-value storage, so that no tab and no progress file erases any of it.
//!
//! [`keys`] lists the entries, each with the rule by which two versions of it are merged. A [`Store`] is one tab's access to
//! them. Saving from a tab and loading a [progress file](mod@file) are the same three-way merge: a tab knows the version that it
//! started from, and a file does not. Where both sides wrote different things in one place, one is used and the other is kept
//! as an [`OtherVersion`].

pub mod file;
pub mod keys;
mod merge;
mod other_version;
mod store;

pub use other_version::OtherVersion;
pub use store::{Backend, Store};
