//! How a file is written: what most of its first lines can be read as.

use super::columns::Columns;
use super::container_log::Printed;
use super::csv::{LAYOUTS, SEPARATORS, unknown_header};
use super::proxy_log::Proxy;
use super::{Entry, Format, RecordingError, Refusal, access_log, csv, json_lines};
use std::borrow::Cow;

/// How a log in the W3C's extended format names its columns.
const W3C_FIELDS: &str = "#Fields:";

/// What reads the lines of a file.
pub(super) enum Manner {
    Table(Box<csv::Lines>),
    /// A table whose columns are named by lines that begin with `#`: the logs of IIS and CloudFront.
    W3c(Box<csv::Lines>),
    AccessLog(access_log::Lines),
    Proxy(Proxy),
    Json(Box<json_lines::Lines>),
    /// Any of the others, each line wrapped by a container runtime.
    Container(Box<Manner>),
}

impl Manner {
    /// Of the first lines that are not blank; none if nothing reads any of them. Adds what was found out about them.
    pub(super) fn of(lines: &[Cow<str>], notes: &mut Vec<String>) -> Result<Option<Manner>, RecordingError> {
        let printed: Vec<Printed> = lines.iter().filter_map(|line| Printed::of(line)).collect();
        if 2 * printed.len() > lines.len() {
            return Manner::of_container(&printed, notes).map(Some);
        }
        let mut manner = Manner::by_lines(lines, notes);
        let Some(known) = lines.first().and_then(|line| known_name(line)) else { return manner };
        let reads = match &mut manner {
            Ok(Some(manner)) => lines.iter().any(|line| matches!(manner.read(line), Ok(Some(_)))),
            _ => false,
        };
        if reads { manner } else { Err(RecordingError::Known(known)) }
    }

    fn of_container(printed: &[Printed], notes: &mut Vec<String>) -> Result<Manner, RecordingError> {
        let lines: Vec<Cow<str>> = printed.iter().map(|printed| printed.line.as_str().into()).collect();
        // A server that logs JSON may greet in plain text.
        let (objects, others): (Vec<_>, Vec<_>) = lines.into_iter().partition(|line| line.starts_with('{'));
        let lines = if objects.len() > others.len() { objects } else { others };
        let refusal = "the log of a container whose program prints no requests; let it print its access log";
        let inner = Manner::by_lines(&lines, notes)?.ok_or(RecordingError::Known(refusal))?;
        notes.push("it is read as the log of a container, by what its program printed".to_string());
        Ok(Manner::Container(Box::new(inner)))
    }

    fn by_lines(lines: &[Cow<str>], notes: &mut Vec<String>) -> Result<Option<Manner>, RecordingError> {
        let Some(first) = lines.first().map(|line| line.trim()) else { return Ok(None) };
        let next = lines.get(1).map(|line| line.trim());
        if first.starts_with('{') {
            let lines = json_lines::Lines::learn(lines, notes).map_err(RecordingError::Refused)?;
            return Ok(Some(Manner::Json(Box::new(lines))));
        }
        if first.starts_with("[{") || first == "[" && next.is_some_and(|next| next.starts_with('{')) {
            let remedy = "a list in JSON; write one object a line, as `jq -c .[]` does";
            return Err(RecordingError::Refused(remedy.to_string()));
        }
        if let Some((place, names)) = find(lines, |line| line.strip_prefix(W3C_FIELDS)) {
            let separator =
                if lines[place + 1..].iter().any(|line| line.contains('\t')) { '\t' } else { ' ' };
            let table = csv::Lines::with_names(separator, names);
            if !table.missing().is_empty() {
                let missing = table.missing().join(", nor ");
                let reason = format!("a log whose fields are{names}; none of them says {missing}");
                return Err(RecordingError::Refused(reason));
            }
            return Ok(Some(Manner::W3c(Box::new(table))));
        }
        let header = |separator| find(lines, |line| csv::Lines::with_header(separator, line));
        if let Some((_, mut table)) = SEPARATORS.into_iter().find_map(header) {
            notes.extend(table.learn(lines));
            return Ok(Some(Manner::Table(Box::new(table))));
        }
        Manner::without_header(lines, notes)
    }

