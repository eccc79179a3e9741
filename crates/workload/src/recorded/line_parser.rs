//! Format detection: chooses the parser that can read most of a file's first lines.

use super::columns::Columns;
use super::container_log::ContainerLine;
use super::csv::{LAYOUTS, SEPARATORS, unknown_header};
use super::proxy_log::Proxy;
use super::{Entry, Format, LineError, RecordingError, access_log, csv, json_lines};
use std::collections::{BTreeMap, BTreeSet};

/// The directive that names the columns of a W3C extended log.
const W3C_FIELDS: &str = "#Fields:";
/// Maximum number of formats that are tried for the services in one log.
const SERVICES_MAX: usize = 64;

/// The line parser for a file's detected format.
pub(super) enum LineParser {
    Table(Box<csv::Lines>),
    /// A W3C extended log, as written by IIS and CloudFront, whose columns are named by `#` directives.
    W3c(Box<csv::Lines>),
    AccessLog(access_log::Lines),
    Proxy(Proxy),
    Json(Box<json_lines::Lines>),
    /// Another format whose lines are each wrapped by a container runtime.
    Container(Box<LineParser>),
}

impl LineParser {
    /// Detects the format from the first non-blank lines, and appends findings to `notes`. Returns `None` if
    /// no parser reads any line.
    pub(super) fn of(lines: &[&str], notes: &mut Vec<String>) -> Result<Option<LineParser>, RecordingError> {
        let printed: Vec<ContainerLine> = lines.iter().filter_map(|line| ContainerLine::of(line)).collect();
        if 2 * printed.len() > lines.len() {
            return LineParser::of_container(&printed, notes).map(Some);
        }
        let mut parser = LineParser::by_lines(lines, notes);
        let Some(known) = lines.first().and_then(|line| known_name(line)) else { return parser };
        let reads = match &mut parser {
            Ok(Some(parser)) => lines.iter().any(|line| matches!(parser.read(line), Ok(Some(_)))),
            _ => false,
        };
        if reads { parser } else { Err(RecordingError::Known(known)) }
    }

    /// Learns a format from each service's JSON lines and from its other lines, and takes the one that reads the
    /// most. A server that logs JSON may print a plain-text banner, and its database may print more than it does.
    fn of_container(
        printed: &[ContainerLine],
        notes: &mut Vec<String>,
    ) -> Result<LineParser, RecordingError> {
        let mut groups: BTreeMap<(&str, bool), Vec<&str>> = BTreeMap::new();
        for ContainerLine { service, line, .. } in printed {
            groups.entry((service.as_str(), line.starts_with('{'))).or_default().push(line);
        }
        let refusal = "the log of a container whose program prints no requests; let it print its access log";
        let (mut best, mut most) = (Err(RecordingError::Known(refusal)), 0);
        for lines in groups.values().take(SERVICES_MAX) {
            let mut found = Vec::new();
            match LineParser::by_lines(lines, &mut found) {
                Ok(Some(mut parser)) => {
                    let requests = printed.iter().filter(|one| matches!(parser.read(&one.line), Ok(Some(_))));
                    let services: Vec<&str> = requests.map(|one| one.service.as_str()).collect();
                    if services.len() > most || best.is_err() {
                        most = services.len();
                        found.extend(several_services(services));
                        best = Ok((parser, found));
                    }
                }
                Err(error) if best.is_err() && 2 * lines.len() > printed.len() => best = Err(error),
                _ => {}
            }
        }
        let (inner, found) = best?;
        notes.extend(found);
        notes.push("it is read as the log of a container, by what its program printed".to_string());
        Ok(LineParser::Container(Box::new(inner)))
    }

