//! Builds the frames that the page draws.
//!
//! **To add a field to frames.** Each design runs on its own worker (`crates/driver/src/lanes`). A field of
//! `ClusterFrame` needs no further work. Any other field that depends on the simulation must be merged in
//! `crates/driver/src/lanes/merge.rs`. Test: `crates/report/tests/suite/lanes.rs` compares whole frames.

use crate::following::FollowedKey;
use crate::layout::{moving_arcs, ring_arcs, shard_labels};
use crate::run::{Future, Session};
use faultline_cluster::message::{CLASS_REQUEST, CLASS_RESPONSE};
use faultline_cluster::role::Role;
use faultline_cluster::run::{Bucket, ClusterRun};
use faultline_cluster::view_counts::{PartitionNow, ViewOutcome};
use faultline_describe::status::{Belief, Time};
use faultline_engine::node::Body;
use faultline_engine::random::mix;
use faultline_engine::world::InFlight;
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_event_log::message::{CLASS_FETCHED, CLASS_GROUP, CLASS_LOG_REPLICATION, CLASS_PRODUCED};
use faultline_front::message::{CLASS_CHECK, CLASS_LOOKED_UP};
use faultline_measure::recorder::Recorder;
use faultline_ring::message::{CLASS_GOSSIP, CLASS_READ_RESPONSE, CLASS_REPAIR, CLASS_WRITE_ACKNOWLEDGEMENT};
use faultline_scenario::fault::FaultSpec;
use faultline_scenario::kind::Kind;
use faultline_service::message::CLASS_OBJECT_REPLY;
use faultline_sql::message::{CLASS_CONTROL, CLASS_REPLICATION, CLASS_REPLY};
use faultline_texts::text;
use faultline_words::activity_words;
use faultline_words::answers::{last_second, lately, share, slower};
use faultline_words::conditions::Conditions;
use faultline_words::copy_figures::CopyFigures;
use faultline_words::ending::{Ending, answered, ended, ending, lost};
use faultline_words::explanation::Names;
use faultline_words::explanation::{Explanation, explain};
use faultline_words::frame::{
    Answers, ArcKind, BranchFrame, Checked, ClusterFrame, FaultFrame, FaultTouch, Figures,
    MESSAGES_SHOWN_MAX, MessageFrame, MessageUse, NodeFrame, PartitionFrame, SeriesPoint, ServiceFigures,
    StopFrame,
};
use faultline_words::frame::{Bill, Inspector, Line, MarkFrame};
use faultline_words::operation_words;
use faultline_words::transaction_figures::TransactionFigures;
use faultline_words::view_figures::ViewFigures;
use serde::{Deserialize, Serialize};

/// A snapshot of a run at one moment, with everything that the page needs to draw it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Frame {
    pub time_ns: u64,
    /// The latest time to which the current branch of the run has been simulated. The timeline can be
    /// scrubbed from 0 to this time.
    pub frontier_ns: u64,
    pub playing: bool,
    /// The target time of the current fast-forward. `None` if the run is not fast-forwarding.
    pub leads_to_ns: Option<u64>,
    pub finished: bool,
    /// The requested playback speed, in simulated seconds per real second.
    pub speed: f64,
    /// The recently achieved playback speed, in simulated seconds per real second.
    pub reached_speed: f64,
    pub trace_hash: u64,
    pub events: u64,
    pub clusters: Vec<ClusterFrame>,
    pub faults: Vec<FaultFrame>,
    pub branches: Vec<BranchFrame>,
    /// The narration lines that are new or changed since the last update of the page. If `reset` is set, all
    /// retained lines.
    pub narration: Vec<Line>,
    /// The violations found since the last frame. If `reset` is set, all violations.
    pub marks: Vec<MarkFrame>,
    /// Index of the first time series bucket in this update. The page keeps the earlier buckets.
    pub series_from: u32,
    /// Whether the page must discard its accumulated narration and time series, because the run was rewound
    /// or loaded.
    pub reset: bool,
    pub inspector: Option<Inspector>,
    pub bill: Option<Box<Bill>>,
    /// What each fault has done so far, and the followed key in each design. Both are empty unless the driver
    /// explains its frames.
    pub explanations: Vec<Explanation>,
    pub keys: Vec<FollowedKey>,
}

