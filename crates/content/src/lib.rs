//! The files that come with the program: scenarios, lessons, walkthroughs, plans, challenges, incidents and interview questions.
//!
//! Each kind has a folder in `static/`, whose `index.json` is the only list of it. The page reads that list from the site.
//! `build.rs` turns it into a macro of the folder's name, such as [`lessons!`]. That macro takes the name of another one,
//! calls it with the name and the text of each file, and returns a slice of the results in the order of the list.

include!(concat!(env!("OUT_DIR"), "/lists.rs"));

pub mod presets;
