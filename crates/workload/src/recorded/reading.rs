//! Builds a recording line by line: collects operations, counts skipped lines, and normalises times and keys.

use super::line_parser::LineParser;
use super::{
    Account, CLOSED_GAP_MS, EXCERPT_CHARS_MAX, Entry, GAP_MS_MAX, KEYS_MAX, KeyParts, LINE_BYTES_MAX,
    LineKind, OPERATIONS_MAX, REASONS_MAX, RecordedOperation, Recording, RecordingError, SKIPPED_SHOWN_MAX,
    SkippedFor, SkippedLine, Stamp, TEXT_BYTES_MAX, access_log, address, csv,
};
use faultline_engine::order::{key_of, places_by};
use std::collections::BTreeMap;

/// Number of leading lines used to detect a file's format.
const FIRST_LINES: usize = 1_000;
const SECOND_MS: f64 = 1_000.0;
const NANOS_PER_MS: f64 = 1e6;

/// A parsed operation whose timestamp is not yet normalised.
#[derive(Clone, Copy)]
struct RawOperation {
    time_ms: f64,
    /// The time from the request's arrival to its timestamp.
    duration_ms: f64,
    key: u32,
    is_write: bool,
    bytes: u32,
}

/// Temporary separator between host and path, used until it is known whether a file has several hosts. A
/// Unicode noncharacter.
const AFTER_HOST: char = '\u{10ffff}';

/// The state of a recording that is being parsed.
#[derive(Default)]
pub(super) struct RecordingBuilder {
    parser: Option<(LineParser, Vec<String>)>,
    operations: Vec<RawOperation>,
    keys: Vec<String>,
    /// Maps each key name to its index in `keys`.
    key_indices: BTreeMap<String, u32>,
    host: Option<String>,
    has_several_hosts: bool,
    is_finer_than_seconds: bool,
    key_parts: KeyParts,
    has_addresses: bool,
    /// Number of lines whose query string was dropped from the key.
    with_query: u64,
    skipped: u64,
    first_skipped: Vec<SkippedLine>,
    /// Skipped lines grouped by reason, ignoring the input that the reason quotes.
    reasons: Vec<(String, SkippedFor)>,
    /// Counts of unparsable lines by apparent type: reads, writes, unknown operations and other lines.
    unread: [u64; 4],
    /// Counts of harmless non-request lines, by description.
    aside: BTreeMap<String, u64>,
}

impl RecordingBuilder {
    pub(super) fn of(text: &str, key_parts: KeyParts) -> Result<RecordingBuilder, RecordingError> {
        let mut reading =
            RecordingBuilder { parser: detect_format(text)?, key_parts, ..RecordingBuilder::default() };
        if let Some((LineParser::Table(table), _)) = &mut reading.parser
            && table.looks_ahead()
        {
            let lines = text.lines().filter(|line| line.len() <= LINE_BYTES_MAX).take(2 * OPERATIONS_MAX);
            lines.for_each(|line| drop(table.read(line)));
        }
        let mut read = 0;
        for (index, line) in text.lines().enumerate() {
            read += line.len() + 1;
            reading.line(index as u64 + 1, line, read > TEXT_BYTES_MAX + 1);
        }
        Ok(reading)
    }

    fn line(&mut self, number: u64, line: &str, beyond_text: bool) {
        if line.trim_ascii().is_empty() {
            return;
        }
        if beyond_text {
            return self.skip(number, line, format!("beyond the first {} MiB", TEXT_BYTES_MAX >> 20));
        }
        if line.len() > LINE_BYTES_MAX {
            return self.skip(number, line, format!("longer than {} KiB", LINE_BYTES_MAX >> 10));
        }
        if line.contains(char::REPLACEMENT_CHARACTER) {
            self.unread[LineKind::None as usize] += 1;
            return self.skip(number, line, "not UTF-8; save the file as UTF-8".to_string());
        }
        let read = match &mut self.parser {
            Some((parser, _)) => parser.read(line),
            // No parser reads any line, so report errors in the format that this line resembles.
            None if line.contains(['[', '"']) => access_log::Lines::default().read(line).map(Some),
            None => csv::Lines::with_layout(',', &csv::LAYOUTS[0]).read(line).map(Some),
        };
        match read {
            Ok(Some(entry)) => {
                if let Err(reason) = self.take(entry) {
                    self.skip(number, line, reason);
                }
            }
            Ok(None) => {}
            Err(refusal) if refusal.kind == LineKind::Aside => {
                *self.aside.entry(refusal.reason).or_default() += 1
            }
            Err(refusal) => {
                self.unread[refusal.kind as usize] += 1;
                self.skip(number, line, refusal.reason);
            }
        }
    }

