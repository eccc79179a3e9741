//! The levels that come with the program, in the order in which they are played.

use crate::level::Level;
use crate::stage::Stage;
use std::rc::Rc;

macro_rules! bundled {
    ($name:literal, $text:expr) => {
        ($name, $text)
    };
}

/// Each level's name and JSON text.
pub const LEVELS: &[(&str, &str)] = faultline_content::campaign!(bundled);

pub fn text(name: &str) -> Option<&'static str> {
    LEVELS.iter().find(|(own, _)| *own == name).map(|(_, text)| *text)
}

/// Returns a bundled level with those before it.
pub fn stage(name: &str) -> Option<Stage> {
    let level = |name: &str| Level::parse(text(name).unwrap_or_default()).map(Rc::new);
    text(name)?;
    let stage = level(name).and_then(|own| Stage::of(own, level, |error| error));
    Some(stage.expect("the bundled levels can be read"))
}