/// How long a message that the network stopped stays visible.
const STOPS_SHOWN_FOR: SimDuration = SimDuration::from_ms(400);
/// Maximum number of peers that a frame lists as believed dead by one ring node.
const DOUBTED_SHOWN_MAX: usize = 64;

/// Builds a cluster's snapshot for the page, with its time series from bucket `series_from` on. Node labels
/// and token ranges are included only if the map version differs from `labelled`.
pub fn cluster_frame(
    session: &Session,
    run: &ClusterRun,
    series_from: usize,
    labelled: Option<u32>,
) -> ClusterFrame {
    let mut frame = cluster_frame_without_advice(session, run, series_from, labelled);
    if run.is_here() && session.is_over() {
        faultline_words::advice::add_to(&mut frame.figures, run);
    }
    frame
}

pub fn cluster_frame_without_advice(
    session: &Session,
    run: &ClusterRun,
    series_from: usize,
    labelled: Option<u32>,
) -> ClusterFrame {
    if !run.is_here() {
        return ClusterFrame::default();
    }
    let world = run.world();
    let (messages, under_way) = messages(run);
    let now = session.now();
    let is_new = labelled != run.map_version();
    let stops = world.network().stops().filter(|stop| now.since(stop.at) <= STOPS_SHOWN_FOR);
    let conditions = Conditions::of(run);
    ClusterFrame {
        figures: figures_without_advice(session, run),
        nodes: world.node_ids().map(|node| node_frame(run, node, &conditions)).collect(),
        parts: conditions.parts(),
        wires: conditions.wires(),
        messages,
        messages_under_way: under_way,
        stops: stops.map(|stop| StopFrame { from: stop.from.0, to: stop.to.0, at_ns: stop.at.0 }).collect(),
        series: series(run, session.bucket(), series_from),
        trace_hash: run.trace_hash(),
        labels: if is_new { shard_labels(run) } else { Vec::new() },
        partitions: run.partitions().iter().map(partition_frame).collect(),
        arcs: if is_new { ring_arcs(run) } else { Vec::new() },
        moving_arcs: if is_new { moving_arcs(run) } else { Vec::new() },
    }
}

/// Returns a cluster's time series, starting at bucket `from`.
pub fn series(run: &ClusterRun, bucket: SimDuration, from: usize) -> Vec<SeriesPoint> {
    let views = |number: usize| run.audited_views(SimTime(run.bucket().0 * (number as u64 + 1)));
    let points = run.buckets().iter().skip(from).zip(from..);
    points.map(|(point, number)| series_point(point, views(number).unwrap_or_default(), bucket)).collect()
}

fn series_point(bucket: &Bucket, views: ViewOutcome, length: SimDuration) -> SeriesPoint {
    let per_second = |count: u64| (count as f64 / (length.0 as f64 / 1e9)) as f32;
    let counts = &bucket.counts;
    SeriesPoint {
        throughput: per_second(counts.invoked),
        goodput: per_second(counts.ok),
        errors: per_second(counts.errors()),
        rejected: per_second(counts.rejected),
        read_ms_p50: bucket.latency.read_ms_p50,
        read_ms_p99: bucket.latency.read_ms_p99,
        write_ms_p50: bucket.latency.write_ms_p50,
        write_ms_p99: bucket.latency.write_ms_p99,
        stale_reads: per_second(counts.stale_reads),
        lost_writes: counts.lost_writes as f32,
        lag_ms: bucket.lag_ms.map_or(f32::NAN, |lag| lag as f32),
        log_lag: bucket.views.map_or(f32::NAN, |(lag, _)| lag as f32),
        views_missing: bucket.views.map_or(f32::NAN, |(_, missing)| missing as f32),
        views_lost: views.lost as f32,
        views_waiting: views.waiting as f32,
        views_counted_twice: views.counted_twice as f32,
        usd_per_hour: bucket.usd_per_hour as f32,
    }
}

/// Returns the metrics that are shown above a cluster. During the run, rates and latencies cover the last
/// second. Afterwards they cover the whole run, as in the report.
pub fn figures(session: &Session, run: &ClusterRun) -> Figures {
    let mut figures = figures_without_advice(session, run);
    if session.is_over() {
        faultline_words::advice::add_to(&mut figures, run);
    }
    figures
}

