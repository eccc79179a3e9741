//! Numbers as people type them: `25,5` and `25.5`, `1 000`, `1'000`, `1.234,5`, `12k`, `3 million`, `0.5 s`.
//!
//! Half of the world sets thousands apart by the mark that begins decimals in the other half. So `1,234,567` has one
//! reading, and `25,5` has one, but `1,234` has two. What has several readings is never guessed: whoever typed it is asked.
//!
//! A unit may stand behind a number, if it is of the kind that the [`Field`] asks for; the number is turned into the
//! field's own unit. Letters can have two senses as well: `5 M` is five million, or five megabytes.

use super::Unit;

/// Longest text that is read, in characters. No number that somebody means has more.
const CHARS_MAX: usize = 60;

/// What is asked for where somebody types a number.
#[derive(Clone, Debug, PartialEq)]
pub struct Field {
    /// The unit of its numbers; none if they are of nothing that can be measured.
    own: Option<&'static Measure>,
    /// That unit as it is written behind a number.
    name: String,
    /// The words at the field, in small letters. Behind a number they say nothing new: `3 million views`.
    said: String,
    /// Its numbers are whole, so that a mark between digits can't begin decimals.
    is_whole: bool,
    /// The reader's decimal mark, where it is only a guess that the numbers are whole.
    doubted_at: Option<char>,
    least: f64,
    most: f64,
}

/// What a typed text says. Numbers are in the field's own unit.
#[derive(Clone, Debug, PartialEq)]
pub enum Reading {
    /// Nothing was typed.
    Nothing,
    Number(f64),
    /// It can be read in several ways: all of them.
    Either(Vec<f64>),
    Wrong(Wrong),
}

/// Why a text is no number that the field can take.
#[derive(Clone, Debug, PartialEq)]
pub enum Wrong {
    NoNumber,
    /// What stands beside the number, and does not fit.
    Unit(String),
    /// This number is less than the field takes, or more.
    Range(f64),
}

/// What a page knows of a field.
#[derive(Clone, Debug, PartialEq)]
pub enum Typed {
    Nothing,
    Number(f64),
    /// No number yet: the text as it was typed. The field says what is wrong, or asks.
    Unclear(String),
}

impl Typed {
    pub fn number(&self) -> Option<f64> {
        if let Typed::Number(number) = self { Some(*number) } else { None }
    }
}

impl From<Option<f64>> for Typed {
    fn from(number: Option<f64>) -> Typed {
        number.map_or(Typed::Nothing, Typed::Number)
    }
}

/// What units are of. One is turned into another of the same kind only.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Time,
    Size,
    Bandwidth,
    Frequency,
    Share,
    Money,
    Times,
}

/// A unit: `whole` × 10^`tens` of the smallest of its kind. Tens are apart because they only move the decimal mark: so 0.07 s
/// are 70 ms to the last digit.
#[derive(Debug, PartialEq)]
struct Measure {
    kind: Kind,
    /// The first is the one that people are told.
    names: &'static [&'static str],
    whole: f64,
    tens: i32,
}

const fn measure(kind: Kind, whole: f64, tens: i32, names: &'static [&'static str]) -> Measure {
    Measure { kind, names, whole, tens }
}

