//! Parses web server access logs: the common and combined formats, and their usual extensions.
//!
//! ```text
//! host ident user [10/Oct/2000:13:55:36 -0700] "GET /path?query HTTP/1.0" 200 2326 "referer" "agent"
//! site:port host ident user [time] "request" status size …       several sites in one log
//! host - user [time] site 0.018 "request" 0.018 status size …    fields before and after the request
//! ```
//!
//! `GET`, `HEAD` and `OPTIONS` are reads, and other methods are writes. The key is the path without its
//! query, so one resource is one key. If a log names several sites, the site is part of the key. Lines of
//! every status count, because the server received them all. Other fields are ignored. Up to
//! [`BEFORE_STATUS_MAX`] fields may lie between the request and the status; their number is inferred from the
//! first lines.
//!
//! nginx stamps a line when it has answered, and Apache when the request arrives. Only nginx writes durations as
//! seconds with three decimals, so such a field marks the stamp as the answer's.

use super::address::address;
use super::number::Notation;
use super::timestamp::timestamp;
use super::{Entry, LineError, LineKind, Stamp, quoted, size};
use std::borrow::Cow;

/// Maximum number of bracketed fields tried as the timestamp; user names rarely contain brackets.
const BRACKETS_MAX: usize = 8;
/// Maximum number of quoted fields tried as the request line.
const QUOTES_MAX: usize = 8;
/// Maximum length of an HTTP method name.
const METHOD_CHARS_MAX: usize = 32;
/// Maximum number of fields between the request line and the status code.
const BEFORE_STATUS_MAX: usize = 4;
/// The levels that follow the time in nginx's error log, which containers print along with the access log.
const ERROR_LEVELS: [&str; 8] =
    ["[debug]", "[info]", "[notice]", "[warn]", "[error]", "[crit]", "[alert]", "[emerg]"];

/// A line parser for access logs.
#[derive(Default)]
pub(super) struct Lines {
    /// Number of fields between the request line and the status code.
    before_status: usize,
}

impl Lines {
    /// Infers the position of the status and size fields by majority vote over the sample lines.
    pub(super) fn learn(&mut self, lines: &[&str]) {
        let mut votes = [0; BEFORE_STATUS_MAX + 1];
        for line in lines {
            let Some((_, rest)) = time(line).ok().and_then(|(_, _, rest)| request(rest).ok()) else {
                continue;
            };
            let after: Vec<&str> = rest.1.split_ascii_whitespace().take(BEFORE_STATUS_MAX + 2).collect();
            for (place, pair) in after.windows(2).enumerate() {
                votes[place] += u32::from(is_known_status(pair[0]) && size(pair[1], Notation::PLAIN).is_ok());
            }
        }
        let most = votes.iter().max().copied().unwrap_or(0);
        self.before_status = votes.iter().position(|count| *count == most).unwrap_or(0);
    }

    /// Parses one access log line, or returns why it is invalid.
    pub(super) fn read<'a>(&self, line: &'a str) -> Result<Entry<'a>, LineError> {
        let (time_ms, before, rest) = time(line)?;
        if before.is_empty() && ERROR_LEVELS.iter().any(|level| rest.trim_start().starts_with(level)) {
            return Err(LineError::aside(
                "messages of the error log, whose requests have lines of their own",
            ));
        }
        let (between, ((is_write, target), rest)) = request(rest)?;
        let kind = if is_write { LineKind::Write } else { LineKind::Read };
        let refusal = |reason: String| LineError { reason, kind };
        if before.trim().is_empty() && between.trim().is_empty() {
            return Err("has no host before the time".to_string().into());
        }
        let mut after = rest.split_ascii_whitespace().skip(self.before_status);
        let status = after.next().ok_or_else(|| refusal("has no status after the request".to_string()))?;
        if status != "-" && !(status.len() == 3 && status.bytes().all(|byte| byte.is_ascii_digit())) {
            return Err(refusal(format!("the status is {}; it must be three digits", quoted(status))));
        }
        let bytes = after.next().ok_or_else(|| refusal("has no size after the status".to_string()))?;
        let bytes = size(bytes, Notation::PLAIN).map_err(refusal)?;
        let address = address(target).map_err(refusal)?;
        Ok(Entry {
            time_ms,
            is_to_second: time_ms % 1e3 == 0.0,
            stamp: request_time_ms(between)
                .or_else(|| request_time_ms(rest))
                .map_or(Stamp::Arrival, |duration_ms| Stamp::Answer { duration_ms }),
            host: address.host.or_else(|| site_of(before, between, rest)).map(str::to_string),
            key: Cow::Borrowed(address.path),
            query: Some(address.query.into()),
            is_write,
            bytes,
        })
    }
}

