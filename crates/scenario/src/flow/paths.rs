//! The path of each kind of request through the flow graph.

use super::gaps::Gap;
use super::graph::{Hop, Reason, Traffic};
use crate::design::{Design, Wire};
use crate::kind::Kind;
use crate::meaning::Meaning;
use crate::requests;
use crate::schema::{Caching, GroupSection, RequestSection, Scenario, WorkloadSection};
use faultline_tables::database::{Database, Detail};
use faultline_tables::request::{Step as SqlStep, Target};
use faultline_workload::program::Verb;
use faultline_workload::steps::Act;
use std::collections::BTreeSet;

/// What the requests of a scenario do in one design.
#[derive(Clone, Debug, PartialEq)]
pub struct Flows {
    /// The kinds of request that users send.
    pub requests: Vec<Request>,
    /// The parts that no request reaches.
    pub idle: Vec<usize>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Request {
    /// The request's name in the workload, or else `read` or `write`.
    pub name: String,
    /// Whether the workload names the request. Its paths are then its steps, and not alternatives.
    pub is_named: bool,
    pub paths: Vec<Path>,
}

/// The way of one read or write. Kinds of data that take the same way share a path.
#[derive(Clone, Debug, PartialEq)]
pub struct Path {
    pub is_write: bool,
    /// The kinds of data. Implicit kinds have the key of their store, and the only kind has an empty name.
    pub data: Vec<String>,
    /// The hops before the answer in their order, and then those after it.
    pub steps: Vec<Step>,
    /// The parts that have a write when it is acknowledged. Each entry is one of several possible outcomes.
    pub holders: Vec<Vec<usize>>,
    pub gaps: Vec<Gap>,
    /// Whether the path belongs to a transaction, whose commit acknowledges all its writes.
    pub is_in_transaction: bool,
    /// Whether the path is one step of a request that a service executes as a whole.
    pub(super) is_step: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Step {
    pub from: usize,
    pub to: usize,
    /// The index of the wire in the design.
    pub wire: usize,
    pub reason: Reason,
    pub traffic: Traffic,
    /// Whether the step happens after the request was answered.
    pub is_later: bool,
}

impl Path {
    /// Returns the parts that the path reaches, at once or later.
    pub fn parts(&self) -> impl Iterator<Item = usize> + '_ {
        self.steps.iter().map(|step| step.to)
    }
}

impl Request {
    pub fn parts(&self) -> BTreeSet<usize> {
        self.paths.iter().flat_map(Path::parts).collect()
    }
}

/// The number of different outcomes of a write that [`Path::holders`] lists.
const OUTCOMES_MAX: usize = 8;

/// A depth-first traversal of the flow graph.
struct Walk<'d> {
    design: &'d Design,
    /// All kinds of data.
    kinds: &'d [&'d str],
    /// The kinds of router that send the whole request along their route for writes.
    as_write: &'d [Kind],
    /// The data of the request's first step. It decides the route of the whole request up to its first service.
    first: Option<&'d str>,
    seen: BTreeSet<(usize, &'d str, Traffic)>,
    steps: Vec<Step>,
    /// The hops that wait until the steps before them are complete, each with its sender and its data.
    deferred: Vec<(usize, Hop<'d>, &'d str)>,
}

impl<'d> Walk<'d> {
    fn visit(&mut self, part: usize, data: &'d str, traffic: Traffic, is_later: bool) {
        if !self.seen.insert((part, data, traffic)) {
            return;
        }
        let for_writes = self.as_write.contains(&self.design.kind_of(part)) && !traffic.is_write();
        let routed = self.first.filter(|_| !is_later && self.design.is_in_front(part)).unwrap_or(data);
        let rerouted = self.design.hops(part, routed, if for_writes { Traffic::Write } else { Traffic::End });
        let as_read = |hop: Hop<'d>| if hop.traffic.is_write() { Hop { traffic, ..hop } } else { hop };
        let hops = if rerouted.is_empty() || traffic == Traffic::End {
            self.design.hops(part, routed, traffic)
        } else {
            rerouted.into_iter().map(as_read).collect()
        };
        for hop in hops {
            if hop.is_later && !is_later {
                self.deferred.push((part, hop, data))
            } else {
                self.take(part, hop, data, is_later)
            }
        }
    }

