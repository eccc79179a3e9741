//! The incidents that come with the program, for the command line and the tests.

macro_rules! pair {
    ($name:literal, $text:expr) => {
        ($name, $text)
    };
}

/// The name and JSON text of each bundled incident.
pub const INCIDENTS: &[(&str, &str)] = faultline_content::incidents!(pair);

/// Returns the JSON text of the bundled incident with this name.
pub fn find(name: &str) -> Option<&'static str> {
    INCIDENTS.iter().find(|(own, _)| *own == name).map(|(_, text)| *text)
}
