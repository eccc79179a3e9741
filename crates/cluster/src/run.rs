//! One cluster of a run: its world, what is counted of it, and its series.

use super::blame::Blame;
use super::blueprint::{Blueprint, tariff};
use super::build::{Built, build, data_of};
use super::busy::BusyNodes;
use super::flows::Flows;
use super::losses::Losses;
use super::meter::Meter;
use super::outage::{Causes, Outage};
use super::pace::Pace;
use super::records::Records;
use super::resolve::Directory;
use super::role::Role;
use super::script::Runner;
use super::tap::{OpenTap, Tap, Wanted};
use super::transactions::Audit;
use super::unattended::Unattended;
use super::watcher::{Notable, Watcher};
use faultline_check::history::Operation;
use faultline_check::sessions::{Sessions, Versions};
use faultline_engine::{FaultId, FaultKind, NodeId, PagedVec, SimDuration, SimTime, Touched, World};
use faultline_measure::convergence::Convergence;
use faultline_measure::cost::PaidUse;
use faultline_measure::effort::{Incident, Incidents};
use faultline_measure::recorder::{BucketLatency, Counts, Recorder, Rows, operation};
use faultline_measure::transactions::TransactionLedger;
use faultline_ring::overlay::parts;
use faultline_ring::ring_node::RingNode;
use faultline_ring::token_ring::TokenRing;
use faultline_ring::view::View;
use faultline_scenario::design::Design;
use faultline_scenario::fault::{FaultSpec, Undertaking};
use faultline_scenario::prices::PriceSheet;
use faultline_scenario::promise::Promise;
use faultline_scenario::schema::{ClusterSection, GossipPeers, Scenario, VersionsMode};
use faultline_scenario::script::Script;
use faultline_sql::config_service::ConfigService;
use faultline_sql::shard_map::ShardMap;
use faultline_workload::generator::Traffic;
use std::rc::Rc;

/// One point of the series; the cost and the lag of that moment with it.
#[derive(Clone, Copy, Debug)]
pub struct Bucket {
    pub counts: Counts,
    pub latency: BucketLatency,
    pub lag_ms: Option<f64>,
    /// Of a service: views in the log that are not counted, and taken ones that are not in the database.
    pub views: Option<(u64, u64)>,
    pub usd_per_hour: f64,
}

/// What the recorder has to know of a cluster's rows.
fn rows(scenario: &Scenario, blueprint: &Blueprint) -> Rows {
    let Blueprint { records, design, .. } = blueprint;
    match design.record_ring() {
        _ if records.shards() > 0 && records.has_rings(design) => Rows::OfShardsAndRings(records.shards()),
        None => Rows::OfShards(records.shards()),
        Some(ring) => match ring.versions {
            VersionsMode::GCounter | VersionsMode::PnCounter => Rows::Counters,
            VersionsMode::Siblings => Rows::Siblings,
            _ if blueprint.traffic.counts || scenario.script.as_ref().is_some_and(Script::only_adds) => {
                Rows::BuiltUpon
            }
            _ => Rows::Overwritten,
        },
    }
}