/// Finds nginx's `$request_time` among fields, bare or labelled: `0.018`, `"0.018"` or `rt=0.018`.
fn request_time_ms(fields: &str) -> Option<f64> {
    let mut label = "";
    // Splitting at quotes alternates unquoted and quoted text. A quoted field is never split into words.
    let pieces = fields.split('"').enumerate();
    let mut words =
        pieces.flat_map(|(index, piece)| piece.split(move |letter: char| letter == ' ' && index % 2 == 0));
    words.find_map(|word| {
        let (own_label, value) = word.split_once('=').unwrap_or((label, word));
        label = if value.is_empty() { own_label } else { "" };
        let (seconds, millis) = value.split_once('.').filter(|(_, millis)| millis.len() == 3)?;
        let duration_ms =
            f64::from(seconds.parse::<u16>().ok()?) * 1e3 + f64::from(millis.parse::<u16>().ok()?);
        ["", "rt", "request_time"].contains(&own_label).then_some(duration_ms)
    })
}

/// Finds a line's timestamp, in brackets or else at the start. Returns it in milliseconds, with the text
/// before and after it.
pub(super) fn time(line: &str) -> Result<(f64, &str, &str), String> {
    let mut reason = "has no time in brackets, such as [10/Oct/2000:13:55:36 -0700]".to_string();
    for (place, _) in line.match_indices('[').take(BRACKETS_MAX) {
        let inside = &line[place + 1..];
        let Some(end) = inside.find(']') else { break };
        match timestamp(&inside[..end]) {
            Some(time_ms) => return Ok((time_ms, &line[..place], &inside[end + 1..])),
            None => {
                let found = quoted(&inside[..end]);
                reason = format!("the time is {found}; it must be such as 10/Oct/2000:13:55:36 -0700");
            }
        }
    }
    // Without brackets, the timestamp is the first word, or the first two if a space separates date and time.
    let mut words = line.match_indices(' ').take(2).map(|(end, _)| line.split_at(end));
    words.find_map(|(time, rest)| Some((timestamp(time)?, "", rest))).ok_or(reason)
}

/// A log line split at its request: the preceding text, whether the request writes, its target, and the
/// remaining text.
type Requested<'a> = (&'a str, ((bool, &'a str), &'a str));

/// Finds and parses the first quoted field that is an HTTP request line.
pub(super) fn request(text: &str) -> Result<Requested<'_>, String> {
    let mut reason = "has no request in quotes after the time".to_string();
    let mut begin = 0;
    for number in 0..QUOTES_MAX {
        let Some(quote) = text[begin..].find('"').map(|at| begin + at) else { break };
        let inside = &text[quote + 1..];
        let Some(end) = closing_quote(inside) else {
            if number == 0 {
                reason = "the quote round the request is not closed".to_string();
            }
            break;
        };
        match split_request(&inside[..end]) {
            // A user agent can look like a request line without a protocol.
            Ok(request) if number == 0 || inside[..end].contains(" HTTP/") => {
                return Ok((&text[..quote], (request, &inside[end + 1..])));
            }
            Err(wrong) if number == 0 => reason = wrong,
            _ => {}
        }
        begin = quote + 1 + end + 1;
    }
    Err(reason)
}

/// Returns the index of the first double quote that is not escaped by a backslash.
fn closing_quote(text: &str) -> Option<usize> {
    let mut escaped = false;
    for (place, byte) in text.bytes().enumerate() {
        match byte {
            _ if escaped => escaped = false,
            b'\\' => escaped = true,
            b'"' => return Some(place),
            _ => {}
        }
    }
    None
}

