//! Functions of texts.

use super::Takes::{Any, Int, Text};
use super::{Call, Function, Gives, check_size, function, int, text};
use crate::error::{Result, fail, shortened};
use crate::types::Type;
use faultline_rows::value::{Collation, Value};
use regex_lite::{Regex, RegexBuilder};

pub static FUNCTIONS: &[Function] = &[
    function(&["lower", "lcase"], &[Text], Gives::Text, |call| text(call.text(0).to_lowercase())),
    function(&["upper", "ucase"], &[Text], Gives::Text, |call| text(call.text(0).to_uppercase())),
    function(&["initcap"], &[Text], Gives::Text, capitalise).postgresql(),
    function(&["length"], &[Text], Gives::Int, |call| int(call.text(0).len())).mysql(),
    function(&["octet_length"], &[Text], Gives::Int, |call| int(call.text(0).len())),
    function(&["char_length", "character_length", "length"], &[Text], Gives::Int, |call| {
        int(call.text(0).chars().count())
    }),
    function(&["||"], &[Any, Any], Gives::Text, |call| joined(call, call.values, "")).postgresql(),
    function(&["concat"], &[Text], Gives::Text, |call| joined(call, call.values, "")).variadic().mysql(),
    function(&["concat"], &[Any], Gives::Text, |call| joined(call, call.values, "")).variadic().takes_null(),
    function(&["concat_ws"], &[Text, Any], Gives::Text, |call| {
        call.optional_text(0).map_or(Ok(Value::Null), |separator| joined(call, &call.values[1..], separator))
    })
    .variadic()
    .takes_null(),
    function(&["substring", "substr", "mid"], &[Text, Int, Int], Gives::Text, substring).optional(1),
    function(&["left"], &[Text, Int], Gives::Text, |call| text(slice(call.text(0), 0, kept(call)))),
    function(&["right"], &[Text, Int], Gives::Text, |call| {
        text(slice(call.text(0), length(call).saturating_sub(kept(call)), i64::MAX))
    }),
    function(&["btrim", "trim"], &[Text, Text], Gives::Text, |call| trim(call, true, true)).optional(1),
    function(&["ltrim"], &[Text, Text], Gives::Text, |call| trim(call, true, false)).optional(1),
    function(&["rtrim"], &[Text, Text], Gives::Text, |call| trim(call, false, true)).optional(1),
    function(&["lpad"], &[Text, Int, Text], Gives::Text, |call| pad(call, true)).optional(1),
    function(&["rpad"], &[Text, Int, Text], Gives::Text, |call| pad(call, false)).optional(1),
    function(&["replace"], &[Text, Text, Text], Gives::Text, replace),
    function(&["translate"], &[Text, Text, Text], Gives::Text, translate).postgresql(),
    function(&["repeat"], &[Text, Int], Gives::Text, |call| repeat(call.text(0), call.int(1))),
    function(&["space"], &[Int], Gives::Text, |call| repeat(" ", call.int(0))).mysql(),
    function(&["reverse"], &[Text], Gives::Text, |call| text(String::from_iter(call.text(0).chars().rev()))),
    function(&["strpos", "instr"], &[Text, Text], Gives::Int, |call| {
        position(call, call.text(0), call.text(1), 1)
    }),
    function(&["locate"], &[Text, Text, Int], Gives::Int, |call| {
        position(call, call.text(1), call.text(0), call.optional_int(2).unwrap_or(1))
    })
    .optional(1)
    .mysql(),
    function(&["starts_with"], &[Text, Text], Gives::Bool, |call| {
        Ok(Value::Bool(call.text(0).starts_with(call.text(1))))
    })
    .postgresql(),
    function(&["substring_index"], &[Text, Text, Int], Gives::Text, substring_index).mysql(),
    function(&["split_part"], &[Text, Text, Int], Gives::Text, split_part).postgresql(),
    function(&["ascii"], &[Text], Gives::Int, |call| int(call.text(0).chars().next().map_or(0, u32::from))),
    function(&["chr"], &[Int], Gives::Text, |call| {
        Ok(call
            .int(0)
            .try_into()
            .ok()
            .and_then(char::from_u32)
            .map_or(Value::Null, |own| Value::text(own.to_string())))
    })
    .postgresql(),
    function(&["strcmp"], &[Text, Text], Gives::Int, |call| {
        int(call.collation().compare(call.text(0), call.text(1)) as i8)
    })
    .mysql(),
    function(&["field"], &[Text, Text], Gives::Int, |call| {
        place(call, (1..call.values.len()).map(|own| call.optional_text(own)))
    })
    .variadic()
    .takes_null()
    .mysql(),
    function(&["find_in_set"], &[Text, Text], Gives::Int, |call| {
        place(call, call.text(1).split(',').map(Some))
    })
    .mysql(),
    function(&["like"], &[Text, Text, Text], Gives::Bool, |call| {
        like(call, |own| call.collation().fold(own))
    })
    .optional(1),
    function(&["ilike"], &[Text, Text, Text], Gives::Bool, |call| like(call, str::to_lowercase))
        .optional(1)
        .postgresql(),
    function(&["regexp_like"], &[Text, Text, Text], Gives::Bool, |call| {
        Ok(Value::Bool(regex(call, call.text(2))?.is_match(call.text(0))))
    })
    .slow()
    .optional(1),
    function(&["regexp_substr"], &[Text, Text], Gives::Text, |call| {
        Ok(regex(call, "")?.find(call.text(0)).map_or(Value::Null, |found| Value::text(found.as_str())))
    })
    .slow(),
    function(&["regexp_replace"], &[Text, Text, Text], Gives::Text, regexp_replace).slow().mysql(),
    function(&["regexp_replace"], &[Text, Text, Text, Text], Gives::Text, regexp_replace).slow().optional(1),
    function(&["uuid"], &[], Gives::Text, |call| text(uuid(call).to_string())).volatile().mysql(),
    function(&["gen_random_uuid", "uuid_generate_v4"], &[], Gives::Computed(|_, _| Type::Uuid), |call| {
        Ok(uuid(call))
    })
    .volatile()
    .postgresql(),
];