fn figures_without_advice(session: &Session, run: &ClusterRun) -> Figures {
    let now = session.now();
    let summary = run.summary(now);
    let over = session.is_over();
    let worse = run.worse_when_drained();
    let (throughput, goodput, quantiles) = if over {
        let seconds = (now.0 as f64 / 1e9).max(f64::MIN_POSITIVE);
        let quantiles =
            [summary.read.p50_ms, summary.read.p99_ms, summary.write.p50_ms, summary.write.p99_ms];
        (summary.invoked as f64 / seconds, summary.goodput_per_second, quantiles)
    } else {
        let (counts, span) = last_second(run);
        let seconds = (span.0 as f64 / 1e9).max(f64::MIN_POSITIVE);
        let quantiles = run.recorder().recent_quantiles_ms(now);
        (counts.invoked as f64 / seconds, counts.ok as f64 / seconds, quantiles)
    };
    let counts = run.recorder().counts;
    let visibility = &run.recorder().visibility;
    let probes = session.scenario().workload.probes.as_ref();
    let first = probes.and_then(|probes| probes.at_ms.first());
    let tariff = &run.blueprint().tariff;
    let mut figures = Figures {
        answers: lately(run),
        before_fault: before_fault(session, run),
        checked: match &run.blueprint().records {
            records if records.is_all_judged() && run.has_unfollowed_cells() => Checked::NotAllWrites,
            records
                if records.is_all_judged() && run.has_operator_writes() && run.deleted_rows().is_none() =>
            {
                Checked::NotOperatorWrites
            }
            records if records.is_all_judged() => Checked::All,
            records if records.is_any_judged() => Checked::Part,
            _ => Checked::Nothing,
        },
        invoked: summary.invoked,
        ok: summary.ok,
        failed: summary.failed,
        rejected: counts.rejected,
        failure_advice: None,
        unknown: if over { summary.unknown } else { counts.unknown },
        cut_short: if over { run.waiting().answered() } else { 0 },
        causes: if over { summary.causes } else { run.recorder().causes() },
        throughput_per_second: throughput,
        sent_per_second: if over { throughput as f32 } else { sent_per_second(run) },
        unanswered_as_told: run.buckets().iter().map(|bucket| bucket.counts.failures()).sum(),
        usd_added_by_faults: crate::bill::added_by_faults(run, now),
        is_cost_with_faults: run.is_cost_with_faults(),
        goodput_per_second: goodput,
        read_latency_ms_p50: quantiles[0],
        read_latency_ms_p99: quantiles[1],
        write_latency_ms_p50: quantiles[2],
        write_latency_ms_p99: quantiles[3],
        stale_reads: summary.stale_reads,
        lost_acknowledged_writes: summary.lost_acknowledged_writes,
        transactions: TransactionFigures::of(run, over),
        copies: CopyFigures::of(run, over),
        delivery: run.deliveries(),
        rules: faultline_words::rule_figures::Rules::of(session.scenario(), run, over),
        writes_waiting: run.writes_waiting(),
        loss_advice: None,
        stale_advice: None,
        has_backlog: !run.backlogs(now).is_empty(),
        replication_lag_ms: if over { summary.replication_lag_ms_max } else { run.replication_lag_ms() },
        visible_after_ms: probes.and_then(|_| visibility.t_visibility_ms()),
        visible_at: first.copied().zip(visibility.consistent_share(0)),
        service: service_figures(run, over),
        views: ViewFigures::of(run, over),
        usd_per_hour: summary.cost.usd_per_hour,
        usd_per_month: summary.cost.usd_per_month,
        standing_usd_per_month: tariff.standing_usd_per_hour() * tariff.hours_per_month,
        usd_per_million_operations: summary.cost.usd_per_million_operations,
    };
    figures.answers.usd_per_month = figures.usd_per_month;
    figures.answers.lost = lost(&figures);
    // The story reports the first stale read at once, and then counts by buckets. A console marks each one at once.
    let told: u64 = run.buckets().iter().map(|bucket| bucket.counts.stale_reads).sum();
    if !over && told > 0 && run.console().is_empty() {
        (figures.answers.stale_reads, figures.stale_reads) = (told, told);
    }
    if over {
        figures.unanswered_as_told = figures.unanswered();
        figures.answers.answered = share(answered(&figures), ended(&figures));
        let Recorder { reads, writes, .. } = worse.unwrap_or(run).recorder();
        figures.answers.p99_ms = slower(reads.summary().p99_ms, writes.summary().p99_ms);
    }
    figures
}