static MEASURES: &[Measure] = &[
    measure(Kind::Time, 1.0, -6, &["ns"]),
    measure(Kind::Time, 1.0, -3, &["µs", "μs", "us"]),
    measure(Kind::Time, 1.0, 0, &["ms", "msec", "millisecond", "milliseconds"]),
    measure(Kind::Time, 1.0, 3, &["s", "sec", "second", "seconds"]),
    measure(Kind::Time, 6.0, 4, &["min", "m", "minute", "minutes"]),
    measure(Kind::Time, 36.0, 5, &["h", "hour", "hours"]),
    measure(Kind::Time, 864.0, 5, &["d", "day", "days"]),
    measure(Kind::Size, 1.0, 0, &["bytes", "byte", "B"]),
    measure(Kind::Size, 1.0, 3, &["kB", "k"]),
    measure(Kind::Size, 1.0, 6, &["MB", "M"]),
    measure(Kind::Size, 1.0, 9, &["GB", "G"]),
    measure(Kind::Size, 1.0, 12, &["TB", "T"]),
    measure(Kind::Size, 1.0, 15, &["PB", "P"]),
    measure(Kind::Size, 1_024.0, 0, &["KiB"]),
    measure(Kind::Size, 1_048_576.0, 0, &["MiB"]),
    measure(Kind::Size, 1_073_741_824.0, 0, &["GiB"]),
    measure(Kind::Size, 1_099_511_627_776.0, 0, &["TiB"]),
    measure(Kind::Bandwidth, 1.0, 0, &["bit/s", "bps"]),
    measure(Kind::Bandwidth, 1.0, 3, &["kbit/s", "kbps", "kb/s"]),
    measure(Kind::Bandwidth, 1.0, 6, &["Mbit/s", "Mbps", "Mb/s"]),
    measure(Kind::Bandwidth, 1.0, 9, &["Gbit/s", "Gbps", "Gb/s"]),
    measure(Kind::Bandwidth, 1.0, 12, &["Tbit/s", "Tbps", "Tb/s"]),
    measure(Kind::Bandwidth, 8.0, 3, &["kB/s"]),
    measure(Kind::Bandwidth, 8.0, 6, &["MB/s", "MB per second"]),
    measure(Kind::Bandwidth, 8.0, 9, &["GB/s", "GB per second"]),
    measure(
        Kind::Frequency,
        1.0,
        0,
        &["/s", "a second", "per second", "rps", "qps", "tps", "/sec", "per sec"],
    ),
    measure(Kind::Frequency, 1.0 / 60.0, 0, &["/min", "a minute", "per minute"]),
    measure(Kind::Frequency, 1.0 / 3_600.0, 0, &["/h", "an hour", "per hour"]),
    measure(Kind::Frequency, 1.0 / 86_400.0, 0, &["/day", "a day", "per day"]),
    measure(Kind::Share, 1.0, 0, &["0 to", "of"]),
    measure(Kind::Share, 1.0, -2, &["%", "percent", "per cent"]),
    measure(Kind::Money, 1.0, 0, &["USD", "$", "US$", "dollars", "dollar"]),
    measure(Kind::Money, 1.0, -2, &["cents", "cent", "¢"]),
    measure(Kind::Times, 1.0, 0, &["times", "×", "x"]),
];

/// Words for large numbers, by how many zeros they stand for.
const SIZES: [(i32, &[&str]); 4] = [
    (3, &["k", "thousand", "Tsd"]),
    (6, &["M", "million", "millions", "Mio"]),
    (9, &["G", "B", "bn", "billion", "billions", "Mrd"]),
    (12, &["T", "trillion", "trillions"]),
];

/// Words before a number that only say that it is rounded.
const ROUGHLY: [&str; 11] = [
    "about",
    "around",
    "roughly",
    "approximately",
    "approx",
    "ca",
    "maybe",
    "almost",
    "nearly",
    "just under",
    "just over",
];

impl Field {
    /// What is asked for in a unit that is written so: `ms`, `%`, `MB at most`, `0 to 1`, or `operations`, which are counted.
    pub fn called(unit: &str) -> Field {
        let names = MEASURES.iter().flat_map(|one| one.names.iter().map(move |name| (*name, one)));
        // `MB` is not the beginning of `MB/s`.
        let ends = |rest: &str| !rest.starts_with(|letter: char| letter == '/' || letter.is_alphanumeric());
        let begins = names.filter(|(name, _)| unit.strip_prefix(name).is_some_and(ends));
        let found = begins.max_by_key(|(name, _)| name.len());
        Field {
            own: found.map(|(_, own)| own),
            name: found.map_or(unit, |(name, _)| name).to_string(),
            said: unit.to_ascii_lowercase(),
            is_whole: found.is_none() && !unit.is_empty() && unit.chars().all(char::is_alphabetic),
            doubted_at: None,
            least: f64::NEG_INFINITY,
            most: f64::INFINITY,
        }
    }

