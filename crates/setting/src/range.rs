//! What a value must keep to, and what is said of one that does not.

#[cfg(not(target_arch = "wasm32"))]
use serde_json::{Value, json};

/// Which numbers are right.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Numbers {
    pub least: f64,
    pub most: f64,
    pub ends: Ends,
}

/// What is particular about a range of numbers.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Ends {
    /// Both ends are right.
    Included,
    /// `least` itself is not.
    LeastExcluded,
    /// 0 is right too.
    OrZero,
    /// 0 and the two ends alone are right, and why.
    Only(&'static str),
}

/// From one number to another, both included.
pub const fn between(least: f64, most: f64) -> Numbers {
    Numbers { least, most, ends: Ends::Included }
}

/// Greater than 0.
pub const fn above_zero(most: f64) -> Numbers {
    Numbers { least: 0.0, most, ends: Ends::LeastExcluded }
}

/// 0, which switches something off, or from one number to another.
pub const fn zero_or(least: f64, most: f64) -> Numbers {
    Numbers { least, most, ends: Ends::OrZero }
}

/// 0, or one of two numbers, and why.
pub const fn zero_or_one_of(one: f64, other: f64, because: &'static str) -> Numbers {
    Numbers { least: one, most: other, ends: Ends::Only(because) }
}

impl Numbers {
    /// Whatever the type can hold.
    pub const ANY: Numbers = between(f64::MIN, f64::MAX);

    pub fn contains(&self, value: f64) -> bool {
        match self.ends {
            Ends::Included => value >= self.least && value <= self.most,
            Ends::LeastExcluded => value > self.least && value <= self.most,
            Ends::OrZero => value == 0.0 || value >= self.least && value <= self.most,
            Ends::Only(_) => value == 0.0 || value == self.least || value == self.most,
        }
    }

    /// What is wrong with a value outside: continues the field's name.
    #[cold]
    pub fn problem(&self, value: f64, is_whole: bool) -> String {
        let Numbers { least, most, ends } = self;
        let value = shown(value);
        let number = if is_whole { "a whole number" } else { "a number" };
        match ends {
            Ends::Included => format!("is {value}; it must be {number} from {least} to {most}"),
            Ends::LeastExcluded => {
                format!("is {value}; it must be {number} greater than {least} and at most {most}")
            }
            Ends::OrZero => format!("is {value}; it must be 0, or {number} from {least} to {most}"),
            Ends::Only(because) => format!("is {value}; it must be 0, {least} or {most}: {because}"),
        }
    }
}

/// A number as a message shows it: never hundreds of digits.
fn shown(value: f64) -> String {
    let size = value.abs();
    if size == 0.0 || (1e-6..1e15).contains(&size) { format!("{value}") } else { format!("{value:e}") }
}

/// How long a text is, in characters. It is one line.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Characters {
    pub least: usize,
    pub most: usize,
}

pub const fn characters(least: usize, most: usize) -> Characters {
    Characters { least, most }
}

impl Characters {
    /// What is wrong with a text, if something is: continues the field's name.
    pub fn problem(&self, text: &str) -> Option<String> {
        let Characters { least, most } = *self;
        let characters = text.chars().count();
        if !(least..=most).contains(&characters) {
            return Some(format!("has {characters} characters; it must have {least} to {most}"));
        }
        if least > 0 && text.trim().is_empty() {
            return Some("is blank; it must say something".to_string());
        }
        if text.chars().any(char::is_control) {
            let shown = shortened(&text.escape_debug().to_string());
            return Some(format!("is \"{shown}\"; it must be one line without control characters"));
        }
        None
    }
}

/// Longest excerpt of what was found, in characters.
const SHOWN_MAX: usize = 80;

/// `text`, cut after some characters so that a message stays readable.
pub fn shortened(text: &str) -> String {
    match text.char_indices().nth(SHOWN_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_string(),
    }
}

/// How many entries a list has, and what they are called.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Entries {
    pub least: usize,
    pub most: usize,
    pub called: &'static str,
}

pub const fn entries(least: usize, most: usize, called: &'static str) -> Entries {
    Entries { least, most, called }
}

impl Entries {
    /// What is wrong with a list that is too short or too long: continues the field's name.
    pub fn problem(&self, count: usize) -> Option<String> {
        let Entries { least, most, called } = *self;
        let is_right = (least..=most).contains(&count);
        (!is_right).then(|| format!("has {count} {called}; it must have {least} to {most}"))
    }
}

/// Any of these ranges, as programs read it.
#[cfg(not(target_arch = "wasm32"))]
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Limits {
    Numbers(Numbers),
    Characters(Characters),
    Entries(Entries),
}

#[cfg(not(target_arch = "wasm32"))]
impl Limits {
    /// In the words of a JSON Schema.
    pub fn keywords(&self) -> Value {
        match *self {
            Limits::Numbers(Numbers::ANY) => json!({}),
            Limits::Numbers(Numbers { least, most, ends }) => match ends {
                Ends::Included => json!({"minimum": number(least), "maximum": number(most)}),
                Ends::LeastExcluded => json!({"exclusiveMinimum": number(least), "maximum": number(most)}),
                Ends::OrZero => json!({"minimum": 0, "maximum": number(most)}),
                Ends::Only(_) => {
                    let (least, most) = (number(least), number(most));
                    json!({"enum": [0, least, most], "minimum": 0, "maximum": most})
                }
            },
            Limits::Characters(Characters { least, most }) => json!({"minLength": least, "maxLength": most}),
            Limits::Entries(Entries { least, most, .. }) => json!({"minItems": least, "maxItems": most}),
        }
    }
}

/// As JSON, without a needless fraction.
#[cfg(not(target_arch = "wasm32"))]
fn number(value: f64) -> Value {
    if value == libm::trunc(value) && value.abs() < 9e15 { json!(value as i64) } else { json!(value) }
}

#[cfg(not(target_arch = "wasm32"))]
macro_rules! limits {
    ($($range:ident)*) => {
        $(impl From<$range> for Limits {
            fn from(range: $range) -> Limits {
                Limits::$range(range)
            }
        })*
    };
}

#[cfg(not(target_arch = "wasm32"))]
limits! { Numbers Characters Entries }

/// Of a list only its length is told.
#[cfg(not(target_arch = "wasm32"))]
impl<T> From<(Entries, T)> for Limits {
    fn from((entries, _): (Entries, T)) -> Limits {
        Limits::Entries(entries)
    }
}