fn length(call: &Call) -> i64 {
    call.text(0).chars().count() as i64
}

/// Returns the characters from `start` to before `end`, counted from 0.
fn slice(text: &str, start: i64, end: i64) -> String {
    let [start, end] = [start, end].map(|place| usize::try_from(place.max(0)).unwrap_or(usize::MAX));
    text.chars().take(end).skip(start).collect()
}

/// Returns how many characters `LEFT` and `RIGHT` keep. In PostgreSQL a negative number counts those that go.
fn kept(call: &Call) -> i64 {
    if call.int(1) < 0 && !call.dialect.is_mysql() { length(call) + call.int(1) } else { call.int(1).max(0) }
}

fn joined(call: &Call, values: &[Value], separator: &str) -> Result<Value> {
    let shown = |value: &Value| match value {
        Value::Bool(truth) if call.dialect.is_mysql() => u8::from(*truth).to_string(),
        Value::Bool(truth) => if *truth { "t" } else { "f" }.to_string(),
        _ => value.to_string(),
    };
    check_size(
        values.iter().fold(0_usize, |sum, own| sum.saturating_add(own.bytes() as usize + separator.len())),
    )?;
    text(Vec::from_iter(values.iter().filter(|value| !value.is_null()).map(shown)).join(separator))
}

fn capitalise(call: &Call) -> Result<Value> {
    let word = |word: &str| slice(word, 0, 1).to_uppercase() + &slice(word, 1, i64::MAX).to_lowercase();
    text(String::from_iter(call.text(0).split_inclusive(|own: char| !own.is_alphanumeric()).map(word)))
}

fn substring(call: &Call) -> Result<Value> {
    let count = call.optional_int(2);
    let start = match call.int(1) {
        _ if !call.dialect.is_mysql() && count.is_some_and(|count| count < 0) => {
            fail!(INVALID_ARGUMENT, "a substring cannot have a negative length")
        }
        start if start > 0 || !call.dialect.is_mysql() => start.saturating_sub(1),
        start if start == 0 || start < -length(call) => return text(""),
        start => length(call) + start,
    };
    text(slice(call.text(0), start, count.map_or(i64::MAX, |count| start.saturating_add(count))))
}

/// MySQL removes a whole text, and PostgreSQL any of its characters.
fn trim(call: &Call, start: bool, end: bool) -> Result<Value> {
    let (mut own, removed) = (call.text(0), call.optional_text(1).unwrap_or(" "));
    let is_whole = call.dialect.is_mysql() && !removed.is_empty();
    if start {
        own = if is_whole {
            own.trim_start_matches(removed)
        } else {
            own.trim_start_matches(|own| removed.contains(own))
        };
    }
    if end {
        own = if is_whole {
            own.trim_end_matches(removed)
        } else {
            own.trim_end_matches(|own| removed.contains(own))
        };
    }
    text(own)
}

fn pad(call: &Call, is_left: bool) -> Result<Value> {
    let missing = usize::try_from(call.int(1).saturating_sub(length(call)).max(0)).unwrap_or(usize::MAX);
    check_size(missing)?;
    let own = slice(call.text(0), 0, call.int(1));
    let filling = String::from_iter(call.optional_text(2).unwrap_or(" ").chars().cycle().take(missing));
    text(if is_left { filling + &own } else { own + &filling })
}

fn repeat(own: &str, count: i64) -> Result<Value> {
    let count = if own.is_empty() { 0 } else { usize::try_from(count.max(0)).unwrap_or(usize::MAX) };
    check_size(own.len().saturating_mul(count))?;
    text(own.repeat(count))
}

fn replace(call: &Call) -> Result<Value> {
    let [own, from, to] = [0, 1, 2].map(|place| call.text(place));
    if from.is_empty() {
        return text(own);
    }
    check_size(own.matches(from).count().saturating_mul(to.len()))?;
    text(own.replace(from, to))
}

fn translate(call: &Call) -> Result<Value> {
    let changed = |own: char| {
        call.text(1)
            .chars()
            .position(|from| from == own)
            .map_or(Some(own), |place| call.text(2).chars().nth(place))
    };
    text(String::from_iter(call.text(0).chars().filter_map(changed)))
}

