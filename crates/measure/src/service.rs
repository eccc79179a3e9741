//! Metrics of a counting service, from the events that its parts and viewers report.

use super::latency::{Latencies, LatencySummary};
use super::off_time::OffTime;
use faultline_check::views::{Compared, ViewCounts};
use faultline_engine::{SimDuration, SimTime};
use faultline_event_log::message::LogEvent;
use faultline_service::message::ServiceEvent;
use faultline_service::settings::ServiceSettings;
use faultline_workload::client_event::Completed;
use faultline_workload::operation::KeyId;

/// Maximum number of video channels whose renames are tracked.
const CHANNELS_MAX: usize = 1_024;

/// Tracks how long web pages keep showing a video channel's old name after a rename.
#[derive(Clone, Copy, Debug)]
struct Name {
    channel: u32,
    newest: u64,
    /// When a web page first showed a video channel's newest name, and when one last showed an older name
    /// after that.
    since: SimTime,
    old_until: Option<SimTime>,
}

/// Collects the metrics of one service that counts video views.
#[derive(Clone)]
pub struct ServiceRecorder {
    pub views: ViewCounts,
    /// Delay from a sampled video view until it is stored, and until a read includes it.
    stored: Latencies,
    shown: Latencies,
    names: Vec<Name>,
    pub off_time: OffTime,
    pub counts: ServiceCounts,
    /// The most recent comparison of stored counts with acknowledged video views.
    pub compared: Compared,
}

/// Event counters of a service that counts video views.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ServiceCounts {
    pub row_writes: u64,
    pub row_write_retries: u64,
    pub dead_letters_malformed: u64,
    pub dead_letters_late: u64,
    pub resumes: u64,
    pub fenced_checkpoints: u64,
    pub leader_changes: u64,
    /// Number of video views that the event log dropped before they were consumed.
    pub views_overtaken: u64,
    pub batches_given_up: u64,
    pub times_held_back: u64,
    pub times_spilled: u64,
    pub jobs: u64,
    pub rows_renamed: u64,
    /// Counts of web pages served, of those served from a cache, of database queries for the rest, and of
    /// those queries that join another table.
    pub pages: u64,
    pub pages_remembered: u64,
    pub page_queries: u64,
    pub page_queries_joined: u64,
}

/// The final metrics of one service that counts video views.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct ServiceSummary {
    pub compared: Compared,
    pub stored: LatencySummary,
    pub shown: LatencySummary,
    /// The longest time for which web pages showed different names for one video channel, in ms.
    pub names_disagreed_ms: f64,
    pub counts: ServiceCounts,
}

impl ServiceRecorder {
    pub fn new(service: &ServiceSettings) -> ServiceRecorder {
        let sizes = &service.tables.sizes;
        ServiceRecorder {
            off_time: OffTime::new(service),
            views: ViewCounts::new(sizes.videos, sizes.windows, sizes.window),
            stored: Latencies::of_delays(),
            shown: Latencies::of_delays(),
            names: Vec::new(),
            counts: ServiceCounts::default(),
            compared: Compared::default(),
        }
    }

    pub fn asked(&mut self, video: KeyId, now: SimTime) {
        self.views.asked(video, now);
    }

    pub fn ended(&mut self, done: &Completed) {
        self.views.ended(done);
    }

    pub fn shown(&mut self, after: SimDuration) {
        self.shown.record(after);
    }

    /// Records an event reported by a part of the counting service.
    pub fn event(&mut self, event: &ServiceEvent, now: SimTime) {
        self.off_time.hear(event, now);
        let counts = &mut self.counts;
        match *event {
            ServiceEvent::Followed { after } => self.stored.record(after),
            ServiceEvent::Written { is_retry } => {
                counts.row_writes += 1;
                counts.row_write_retries += u64::from(is_retry);
            }
            ServiceEvent::DeadLetter { video, at, is_late, .. } => {
                if is_late {
                    counts.dead_letters_late += 1;
                    self.views.put_aside(video, at);
                } else {
                    counts.dead_letters_malformed += 1;
                }
            }
            ServiceEvent::Resumed { .. } => counts.resumes += 1,
            ServiceEvent::Fenced { .. } => counts.fenced_checkpoints += 1,
            ServiceEvent::Log(LogEvent::Leads { .. }) => counts.leader_changes += 1,
            ServiceEvent::Log(LogEvent::Overtaken { events, .. }) => counts.views_overtaken += events,
            ServiceEvent::Log(LogEvent::BatchLost { .. }) => counts.batches_given_up += 1,
            ServiceEvent::HoldsBack { .. } => counts.times_held_back += 1,
            ServiceEvent::Spills { .. } => counts.times_spilled += 1,
            ServiceEvent::Job { begins, .. } => counts.jobs += u64::from(begins),
            ServiceEvent::Renamed { rows, .. } => counts.rows_renamed += u64::from(rows),
            ServiceEvent::Page { channel, name, queries, joined } => {
                counts.pages += 1;
                counts.pages_remembered += u64::from(queries == 0);
                counts.page_queries += u64::from(queries);
                counts.page_queries_joined += u64::from(joined);
                self.page(channel, name, now);
            }
            _ => {}
        }
    }

    fn page(&mut self, channel: u32, shown: u64, now: SimTime) {
        match self.names.iter_mut().find(|name| name.channel == channel) {
            Some(name) if shown > name.newest => {
                (name.newest, name.since, name.old_until) = (shown, now, None);
            }
            Some(name) if shown < name.newest => name.old_until = Some(now),
            Some(_) => {}
            // Before its first change there is nothing to watch.
            None if shown == 0 => {}
            None => {
                if self.names.len() < CHANNELS_MAX {
                    self.names.push(Name { channel, newest: shown, since: now, old_until: None });
                }
            }
        }
    }

    pub fn summary(&self) -> ServiceSummary {
        let disagreed = self.names.iter().filter_map(|name| Some(name.old_until?.since(name.since)));
        ServiceSummary {
            compared: self.compared,
            stored: self.stored.summary(),
            shown: self.shown.summary(),
            names_disagreed_ms: disagreed.max().map_or(0.0, SimDuration::as_ms_f64),
            counts: self.counts,
        }
    }
}