    /// What is asked for in a unit of texts. `said` are the words at the field.
    pub fn of(unit: Unit, said: &str) -> Field {
        let field = Field::called(unit.of_field().trim_start_matches('('));
        let field = Field { said: said.to_ascii_lowercase(), ..field };
        if unit == Unit::Share { field.within(0.0, 1.0) } else { field }
    }

    /// Takes whole numbers only, or others too.
    pub fn whole(self, is_whole: bool) -> Field {
        Field { is_whole, ..self }
    }

    /// For a unit that a lesson's author wrote, which may be `Sekunden` as well as `operations`. A reader whose decimals
    /// begin with a comma is then asked about `1,500`, and one whose decimals begin with a point about `1.500`.
    pub fn for_reader(self, decimal_mark: char) -> Field {
        Field { doubted_at: Some(decimal_mark), ..self }
    }

    /// Takes numbers from `least` to `most`.
    pub fn within(self, least: f64, most: f64) -> Field {
        Field { least, most, ..self }
    }

    pub fn range(&self) -> (f64, f64) {
        (self.least, self.most)
    }

    /// Units that can stand behind a number here.
    pub fn units(&self) -> Vec<&'static str> {
        let fits = |one: &&Measure| self.own.is_some_and(|own| own.kind == one.kind && !one.is_nameless());
        MEASURES.iter().filter(fits).map(|one| one.names[0]).collect()
    }

    /// A number as it was read, with all its digits and its unit. Thousands stand apart by a space, which no country reads
    /// as a decimal mark.
    pub fn written(&self, number: f64) -> String {
        match self.own {
            // Two digits further, without what binary fractions add.
            Some(own) if own.is_nameless() => format!("{} %", exactly((number * 1e12).round() / 1e10)),
            _ => format!("{} {}", exactly(number), self.name).trim_end().to_string(),
        }
    }

    /// Reads what was typed.
    pub fn read(&self, typed: &str) -> Reading {
        let text = plain(typed);
        if text.is_empty() {
            return Reading::Nothing;
        }
        let parts = Parts::of(&text).filter(|_| text.chars().count() <= CHARS_MAX);
        let Some(Parts { is_negative, digits, tens, beside }) = parts else {
            return Reading::Wrong(Wrong::NoNumber);
        };
        let mut decimals = decimals(digits);
        if self.is_whole && !self.doubted_at.is_some_and(|mark| digits.contains(mark)) {
            // The first is the one without decimals, if there is one.
            decimals.truncate(1);
        }
        if decimals.is_empty() {
            return Reading::Wrong(Wrong::NoNumber);
        }
        let senses = self.senses(&beside);
        if senses.is_empty() {
            return Reading::Wrong(Wrong::Unit(beside));
        }
        let mut numbers: Vec<f64> = Vec::new();
        for (whole, fraction) in &decimals {
            for sense in &senses {
                let Some(number) = float(whole, fraction, tens + sense.tens) else {
                    return Reading::Wrong(Wrong::NoNumber);
                };
                let number = number * sense.times / sense.by;
                let number = if is_negative { -number } else { number };
                if !numbers.contains(&number) {
                    numbers.push(number);
                }
            }
        }
        let first = numbers[0];
        numbers.retain(|number| (self.least..=self.most).contains(number));
        match numbers[..] {
            [] => Reading::Wrong(Wrong::Range(first)),
            [number] => Reading::Number(number),
            _ => Reading::Either(numbers),
        }
    }

    /// Everything that a text beside a number can mean.
    fn senses(&self, beside: &str) -> Vec<Sense> {
        let mut senses = self.units_called(beside);
        for (tens, names) in SIZES {
            for rest in names.iter().filter_map(|name| without(beside, name)) {
                let units = self.units_called(rest).into_iter();
                senses.extend(units.map(|sense| Sense { tens: sense.tens + tens, ..sense }));
            }
        }
        senses
    }

    fn units_called(&self, name: &str) -> Vec<Sense> {
        if name.is_empty() {
            return vec![Sense { times: 1.0, by: 1.0, tens: 0 }];
        }
        let found = measures_called(name);
        if !found.is_empty() {
            let Some(own) = self.own else { return Vec::new() };
            let same = found.iter().filter(|one| one.kind == own.kind);
            let sense = |one: &&Measure| Sense { times: one.whole, by: own.whole, tens: one.tens - own.tens };
            return same.map(sense).collect();
        }
        // `views` behind a number of views, as in `5 million views a day`.
        let end = name.find(|letter: char| !letter.is_alphanumeric()).unwrap_or(name.len());
        let (word, rest) = name.split_at(end);
        let is_said = !word.is_empty()
            && self
                .said
                .split(|letter: char| !letter.is_alphanumeric())
                .any(|said| said == word.to_ascii_lowercase());
        // Whatever happens so often is called in many ways: `250 req/s`, `250 payments a second`.
        let is_counted = self.own.is_some_and(|own| own.kind == Kind::Frequency)
            && word.len() > 2
            && !rest.trim().is_empty()
            && !SIZES.iter().any(|(_, names)| names.iter().any(|size| size.eq_ignore_ascii_case(word)))
            && measures_called(word).is_empty();
        if is_said || is_counted { self.units_called(rest.trim_start()) } else { Vec::new() }
    }
}

