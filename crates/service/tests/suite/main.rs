//! The tests of this crate, in one binary. Whole counting services are tested in `crates/report/tests/suite/service*.rs`.

mod hot_videos;
mod tables;