/// One cluster of a run.
#[derive(Clone)]
pub struct ClusterRun {
    /// What people call it, which can change while it runs.
    name: Rc<str>,
    pub(super) world: World<Role>,
    pub(super) watcher: Watcher,
    pub(super) bucket: SimDuration,
    buckets: PagedVec<Bucket>,
    counts_at_bucket: Counts,
    used_at_bucket: PaidUse,
    pub(super) lag_ms_max: Option<f64>,
    /// Utilisation of each node over the last bucket.
    pub(super) loads: Rc<Vec<f32>>,
    pub(super) busy: BusyNodes,
    pub(super) unattended: Unattended,
    busy_at_bucket: Rc<Vec<u64>>,
    pub(super) causes_at_bucket: Causes,
    /// While requests fail.
    pub(super) outage: Option<Outage>,
    pub(super) outages: u32,
    pub(super) blame: Blame,
    pub(super) flows: Flows,
    pub(super) meter: Meter,
    /// When derived copies were last looked at, what each lacked and had twice then, and the conflicts.
    pub(super) copies_told: (SimTime, Vec<[u64; 2]>, u64),
    /// How long users wait for an answer.
    patience: SimDuration,
    pub(super) losses: Losses,
    pub(super) audit: Audit,
    pub(super) pace: Pace,
    /// In how many parts the overlay of a ring is.
    overlay_parts: u16,
    false_convictions: u64,
    /// When it was last looked at what a service has counted.
    pub(super) views_compared: SimTime,
    pub(super) convergence: Convergence,
    /// While it is looked at what travels.
    pub(super) tap: Option<OpenTap>,
    /// The script that is played, or the rows that are watched. It is taken out while it acts.
    pub(super) runner: Option<Box<Runner>>,
    /// The trace hash that was last heard of it, if another worker simulates it. This copy then stands still.
    pub elsewhere: Option<u64>,
}

impl ClusterRun {
    /// A cluster of a valid scenario, about to start.
    pub fn new(
        scenario: &Scenario,
        section: &ClusterSection,
        traffic: &Rc<Traffic>,
        prices: &PriceSheet,
        seed: u64,
        bucket: SimDuration,
    ) -> ClusterRun {
        let design = Design::of(section);
        let Built { seats, world, ring, neighbours, maps, service } = build(scenario, &design, traffic, seed);
        let directory = Directory::new(scenario, &design, seats);
        let nodes = directory.seats.len();
        let tariff = tariff(&design, &directory.seats, prices);
        let data = data_of(scenario, &design, traffic);
        let blueprint = Blueprint {
            records: Records::new(&design, design.kinds(&scenario.workload), data.clone(), &maps),
            map: design.main_database().and_then(|part| maps[part].clone()),
            maps,
            database: design.main_database(),
            ring_part: design.main_ring(),
            design,
            directory,
            ring,
            neighbours,
            service,
            traffic: Rc::clone(traffic),
            kinds: scenario.workload.kinds_of_data().map(String::from).collect(),
            has_initial_rows: scenario.workload.data.values().any(|data| data.initial.is_some()),
            prices: prices.clone(),
            tariff,
        };
        let mut recorder = match &blueprint.service {
            Some(service) => Recorder::of_service(service),
            None => {
                let later = blueprint.records.written_later(traffic.keys.len());
                Recorder::new(traffic.keys.len(), rows(scenario, &blueprint), later)
            }
        };
        recorder.copies = super::copies::ledger(&blueprint.design, &scenario.workload, &data);
        recorder.limits = super::copies::limits(&blueprint.design);
        if traffic.has_requests() && blueprint.service.is_none() {
            recorder.look_for_unseen();
        }
        let is_audited =
            scenario.has_transactions() || scenario.checks.promised().any(Promise::is_about_transactions);
        if is_audited && blueprint.service.is_none() {
            recorder.transactions =
                Some(Box::new(TransactionLedger::new(traffic.keys.len(), !blueprint.design.has_counters())));
        }
        let runner =
            scenario.script.as_ref().map(|script| Box::new(Runner::of_script(scenario, script, &blueprint)));
        let mut run = ClusterRun {
            name: Rc::from(blueprint.design.name.as_str()),
            world,
            watcher: Watcher::new(Rc::new(blueprint), recorder),
            bucket,
            buckets: PagedVec::default(),
            counts_at_bucket: Counts::default(),
            used_at_bucket: PaidUse::default(),
            lag_ms_max: None,
            loads: Rc::new(vec![0.0; nodes]),
            busy: BusyNodes::default(),
            unattended: Unattended::default(),
            busy_at_bucket: Rc::new(vec![0; nodes]),
            causes_at_bucket: [0; _],
            outage: None,
            outages: 0,
            blame: Blame::default(),
            flows: Flows::default(),
            meter: Meter::default(),
            copies_told: Default::default(),
            patience: SimDuration::from_ms_f64(scenario.workload.timeout_ms),
            losses: Losses::default(),
            audit: Audit::default(),
            pace: Pace::until(SimTime::ZERO + SimDuration::from_ms_f64(scenario.duration_ms)),
            overlay_parts: 1,
            false_convictions: 0,
            views_compared: SimTime::ZERO,
            convergence: Convergence::default(),
            tap: None,
            runner,
            elsewhere: None,
        };
        run.load_rows(scenario);
        run
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn rename(&mut self, name: &str) {
        self.name = Rc::from(name);
    }

    /// `sharded_sql`, `gossip_ring` or `design`.
    pub fn kind(&self) -> &'static str {
        self.watcher.blueprint.design.kind
    }