fn sent_per_second(run: &ClusterRun) -> f32 {
    let design = &run.blueprint().design;
    let of_users = design.wires.iter().filter(|wire| design.kind_of(wire.from) == Kind::Users);
    of_users.map(|wire| run.flow(wire.from, wire.to).requests).sum()
}

/// Returns the headline metrics from before the earliest active fault, or else before the most recent fault.
/// Once the run is over, returns those from before the first fault.
fn before_fault(session: &Session, run: &ClusterRun) -> Option<Answers> {
    let begun = &session.state().begun;
    let fault = begun.iter().find(|fault| fault.ended.is_none() || session.is_over()).or(begun.last())?;
    let cluster = session.clusters().iter().position(|other| std::ptr::eq(other, run))?;
    Some(fault.answers_before[cluster]).filter(|answers| answers.answered.is_some())
}

/// Maximum number of failed or waiting operations that a summary names for one design.
const UNFINISHED_MAX: usize = 3;

/// Summarizes a session's results so far, in words. The causes are in its explanations.
pub fn ending_of(session: &Session) -> Ending {
    let with_titles = |run: &ClusterRun| {
        let (mut figures, names) = (figures(session, run), Names::of(run));
        figures.views.iter_mut().for_each(|views| views.waits_for = names.put_into(&views.waits_for));
        figures
    };
    let all = Vec::from_iter(session.clusters().iter().map(with_titles));
    let mut ending =
        ending(session.clusters().iter().zip(&all).map(|(run, figures)| (run.name(), run.kind(), figures)));
    for (design, run) in ending.designs.iter_mut().zip(session.clusters()) {
        for sentence in operation_words::unfinished(run).take(UNFINISHED_MAX) {
            design.sentence = format!("{} {sentence}", design.sentence);
        }
    }
    ending
}

/// Returns a counting service's statistics: from the latest periodic comparison with its database, or exact
/// once the run is over.
fn service_figures(run: &ClusterRun, over: bool) -> Option<ServiceFigures> {
    let summary = run.recorder().service.as_ref()?.summary();
    let compared = if over { run.compared_views()? } else { summary.compared };
    let shown = summary.shown;
    Some(ServiceFigures {
        views_taken: compared.taken,
        views_counted: compared.counted,
        views_missing: compared.missing,
        views_overdue: compared.overdue,
        views_counted_twice: compared.excess,
        dead_letters: summary.counts.dead_letters_malformed + summary.counts.dead_letters_late,
        log_lag: run.log_lag(),
        shown_after_ms: (shown.count > 0).then_some((shown.p50_ms, shown.p99_ms)),
    })
}

fn partition_frame(partition: &PartitionNow) -> PartitionFrame {
    PartitionFrame {
        leader: partition.leader.map(|node| node.0),
        lag: partition.end.saturating_sub(partition.counted),
    }
}

fn node_frame(run: &ClusterRun, node: NodeId, conditions: &Conditions) -> NodeFrame {
    let world = run.world();
    let body = world.body(node);
    let (described, machine) = (run.node(node), body.machine());
    let (queue, queue_limit) = match described.gauges().own_queue {
        Some((length, limit)) => (length as u32, limit as u32),
        None => (machine.queue_len() as u32, machine.queue_limit),
    };
    let (requests_ended, requests_failed) = run.recent_requests(node);
    NodeFrame {
        lease: described
            .lease(world.now())
            .filter(|_| !body.is_down())
            .map(|lease| (lease.token, lease.is_over)),
        requests_ended,
        requests_failed,
        condition: conditions.node(node),
        is_cause: conditions.is_cause(node),
        bottleneck: conditions.bottleneck(node).map(String::from),
        up: !body.is_down(),
        stands_by: conditions.is_stopped(node),
        paused: body.is_paused(),
        slow: body.slow_factor() > 1.0 || body.disk_slow_factor() > 1.0,
        clock_offset_ns: body.wall_clock_error_ns(world.now()),
        queue,
        queue_limit,
        load: if described.profile().is_client { 0.0 } else { run.loads()[node.index()] },
        state: down_words(body)
            .map(String::from)
            .or_else(|| conditions.is_stopped(node).then(|| text!("said.state.stands_by").to_string()))
            .or_else(|| activity_words::of_node(run, node))
            .unwrap_or_default(),
        primary: leads(run, node),
        conflict: is_in_conflict(run, node),
        arc: arc(run, node),
        believes_dead: match described.belief(run.time_at(node)) {
            Some(Belief::Dead(dead)) => dead.iter().take(DOUBTED_SHOWN_MAX).map(|peer| peer.0).collect(),
            _ => Vec::new(),
        },
    }
}