    fn without_header(lines: &[Cow<str>], notes: &mut Vec<String>) -> Result<Option<Manner>, RecordingError> {
        let mut log = access_log::Lines::default();
        log.learn(lines);
        let of_log = lines.iter().filter(|line| log.read(line).is_ok()).count();
        let mut best = (of_log, Manner::AccessLog(log), Vec::new());
        for proxy in Proxy::ALL {
            // A line of S3 passes for one of a web server, with another size.
            let count = lines.iter().filter(|line| proxy.read(line).is_ok()).count();
            if count > 0 && 2 * count >= best.0 {
                best = (count, Manner::Proxy(proxy), vec![format!("it is read as {}", proxy.name())]);
            }
        }
        for separator in SEPARATORS {
            for layout in &LAYOUTS {
                let mut table = csv::Lines::with_layout(separator, layout);
                let mut found = table.learn(lines);
                let count = lines.iter().filter(|line| table.read(line).is_ok()).count();
                if count > best.0 {
                    if !layout.name.is_empty() {
                        found.push(format!("it is read as {}", layout.name));
                    }
                    best = (count, Manner::Table(Box::new(table)), found);
                }
            }
        }
        let (count, manner, found) = best;
        if matches!(manner, Manner::Table(_)) || count == 0 {
            let next = lines.get(1).map(|line| line.as_ref());
            if let Some(reason) = unknown_header(&lines[0], next) {
                return Err(RecordingError::Refused(format!("a table, and {reason}")));
            }
        }
        notes.extend(found);
        Ok((count > 0).then_some(manner))
    }

    pub(super) fn format(&self) -> Format {
        match self {
            Manner::Table(_) => Format::Csv,
            Manner::W3c(_) => Format::W3cLog,
            Manner::AccessLog(_) | Manner::Proxy(_) => Format::AccessLog,
            Manner::Json(_) => Format::JsonLines,
            Manner::Container(inner) => inner.format(),
        }
    }

    /// What a line says; none if it names columns.
    pub(super) fn read<'a>(&mut self, line: &'a str) -> Result<Option<Entry<'a>>, Refusal> {
        match self {
            Manner::Table(table) if table.is_header(line) => Ok(None),
            Manner::Table(table) => table.read(line).map(Some),
            Manner::W3c(table) if line.starts_with('#') => {
                if let Some(names) = line.strip_prefix(W3C_FIELDS) {
                    table.rename(Columns::named(names.split_ascii_whitespace()));
                }
                Ok(None)
            }
            Manner::W3c(table) => table.read(line).map(Some),
            Manner::AccessLog(log) => log.read(line).map(Some),
            Manner::Proxy(proxy) => proxy.read(line).map(Some),
            Manner::Json(lines) => lines.read(line).map(Some),
            Manner::Container(inner) => {
                let printed =
                    Printed::of(line).ok_or_else(|| "is no line of a container's log".to_string())?;
                printed.finish(inner.read(&printed.line))
            }
        }
    }
}

/// The first line that is something, and what.
fn find<'l, T>(lines: &'l [Cow<str>], is: impl Fn(&'l str) -> Option<T>) -> Option<(usize, T)> {
    lines.iter().enumerate().find_map(|(place, line)| Some((place, is(line)?)))
}

/// What a file is by its first line, and what to do if no operation can be read from it.
fn known_name(line: &str) -> Option<&'static str> {
    const KNOWN: [(&[&str], &str); 7] = [
        (
            &["haproxy["],
            "a log of HAProxy without requests; it names them with `mode http` and `option httplog`",
        ),
        (
            &["tls ", " net/"],
            "the log of a network load balancer of AWS, which names connections and no requests",
        ),
        (
            &["timeStamp", "elapsed", "label"],
            "a result file of JMeter, which keeps no methods; let each label begin with one (GET home), or add a column method, and keep the column URL",
        ),
        (&["<?xml"], "in XML; if it is a result file of JMeter, save that as CSV"),
        (
            &["metric_name", "metric_value"],
            "a result file of k6 without requests; it needs the metric http_reqs with the tags method and url",
        ),
        (
            &["next_access_vtime"],
            "a cache trace of libCacheSim, which does not say who reads and who writes; add a column operation (get), and call the time time_s",
        ),
        (
            &["version", "time", "op", "size", "lbn"],
            "a block trace of libCacheSim (CloudPhysics); call lbn key, give the time its unit (time_s), and write read and write for the codes 28 and 2a",
        ),
    ];
    KNOWN.iter().find(|(signs, _)| signs.iter().all(|sign| line.contains(sign))).map(|(_, name)| *name)
}
