//! A recording while its lines are read: what is taken, what is skipped and why, and what becomes of times and keys.

use super::encoding::{Encoding, Text};
use super::manner::Manner;
use super::{
    Account, CLOSED_GAP_MS, EXCERPT_CHARS_MAX, Entry, GAP_MS_MAX, KEYS_MAX, KeyParts, Kind, LINE_BYTES_MAX,
    OPERATIONS_MAX, REASONS_MAX, RecordedOperation, Recording, RecordingError, SKIPPED_SHOWN_MAX, SkippedFor,
    SkippedLine, TEXT_BYTES_MAX, access_log, address, csv,
};
use faultline_engine::order::{key_of, places_by};
use std::borrow::Cow;
use std::collections::BTreeMap;

/// First lines by which a file's format is told.
const FIRST_LINES: usize = 1_000;
const SECOND_MS: f64 = 1_000.0;
const NANOS_PER_MS: f64 = 1e6;

/// An operation before its time is known to the others.
#[derive(Clone, Copy)]
struct Taken {
    time_ms: f64,
    key: u32,
    is_write: bool,
    bytes: u32,
}

/// Between a host and a path while it is not known whether there are several hosts. It stands for no character.
const AFTER_HOST: char = '\u{10ffff}';

/// A recording while its lines are read.
#[derive(Default)]
pub(super) struct Reading {
    manner: Option<(Manner, Vec<String>)>,
    operations: Vec<Taken>,
    keys: Vec<String>,
    /// Each key's place.
    key_places: BTreeMap<String, u32>,
    host: Option<String>,
    has_several_hosts: bool,
    is_finer_than_seconds: bool,
    key_parts: KeyParts,
    has_addresses: bool,
    /// Lines whose query is left out of their key.
    with_query: u64,
    skipped: u64,
    first_skipped: Vec<SkippedLine>,
    /// By their reason without what was found.
    reasons: Vec<(String, SkippedFor)>,
    /// Lines that could not be read, by what they would have been: reads, writes, unknown operations, anything else.
    unread: [u64; 4],
    /// Lines that are no requests, by what they are.
    aside: BTreeMap<String, u64>,
}

impl Reading {
    pub(super) fn of(text: &Text, key_parts: KeyParts) -> Result<Reading, RecordingError> {
        let mut reading = Reading { manner: manner_of(text)?, key_parts, ..Reading::default() };
        if let Some((Manner::Table(table), _)) = &mut reading.manner
            && table.looks_ahead()
        {
            let lines = text.lines().filter(|line| line.len() <= LINE_BYTES_MAX).take(2 * OPERATIONS_MAX);
            lines.for_each(|line| drop(table.read(&text.decoded(line))));
        }
        let mut read = 0;
        for (index, line) in text.lines().enumerate() {
            read += line.len() + 1;
            reading.line(index as u64 + 1, line, text, read > TEXT_BYTES_MAX + 1);
        }
        Ok(reading)
    }

    fn line(&mut self, number: u64, bytes: &[u8], text: &Text, beyond_text: bool) {
        if bytes.iter().all(u8::is_ascii_whitespace) {
            return;
        }
        if beyond_text {
            return self.skip(number, bytes, text, format!("beyond the first {} MiB", TEXT_BYTES_MAX >> 20));
        }
        if bytes.len() > LINE_BYTES_MAX {
            return self.skip(number, bytes, text, format!("longer than {} KiB", LINE_BYTES_MAX >> 10));
        }
        let line = text.decoded(bytes);
        let read = match &mut self.manner {
            Some((manner, _)) => manner.read(&line),
            // Nothing reads any line: say what is wrong by the format that it looks like.
            None if line.contains(['[', '"']) => access_log::Lines::default().read(&line).map(Some),
            None => csv::Lines::with_layout(',', &csv::LAYOUTS[0]).read(&line).map(Some),
        };
        match read {
            Ok(Some(entry)) => {
                if let Err(reason) = self.take(entry) {
                    self.skip(number, bytes, text, reason);
                }
            }
            Ok(None) => {}
            Err(refusal) if refusal.kind == Kind::Aside => {
                *self.aside.entry(refusal.reason).or_default() += 1
            }
            Err(refusal) => {
                self.unread[refusal.kind as usize] += 1;
                self.skip(number, bytes, text, refusal.reason);
            }
        }
    }

