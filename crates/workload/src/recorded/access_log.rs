//! Recorded traffic as a web server's access log: the common or combined format, and what people add to it.
//!
//! ```text
//! host ident user [10/Oct/2000:13:55:36 -0700] "GET /path?query HTTP/1.0" 200 2326 "referer" "agent"
//! site:port host ident user [time] "request" status size …       several sites in one log
//! host - user [time] site 0.018 "request" 0.018 status size …    fields before and after the request
//! ```
//!
//! `GET`, `HEAD` and `OPTIONS` read the path, other methods write it. The key is the path without its query: what is asked of
//! one resource is one key. Where a log names several sites, the site is a part of it. Every status counts, for the
//! server was asked all the same. Other fields are passed over; between the request and the status there may be up to
//! [`BEFORE_STATUS_MAX`], as many as in most of the first lines.

use super::address::address;
use super::moment::moment;
use super::number::Marks;
use super::{Entry, Kind, Refusal, quoted, size};
use std::borrow::Cow;

/// Brackets before the time that are tried; user names seldom hold one.
const BRACKETS_MAX: usize = 8;
/// Fields in quotes that are tried for a request.
const QUOTES_MAX: usize = 8;
/// Longest name of a method.
const METHOD_CHARS_MAX: usize = 32;
/// Fields between the request and the status.
const BEFORE_STATUS_MAX: usize = 4;

/// Reads lines one by one; holds what they share.
#[derive(Default)]
pub(super) struct Lines {
    /// Fields between the request and the status.
    before_status: usize,
}

impl Lines {
    /// Looks where in most lines a status stands, with a size behind it.
    pub(super) fn learn(&mut self, lines: &[Cow<str>]) {
        let mut votes = [0; BEFORE_STATUS_MAX + 1];
        for line in lines {
            let Some((_, rest)) = time(line).ok().and_then(|(_, _, rest)| request(rest).ok()) else {
                continue;
            };
            let after: Vec<&str> = rest.1.split_ascii_whitespace().take(BEFORE_STATUS_MAX + 2).collect();
            for (place, pair) in after.windows(2).enumerate() {
                votes[place] += u32::from(is_known_status(pair[0]) && size(pair[1], Marks::PLAIN).is_ok());
            }
        }
        let most = votes.iter().max().copied().unwrap_or(0);
        self.before_status = votes.iter().position(|count| *count == most).unwrap_or(0);
    }

    /// What a line says, or why it cannot be read.
    pub(super) fn read<'a>(&self, line: &'a str) -> Result<Entry<'a>, Refusal> {
        let (time_ms, before, rest) = time(line)?;
        let (between, ((is_write, target), rest)) = request(rest)?;
        let kind = if is_write { Kind::Write } else { Kind::Read };
        let refusal = |reason: String| Refusal { reason, kind };
        if before.trim().is_empty() && between.trim().is_empty() {
            return Err("has no host before the time".to_string().into());
        }
        let mut after = rest.split_ascii_whitespace().skip(self.before_status);
        let status = after.next().ok_or_else(|| refusal("has no status after the request".to_string()))?;
        if status != "-" && !(status.len() == 3 && status.bytes().all(|byte| byte.is_ascii_digit())) {
            return Err(refusal(format!("the status is {}; it must be three digits", quoted(status))));
        }
        let bytes = after.next().ok_or_else(|| refusal("has no size after the status".to_string()))?;
        let bytes = size(bytes, Marks::PLAIN).map_err(refusal)?;
        let address = address(target).map_err(refusal)?;
        Ok(Entry {
            time_ms,
            is_to_second: time_ms % 1e3 == 0.0,
            host: address.host.or_else(|| site_of(before, between, rest)).map(str::to_string),
            key: Cow::Borrowed(address.path),
            query: Some(address.query.into()),
            is_write,
            bytes,
        })
    }
}

