//! The bundled content: scenarios, lessons, walkthroughs, labs, plans, levels, challenges, incidents and interview
//! questions.
//!
//! Each kind has a folder in `static/`, whose `index.json` is the only list of its files. The page reads that
//! list from the site. `build.rs` turns the list into a macro named after the folder, such as [`lessons!`].
//! That macro takes the name of a callback macro, invokes it with each file's name and text, and returns a
//! slice of the results in list order.

include!(concat!(env!("OUT_DIR"), "/lists.rs"));

pub mod presets;
