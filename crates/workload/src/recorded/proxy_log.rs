//! Parses the logs of proxies and object stores. They quote the request as an access log does, but put time
//! and size elsewhere.
//!
//! ```text
//! HAProxy  … client [06/Feb/2009:12:14:14.655] front back/server 10/0/30/69/109 200 2750 … "GET /path HTTP/1.1"
//! ALB      https 2024-03-12T22:23:00.186641Z name client target 0.1 0.1 0.1 200 200 34 366 "GET https://site:443/path HTTP/1.1" …
//! S3       owner bucket [06/Feb/2019:00:00:38 +0000] client user id REST.GET.OBJECT key "GET /key HTTP/1.1" 200 - 113 113 …
//! Envoy    [2016-04-15T20:17:00.310Z] "POST /path HTTP/2" 204 - 154 0 226 100 "client" "agent" "id" "site" "upstream"
//! ```
//!
//! AWS's classic load balancer writes an ALB line without the first field. Istio writes Envoy's line with
//! three more fields before the sizes. All but HAProxy log the uploaded bytes, which become the size of a
//! write. All but ALB stamp a line with the request's arrival.

use super::access_log::{request, time};
use super::address::address;
use super::number::{Notation, number};
use super::timestamp::timestamp;
use super::{Entry, LineError, LineKind, Stamp, size};

/// The proxy or object store whose log format is being parsed.
#[derive(Clone, Copy)]
pub(super) enum Proxy {
    Haproxy,
    AwsBalancer,
    S3,
    Envoy,
}

impl Proxy {
    pub(super) const ALL: [Proxy; 4] = [Proxy::Haproxy, Proxy::AwsBalancer, Proxy::S3, Proxy::Envoy];

    pub(super) fn name(self) -> &'static str {
        match self {
            Proxy::Haproxy => "a log of HAProxy",
            Proxy::AwsBalancer => "the log of an AWS load balancer",
            Proxy::S3 => "an access log of S3",
            Proxy::Envoy => "a log of Envoy or Istio",
        }
    }

    /// Parses one line of a proxy log, or returns why it is invalid.
    pub(super) fn read(self, line: &str) -> Result<Entry<'_>, LineError> {
        let (before, ((is_write, target), after)) = request(line)?;
        let refusal =
            |reason| LineError { reason, kind: if is_write { LineKind::Write } else { LineKind::Read } };
        let fields = self.time_size_and_host(before, after, is_write);
        let (time_ms, bytes, host) =
            fields.ok_or_else(|| refusal(format!("is no line of {}", self.name())))?;
        let address = address(target).map_err(refusal)?;
        let (time_ms, stamp) = match self {
            Proxy::AwsBalancer => aws_arrival(time_ms, before, after),
            _ => (time_ms, Stamp::Arrival),
        };
        Ok(Entry {
            time_ms,
            is_to_second: time_ms % 1e3 == 0.0,
            stamp,
            host: host.or(address.host).map(str::to_string),
            key: address.path.into(),
            query: Some(address.query.into()),
            is_write,
            bytes: size(bytes.trim_start_matches('+'), Notation::PLAIN).map_err(refusal)?,
        })
    }

    /// Extracts the timestamp, size and host from the text before and after the quoted request.
    fn time_size_and_host<'a>(
        self,
        before: &'a str,
        after: &'a str,
        is_write: bool,
    ) -> Option<(f64, &'a str, Option<&'a str>)> {
        let fields = |text: &'a str| text.split_ascii_whitespace().collect::<Vec<_>>();
        match self {
            Proxy::Haproxy => {
                let (time_ms, _, rest) = time(before).ok()?;
                let [_, _, timers, _, bytes, ..] = fields(rest)[..] else { return None };
                (timers.matches('/').count() == 4).then_some((time_ms, bytes, None))
            }
            Proxy::AwsBalancer => {
                let [.., time, _, _, _, _, _, _, _, _, received, sent] = fields(before)[..] else {
                    return None;
                };
                Some((timestamp(time)?, if is_write { received } else { sent }, None))
            }
            Proxy::S3 => {
                let (time_ms, first, rest) = time(before).ok()?;
                let [_, _, sent, object, ..] = fields(after)[..] else { return None };
                let is_s3 = ["REST.", "WEBSITE."]
                    .iter()
                    .any(|api| fields(rest).get(3).is_some_and(|name| name.starts_with(api)));
                is_s3.then(|| (time_ms, if is_write { object } else { sent }, fields(first).last().copied()))
            }
            Proxy::Envoy => {
                let (time_ms, first, rest) = time(before).ok()?;
                // Splitting at quotes alternates unquoted and quoted fields.
                let pieces: Vec<&str> = after.split('"').collect();
                let (numbers, later) = match fields(pieces[0])[..] {
                    [_status, _flags, _details, _termination] => (fields(pieces.get(2)?), &pieces[2..]),
                    [_status, _flags, ref numbers @ ..] => (numbers.to_vec(), &pieces[..]),
                    _ => return None,
                };
                let [received, sent, _duration, _upstream_time] = numbers[..] else { return None };
                let authority = later.get(7).copied().filter(|authority| *authority != "-");
                let is_alone = first.trim().is_empty() && rest.trim().is_empty();
                is_alone.then_some((time_ms, if is_write { received } else { sent }, authority))
            }
        }
    }
}

/// Finds when a request reached an AWS load balancer. The `time_ms` of an application load balancer is that of
/// the answer. Its lines have the arrival in `request_creation_time`; older ones have only three durations.
fn aws_arrival(time_ms: f64, before: &str, after: &str) -> (f64, Stamp) {
    if let Some(created_ms) = after.split_ascii_whitespace().find_map(timestamp) {
        return (created_ms, Stamp::Arrival);
    }
    match before.split_ascii_whitespace().collect::<Vec<&str>>()[..] {
        [
            ..,
            "http" | "https" | "h2" | "grpcs" | "ws" | "wss",
            _,
            _,
            _,
            _,
            request,
            target,
            response,
            _,
            _,
            _,
            _,
        ] => {
            // A phase that did not end has -1.
            let phases =
                [request, target, response].map(|text| number(text, Notation::PLAIN).unwrap_or(0.0).max(0.0));
            (time_ms, Stamp::Answer { duration_ms: phases.iter().sum::<f64>() * 1e3 })
        }
        _ => (time_ms, Stamp::Arrival),
    }
}