/// What makes a typed number one of the field's own unit.
struct Sense {
    times: f64,
    by: f64,
    tens: i32,
}

impl Measure {
    /// The share itself stands alone: its names only begin what fields say of it.
    fn is_nameless(&self) -> bool {
        self.kind == Kind::Share && self.tens == 0
    }
}

/// Those with exactly this name; else those whose name differs in large and small letters only: `mb/s` has two senses.
fn measures_called(name: &str) -> Vec<&'static Measure> {
    let called = |is_same: fn(&str, &str) -> bool| {
        let named = |one: &&Measure| !one.is_nameless() && one.names.iter().any(|other| is_same(other, name));
        MEASURES.iter().filter(named).collect::<Vec<&Measure>>()
    };
    let exactly = called(|one, other| one == other);
    if exactly.is_empty() { called(str::eq_ignore_ascii_case) } else { exactly }
}

/// What follows on a name with which a text begins, in large or small letters.
fn without<'t>(text: &'t str, name: &str) -> Option<&'t str> {
    let (begin, rest) = text.split_at_checked(name.len())?;
    (begin.eq_ignore_ascii_case(name) && !rest.starts_with(char::is_alphanumeric)).then(|| rest.trim_start())
}

/// A text that has a number in it.
struct Parts<'t> {
    is_negative: bool,
    /// With the marks between them.
    digits: &'t str,
    /// Behind an `e`.
    tens: i32,
    /// What stands behind the number, then what stands before it, as `$` does.
    beside: String,
}

impl Parts<'_> {
    fn of(text: &str) -> Option<Parts<'_>> {
        let first = text.find(|letter: char| letter.is_ascii_digit())?;
        // `.5` is a half.
        let begin = if text[..first].ends_with(['.', ',']) { first - 1 } else { first };
        let (before, rest) = text.split_at(begin);
        let is_mark = |letter: u8| matches!(letter, b'.' | b',' | b'\'' | b'_' | b' ');
        let bytes = rest.as_bytes();
        let goes_on = |at: usize| {
            let is_digit = |at: usize| bytes.get(at).is_some_and(u8::is_ascii_digit);
            is_digit(at) || bytes.get(at).is_some_and(|letter| is_mark(*letter)) && is_digit(at + 1)
        };
        let end = (0..).find(|at| !goes_on(*at))?;
        let (digits, behind) = rest.split_at(end);
        let (tens, behind) = exponent(behind);
        // Whoever rounds says so.
        let before = ROUGHLY.iter().find_map(|word| without(before, word)).unwrap_or(before);
        let before = before.trim_start_matches(['~', '≈', '=', '.', ' ']);
        let before_sign = before.replace(['-', '+'], "");
        let behind = behind.trim_end_matches(['.', ',']);
        Some(Parts {
            is_negative: before.contains('-'),
            digits,
            tens,
            beside: format!("{} {}", behind.trim(), before_sign.trim()).trim().to_string(),
        })
    }
}