    fn take(&mut self, entry: Entry) -> Result<(), String> {
        if self.operations.len() >= OPERATIONS_MAX {
            return Err(format!("beyond the first {OPERATIONS_MAX} operations"));
        }
        let Entry { time_ms, is_to_second, host, mut key, query, is_write, bytes } = entry;
        let parts = self.key_parts;
        if let Some(query) = query {
            self.has_addresses = true;
            if !parts.path {
                key = "/".into();
            }
            match query.is_empty() {
                false if parts.query => key = format!("{key}?{query}").into(),
                false => self.with_query += 1,
                true => {}
            }
        }
        let key = match host.filter(|_| parts.host) {
            None => key.into_owned(),
            Some(host) => {
                let site = address::site(&host);
                let key = format!("{site}{AFTER_HOST}{key}");
                self.has_several_hosts |= self.host.as_ref().is_some_and(|other| other != site);
                self.host.get_or_insert_with(|| site.to_string());
                key
            }
        };
        let key = place_of(key, &mut self.keys, &mut self.key_places)?;
        self.is_finer_than_seconds |= !is_to_second;

        self.operations.push(Taken { time_ms, key, is_write, bytes });
        Ok(())
    }

    fn skip(&mut self, line: u64, bytes: &[u8], text: &Text, reason: String) {
        self.skipped += 1;
        // What was found stands in quotes.
        let without_found: String = reason.split('"').step_by(2).collect();
        let beginning = text.decoded(&bytes[..bytes.len().min(4 * EXCERPT_CHARS_MAX)]);
        let skipped = SkippedLine { line, reason, excerpt: excerpt(&beginning) };
        if self.first_skipped.len() < SKIPPED_SHOWN_MAX {
            self.first_skipped.push(skipped.clone());
        }
        match self.reasons.iter().position(|(known, _)| *known == without_found) {
            Some(place) => self.reasons[place].1.lines += 1,
            None if self.reasons.len() < REASONS_MAX => {
                self.reasons.push((without_found, SkippedFor { lines: 1, first: skipped }));
            }
            None => {}
        }
    }

    pub(super) fn finish(mut self, time_scale: f64, encoding: Encoding) -> Result<Recording, RecordingError> {
        let (manner, mut notes) = match self.manner.take() {
            Some(manner) if !self.operations.is_empty() => manner,
            _ if self.skipped == 0 => return Err(RecordingError::Empty),
            _ => {
                let is_utf_16 = encoding == Encoding::Utf16;
                return Err(RecordingError::Unreadable {
                    skipped: self.skipped,
                    first: self.first_skipped,
                    is_utf_16,
                });
            }
        };
        match encoding {
            Encoding::Utf8 | Encoding::Utf16 => {}
            Encoding::Windows1252 => {
                notes.push("the file is not in UTF-8; it is read as Windows-1252".to_string());
            }
            Encoding::Broken => notes.push(
                "the file has bytes that are no text; keys that differ only in them are one".to_string(),
            ),
        }
        let aside = self.aside.iter().filter(|(what, _)| !what.is_empty());
        notes.extend(aside.map(|(what, lines)| format!("left out: {what} ({lines} lines)")));
        self.name_keys(&mut notes);
        let lost = self.lost();
        let order = places_by(self.operations.len(), |at| key_of(self.operations[at].time_ms));
        self.operations = order.iter().map(|at| self.operations[*at as usize]).collect();
        if !self.is_finer_than_seconds {
            spread_over_seconds(&mut self.operations);
        }
        let gaps_closed = close_gaps(&mut self.operations);
        let operations: Vec<RecordedOperation> = self
            .operations
            .into_iter()
            .map(|taken| RecordedOperation {
                // `as` saturates; adding a half rounds to the nearest nanosecond.
                at_ns: (taken.time_ms * time_scale * NANOS_PER_MS + 0.5) as u64,
                key: taken.key,
                is_write: taken.is_write,
                bytes: taken.bytes,
            })
            .collect();
        let by_count = places_by(self.reasons.len(), |at| u64::MAX - self.reasons[at].1.lines);
        let reasons = by_count.into_iter().map(|at| self.reasons[at as usize].1.clone()).collect();
        Ok(Recording {
            taken: operations.len() as u64,
            operations,
            keys: self.keys,
            skipped: self.skipped,
            first_skipped: self.first_skipped,
            gaps_closed,
            format: manner.format(),
            account: Account { notes, reasons, lost },
        })
    }

