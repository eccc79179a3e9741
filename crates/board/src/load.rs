//! Parses and formats a scenario's load as a phrase, such as `5,000 reads and 200 writes a second`.

use faultline_quantity::Unit;
use faultline_quantity::typed::{Field, Reading};
use faultline_texts::text;
use serde_json::Value;

/// Maximum length, in characters, of the phrase in which a user types a request rate.
const CHARS_MAX: usize = 200;
/// The recognized words for time units, with each unit's length in seconds.
const SPANS: [(&[&str], f64); 5] = [
    (&["s", "sec", "second", "rps", "qps"], 1.0),
    (&["min", "minute"], 60.0),
    (&["h", "hour"], 3_600.0),
    (&["d", "day"], 86_400.0),
    (&["month"], 30.0 * 86_400.0),
];
/// Filler words that the load parser skips.
const FILLER_WORDS: [&str; 9] = ["and", "plus", "+", "&", "a", "an", "per", "each", "about"];

/// The type of operation that a number in a typed request rate refers to.
#[derive(Clone, Copy, PartialEq)]
enum Counted {
    Reads,
    Writes,
    Requests,
}

/// One quantity parsed from a typed request rate: a number, with its operation type and period in seconds if
/// the text gives them.
struct Amount {
    number: f64,
    counted: Option<Counted>,
    seconds: Option<f64>,
}

/// Formats a scenario's load as a phrase that [`type_load`] can parse.
pub fn load_as_typed(scenario: &Value) -> String {
    let workload = &scenario["workload"];
    let rate = workload["rate_per_s"].as_f64().unwrap_or_default();
    let written = |rate: f64| {
        if rate.fract() == 0.0 || rate >= 100.0 {
            Unit::Count.written(rate.round())
        } else {
            format!("{}", (rate * 100.0).round() / 100.0)
        }
    };
    match workload["reads"].as_f64().filter(|_| workload["requests"].is_null()) {
        Some(reads) => {
            format!("{} reads and {} writes a second", written(rate * reads), written(rate * (1.0 - reads)))
        }
        None => format!("{} requests a second", written(rate)),
    }
}

/// Sets a scenario's request rate from a typed phrase, and its share of reads if the phrase gives one. On
/// error, the scenario is unchanged.
pub fn type_load(scenario: &mut Value, typed: &str) -> Result<(), String> {
    if typed.chars().count() > CHARS_MAX {
        return Err(text!("board.load.too-long", most = CHARS_MAX));
    }
    let (rest, share) = without_share(typed);
    let amounts = amounts(&rest)?;
    // A span of time that is said once holds for all: `10 reads and 2 writes a day`.
    let usual = amounts.iter().rev().find_map(|amount| amount.seconds).unwrap_or(1.0);
    let rate = |counted: Counted| -> f64 {
        let own = amounts.iter().filter(|amount| amount.counted.unwrap_or(Counted::Requests) == counted);
        own.map(|amount| amount.number / amount.seconds.unwrap_or(usual)).sum()
    };
    let (reads, writes, requests) = (rate(Counted::Reads), rate(Counted::Writes), rate(Counted::Requests));
    let (reads, writes, requests) = match share {
        Some(share) if reads + writes == 0.0 => (requests * share, requests * (1.0 - share), 0.0),
        // `200 writes a second, 10:1` says how many reads that makes, and the other way round.
        Some(share) if reads + requests == 0.0 && share < 1.0 => {
            (writes * share / (1.0 - share), writes, 0.0)
        }
        Some(share) if writes + requests == 0.0 && share > 0.0 => (reads, reads * (1.0 - share) / share, 0.0),
        Some(_) => return Err(text!("board.load.both").to_string()),
        None => (reads, writes, requests),
    };
    let Some(workload) = scenario.get_mut("workload").filter(|workload| workload.is_object()) else {
        return Ok(());
    };
    let is_split = reads + writes > 0.0;
    match (is_split, requests > 0.0) {
        (false, false) => return Err(text!("board.load.none").to_string()),
        (true, true) => return Err(text!("board.load.both").to_string()),
        (true, false) if !workload["requests"].is_null() => {
            return Err(text!("board.load.of-requests").to_string());
        }
        _ => {}
    }
    workload["rate_per_s"] = Value::from(reads + writes + requests);
    if is_split {
        workload["reads"] = Value::from(reads / (reads + writes));
    }
    Ok(())
}

/// Splits off a final clause that gives the share of reads, such as `99 % reads`, `1 % writes` or `10:1 read
/// to write`. Returns the remaining text and the share.
fn without_share(typed: &str) -> (String, Option<f64>) {
    let share = typed.rsplit_once([',', ';']).and_then(|(rest, clause)| {
        let clause = clause.to_lowercase();
        let number = |text: &str| {
            text.split_whitespace()
                .find_map(|word| word.parse::<f64>().ok())
                .filter(|number| number.is_finite() && *number >= 0.0)
        };
        let first = match clause.split_once('%') {
            Some((percent, _)) => number(percent)? / 100.0,
            None => clause
                .split_once(':')
                .and_then(|(one, other)| Some(number(one)? / (number(one)? + number(other)?)))?,
        };
        let is_of_writes =
            clause.find("write").is_some_and(|write| clause.find("read").is_none_or(|read| write < read));
        (0.0..=1.0).contains(&first).then_some((rest, if is_of_writes { 1.0 - first } else { first }))
    });
    share.map_or((typed.to_string(), None), |(rest, share)| (rest.to_string(), Some(share)))
}

fn amounts(typed: &str) -> Result<Vec<Amount>, String> {
    let spaced = typed.replace(['/', '~', ';'], " ").replace(", ", " ");
    let (mut amounts, mut number) = (Vec::new(), Vec::new());
    for word in spaced.split_whitespace().map(|word| word.trim_end_matches(['.', ','])) {
        let small = word.to_lowercase();
        let counted = match small.trim_end_matches('s') {
            "read" => Some(Counted::Reads),
            "write" => Some(Counted::Writes),
            "request" | "req" => Some(Counted::Requests),
            _ => None,
        };
        let seconds =
            SPANS.iter().find(|(names, _)| names.contains(&small.as_str())).map(|(_, seconds)| *seconds);
        if counted.is_none() && seconds.is_none() && !FILLER_WORDS.contains(&small.as_str()) {
            number.push(word);
            continue;
        }
        end_number(&mut number, &mut amounts)?;
        if let Some(last) = amounts.last_mut() {
            (last.counted, last.seconds) = (last.counted.or(counted), last.seconds.or(seconds));
        }
    }
    end_number(&mut number, &mut amounts)?;
    Ok(amounts)
}

/// Parses the buffered `words` as one number, and appends it to `amounts`.
fn end_number(words: &mut Vec<&str>, amounts: &mut Vec<Amount>) -> Result<(), String> {
    let written = std::mem::take(words).join(" ");
    let number = match Field::called("").whole(true).within(0.0, f64::MAX).read(&written) {
        Reading::Nothing => return Ok(()),
        Reading::Number(number) => number,
        Reading::Either(_) | Reading::Wrong(_) => return Err(text!("board.load.no-number", words = written)),
    };
    amounts.push(Amount { number, counted: None, seconds: None });
    Ok(())
}