    fn take(&mut self, entry: Entry) -> Result<(), String> {
        let duration_ms = match entry.stamp {
            Stamp::Arrival => 0.0,
            Stamp::Answer { duration_ms } => duration_ms,
            Stamp::AnswerToPrevious { duration_ms } => {
                if let Some(last) = self.operations.last_mut().filter(|last| last.time_ms == entry.time_ms) {
                    last.duration_ms = duration_ms;
                }
                return Ok(());
            }
        };
        if self.operations.len() >= OPERATIONS_MAX {
            return Err(format!("beyond the first {OPERATIONS_MAX} operations"));
        }
        let Entry { time_ms, is_to_second, host, mut key, query, is_write, bytes, .. } = entry;
        let parts = self.key_parts;
        if let Some(query) = query {
            self.has_addresses = true;
            if !parts.path {
                key = "/".into();
            }
            if !query.is_empty() {
                if parts.query {
                    key = format!("{key}?{query}").into();
                } else {
                    self.with_query += 1;
                }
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
        let key = index_of(key, &mut self.keys, &mut self.key_indices)?;
        self.is_finer_than_seconds |= !is_to_second;

        self.operations.push(RawOperation { time_ms, duration_ms, key, is_write, bytes });
        Ok(())
    }

    fn skip(&mut self, line: u64, text: &str, reason: String) {
        self.skipped += 1;
        // Strip the quoted input from the reason.
        let without_found: String = reason.split('"').step_by(2).collect();
        let skipped = SkippedLine { line, reason, excerpt: excerpt(text) };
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

    pub(super) fn finish(mut self, time_scale: f64) -> Result<Recording, RecordingError> {
        let (parser, mut notes) = match self.parser.take() {
            Some(parser) if !self.operations.is_empty() => parser,
            _ if self.skipped == 0 => return Err(RecordingError::Empty),
            _ => return Err(RecordingError::Unreadable { skipped: self.skipped, first: self.first_skipped }),
        };
        let aside = self.aside.iter().filter(|(what, _)| !what.is_empty());
        notes.extend(aside.map(|(what, lines)| format!("left out: {what} ({lines} lines)")));
        self.name_keys(&mut notes);
        let lost = self.lost();
        if move_to_arrivals(&mut self.operations, self.is_finer_than_seconds) {
            notes.push(
                "the log has the times of answers; each request is replayed earlier by its duration".into(),
            );
        }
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
            format: parser.format(),
            account: Account { notes, reasons, lost },
        })
    }

    /// Finalises the key names, dropping the host if there is only one, and adds notes on the omitted URL
    /// parts.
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
                        index_of(path, &mut keys, &mut places).expect("there are no more keys than before"),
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

    /// Describes what was lost, if so many lines were unparsable that the rest does not represent the
    /// traffic.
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

/// Returns the index of a key name, adding the name if it is new.
fn index_of(key: String, keys: &mut Vec<String>, places: &mut BTreeMap<String, u32>) -> Result<u32, String> {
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

/// Subtracts each operation's duration from its time, and returns whether any time has changed. Whole seconds
/// stay whole, so that they can still be spread.
fn move_to_arrivals(operations: &mut [RawOperation], is_finer_than_seconds: bool) -> bool {
    let mut has_moved = false;
    for RawOperation { time_ms, duration_ms, .. } in operations {
        let rounded_ms = (*duration_ms / SECOND_MS).round() * SECOND_MS;
        let earlier_ms = if is_finer_than_seconds { *duration_ms } else { rounded_ms };
        // A longer or negative duration is a placeholder, or a number with another meaning.
        if earlier_ms > 0.0 && earlier_ms <= GAP_MS_MAX {
            *time_ms -= earlier_ms;
            has_moved = true;
        }
    }
    has_moved
}

/// Spreads the k operations of each second evenly over it, at offsets 0, 1/k, 2/k and so on.
fn spread_over_seconds(operations: &mut [RawOperation]) {
    for second in operations.chunk_by_mut(|a, b| a.time_ms == b.time_ms) {
        let count = second.len() as f64;
        for (place, operation) in second.iter_mut().enumerate() {
            operation.time_ms += SECOND_MS * place as f64 / count;
        }
    }
}

/// Makes times relative to the first operation and shortens long gaps. Returns the number of shortened gaps.
fn close_gaps(operations: &mut [RawOperation]) -> u64 {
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

/// Returns the start of a line with control characters replaced, safe to print.
fn excerpt(line: &str) -> String {
    let visible = |c: char| if c.is_control() { '\u{b7}' } else { c };
    let mut text: String = line.chars().take(EXCERPT_CHARS_MAX).map(visible).collect();
    if line.chars().count() > EXCERPT_CHARS_MAX {
        text.pop();
        text.push('…');
    }
    text
}

/// Detects a file's format from the first batch of lines in which any line can be parsed.
fn detect_format(text: &str) -> Result<Option<(LineParser, Vec<String>)>, RecordingError> {
    let is_looked_at = |line: &&str| line.len() <= LINE_BYTES_MAX && !line.trim_ascii().is_empty();
    let mut lines = text.lines().filter(is_looked_at).peekable();
    while lines.peek().is_some() {
        let first: Vec<&str> = lines.by_ref().take(FIRST_LINES).collect();
        let mut notes = Vec::new();
        if let Some(parser) = LineParser::of(&first, &mut notes)? {
            return Ok(Some((parser, notes)));
        }
    }
    Ok(None)
}
