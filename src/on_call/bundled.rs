//! The incidents that come with the program, for the command line and the tests.
//!
//! The page reads the same files from its site, where `index.json` beside them lists them; a test holds the two together.

macro_rules! incidents {
    ($($name:literal),+ $(,)?) => {
        &[$(($name, include_str!(concat!("../../static/incidents/", $name, ".json")))),+]
    };
}

/// Name and text of each.
pub const INCIDENTS: &[(&str, &str)] = incidents![
    "the-shop",
    "the-library",
    "the-bank",
    "the-ticket-office",
    "the-address-book",
    "the-video-site",
    "the-newspaper",
    "the-hotel",
    "the-shopping-cart",
    "the-forum",
    "the-game",
    "the-warehouse",
    "the-chat",
    "the-timetable",
];

/// The text of the incident with this name.
pub fn find(name: &str) -> Option<&'static str> {
    INCIDENTS.iter().find(|(own, _)| *own == name).map(|(_, text)| *text)
}