    fn take(&mut self, from: usize, hop: Hop<'d>, data: &'d str, is_later: bool) {
        let wire = self.design.wires.iter().position(|wire| std::ptr::eq(wire, hop.wire)).unwrap_or_default();
        let step = Step { from, to: hop.to, wire, reason: hop.reason, traffic: hop.traffic, is_later };
        if !self.steps.contains(&step) {
            self.steps.push(step);
        }
        for data in self.design.kinds_after(&hop, data, self.kinds) {
            self.visit(hop.to, data, hop.traffic, is_later);
        }
    }
}

/// What one part of users sends.
struct Mix<'w> {
    users: usize,
    /// The groups that the users' clients belong to. `None` stands for the workload as a whole.
    groups: Vec<Option<&'w GroupSection>>,
}

impl Mix<'_> {
    fn has(&self, workload: &WorkloadSection, is_write: bool) -> bool {
        let mut reads =
            self.groups.iter().map(|group| group.and_then(|group| group.reads).unwrap_or(workload.reads));
        reads.any(|reads| if is_write { reads < 1.0 } else { reads > 0.0 })
    }

    fn has_request(&self, name: &String) -> bool {
        let mut groups = self.groups.iter();
        groups
            .any(|group| group.is_none_or(|group| group.requests.is_empty() || group.requests.contains(name)))
    }
}

impl Design {
    /// Returns the path of each kind of request that a scenario's users send.
    pub fn flows(&self, scenario: &Scenario) -> Flows {
        let workload = &scenario.workload;
        let mixes = self.mixes(workload);
        let mut requests: Vec<Request> = if workload.requests.is_empty() || scenario.script.is_some() {
            Vec::from([false, true].map(|is_write| self.plain_request(scenario, &mixes, is_write)))
        } else {
            let database = crate::database::open_with(self, scenario, Detail::Schema).and_then(Result::ok);
            let named = |(place, (name, request)): (usize, (&String, &RequestSection))| match database
                .as_deref()
                .and_then(|own| statement_accesses(own, place))
            {
                Some(accesses) => {
                    let is_one_call = matches!(accesses[..], [(.., false)]);
                    self.without_write_behind().named_request(workload, &mixes, name, (accesses, is_one_call))
                }
                None => {
                    let accesses = accesses(request, workload);
                    let is_one_call = request.steps.len() == 1
                        && matches!(accesses[..], [(_, Traffic::Read | Traffic::Write, false)]);
                    self.named_request(workload, &mixes, name, (accesses, is_one_call))
                }
            };
            workload.requests.iter().enumerate().map(named).collect()
        };
        let all: Vec<Path> = requests.iter().flat_map(|request| request.paths.clone()).collect();
        for request in &mut requests {
            request
                .paths
                .iter_mut()
                .filter(|path| path.is_write)
                .for_each(|path| path.gaps = self.gaps(path, &all));
            request.paths = merged(std::mem::take(&mut request.paths));
        }
        requests.retain(|request| !request.paths.is_empty());
        let is_idle = |part: &usize| {
            self.kind_of(*part) != Kind::Users && all.iter().flat_map(Path::parts).all(|other| other != *part)
        };
        Flows { idle: (0..self.parts.len()).filter(is_idle).collect(), requests }
    }

    /// Returns the paths of all reads and writes that the wires accept, whatever users send.
    pub(super) fn paths_of_any_workload(&self, workload: &WorkloadSection) -> Vec<Path> {
        let users = Vec::from_iter(self.parts_of(Kind::Users));
        let all_kinds = Vec::from_iter(self.kinds(workload));
        let of_kind = |data| {
            [Traffic::Read, Traffic::Write].map(|traffic| self.path(&all_kinds, &users, data, traffic))
        };
        self.kinds(workload).flat_map(of_kind).flatten().collect()
    }

    /// Returns, for each wire, whether it carries users' reads and whether it carries their writes, whatever the
    /// workload is.
    pub(crate) fn carried_requests(&self) -> Vec<[bool; 2]> {
        let users = Vec::from_iter(self.parts_of(Kind::Users));
        let kinds = if self.has_own_kinds() {
            Vec::from_iter(self.own_kinds().iter().map(String::as_str))
        } else {
            Vec::from_iter(self.named_kinds())
        };
        let mut carried = vec![[false; 2]; self.wires.len()];
        for (data, traffic) in
            kinds.iter().copied().flat_map(|data| [(data, Traffic::Read), (data, Traffic::Write)])
        {
            for step in self.path(&kinds, &users, data, traffic).iter().flat_map(|path| &path.steps) {
                carried[step.wire][usize::from(traffic.is_write())] |= step.traffic == traffic;
            }
        }
        carried
    }

