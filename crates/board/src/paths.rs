//! Puts the paths of requests into words, for the page, the command line and assistants.

use faultline_scenario::design::{Content, Design};
use faultline_scenario::flow::{Flows, Gap, Path, Reason, Request, Step, Traffic};
use faultline_scenario::schema::ReadFrom;
use faultline_texts::{separator, text};

/// One sentence about consecutive steps of a path.
#[derive(Clone, Debug, PartialEq)]
pub struct Line {
    /// The numbers of the steps, such as `2–4`. Empty for the sentence on when a write is confirmed.
    pub numbers: String,
    pub text: String,
}

/// Describes the flows of one design.
pub struct PathWords<'d> {
    design: &'d Design,
    names: Vec<String>,
}

impl<'d> PathWords<'d> {
    /// `name` returns what a part is called, given its key.
    pub fn new(design: &'d Design, name: impl Fn(&str) -> String) -> PathWords<'d> {
        PathWords { design, names: design.parts.iter().map(|part| name(&part.key)).collect() }
    }

    /// Returns the heading of a path, such as *Read posts*.
    pub fn title(&self, request: &Request, path: &Path) -> String {
        let is_write = path.is_write;
        let store = |key: &String| self.design.parts.iter().position(|part| part.key == *key);
        let what = match path.data.as_slice() {
            [only] if only.is_empty() => text!("paths.title", is_write),
            data if self.design.has_own_kinds() => {
                text!("paths.title.own", is_write, parts = self.list(data.iter().filter_map(store)))
            }
            data => text!("paths.title.data", is_write, data = data.join(separator())),
        };
        let step = request.paths.iter().position(|own| std::ptr::eq(own, path)).unwrap_or_default() + 1;
        match request.paths.len() {
            _ if !request.is_named => what,
            steps if steps > 1 && !self.design.has_own_kinds() => {
                text!("paths.title.step", request = request.name, step, steps, what)
            }
            _ => text!("paths.title.named", request = request.name, what),
        }
    }

    /// Returns the sentences of a path: its steps, when a write is confirmed, and what follows later.
    pub fn lines(&self, path: &Path) -> Vec<Line> {
        let continues = |before: &Step, step: &Step| {
            step.from == before.to
                && step.is_later == before.is_later
                && matches!(step.reason, Reason::Route | Reason::CacheLookup)
        };
        let (mut lines, mut done) = (Vec::new(), 0);
        let mut confirmation =
            path.is_write.then(|| Line { numbers: String::new(), text: self.confirmation(path) });
        for steps in path.steps.chunk_by(continues) {
            let is_first_later = steps[0].is_later && path.steps[..done].iter().all(|step| !step.is_later);
            lines.extend(confirmation.take_if(|_| is_first_later));
            let (first, last) = (done + 1, done + steps.len());
            let numbers = if first == last { first.to_string() } else { format!("{first}–{last}") };
            lines.push(Line {
                numbers,
                text: self.sentence(steps, path.steps[..done].last(), is_first_later),
            });
            done = last;
        }
        lines.extend(confirmation);
        lines
    }

    fn sentence(&self, steps: &[Step], previous: Option<&Step>, is_first_later: bool) -> String {
        let target = |step: &Step| match &self.design.parts[step.to].content {
            Content::Database(sql)
                if step.traffic == Traffic::Read && sql.replicas > 0 && sql.reads != ReadFrom::Primary =>
            {
                text!("paths.replica", part = self.names[step.to])
            }
            _ => self.names[step.to].clone(),
        };
        let parts = std::iter::once(self.names[steps[0].from].clone()).chain(steps.iter().map(target));
        let chain = Vec::from_iter(parts).join(" → ");
        let sentence = match steps[0].reason {
            _ if previous.is_none() => chain,
            Reason::CacheUpdate if is_first_later => text!("paths.later-cache-update", chain),
            _ if is_first_later => text!("paths.later", chain),
            Reason::Alternative => text!("paths.or", chain),
            Reason::RateLimit => text!("paths.rate-limit", chain),
            Reason::Consult => text!("paths.consult", chain),
            Reason::DuplicateCheck => text!("paths.duplicate-check", chain),
            Reason::Search => text!("paths.search", chain),
            Reason::CacheMiss => text!("paths.miss", chain),
            Reason::DualWrite => text!("paths.dual-write", chain),
            Reason::CacheUpdate => text!("paths.cache-update", chain),
            Reason::Notify => text!("paths.notify", chain),
            Reason::Requeue => text!("paths.requeue", chain),
            Reason::Archive => text!("paths.archive", chain),
            _ if previous
                .is_some_and(|step| matches!(step.reason, Reason::DuplicateCheck | Reason::Consult)) =>
            {
                text!("paths.then", chain)
            }
            _ if steps[0].is_later => text!("paths.also-later", chain),
            _ => text!("paths.then", chain),
        };
        match self.design.wires[steps[0].wire].sampled_share() {
            share if share < 1.0 => text!("paths.share", sentence, percent = (share * 1e4).round() / 1e2),
            _ => sentence,
        }
    }

    fn confirmation(&self, path: &Path) -> String {
        let outcome = |parts: &Vec<usize>| match parts.len() {
            0 => text!("paths.held-by-nobody").to_string(),
            count => text!("paths.held", parts = self.list(parts.iter().copied()), count),
        };
        let outcomes = Vec::from_iter(path.holders.iter().map(outcome));
        let when = outcomes.join(text!("paths.confirmed.or"));
        if path.is_in_transaction {
            text!("paths.confirmed.commit", when)
        } else {
            text!("paths.confirmed", when)
        }
    }

    /// Returns a sentence for each thing that a write leaves undone.
    pub fn gaps(&self, path: &Path) -> Vec<String> {
        let sentence = |gap: &Gap| match gap {
            Gap::NotUpdated(parts) => {
                text!("paths.gap.not-updated", parts = self.list(parts.iter().copied()), count = parts.len())
            }
            Gap::AnnouncedTwice(part) => text!("paths.gap.twice", part = self.names[*part]),
            Gap::Bypassed(parts) => text!("paths.gap.bypassed", parts = self.list(parts.iter().copied())),
            Gap::NoStore => text!("paths.gap.no-store").to_string(),
            _ => text!("paths.gap.unchecked").to_string(),
        };
        path.gaps.iter().map(sentence).collect()
    }

    /// Returns a sentence on the parts without work, if there are any. `left_out` names those that are not in the run.
    pub fn idle(&self, flows: &Flows, left_out: &[String]) -> Option<String> {
        let names = Vec::from_iter(
            flows.idle.iter().map(|part| self.names[*part].clone()).chain(left_out.iter().cloned()),
        );
        (!names.is_empty()).then(|| text!("paths.idle", parts = names.join(separator())))
    }

    fn list(&self, parts: impl Iterator<Item = usize>) -> String {
        let names = Vec::from_iter(parts.map(|part| self.names[part].as_str()));
        match names.split_last() {
            Some((last, others @ [_, ..])) => {
                text!("said.fault.list", nodes = others.join(separator()), last)
            }
            _ => names.concat(),
        }
    }
}
