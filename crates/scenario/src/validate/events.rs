//! Event logs of a drawn design, the workers that read them, and who writes what they are for.

use super::{Checked, part_path};
use crate::design::{Content, Design};
use crate::error::ScenarioError;
use crate::kind::OF_COUNTING_WORKERS;
use crate::requests::steps;
use crate::schema::{Scenario, VersionsMode, WorkersSection};
use faultline_workload::steps::Act;

pub(super) fn check(index: usize, design: &Design, scenario: &Scenario) -> Checked {
    if design.service().is_some() {
        return Ok(());
    }
    let known = Known { index, design, scenario };
    for (part, content) in design.parts.iter().map(|part| &part.content).enumerate() {
        match content {
            Content::EventLog(_) => known.event_log(part)?,
            Content::Workers(workers) => known.workers(part, workers)?,
            Content::Service(_) => known.publisher(part)?,
            Content::ObjectStore(_) => known.object_store(part)?,
            _ => {}
        }
    }
    scenario.workload.kinds_of_data().try_for_each(|data| known.published(data))
}

struct Known<'a> {
    index: usize,
    design: &'a Design,
    scenario: &'a Scenario,
}

impl Known<'_> {
    fn wrong(&self, part: usize, problem: String) -> Checked {
        Err(ScenarioError::wrong(part_path(self.index, self.design, part), problem))
    }

    fn key(&self, part: usize) -> &str {
        &self.design.parts[part].key
    }

    fn called(&self, part: usize, is_wanted: fn(&Content) -> bool) -> Vec<usize> {
        let called = self.design.called_by(part).map(|wire| wire.to);
        called.filter(|called| is_wanted(&self.design.parts[*called].content)).collect()
    }

    fn readers(&self, log: usize) -> Vec<usize> {
        let is_worker = |part: &usize| matches!(self.design.parts[*part].content, Content::Workers(_));
        self.design.callers_of(log).filter(is_worker).collect()
    }

    fn event_log(&self, log: usize) -> Checked {
        match self.readers(log).as_slice() {
            [] if self.design.callers_of(log).next().is_some() => {
                let problem = "keeps events that nobody reads: add workers, and draw a wire from them to it";
                self.wrong(log, problem.to_string())
            }
            [] | [_] => Ok(()),
            [one, other, ..] => {
                let problem = format!(
                    "is read by {} and by {}, and has one group of readers; give one of them more `nodes`, or draw a log for each",
                    self.key(*one),
                    self.key(*other)
                );
                self.wrong(log, problem)
            }
        }
    }

    fn workers(&self, part: usize, workers: &WorkersSection) -> Checked {
        match self.called(part, is_log).as_slice() {
            [_] => {}
            [] => {
                let problem = "have nothing to do: draw a wire from them to an event log";
                return self.wrong(part, problem.to_string());
            }
            [one, other, ..] => {
                let problem = format!(
                    "read {} and {}; workers read one log: add others for the second",
                    self.key(*one),
                    self.key(*other)
                );
                return self.wrong(part, problem);
            }
        }
        if !self.design.called_by(part).any(|wire| self.design.is_store(wire.to)) {
            let problem = "read events, and have nowhere to write them: draw a wire from them to a store";
            return self.wrong(part, problem.to_string());
        }
        if let Some(field) = of_counting(workers) {
            let problem =
                "is for workers that count views, in a design with `collectors` and `readers`; leave it out";
            let path = format!("{}.{field}", part_path(self.index, self.design, part));
            return Err(ScenarioError::wrong(path, problem));
        }
        self.rings(part)
    }

    /// Whoever writes for others knows only the last write.
    fn rings(&self, workers: usize) -> Checked {
        for store in self.design.called_by(workers).map(|wire| wire.to) {
            if let Content::Ring(ring) = &self.design.parts[store].content
                && ring.versions != VersionsMode::LastWriteWins
            {
                let problem = format!(
                    "write to {}, which must keep the last write then: choose `last_write_wins` for its `versions`",
                    self.key(store)
                );
                return self.wrong(workers, problem);
            }
        }
        Ok(())
    }

    fn publisher(&self, service: usize) -> Checked {
        match self.called(service, is_log).as_slice() {
            [one, other, ..] => {
                let problem = format!(
                    "writes to {} and {}; one event log is enough for a service, and it can have more `partitions`",
                    self.key(*one),
                    self.key(*other)
                );
                self.wrong(service, problem)
            }
            _ => Ok(()),
        }
    }

    /// It knows one key at a time.
    fn object_store(&self, store: usize) -> Checked {
        let workload = &self.scenario.workload;
        let others = [
            ("counts", f64::from(u8::from(workload.counts))),
            ("scans", workload.scans),
            ("tops", workload.tops),
            ("joins", workload.joins),
        ];
        let is_called = self.design.callers_of(store).next().is_some();
        match others.iter().find(|(_, value)| *value > 0.0 && is_called) {
            Some((field, _)) => {
                let problem = format!(
                    "gets, puts and deletes one object at a time, and `workload.{field}` asks for more; leave that out, or give \
                     such data to a database"
                );
                self.wrong(store, problem)
            }
            None => self.conditional(store),
        }
    }

    /// Nobody can write there only if nothing has changed.
    fn conditional(&self, store: usize) -> Checked {
        let mut kinds = self.scenario.workload.kinds_of_data();
        let data = kinds.find(|data| {
            self.design.record_of(data) == Some(store) && asks_for(self.scenario, Act::WriteIfUnchanged, data)
        });
        match data {
            Some(data) => {
                let problem = format!(
                    "keeps the last write, whatever was there, and a request writes {data} only if nothing has changed; give such \
                     data to a database"
                );
                self.wrong(store, problem)
            }
            None => Ok(()),
        }
    }

    /// What is published, everybody publishes, and its workers bring it to where it is read.
    fn published(&self, data: &str) -> Checked {
        let design = self.design;
        let services = 0..design.parts.len();
        let publisher = services.clone().find_map(|part| Some((part, design.published_to(part, data)?)));
        let Some((publisher, log)) = publisher else {
            return match self.design.record_of(data).filter(|_| asks_for(self.scenario, Act::Publish, data)) {
                Some(store) => {
                    let what = if data.is_empty() { "something" } else { data };
                    let problem = format!(
                        "is where {what} is kept, and requests publish it: draw an event log, a wire to it from the service that does \
                         the request, and workers that read it"
                    );
                    self.wrong(store, problem)
                }
                None => Ok(()),
            };
        };
        let what = if data.is_empty() { "rows" } else { data };
        if self.scenario.workload.counts {
            let problem = "takes events that workers do again after a crash, and `workload.counts` adds to rows: they would count \
                           twice; draw a counting service, or leave `counts` out";
            return self.wrong(log, problem.to_string());
        }
        if asks_for(self.scenario, Act::WriteIfUnchanged, data) {
            let problem = format!(
                "takes {what} for later, and a request writes {what} only if nothing has changed, which nobody knows by then; \
                 name other data on the wire to it"
            );
            return self.wrong(log, problem);
        }
        let Some(record) = design.record_of(data) else { return Ok(()) };
        let Some(workers) = self.readers(log).first().copied() else { return Ok(()) };
        let is_read = self.scenario.workload.requests.is_empty() || asks_for(self.scenario, Act::Read, data);
        let read = design.asked_for(publisher, data).next().filter(|_| is_read);
        if let Some(read) = read.filter(|read| design.asked_for(workers, data).all(|store| store != *read)) {
            let problem = format!(
                "take {what} out of {}, and people read {what} from {}: draw a wire from them to {1}",
                self.key(log),
                self.key(read)
            );
            return self.wrong(workers, problem);
        }
        let is_reached = |part: usize| {
            matches!(design.parts[part].content, Content::Users(_))
                || design.callers_of(part).next().is_some()
        };
        let writes = |part: &usize| {
            let asks = design.asked_for(*part, data).any(|store| store == record);
            *part != workers && asks && is_reached(*part) && design.published_to(*part, data).is_none()
        };
        match design.callers_of(record).find(writes) {
            Some(cache) if matches!(design.parts[cache].content, Content::Cache(_)) => {
                let problem = format!(
                    "writes behind to {}, and {} takes the writes: leave the wire from {} to {0} out",
                    self.key(record),
                    self.key(log),
                    self.key(cache)
                );
                self.wrong(cache, problem)
            }
            Some(other) => {
                let problem = format!(
                    "writes {what} to {} itself, and {} does so by way of {}; then nobody knows which write was the last: draw a \
                     wire from {} to {2}, too",
                    self.key(record),
                    self.key(publisher),
                    self.key(log),
                    self.key(other)
                );
                self.wrong(other, problem)
            }
            None => Ok(()),
        }
    }
}