    /// Returns the users that never write, because all their groups only read.
    pub(crate) fn users_that_only_read(&self, workload: &WorkloadSection) -> Vec<usize> {
        let writes = |mix: &Mix| {
            if workload.requests.is_empty() {
                mix.has(workload, true)
            } else {
                workload.requests.iter().any(|(name, request)| {
                    mix.has_request(name)
                        && accesses(request, workload).iter().any(|(_, traffic, _)| traffic.is_write())
                })
            }
        };
        self.mixes(workload).iter().filter(|mix| !writes(mix)).map(|mix| mix.users).collect()
    }

    fn mixes<'w>(&self, workload: &'w WorkloadSection) -> Vec<Mix<'w>> {
        let mix = |(users, clients): (usize, Vec<u32>)| {
            let own = workload
                .clients_of_groups()
                .filter(|(.., all)| clients.iter().any(|client| all.contains(&(client - 1))));
            let whole = (workload.groups.is_empty() && !clients.is_empty()).then_some(None);
            Mix { users, groups: own.map(|(_, group, _)| Some(group)).chain(whole).collect() }
        };
        self.parts_of(Kind::Users).zip(self.clients(workload)).map(mix).collect()
    }

    fn plain_request(&self, scenario: &Scenario, mixes: &[Mix], is_write: bool) -> Request {
        let workload = &scenario.workload;
        // Users whose wires accept only one of the two send all their requests as that.
        let is_only = |users: usize| self.kinds(workload).all(|data| !self.sends(users, data, !is_write));
        // Probes read what was written.
        let has_probes =
            workload.probes.is_some() || self.service().is_some_and(|service| service.follow_every > 0);
        let sends = |mix: &&Mix| {
            scenario.script.is_some()
                || has_probes && !is_write
                || mix.has(workload, is_write)
                || mix.has(workload, !is_write) && is_only(mix.users)
        };
        let users = Vec::from_iter(mixes.iter().filter(sends).map(|mix| mix.users));
        let (name, traffic) = if is_write { ("write", Traffic::Write) } else { ("read", Traffic::Read) };
        let all_kinds = Vec::from_iter(self.kinds(workload));
        let paths = self.kinds(workload).filter_map(|data| self.path(&all_kinds, &users, data, traffic));
        Request { name: name.to_string(), is_named: false, paths: paths.collect() }
    }

    /// Returns the design as statements see it. A cache cannot run one, so it holds none back.
    fn without_write_behind(&self) -> Design {
        let mut design = self.clone();
        let is_behind =
            |wire: &&mut Wire| wire.meaning == Meaning::Caches && self.caching(wire) == Caching::WriteBehind;
        design.wires.iter_mut().filter(is_behind).for_each(|wire| wire.cache = Some(Caching::Aside));
        design
    }

    fn named_request(
        &self,
        workload: &WorkloadSection,
        mixes: &[Mix],
        name: &String,
        (accesses, is_one_call): (Vec<Access>, bool),
    ) -> Request {
        let users = Vec::from_iter(mixes.iter().filter(|mix| mix.has_request(name)).map(|mix| mix.users));
        let all_kinds = Vec::from_iter(self.kinds(workload));
        let mut paths = Vec::new();
        // Users and CDNs send several steps along the route for writes, which leads to a service. A load balancer does
        // so if one of them writes.
        let as_write: &[Kind] = if is_one_call {
            &[]
        } else if accesses.iter().any(|(_, traffic, _)| traffic.is_write()) {
            &[Kind::Users, Kind::Cdn, Kind::LoadBalancer]
        } else {
            &[Kind::Users, Kind::Cdn]
        };
        let first = accesses
            .first()
            .filter(|_| !self.has_own_kinds())
            .and_then(|(kind, ..)| all_kinds.get(*kind).copied());
        for (kind, traffic, is_in_transaction) in accesses {
            let kinds =
                self.kinds(workload).enumerate().filter(|(own, _)| *own == kind || self.has_own_kinds());
            let own = kinds.filter_map(|(_, data)| {
                self.path_of_step((&all_kinds, as_write, first), &users, data, traffic)
            });
            paths.extend(own.map(|path| Path { is_in_transaction, ..path }));
        }
        Request { name: name.clone(), is_named: true, paths }
    }

    /// Whether users reach a router without passing a service.
    fn is_in_front(&self, part: usize) -> bool {
        let callers =
            |part: usize| self.callers_of(part).filter(|caller| self.kind_of(*caller).is_router()).collect();
        self.kind_of(part).is_router()
            && super::closure([part], callers).into_iter().any(|part| self.kind_of(part) == Kind::Users)
    }

    /// Finds a step that the service which gets its whole request cannot bring to the step's source of truth, although
    /// the users have another route for that data. Returns the request, the step's data, the users and that service.
    pub(crate) fn misrouted_step<'w>(
        &'w self,
        workload: &'w WorkloadSection,
    ) -> Option<(&'w str, &'w str, usize, usize)> {
        let (kinds, mixes) = (Vec::from_iter(self.kinds(workload)), self.mixes(workload));
        workload.requests.iter().filter(|_| !self.has_own_kinds()).find_map(|(name, request)| {
            let steps = Vec::from_iter(
                accesses(request, workload).into_iter().filter_map(|(kind, ..)| kinds.get(kind).copied()),
            );
            let entries = |users: usize, data: &str| {
                let next = |part: usize| {
                    if self.kind_of(part).is_router() { self.routes(part, data, true) } else { Vec::new() }
                };
                Vec::from_iter(
                    super::closure([users], next)
                        .into_iter()
                        .filter(|part| self.kind_of(*part) == Kind::Service),
                )
            };
            mixes.iter().filter(|mix| mix.has_request(name)).find_map(|Mix { users, .. }| {
                steps.iter().skip(1).find_map(|data| {
                    let (record, own) = (self.record_of(data)?, entries(*users, data));
                    let misses = |service: &usize| {
                        let mut passed = self.passed([*service], data, true).into_iter().chain(self.passed(
                            [*service],
                            data,
                            false,
                        ));
                        !own.contains(service)
                            && !passed.any(|part| part == record || self.are_peers(part, record))
                    };
                    Some((name.as_str(), *data, *users, entries(*users, steps[0]).into_iter().find(misses)?))
                })
            })
        })
    }

    /// Follows a read or write from some users. `None` if none of them sends it.
    fn path(&self, kinds: &[&str], users: &[usize], data: &str, traffic: Traffic) -> Option<Path> {
        self.path_of_step((kinds, &[], None), users, data, traffic)
    }

    fn path_of_step(
        &self,
        (kinds, as_write, first): (&[&str], &[Kind], Option<&str>),
        users: &[usize],
        data: &str,
        traffic: Traffic,
    ) -> Option<Path> {
        let mut walk = Walk {
            design: self,
            kinds,
            as_write,
            first,
            seen: BTreeSet::new(),
            steps: Vec::new(),
            deferred: Vec::new(),
        };
        let mut holders = Vec::new();
        for users in users.iter().copied().filter(|users| self.sends(*users, data, traffic.is_write())) {
            let first = walk.steps.len();
            walk.visit(users, data, traffic, false);
            walk.steps
                .iter_mut()
                .skip(first)
                .take(first.min(1))
                .for_each(|step| step.reason = Reason::Alternative);
            if traffic.is_write() {
                holders.extend(self.holders(users, data, &mut vec![None; self.parts.len()]));
            }
        }
        for (from, hop, data) in std::mem::take(&mut walk.deferred) {
            walk.take(from, hop, data, true);
        }
        let (is_write, data, steps) = (traffic.is_write(), vec![data.to_string()], walk.steps);
        (!steps.is_empty()).then(|| Path {
            is_write,
            data,
            steps,
            holders: distinct(holders),
            gaps: Vec::new(),
            is_in_transaction: false,
            is_step: !as_write.is_empty(),
        })
    }

    /// Returns the sets of parts that can have a write when `part` acknowledges it. `known` memoizes the answers.
    fn holders(&self, part: usize, data: &str, known: &mut [Option<Vec<Vec<usize>>>]) -> Vec<Vec<usize>> {
        if let Some(outcomes) = &known[part] {
            return outcomes.clone();
        }
        let kind = self.kind_of(part);
        let holds = self.is_store(part) || kind.is_channel() || kind.is_sink() || self.behind(part).is_some();
        known[part] = Some(vec![Vec::from_iter(holds.then_some(part))]);
        let (mut routed, mut told) = (Vec::new(), vec![Vec::from_iter(holds.then_some(part))]);
        for hop in
            self.hops(part, data, Traffic::Write).iter().filter(|hop| hop.traffic.is_write() && !hop.is_later)
        {
            let further = self.holders(hop.to, data, known);
            match hop.reason {
                Reason::Route | Reason::Alternative => routed.extend(further),
                Reason::DualWrite => routed = combined(&routed, &further),
                _ if hop.wire.sampled_share() < 1.0 => {
                    told = distinct([told.clone(), combined(&told, &further)].concat())
                }
                _ => told = combined(&told, &further),
            }
        }
        known[part].insert(if routed.is_empty() { told } else { combined(&routed, &told) }).clone()
    }
}