fn position(call: &Call, within: &str, wanted: &str, from: i64) -> Result<Value> {
    let rest = call.collation().fold(&slice(within, from.saturating_sub(1), i64::MAX));
    let found = rest.find(&call.collation().fold(wanted)).filter(|_| from > 0);
    int(found.map_or(0, |start| from.saturating_add(rest[..start].chars().count() as i64)))
}

/// Returns the place of the first argument in a list, from 1, or 0.
fn place<'t>(call: &Call, mut list: impl Iterator<Item = Option<&'t str>>) -> Result<Value> {
    let is_wanted = |own: Option<&str>| {
        own.zip(call.optional_text(0))
            .is_some_and(|(own, wanted)| call.collation().compare(own, wanted).is_eq())
    };
    int(list.position(is_wanted).map_or(0, |place| place + 1))
}

fn pieces<'c>(call: &'c Call) -> Vec<&'c str> {
    if call.text(1).is_empty() { vec![call.text(0)] } else { call.text(0).split(call.text(1)).collect() }
}

fn substring_index(call: &Call) -> Result<Value> {
    let pieces = pieces(call);
    let count = call.int(2).unsigned_abs().min(pieces.len() as u64) as usize;
    text(if call.int(2) < 0 { &pieces[pieces.len() - count..] } else { &pieces[..count] }.join(call.text(1)))
}

fn split_part(call: &Call) -> Result<Value> {
    let pieces = pieces(call);
    let place = match call.int(2) {
        0 => fail!(INVALID_ARGUMENT, "split_part counts from 1"),
        number @ 1.. => number - 1,
        number => pieces.len() as i64 + number,
    };
    text(usize::try_from(place).ok().and_then(|place| pieces.get(place)).unwrap_or(&""))
}

#[derive(Clone, Copy, PartialEq)]
enum Wanted {
    Character(char),
    One,
    Many,
}

/// Most comparisons of characters that one match may need.
const MATCH_STEPS_MAX: usize = 100_000_000;

fn check_match(call: &Call) -> Result<()> {
    if call.text(0).len().saturating_mul(call.text(1).len()) > MATCH_STEPS_MAX {
        fail!(LIMIT, "the text and its pattern are too long to be matched");
    }
    Ok(())
}

fn like(call: &Call, fold: impl Fn(&str) -> String) -> Result<Value> {
    check_match(call)?;
    let escape = call.optional_text(2).map_or(Some('\\'), |own| fold(own).chars().next());
    let (folded, mut pattern) = (fold(call.text(1)), Vec::new());
    let mut characters = folded.chars();
    while let Some(character) = characters.next() {
        pattern.push(match character {
            _ if Some(character) == escape => Wanted::Character(characters.next().unwrap_or(character)),
            '%' => Wanted::Many,
            '_' => Wanted::One,
            _ => Wanted::Character(character),
        });
    }
    let own = Vec::from_iter(fold(call.text(0)).chars());
    // After a mismatch, the last `%` takes one more character.
    let (mut at, mut next, mut retry) = (0, 0, None);
    while at < own.len() {
        (at, next) = match (pattern.get(next), retry) {
            (Some(Wanted::Many), _) => *retry.insert((at, next + 1)),
            (Some(wanted), _) if [Wanted::One, Wanted::Character(own[at])].contains(wanted) => {
                (at + 1, next + 1)
            }
            (_, Some((at, next))) => *retry.insert((at + 1, next)),
            _ => return Ok(Value::Bool(false)),
        };
    }
    Ok(Value::Bool(pattern[next..].iter().all(|wanted| *wanted == Wanted::Many)))
}

fn regex(call: &Call, flags: &str) -> Result<Regex> {
    check_match(call)?;
    let ignores_case =
        flags.contains('i') || !flags.contains('c') && call.collation() == Collation::Insensitive;
    let regex = RegexBuilder::new(call.text(1)).case_insensitive(ignores_case).size_limit(1 << 16).build();
    regex.or_else(|error| {
        fail!(INVALID_PATTERN, "'{}' is not a regular expression: {error}", shortened(call.text(1)))
    })
}

fn regexp_replace(call: &Call) -> Result<Value> {
    check_size(call.text(0).len().saturating_mul(call.text(2).len()))?;
    let (regex, mut by) = (regex(call, call.text(3))?, call.text(2).to_string());
    if !call.dialect.is_mysql() {
        by = by.replace('$', "$$");
    }
    for group in 0..10 {
        by = by.replace(
            &format!("{}{group}", if call.dialect.is_mysql() { '$' } else { '\\' }),
            &format!("${{{group}}}"),
        );
    }
    let is_global = call.dialect.is_mysql() || call.text(3).contains('g');
    text(regex.replacen(call.text(0), usize::from(!is_global), by))
}

fn uuid(call: &Call) -> Value {
    let mut bytes = call.random.to_be_bytes();
    (bytes[6], bytes[8]) = (bytes[6] & 0x0f | 0x40, bytes[8] & 0x3f | 0x80);
    Value::Uuid(bytes)
}