/// Whether a node is up and acts as a leader.
fn leads(run: &ClusterRun, node: NodeId) -> bool {
    !run.world().body(node).is_down() && run.node(node).leads(run.time_at(node).clock)
}

/// Whether a node is one of several primaries of its shard (split brain). Raft is exempt, because only one of
/// two leaders can commit.
fn is_in_conflict(run: &ClusterRun, node: NodeId) -> bool {
    let Some(server) = run.node(node).server().filter(|server| server.raft.is_none()) else { return false };
    leads(run, node) && server.servers.iter().any(|other| *other != node && leads(run, *other))
}

/// Returns a label for why a node is down. `None` if the node is up.
pub fn down_words(body: &Body<Role>) -> Option<&'static str> {
    body.is_down().then(|| {
        if body.is_switched_off() {
            text!("said.state.switched_off")
        } else if body.is_machine_dead() {
            text!("said.state.down")
        } else if body.is_starting() {
            text!("said.state.starting")
        } else {
            text!("said.state.killed")
        }
    })
}

/// Returns the progress arc that is drawn around a node. It shows missed health checks, the highest suspicion
/// among neighbours that still trust the node, or the time since its last checkpoint.
fn arc(run: &ClusterRun, node: NodeId) -> Option<(f32, ArcKind)> {
    let (world, described) = (run.world(), run.node(node));
    let (now, is_up) = (world.now(), |node: &NodeId| !world.body(*node).is_down());
    if described.server().is_some() {
        let controllers = world
            .node_ids()
            .filter(is_up)
            .map(|other| run.node(other))
            .filter(|other| other.profile().is_controller);
        let mut missed = controllers.filter_map(|controller| {
            let Belief::MissedChecks(servers) = controller.belief(Time { now, clock: now })? else {
                return None;
            };
            servers.into_iter().find(|(server, _)| *server == node).map(|(_, share)| share)
        });
        return missed
            .next()
            .filter(|share| *share > 0.0)
            .map(|share| (share.min(1.0), ArcKind::HealthCheck));
    }
    if let Some((member, watchers)) = described.watchers() {
        let suspicions =
            watchers.into_iter().filter(is_up).filter_map(|watcher| run.node(watcher).suspicion(member, now));
        let share = suspicions.fold(0.0, f64::max) as f32;
        // Suspicion below a quarter is the ordinary wait for the next rumour.
        return (share > 0.25).then_some((share, ArcKind::Suspicion));
    }
    Some((described.checkpoint_share(now)? as f32, ArcKind::Checkpoint))
}

/// Returns a sample of the messages in flight, and their total number. Sampling uses a hash of each message,
/// so a message that is shown stays shown.
fn messages(run: &ClusterRun) -> (Vec<MessageFrame>, u32) {
    let travelling = || run.world().in_flight().filter(|message| message.from != message.to);
    let count = travelling().count();
    let share = MESSAGES_SHOWN_MAX as f64 / count.max(MESSAGES_SHOWN_MAX) as f64;
    let below = (share * u64::MAX as f64) as u64;
    let identity = |message: &InFlight| {
        mix(message.sent.0 ^ u64::from(message.from.0) << 48 ^ u64::from(message.to.0) << 32)
    };
    let shown = travelling().filter(|message| identity(message) <= below).take(MESSAGES_SHOWN_MAX);
    let frames = shown.map(|message| MessageFrame {
        from: message.from.0,
        to: message.to.0,
        sent_ns: message.sent.0,
        arrives_ns: message.arrives.0,
        use_for: message_use(message.class),
    });
    (frames.collect(), count as u32)
}