/// A read or a write, with the index of its kind of data, and whether it is within a transaction.
type Access = (usize, Traffic, bool);

/// Returns the reads and writes of a request that consists of statements.
fn statement_accesses(database: &dyn Database, request: usize) -> Option<Vec<Access>> {
    let (mut accesses, mut is_in_transaction) = (Vec::new(), false);
    for step in database.steps(request)? {
        is_in_transaction =
            matches!(step, SqlStep::Begin(_)) || is_in_transaction && !matches!(step, SqlStep::Commit);
        let Some(statement) = step.statement() else { continue };
        let traffic = match statement.target() {
            _ if statement.outline().is_write() => Traffic::Write,
            Target { is_cached: true, .. } if !is_in_transaction => Traffic::ProgramRead,
            _ => Traffic::LockedRead,
        };
        let kind = database.schema().tables.get(statement.target().table).and_then(|table| table.kind);
        accesses.push((kind.unwrap_or(0), traffic, is_in_transaction));
    }
    Some(accesses)
}

/// Returns the reads and writes of a request's steps.
fn accesses(request: &RequestSection, workload: &WorkloadSection) -> Vec<Access> {
    let Ok(Some(program)) = requests::program("", request, workload) else {
        let steps = requests::steps("", request, workload).unwrap_or_default();
        return steps
            .iter()
            .map(|step| {
                (step.data, if step.act == Act::Read { Traffic::Read } else { Traffic::Write }, false)
            })
            .collect();
    };
    let (mut accesses, mut is_in_transaction) = (Vec::new(), false);
    for instruction in &program.instructions {
        is_in_transaction =
            instruction.verb == Verb::Begin || is_in_transaction && instruction.verb != Verb::Commit;
        let traffic = match instruction.verb {
            Verb::Read if !is_in_transaction => Traffic::ProgramRead,
            Verb::Read | Verb::ReadForUpdate => Traffic::LockedRead,
            _ => Traffic::Write,
        };
        accesses.extend(instruction.row.map(|row| (row.data, traffic, is_in_transaction)));
    }
    accesses
}

