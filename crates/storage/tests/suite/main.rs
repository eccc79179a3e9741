//! Tests of the browser's storage, with a map in place of the browser.

mod any_order;
mod browser;
mod files;
mod tabs;