    pub fn blueprint(&self) -> &Blueprint {
        &self.watcher.blueprint
    }

    pub fn world(&self) -> &World<Role> {
        &self.world
    }

    /// The nodes of one part.
    pub(super) fn nodes_of(&self, part: Option<usize>) -> impl Iterator<Item = NodeId> + '_ {
        let seats = &self.watcher.blueprint.directory.seats;
        self.world.node_ids().filter(move |node| Some(usize::from(seats[node.index()].part)) == part)
    }

    /// The shard map in force, of the database that is asked first.
    pub fn map(&self) -> Option<&ShardMap> {
        self.map_of(self.watcher.blueprint.database?)
    }

    /// Of one database: the newest that a node of its configuration service knows to be agreed on, or that which a database
    /// without such a service was set up with.
    pub(super) fn map_of(&self, part: usize) -> Option<&ShardMap> {
        let services = self.nodes_of(Some(part)).filter_map(|node| self.world.process(node).as_config());
        let newest = services.map(ConfigService::map).max_by_key(|map| map.version);
        newest.or(self.watcher.blueprint.maps[part].as_deref())
    }

    /// The version of the shard map, or how often the ring has changed: what it is drawn by.
    pub fn map_version(&self) -> Option<u32> {
        let map = self.map().map(|map| map.version);
        map.or_else(|| self.newest_view().map(|view| view.number))
    }

    /// How the node of a ring sees it that has heard of most changes; none in a cluster without one.
    fn newest_view(&self) -> Option<&View> {
        self.newest_view_of(self.watcher.blueprint.ring_part)
    }

    fn newest_view_of(&self, ring: Option<usize>) -> Option<&View> {
        let nodes = self.nodes_of(ring).filter_map(|node| self.world.process(node).as_ring());
        nodes.map(RingNode::view).max_by_key(|view| view.number)
    }

    /// The token ring, of that node.
    pub fn ring(&self) -> Option<&TokenRing> {
        self.newest_view().map(View::ring)
    }

    /// The same of any part that is a ring.
    pub(super) fn ring_at(&self, part: usize) -> Option<&TokenRing> {
        self.newest_view_of(Some(part)).map(View::ring)
    }

    /// The nodes that are a part of it. What others have is lost to it.
    pub(super) fn ring_members(&self) -> Vec<NodeId> {
        self.members_of(self.watcher.blueprint.ring_part)
    }

    /// The same of any ring; nobody, if that part is none.
    pub(super) fn members_of(&self, ring: Option<usize>) -> Vec<NodeId> {
        let Some(view) = self.newest_view_of(ring) else { return Vec::new() };
        let place = |node: NodeId| self.world.process(node).as_ring().map(RingNode::index);
        let is_member = |node: &NodeId| place(*node).is_some_and(|place| view.is_member(place));
        self.nodes_of(ring).filter(is_member).collect()
    }

    pub fn recorder(&self) -> &Recorder {
        &self.watcher.recorder
    }

    pub fn trace_hash(&self) -> u64 {
        self.elsewhere.unwrap_or_else(|| self.world.trace_hash())
    }

    /// Whether this copy of it is simulated.
    pub fn is_here(&self) -> bool {
        self.elsewhere.is_none()
    }

    pub fn events(&self) -> u64 {
        self.world.events()
    }

    pub fn loads(&self) -> &[f32] {
        &self.loads
    }

    /// How long one of its buckets is.
    pub fn bucket(&self) -> SimDuration {
        self.bucket
    }

    pub fn buckets(&self) -> &PagedVec<Bucket> {
        &self.buckets
    }

    pub fn keep_history(&mut self) {
        self.watcher.recorder.keep_history();
    }

    /// Stops the checkers whose findings are only told or reported. Every promise is judged as before.
    pub fn check_only_promises(&mut self) {
        self.watcher.recorder.sessions = Sessions::new(Versions::Nothing);
        self.audit.is_only_on_request = true;
    }

    /// Keeps what travels from now on.
    pub fn begin_tap(&mut self, wanted: Wanted) {
        self.tap = Some(OpenTap::new(wanted));
    }

    /// Takes what was kept since then.
    pub fn end_tap(&mut self) -> Option<Tap> {
        Some(self.tap.take()?.close(&self.world))
    }

    /// Finished operations, then those still under way, if the history is kept.
    pub fn history(&self) -> impl Iterator<Item = Operation> + '_ {
        let open = self.world.node_ids().filter_map(|node| self.world.process(node).as_client());
        let open = open
            .flat_map(|client| client.open_operations())
            .filter(|done| self.blueprint().records.is_judged(done.key));
        let open = open.map(|done| operation(&done, None));
        self.watcher.recorder.history().copied().chain(open)
    }

    /// Operations that were asked for and not yet answered.
    pub fn open_operations(&self) -> u64 {
        let clients = self.world.node_ids().filter_map(|node| self.world.process(node).as_client());
        clients.map(|client| client.in_flight() as u64).sum()
    }

    /// Processes everything up to and including `until`.
    pub fn run_until(&mut self, until: SimTime) {
        while self.is_here() {
            let stop = self.next_stop(self.bucket_ends());
            let upto = until.min(stop);
            if !self.with_runner(|runner, run| runner.run_until(run, upto)) {
                self.run_world_until(upto);
            }
            if upto < stop {
                return;
            }
            if stop == self.bucket_ends() {
                self.close_bucket();
            } else {
                self.audit_behind_at(stop, false);
            }
            if upto == until {
                return;
            }
        }
    }

    fn bucket_ends(&self) -> SimTime {
        SimTime(self.bucket.0 * (self.buckets.len() as u64 + 1))
    }

    pub(super) fn run_world_until(&mut self, until: SimTime) {
        let ClusterRun { world, watcher, tap, .. } = self;
        match tap {
            None => world.run_until(until, &mut |now, node, output| watcher.output(now, node, output)),
            Some(tap) => tap.run_until(world, until, |now, node, output| watcher.output(now, node, output)),
        }
    }

    /// Processes one event, if it is not later than `limit`; returns its time.
    pub fn step(&mut self, limit: SimTime) -> Option<SimTime> {
        let next = self.world.next_event_time().filter(|next| *next <= limit)?;
        if self.runner.is_some() {
            self.run_until(next);
            return Some(next);
        }
        while self.next_stop(self.bucket_ends()) < next {
            self.run_until(self.next_stop(self.bucket_ends()));
        }
        let ClusterRun { world, watcher, .. } = self;
        world.step(&mut |now, node, output| watcher.output(now, node, output));
        Some(next)
    }

    pub fn next_event_time(&self) -> Option<SimTime> {
        self.world.next_event_time().filter(|_| self.is_here())
    }

    fn close_bucket(&mut self) {
        let lag_ms = self.replication_lag_ms();
        if let Some(lag) = lag_ms {
            self.lag_ms_max = Some(self.lag_ms_max.map_or(lag, |max| max.max(lag)));
        }
        self.audit_updates();
        self.tell_unseen();
        self.audit_transactions();
        self.audit_writes();
        if self.losses.has_lost_disk {
            self.audit_shards();
        }
        self.read_meters();
        self.compare_views();
        self.look_at_replicas();
        let compared = self.watcher.recorder.service.as_ref().map(|service| service.compared);
        self.look_at_overlay();
        self.look_at_leader();
        self.judge_convictions();
        let mut counts = self.watcher.recorder.counts;
        counts.lost_writes += self.losses.found();
        let since = counts.since(&self.counts_at_bucket);
        let used = self.paid_use(self.world.now());
        let cost = self.watcher.blueprint.tariff.over(
            self.bucket.0,
            used.since(self.used_at_bucket),
            self.backup_bytes(),
            since.ok,
        );
        self.watcher.tell_rest(self.world.now());
        self.measure_loads();
        self.measure_flows();
        let blamed = self.blame_failures(&since, self.patience + self.bucket);
        self.look_at_errors(since.ok, blamed, self.bucket);
        self.counts_at_bucket = counts;
        self.used_at_bucket = used;
        self.buckets.push(Bucket {
            counts: since,
            latency: self.watcher.recorder.close_bucket(),
            lag_ms,
            views: compared.map(|compared| (self.log_lag(), compared.missing)),
            usd_per_hour: cost.usd_per_hour,
        });
        self.look_at_cores(self.bucket);
        self.look_at_primaries(self.bucket);
        self.look_at_balancers(self.bucket);
    }

    /// The parts that the overlay of a ring is in, without the nodes that are down. Nodes that know
    /// each other but are cut off from each other are in one part.
    pub fn overlay(&self) -> (u16, Vec<Option<u16>>) {
        let Blueprint { directory, ring_part, .. } = self.blueprint();
        let is_of_ring = |node: NodeId| Some(usize::from(directory.seats[node.index()].part)) == *ring_part;
        let member = |node: NodeId| {
            let ring = self.world.process(node).as_ring().filter(|_| is_of_ring(node))?;
            ring.gossip().has_started().then_some(ring)
        };
        let there: Vec<bool> = self.world.node_ids().map(|node| member(node).is_some()).collect();
        let nodes = self.world.node_ids().filter_map(|node| Some((node, member(node)?)));
        let links = nodes.flat_map(|(node, ring)| {
            let known = ring.gossip().overlay().now();
            known.map(move |peer| (node.0, ring.settings().nodes[usize::from(peer)].0))
        });
        parts(&there, links)
    }

    /// Bytes that a copy of it shares with nobody: above all what ring nodes believe of each other.
    pub fn unshared_bytes(&self) -> usize {
        let nodes = self.world.node_ids().filter_map(|node| self.world.process(node).as_ring());
        nodes.map(|ring| ring.gossip().memory_bytes()).sum()
    }

    /// Whether a node is up, neither paused nor a ring node that still replays its commit log.
    pub fn could_answer(&self, node: NodeId) -> bool {
        let body = self.world.body(node);
        let is_replaying = self.world.process(node).as_ring().is_some_and(RingNode::is_replaying);
        !body.is_down() && !body.is_paused() && !is_replaying
    }

    /// How often a ring node believed another one dead that was up, paused ones aside.
    pub fn false_convictions(&self) -> u64 {
        self.false_convictions
    }

    /// Who is up when the bucket ends was convicted falsely in it.
    fn judge_convictions(&mut self) {
        let convicted = self.watcher.take_convicted();
        let is_false = |node: &&NodeId| self.could_answer(**node);
        self.false_convictions += convicted.iter().filter(is_false).count() as u64;
    }

    /// Tells if the overlay broke, or is whole again. No node can know it: each sees its part only.
    fn look_at_overlay(&mut self) {
        let Some(ring) = self.watcher.blueprint.design.ring() else { return };
        if ring.gossip.peers == GossipPeers::Everybody {
            return;
        }
        let (count, part_of) = self.overlay();
        // All of it may be down.
        let count = count.max(1);
        if count != self.overlay_parts {
            if count > self.overlay_parts {
                self.watcher.incidents.count(Incident::OverlayBroken);
            }
            self.overlay_parts = count;
            let now = self.world.now();
            self.watcher.tell(now, Notable::Overlay { parts: count, part_of: Rc::new(part_of) });
        }
    }

    /// Counts it if nobody leads the configuration service for long.
    fn look_at_leader(&mut self) {
        let mut configs =
            self.world.node_ids().filter_map(|node| Some((node, self.world.process(node).as_config()?)));
        let mut there = false;
        let leads = configs.any(|(node, config)| {
            there = true;
            !self.world.body(node).is_down() && config.leads(self.world.body(node).clock(self.world.now()))
        });
        if there {
            self.watcher.incidents.led(leads, self.bucket);
        }
    }

    /// What needed somebody's hands, as its nodes reported it.
    pub fn reported_incidents(&self) -> Incidents {
        self.watcher.incidents.counts()
    }

    fn measure_loads(&mut self) {
        let mut loads = Vec::with_capacity(self.loads.len());
        let mut busy_now = Vec::with_capacity(self.loads.len());
        for node in self.world.node_ids() {
            let machine = self.world.body(node).machine();
            let busy = machine.busy_time().0;
            let capacity = self.bucket.0 as f64 * f64::from(machine.cores);
            let used = busy.saturating_sub(self.busy_at_bucket[node.index()]) as f64;
            loads.push((used / capacity).min(1.0) as f32);
            busy_now.push(busy);
        }
        self.loads = Rc::new(loads);
        self.busy_at_bucket = Rc::new(busy_now);
    }

    /// Lets a fault act on this cluster from now on.
    pub fn begin_fault(&mut self, fault: &FaultSpec) -> FaultId {
        let kind = self.watcher.blueprint.directory.resolve(fault);
        let is_of_ring = |(undertaking, _): (Undertaking, u16)| undertaking.is_of_ring();
        let may_lose = matches!(kind, FaultKind::Crash { .. } | FaultKind::Kill { .. })
            || fault.operation().is_some_and(is_of_ring);
        self.losses.has_lost_disk |= matches!(kind, FaultKind::Crash { disk_lost: true, .. });
        let Blueprint { records, design, .. } = &*self.watcher.blueprint;
        if self.watcher.recorder.has_behind() || may_lose && records.has_rings(design) {
            self.losses.is_due = true;
            self.watcher.changed_at = self.world.now();
        }
        let ClusterRun { world, watcher, .. } = self;
        let id = world.begin_fault(kind, &mut |now, node, output| watcher.output(now, node, output));
        self.with_runner(Runner::notice_fault);
        id
    }

    /// Ends a fault; what it touched, unless it has ended before.
    pub fn lift_fault(&mut self, id: FaultId) -> Option<Touched> {
        let ClusterRun { world, watcher, .. } = self;
        let touched = world.lift_fault(id, &mut |now, node, output| watcher.output(now, node, output));
        if touched.is_some() && self.watcher.blueprint.service.is_none() {
            self.convergence.begins(self.world.now(), self.goals());
        }
        self.with_runner(Runner::notice_fault);
        touched
    }

    /// What an active fault has touched so far.
    pub fn touched(&self, id: FaultId) -> Option<Touched> {
        self.world.active_faults().iter().find(|fault| fault.id == id).map(|fault| fault.touched)
    }

    /// Takes what is worth telling and was not yet told.
    pub fn take_notable(&mut self) -> Vec<(SimTime, Notable)> {
        self.watcher.take_notable()
    }
}