/// Joins the paths that differ only in their kind of data.
fn merged(paths: Vec<Path>) -> Vec<Path> {
    let mut merged: Vec<Path> = Vec::new();
    for path in paths {
        match merged.iter_mut().find(|other| **other == Path { data: other.data.clone(), ..path.clone() }) {
            Some(other) if other.data.contains(&path.data[0]) => {}
            Some(other) => other.data.extend(path.data),
            None => merged.push(path),
        }
    }
    merged
}

/// Returns every outcome of `first` joined with every outcome of `second`.
fn combined(first: &[Vec<usize>], second: &[Vec<usize>]) -> Vec<Vec<usize>> {
    let joined = |one: &Vec<usize>, other: &Vec<usize>| {
        one.iter().chain(other.iter().filter(|part| !one.contains(part))).copied().collect()
    };
    distinct(first.iter().flat_map(|one| second.iter().map(move |other| joined(one, other))).collect())
}

fn distinct(outcomes: Vec<Vec<usize>>) -> Vec<Vec<usize>> {
    let is_first = |(place, outcome): &(usize, &Vec<usize>)| !outcomes[..*place].contains(outcome);
    outcomes
        .iter()
        .enumerate()
        .filter(is_first)
        .map(|(_, outcome)| outcome.clone())
        .take(OUTCOMES_MAX)
        .collect()
}