    /// Leaves the host out of keys where all have the same, and says what is no part of them.
    fn name_keys(&mut self, notes: &mut Vec<String>) {
        let KeyParts { host, path, query } = self.key_parts;
        if self.has_addresses && self.key_parts != KeyParts::default() {
            let named = [(host, "host"), (path, "path"), (query, "query")];
            let named: Vec<&str> = named.iter().filter(|(is_in, _)| *is_in).map(|(_, name)| *name).collect();
            notes.push(format!("a key is the {} of an address, as was asked for", named.join(" and ")));
        } else if self.has_several_hosts {
            notes.push("there are several sites; a key is a site and a path".to_string());
        }
        if let Some(host) = &self.host {
            if self.has_several_hosts {
                self.keys.iter_mut().for_each(|key| *key = key.replacen(AFTER_HOST, "", 1));
            } else {
                notes.push(format!("every address is of {host}, which is left out of keys"));
                let (mut keys, mut places) = (Vec::new(), BTreeMap::new());
                let mut new_places = Vec::with_capacity(self.keys.len());
                for key in &self.keys {
                    let path = key.split_once(AFTER_HOST).map_or(key.as_str(), |(_, path)| path).to_string();
                    new_places.push(
                        place_of(path, &mut keys, &mut places).expect("there are no more keys than before"),
                    );
                }
                self.operations.iter_mut().for_each(|taken| taken.key = new_places[taken.key as usize]);
                self.keys = keys;
            }
        }
        if self.with_query > 0 {
            let lines = self.with_query;
            notes.push(format!("what follows ? in an address is left out of keys ({lines} lines)"));
        }
    }

    /// What is missing so that the rest is no picture of the traffic.
    fn lost(&self) -> Option<String> {
        let writes = self.operations.iter().filter(|taken| taken.is_write).count() as u64;
        let taken = self.operations.len() as u64;
        let [reads_lost, writes_lost, unknown, others] = self.unread;
        let unread = reads_lost + writes_lost + unknown + others;
        let share = 100.0 * unread as f64 / (taken + unread) as f64;
        let all = format!("{unread} of {} lines ({share:.1} %) cannot be read", taken + unread);
        if writes == 0 && writes_lost + unknown > 0 {
            Some(format!("every write is lost: {all}"))
        } else if writes == taken && reads_lost + unknown > 0 {
            Some(format!("every read is lost: {all}"))
        } else if writes_lost > writes {
            Some(format!("most writes are lost: {all}"))
        } else if reads_lost > taken - writes {
            Some(format!("most reads are lost: {all}"))
        } else if unread > taken {
            Some(format!("most of it is lost: {all}"))
        } else {
            None
        }
    }
}

/// The place of a key, which is a new one if there is none.
fn place_of(key: String, keys: &mut Vec<String>, places: &mut BTreeMap<String, u32>) -> Result<u32, String> {
    if let Some(place) = places.get(&key) {
        return Ok(*place);
    }
    if keys.len() >= KEYS_MAX {
        return Err(format!("a new key beyond the first {KEYS_MAX}"));
    }
    let place = keys.len() as u32;
    keys.push(key.clone());
    places.insert(key, place);
    Ok(place)
}

/// Gives the k operations of one second the times 0, 1/k, 2/k … of it.
fn spread_over_seconds(operations: &mut [Taken]) {
    for second in operations.chunk_by_mut(|a, b| a.time_ms == b.time_ms) {
        let count = second.len() as f64;
        for (place, operation) in second.iter_mut().enumerate() {
            operation.time_ms += SECOND_MS * place as f64 / count;
        }
    }
}

/// Counts times from the first operation and closes long gaps; how many there were.
fn close_gaps(operations: &mut [Taken]) -> u64 {
    let mut closed = 0;
    let Some(mut before_ms) = operations.first().map(|first| first.time_ms) else { return 0 };
    let mut left_out_ms = before_ms;
    for operation in operations {
        let gap_ms = operation.time_ms - before_ms;
        before_ms = operation.time_ms;
        if gap_ms > GAP_MS_MAX {
            closed += 1;
            left_out_ms += gap_ms - CLOSED_GAP_MS;
        }
        operation.time_ms = (operation.time_ms - left_out_ms).max(0.0);
    }
    closed
}

/// The beginning of a line, safe to print.
fn excerpt(line: &str) -> String {
    let visible = |c: char| if c.is_control() { '\u{b7}' } else { c };
    let mut text: String = line.chars().take(EXCERPT_CHARS_MAX).map(visible).collect();
    if line.chars().count() > EXCERPT_CHARS_MAX {
        text.pop();
        text.push('…');
    }
    text
}

/// By the first lines of which any can be read.
fn manner_of(text: &Text) -> Result<Option<(Manner, Vec<String>)>, RecordingError> {
    let is_looked_at =
        |line: &&[u8]| line.len() <= LINE_BYTES_MAX && !line.iter().all(u8::is_ascii_whitespace);
    let mut lines = text.lines().filter(is_looked_at).map(|line| text.decoded(line)).peekable();
    while lines.peek().is_some() {
        let first: Vec<Cow<str>> = lines.by_ref().take(FIRST_LINES).collect();
        let mut notes = Vec::new();
        if let Some(manner) = Manner::of(&first, &mut notes)? {
            return Ok(Some((manner, notes)));
        }
    }
    Ok(None)
}