/// Parses an HTTP request line into whether it is a write, and its target.
pub(super) fn split_request(request: &str) -> Result<(bool, &str), String> {
    let garbage = || format!("the request is {}; it must be such as GET /path HTTP/1.1", quoted(request));
    let (method, rest) = request.trim().split_once(' ').ok_or_else(garbage)?;
    if !is_method(method) {
        return Err(garbage());
    }
    let rest = rest.trim();
    // A path can contain spaces if the client did not escape them.
    let target = match rest.rsplit_once(' ') {
        Some((target, protocol)) if protocol.starts_with("HTTP/") => target.trim(),
        // HTTP/0.9 has no protocol field, so the target must be a path.
        _ if rest.starts_with('/') => rest,
        _ => return Err(garbage()),
    };
    if target.is_empty() {
        return Err(garbage());
    }
    let reads = ["GET", "HEAD", "OPTIONS"].iter().any(|safe| method.eq_ignore_ascii_case(safe));
    Ok((!reads, target))
}

/// Returns whether a word can be an HTTP method. Extensions such as WebDAV add their own.
pub(super) fn is_method(word: &str) -> bool {
    word.len() <= METHOD_CHARS_MAX
        && word.starts_with(|first: char| first.is_ascii_alphabetic())
        && word.bytes().all(|byte| byte.is_ascii_alphabetic() || matches!(byte, b'-' | b'_'))
}

/// Returns whether a field is an HTTP status code in real use. A three-digit duration rarely is one.
fn is_known_status(text: &str) -> bool {
    let code = if text.len() == 3 { text.parse::<u16>().unwrap_or(0) } else { 0 };
    matches!(code, 100..=103 | 200..=208 | 226 | 300..=308 | 400..=431 | 444 | 451 | 460 | 494..=499 | 500..=511 | 520..=530)
}

/// Finds the virtual host in a log line: before the client address, between timestamp and request, or at the
/// end.
fn site_of<'a>(before: &'a str, between: &'a str, after: &'a str) -> Option<&'a str> {
    let unquoted = |field: &'a str| field.trim_matches(['"', ',']);
    let fields: Vec<&str> = before.split_ascii_whitespace().map(unquoted).collect();
    let is_first = |site: &&str| {
        let has_port = site.rsplit_once(':').is_some_and(|(name, port)| {
            !name.contains(':') && !port.is_empty() && port.bytes().all(|byte| byte.is_ascii_digit())
        });
        !is_network_address(site) && (has_port || is_network_address(fields[1]))
    };
    // The site is an extra field before client, identity and user.
    let first = if fields.len() > 3 { fields.first().copied().filter(is_first) } else { None };
    let later = || between.split_ascii_whitespace().map(unquoted).find(|field| is_site(field));
    // Splitting at quotes alternates unquoted and quoted fields. The first two quoted ones are referer and
    // user agent.
    let plain =
        || after.split('"').next().unwrap_or_default().split_ascii_whitespace().find(|field| is_site(field));
    let last = || after.split('"').skip(4).map(str::trim).find(|field| is_site(field));
    first.or_else(later).or_else(plain).or_else(last)
}

/// Returns whether a field looks like an IPv4 or IPv6 address.
fn is_network_address(text: &str) -> bool {
    let is_four = text.split('.').count() == 4 && text.split('.').all(|part| part.parse::<u8>().is_ok());
    let is_six = text.matches(':').count() >= 2
        && text
            .split('%')
            .next()
            .unwrap_or_default()
            .bytes()
            .all(|byte| byte.is_ascii_hexdigit() || matches!(byte, b':' | b'.'));
    is_four || is_six
}

/// Returns whether a field is a lower-case host name, with or without a port, such as `shop.example:443`.
fn is_site(text: &str) -> bool {
    let name = text.split(':').next().unwrap_or_default();
    let is_name = name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'.' | b'-'));
    let last = name.rsplit_once('.').map_or("", |(_, last)| last);
    is_name && last.len() > 1 && last.bytes().all(|byte| byte.is_ascii_alphabetic())
}