    fn by_lines(lines: &[&str], notes: &mut Vec<String>) -> Result<Option<LineParser>, RecordingError> {
        let Some(first) = lines.first().map(|line| line.trim()) else { return Ok(None) };
        let next = lines.get(1).map(|line| line.trim());
        let is_object = |line: &&&str| line.starts_with('{') && line.trim_end().ends_with('}');
        // A banner or a Markdown fence may precede the objects.
        if first.starts_with('{')
            || !first.starts_with('[') && 2 * lines.iter().filter(is_object).count() > lines.len()
        {
            let lines = json_lines::Lines::learn(lines, notes).map_err(RecordingError::Refused)?;
            return Ok(Some(LineParser::Json(Box::new(lines))));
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
            return Ok(Some(LineParser::W3c(Box::new(table))));
        }
        let header = |separator| find(lines, |line| csv::Lines::with_header(separator, line));
        if let Some((_, mut table)) = SEPARATORS.into_iter().find_map(header) {
            notes.extend(table.learn(lines));
            return Ok(Some(LineParser::Table(Box::new(table))));
        }
        LineParser::without_header(lines, notes)
    }

    fn without_header(lines: &[&str], notes: &mut Vec<String>) -> Result<Option<LineParser>, RecordingError> {
        let mut log = access_log::Lines::default();
        log.learn(lines);
        let of_log = lines.iter().filter(|line| log.read(line).is_ok()).count();
        let mut best = (of_log, LineParser::AccessLog(log), Vec::new());
        for proxy in Proxy::ALL {
            // An S3 line also parses as a web server's, but with the wrong size, so prefer the proxy formats.
            let count = lines.iter().filter(|line| proxy.read(line).is_ok()).count();
            if count > 0 && 2 * count >= best.0 {
                best = (count, LineParser::Proxy(proxy), vec![format!("it is read as {}", proxy.name())]);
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
                    best = (count, LineParser::Table(Box::new(table)), found);
                }
            }
        }
        let (count, parser, found) = best;
        if matches!(parser, LineParser::Table(_)) || count == 0 {
            let next = lines.get(1).map(|line| line.as_ref());
            if let Some(reason) = unknown_header(lines[0], next) {
                return Err(RecordingError::Refused(format!("a table, and {reason}")));
            }
        }
        notes.extend(found);
        Ok((count > 0).then_some(parser))
    }

    pub(super) fn format(&self) -> Format {
        match self {
            LineParser::Table(_) => Format::Csv,
            LineParser::W3c(_) => Format::W3cLog,
            LineParser::AccessLog(_) | LineParser::Proxy(_) => Format::AccessLog,
            LineParser::Json(_) => Format::JsonLines,
            LineParser::Container(inner) => inner.format(),
        }
    }

    /// Parses one line. Returns `Ok(None)` for a header or directive.
    pub(super) fn read<'a>(&mut self, line: &'a str) -> Result<Option<Entry<'a>>, LineError> {
        match self {
            LineParser::Table(table) if table.is_header(line) => Ok(None),
            LineParser::Table(table) => table.read(line).map(Some),
            LineParser::W3c(table) if line.starts_with('#') => {
                if let Some(names) = line.strip_prefix(W3C_FIELDS) {
                    table.rename(Columns::named(names.split_ascii_whitespace()));
                }
                Ok(None)
            }
            LineParser::W3c(table) => table.read(line).map(Some),
            LineParser::AccessLog(log) => log.read(line).map(Some),
            LineParser::Proxy(proxy) => proxy.read(line).map(Some),
            LineParser::Json(lines) => lines.read(line).map(Some),
            LineParser::Container(inner) => {
                let printed =
                    ContainerLine::of(line).ok_or_else(|| "is no line of a container's log".to_string())?;
                printed.finish(inner.read(&printed.line))
            }
        }
    }
}

/// Returns a note if requests were logged by more than one service.
fn several_services(of_requests: Vec<&str>) -> Option<String> {
    let services = Vec::from_iter(BTreeSet::from_iter(of_requests));
    (services.len() > 1).then(|| {
        format!(
            "several services log requests ({}); one that passes through two counts twice, unless you save the log of only one",
            services.join(", ")
        )
    })
}

/// Returns the index of the first line for which `is` returns a value, with that value.
fn find<'l, T>(lines: &'l [&str], is: impl Fn(&'l str) -> Option<T>) -> Option<(usize, T)> {
    lines.iter().enumerate().find_map(|(place, line)| Some((place, is(line)?)))
}

/// Recognises a well-known file type by its first line, and returns advice for when it yields no operations.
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
