//! Event logs and queues of a drawn design, the workers that read them, and who writes what they are for.

use super::{Checked, aggregation, part_path};
use crate::design::{Content, Design};
use crate::error::ScenarioError;
use crate::kind::{Kind, OF_COUNTING_WORKERS};
use crate::meaning::Meaning;
use crate::requests::steps;
use crate::schema::{Scenario, WorkersSection};
use faultline_workload::steps::Act;

pub(super) fn check(index: usize, design: &Design, scenario: &Scenario) -> Checked {
    if design.service().is_some() {
        return Ok(());
    }
    let known = Known { index, design, scenario };
    for (part, content) in design.parts.iter().map(|part| &part.content).enumerate() {
        match content {
            Content::EventLog(_) | Content::Queue(_) => known.channel(part)?,
            Content::Workers(workers) => known.workers(part, workers)?,
            Content::ObjectStore(_) => known.object_store(part)?,
            Content::Cache(_) if design.is_store(part) => known.one_row_at_a_time(part, &[])?,
            _ => {}
        }
    }
    design.kinds(&scenario.workload).try_for_each(|data| known.published(data))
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

    /// The stores to which the workers of a log or a queue bring the writes that it takes.
    fn stores_of(&self, channel: usize, data: &str) -> Vec<usize> {
        let written = self.design.written_from(channel, data).into_iter();
        written.flat_map(|part| self.design.stores_behind(part, data)).collect()
    }

    fn channel(&self, channel: usize) -> Checked {
        let readers = self.design.readers(channel).count();
        if readers == 0 && self.design.callers_of(channel).next().is_some() {
            let problem = "keeps events that nobody reads: add workers, and draw a wire from it to them";
            return self.wrong(channel, problem.to_string());
        }
        let takes_writes = self.design.wires_to(channel).any(|wire| wire.meaning == Meaning::Instead);
        match self.design.writers(channel).next() {
            Some(workers)
                if takes_writes
                    && self.design.named_kinds().all(|data| self.stores_of(channel, data).is_empty()) =>
            {
                self.wrong(
                    workers,
                    "would have nowhere to write the events: draw a wire from there to a store".to_string(),
                )
            }
            _ => Ok(()),
        }
    }

    fn workers(&self, part: usize, workers: &WorkersSection) -> Checked {
        if self.design.source_of(part).is_none() {
            return self.wrong(
                part,
                "have nothing to do: draw a wire to them from an event log or a queue".to_string(),
            );
        }
        if self.design.called_by(part).all(|wire| wire.meaning == Meaning::Reads) {
            let problem = "would have nowhere to write the events: draw a wire from there to a store";
            return self.wrong(part, problem.to_string());
        }
        if self.design.adds_up(part) {
            return aggregation::check(self.index, self.design, part, self.scenario);
        }
        if let Some(field) = of_counting(workers) {
            let problem = "is for workers that add events up: set their `task` to `add_up`, or leave it out";
            let path = format!("{}.{field}", part_path(self.index, self.design, part));
            return Err(ScenarioError::wrong(path, problem));
        }
        Ok(())
    }

    fn object_store(&self, store: usize) -> Checked {
        let is_added_to = aggregation::gets_additions(self.design, self.key(store), self.scenario);
        self.one_row_at_a_time(store, &[("counts", f64::from(u8::from(is_added_to)))])?;
        self.conditional(store)
    }

    /// It knows one key at a time, and cannot do what these settings ask for either.
    fn one_row_at_a_time(&self, store: usize, also: &[(&str, f64)]) -> Checked {
        let workload = &self.scenario.workload;
        let queries = [("scans", workload.scans), ("tops", workload.tops), ("joins", workload.joins)];
        let is_called = self.design.callers_of(store).any(|caller| !self.design.adds_up(caller));
        match also.iter().chain(&queries).find(|(_, value)| *value > 0.0 && is_called) {
            Some((field, _)) => {
                let problem = format!(
                    "gets, puts and deletes one object at a time, and `workload.{field}` asks for more; leave that out, or give \
                     such data to a database"
                );
                self.wrong(store, problem)
            }
            None => Ok(()),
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
        let mut publishing =
            (0..design.parts.len()).filter_map(|part| Some((part, design.published_to(part, data)?)));
        let Some((publisher, log)) = design.publishers(data).next().or_else(|| publishing.next()) else {
            let is_told = design.wires.iter().any(|wire| {
                design.kind_of(wire.to).is_channel()
                    && wire.meaning != Meaning::Reads
                    && design.carries(wire, data)
            });
            return match self
                .design
                .record_of(data)
                .filter(|_| !is_told && asks_for(self.scenario, Act::Publish, data))
            {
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
        let what = if data.is_empty() || design.has_own_kinds() { "rows" } else { data };
        if self.scenario.workload.counts && design.aggregator_of(data).is_none() {
            let problem = "takes events that workers do again after a crash, and `workload.counts` adds to rows: they would count \
                           twice; let the workers add events up (`window_ms`), or leave `counts` out";
            return self.wrong(log, problem.to_string());
        }
        if asks_for(self.scenario, Act::WriteIfUnchanged, data) {
            let problem = format!(
                "holds writes of {what} until its workers store them, but a write that happens only if nothing has changed cannot \
                 wait; take the workers' wire to the store away, or name other data on the wire to it"
            );
            return self.wrong(log, problem);
        }
        let Some(record) = design.record_of(data) else { return Ok(()) };
        let Some(workers) = design.writers(log).next() else { return Ok(()) };
        let is_read = self.scenario.workload.requests.is_empty() || asks_for(self.scenario, Act::Read, data);
        let is_service = design.kind_of(publisher) == Kind::Service;
        let read = design.asked_for(publisher, data).next().filter(|_| is_read && is_service);
        let written = self.stores_of(log, data);
        if let Some(read) =
            read.filter(|read| !design.stores_behind(*read, data).iter().any(|store| written.contains(store)))
        {
            let problem = format!(
                "take {what} out of {}, and people read {what} from {}: draw a wire from them to {1}",
                self.key(log),
                self.key(read)
            );
            return self.wrong(workers, problem);
        }
        let leads_to_record = design.publishers(data).next().is_some();
        match design.competing_writer(log, data).filter(|_| leads_to_record) {
            Some(cache) if matches!(design.parts[cache].content, Content::Cache(_)) => {
                let problem = format!(
                    "writes behind to {}, and {} takes the writes: leave the wire from {} to {0} out",
                    self.key(record),
                    self.key(log),
                    self.key(cache)
                );
                self.wrong(cache, problem)
            }
            Some(cdn) if matches!(design.parts[cdn].content, Content::Cdn(_)) => {
                let problem = format!(
                    "passes writes on to {}, and {} takes the same writes for it; then nobody knows which write was the last: let \
                     the wire from {} to {1} mean `notify`",
                    self.key(record),
                    self.key(log),
                    self.key(publisher)
                );
                self.wrong(cdn, problem)
            }
            Some(other) => {
                let problem = format!(
                    "writes {what} to {} itself, and {} does so by way of {}; then nobody knows which write was the last: let the \
                     wire from {1} to {2} mean `notify`",
                    self.key(record),
                    self.key(publisher),
                    self.key(log),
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

/// A setting that only means something to workers that add events up.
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
        _ => false,
    };
    OF_COUNTING_WORKERS.into_iter().find(is_set)
}