/// The time in brackets, or at the beginning without them; what stands before it and what follows it.
pub(super) fn time(line: &str) -> Result<(f64, &str, &str), String> {
    let mut reason = "has no time in brackets, such as [10/Oct/2000:13:55:36 -0700]".to_string();
    for (place, _) in line.match_indices('[').take(BRACKETS_MAX) {
        let inside = &line[place + 1..];
        let Some(end) = inside.find(']') else { break };
        match moment(&inside[..end]) {
            Some(time_ms) => return Ok((time_ms, &line[..place], &inside[end + 1..])),
            None => {
                let found = quoted(&inside[..end]);
                reason = format!("the time is {found}; it must be such as 10/Oct/2000:13:55:36 -0700");
            }
        }
    }
    // Without brackets it is the first word or, with a blank between day and time, the first two.
    let mut words = line.match_indices(' ').take(2).map(|(end, _)| line.split_at(end));
    words.find_map(|(time, rest)| Some((moment(time)?, "", rest))).ok_or(reason)
}

/// What stands before the request; whether it writes, and its target; what follows it.
type Requested<'a> = (&'a str, ((bool, &'a str), &'a str));

/// The first field in quotes that is a request.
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
            // An agent may look like a request without its protocol.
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

/// The place of the quote that ends a text; a quote after a backslash does not.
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

/// Whether a request line writes, and its target.
pub(super) fn split_request(request: &str) -> Result<(bool, &str), String> {
    let garbage = || format!("the request is {}; it must be such as GET /path HTTP/1.1", quoted(request));
    let (method, rest) = request.trim().split_once(' ').ok_or_else(garbage)?;
    let is_method = method.len() <= METHOD_CHARS_MAX
        && method.bytes().all(|byte| byte.is_ascii_alphabetic() || matches!(byte, b'-' | b'_'));
    if method.is_empty() || !is_method {
        return Err(garbage());
    }
    let rest = rest.trim();
    // A path may hold blanks, where a client did not escape them.
    let target = match rest.rsplit_once(' ') {
        Some((target, protocol)) if protocol.starts_with("HTTP/") => target.trim(),
        // Version 0.9 has no protocol; anything but a path is then no request.
        _ if rest.starts_with('/') => rest,
        _ => return Err(garbage()),
    };
    if target.is_empty() {
        return Err(garbage());
    }
    let reads = ["GET", "HEAD", "OPTIONS"].iter().any(|safe| method.eq_ignore_ascii_case(safe));
    Ok((!reads, target))
}

/// Those that servers and proxies give. A duration of three digits is seldom one of them.
fn is_known_status(text: &str) -> bool {
    let code = if text.len() == 3 { text.parse::<u16>().unwrap_or(0) } else { 0 };
    matches!(code, 100..=103 | 200..=208 | 226 | 300..=308 | 400..=431 | 444 | 451 | 460 | 494..=499 | 500..=511 | 520..=530)
}

/// The site that was asked, where a log names it: before the client, between the time and the request, or at the end.
fn site_of<'a>(before: &'a str, between: &'a str, after: &'a str) -> Option<&'a str> {
    let unquoted = |field: &'a str| field.trim_matches(['"', ',']);
    let fields: Vec<&str> = before.split_ascii_whitespace().map(unquoted).collect();
    let is_first = |site: &&str| {
        let has_port = site.rsplit_once(':').is_some_and(|(name, port)| {
            !name.contains(':') && !port.is_empty() && port.bytes().all(|byte| byte.is_ascii_digit())
        });
        !is_network_address(site) && (has_port || is_network_address(fields[1]))
    };
    // One more than client, identity and user.
    let first = if fields.len() > 3 { fields.first().copied().filter(is_first) } else { None };
    let later = || between.split_ascii_whitespace().map(unquoted).find(|field| is_site(field));
    // Cut at quotes, fields with and without them stand by turns. The first two with them are referer and agent.
    let plain =
        || after.split('"').next().unwrap_or_default().split_ascii_whitespace().find(|field| is_site(field));
    let last = || after.split('"').skip(4).map(str::trim).find(|field| is_site(field));
    first.or_else(later).or_else(plain).or_else(last)
}

/// Of a client, as IPv4 or IPv6.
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

/// Whether a field is a site's name, with or without a port: `shop.example:443`. Logs have them in small letters.
fn is_site(text: &str) -> bool {
    let name = text.split(':').next().unwrap_or_default();
    let is_name = name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'.' | b'-'));
    let last = name.rsplit_once('.').map_or("", |(_, last)| last);
    is_name && last.len() > 1 && last.bytes().all(|byte| byte.is_ascii_alphabetic())
}