/// Maps a message class to the category that the picture draws.
pub fn message_use(class: u8) -> MessageUse {
    match class {
        CLASS_REQUEST => MessageUse::Request,
        CLASS_RESPONSE | CLASS_REPLY | CLASS_WRITE_ACKNOWLEDGEMENT | CLASS_READ_RESPONSE => MessageUse::Reply,
        CLASS_PRODUCED | CLASS_FETCHED | CLASS_OBJECT_REPLY | CLASS_LOOKED_UP => MessageUse::Reply,
        CLASS_REPLICATION | CLASS_REPAIR | CLASS_LOG_REPLICATION => MessageUse::Replication,
        CLASS_GOSSIP => MessageUse::Gossip,
        CLASS_CONTROL | CLASS_GROUP | CLASS_CHECK => MessageUse::Control,
        _ => MessageUse::Request,
    }
}

/// Describes every past, active and scheduled fault of the current timeline branch for the page.
pub fn fault_frames(session: &Session) -> Vec<FaultFrame> {
    let state = session.state();
    let clusters = session.clusters();
    let begun = |number: u32| state.begun.iter().find(|begun| begun.number == number);
    session
        .script()
        .faults()
        .iter()
        .map(|fault| {
            let begun = begun(fault.number);
            let nothing = || vec![FaultTouch::default(); clusters.len()];
            let directories = || clusters.iter().map(|run| &run.blueprint().directory);
            FaultFrame {
                is_about_zones: fault.fault.names_places(),
                number: fault.number,
                name: fault.fault.name().to_string(),
                label: operation_words::labelled(fault.fault.describe(), begun, clusters, session.is_over()),
                begin_ns: fault.begin.0,
                end_ns: begun.and_then(|begun| begun.ended).or(fault.end).map(|end| end.0),
                active: begun.is_some_and(|begun| begun.ended.is_none()),
                time_left: operation_words::time_left(begun, clusters),
                touched: begun.map_or_else(nothing, |begun| begun.touched(clusters)),
                nodes: directories().map(|directory| directory.acts_on(&fault.fault)).collect(),
                groups: match &fault.fault {
                    FaultSpec::Partition { groups } => {
                        directories().map(|directory| directory.groups(groups)).collect()
                    }
                    FaultSpec::OneWayCut { from, to } => {
                        let groups = [from.clone(), to.clone()];
                        directories().map(|directory| directory.groups(&groups)).collect()
                    }
                    _ => Vec::new(),
                },
                one_way: matches!(fault.fault, FaultSpec::OneWayCut { .. }),
            }
        })
        .collect()
}

/// Describes every branch of a session's timeline for the page.
pub fn branch_frames(session: &Session) -> Vec<BranchFrame> {
    let current = session.current_future().id;
    session.futures().iter().map(|future| branch_frame(session, future, current)).collect()
}

fn branch_frame(session: &Session, future: &Future, current: u32) -> BranchFrame {
    let own = future.commands.iter().find(|logged| future.parent.is_none() || logged.at >= future.forked_at);
    let label = match own.map(|logged| &logged.command) {
        None => text!("said.future.as_it_was").to_string(),
        Some(crate::command::Command::Begin { fault, .. }) => fault.describe(),
        Some(crate::command::Command::Sql { text, .. }) => {
            const CHARS_MAX: usize = 40;
            let more = text.chars().nth(CHARS_MAX).map(|_| '…');
            text.chars().take(CHARS_MAX).chain(more).collect()
        }
        Some(crate::command::Command::Lift { fault }) => {
            let lifted = session.script().fault(*fault).map(|fault| fault.fault.describe());
            let fault = lifted.unwrap_or_else(|| text!("said.fault.numbered", number = fault));
            text!("said.future.lifted", fault)
        }
    };
    BranchFrame {
        id: future.id,
        parent: future.parent,
        forked_at_ns: future.forked_at.0,
        frontier_ns: future.frontier.0.max(if future.id == current { session.now().0 } else { 0 }),
        current: future.id == current,
        label,
    }
}

/// Explains a design's run so far; see [`explain`].
pub fn explanations(session: &Session, cluster: usize) -> Vec<Explanation> {
    explanations_with(session, cluster, &figures(session, &session.clusters()[cluster]))
}

/// Like [`explanations`], but reuses the design's figures.
pub fn explanations_with(session: &Session, cluster: usize, figures: &Figures) -> Vec<Explanation> {
    explain(session.scenario(), session.clusters(), cluster, figures, session.is_over())
}