/// Whether a request has such a step.
pub(super) fn asks_for(scenario: &Scenario, act: Act, data: &str) -> bool {
    let workload = &scenario.workload;
    let kind = workload.kinds_of_data().position(|name| name == data);
    let steps = workload.requests.values().filter_map(|request| steps("", request, workload).ok());
    steps.flatten().any(|step| step.act == act && Some(step.data) == kind)
}

fn is_log(content: &Content) -> bool {
    matches!(content, Content::EventLog(_))
}

/// A setting that only means something to workers of a counting service.
fn of_counting(workers: &WorkersSection) -> Option<&'static str> {
    let plain = WorkersSection::default();
    let is_set = |field: &&str| match *field {
        "spares" => workers.spares != plain.spares,
        "trigger" => workers.trigger != plain.trigger,
        "window_ms" => workers.window_ms != plain.window_ms,
        "lateness_ms" => workers.lateness_ms != plain.lateness_ms,
        "aggregate" => workers.aggregate != plain.aggregate,
        "flush_ms" => workers.flush_ms != plain.flush_ms,
        "hot_windows" => workers.hot_windows != plain.hot_windows,
        "deduplicate_views" => workers.deduplicate_views != plain.deduplicate_views,
        "enrichment" => workers.enrichment != plain.enrichment,
        "buffer_rows" => workers.buffer_rows != plain.buffer_rows,
        "spill_rows" => workers.spill_rows != plain.spill_rows,
        "dead_letters" => workers.dead_letters != plain.dead_letters,
        _ => false,
    };
    OF_COUNTING_WORKERS.into_iter().find(is_set)
}