/// The tens of `e8`, and what stands behind it.
fn exponent(text: &str) -> (i32, &str) {
    let Some(rest) = text.strip_prefix(['e', 'E']) else { return (0, text) };
    let (is_negative, rest) = match rest.strip_prefix('-') {
        Some(rest) => (true, rest),
        None => (false, rest.strip_prefix('+').unwrap_or(rest)),
    };
    let end = rest.find(|letter: char| !letter.is_ascii_digit()).unwrap_or(rest.len());
    match rest[..end].parse::<i16>() {
        Ok(tens) => (i32::from(if is_negative { -tens } else { tens }), &rest[end..]),
        Err(_) => (0, text),
    }
}

/// The text with one kind of digits, spaces, apostrophes and signs, whatever keyboard it came from; nothing of one that is
/// too long to be a number.
fn plain(typed: &str) -> String {
    const ZEROS: [char; 4] = ['٠', '۰', '०', '０'];
    let letter = |letter: char| match letter {
        '’' | '‘' | '´' | '`' | 'ʼ' | '٬' => '\'',
        '٫' | '，' | '、' => ',',
        '．' | '。' => '.',
        '％' | '٪' => '%',
        '−' | '–' | '‐' => '-',
        _ => {
            let digit = ZEROS
                .iter()
                .find_map(|zero| (letter as u32).checked_sub(*zero as u32).filter(|digit| *digit < 10));
            digit.and_then(|digit| char::from_digit(digit, 10)).unwrap_or(letter)
        }
    };
    let words: Vec<&str> = typed.split_whitespace().collect();
    // One letter more than can be read is enough to say no.
    words.join(" ").chars().map(letter).take(CHARS_MAX + 1).collect()
}

/// The ways to read digits with marks between them, each as whole part and decimals. Without decimals comes first.
fn decimals(digits: &str) -> Vec<(String, String)> {
    let parts: Vec<&str> = digits.split(|letter: char| !letter.is_ascii_digit()).collect();
    let marks: Vec<char> = digits.chars().filter(|letter| !letter.is_ascii_digit()).collect();
    let mut ways = Vec::new();
    if are_thousands(&parts, &marks) {
        ways.push((parts.concat(), String::new()));
    }
    if let (Some((mark @ ('.' | ','), marks)), Some((last, parts))) = (marks.split_last(), parts.split_last())
        && !marks.contains(mark)
        && are_thousands(parts, marks)
    {
        ways.push((parts.concat(), last.to_string()));
    }
    ways
}

/// Whether one and the same mark sets thousands apart, or as in India hundreds from the thousands on: 12,34,567.
fn are_thousands(parts: &[&str], marks: &[char]) -> bool {
    let Some((first, others)) = parts.split_first() else { return false };
    let Some((last, between)) = others.split_last() else { return true };
    let lengths = |length: usize| between.iter().all(|part| part.len() == length);
    marks.iter().all(|mark| *mark == marks[0])
        && !first.starts_with('0')
        && last.len() == 3
        && ((1..=3).contains(&first.len()) && lengths(3) || (1..=2).contains(&first.len()) && lengths(2))
}

/// Nothing of what is too large.
fn float(whole: &str, fraction: &str, tens: i32) -> Option<f64> {
    let whole = whole.trim_start_matches('0');
    let whole = if whole.is_empty() { "0" } else { whole };
    let fraction = if fraction.is_empty() { "0" } else { fraction };
    // As JSON, so that a number is the same to its last bit whether it is typed or stands in a file.
    serde_json::from_str(&format!("{whole}.{fraction}e{tens}")).ok()
}

/// All digits of a number, thousands apart.
fn exactly(number: f64) -> String {
    const SPACE: char = '\u{202f}';
    let text = number.abs().to_string();
    let whole = text.find('.').unwrap_or(text.len());
    let mut apart = if number < 0.0 { "−".to_string() } else { String::new() };
    for (place, letter) in text.char_indices() {
        // Four digits are read at a glance.
        if whole > 4 && place > 0 && place < whole && (whole - place).is_multiple_of(3) {
            apart.push(SPACE);
        }
        apart.push(letter);
    }
    faultline_texts::localised(apart)
}
