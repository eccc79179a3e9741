//! The consumer group coordinator, which assigns partitions to workers.
//!
//! Models server-side assignment as in Kafka 4.0 (KIP-848). The broker that leads partition 0 coordinates.
//! Each member's heartbeat lists the partitions that it owns, and the reply lists its target assignment.
//! There is no global barrier: a member revokes the partitions that are not in its target. A partition goes
//! to its next owner only when the previous owner confirms this, or its session expires.
//!
//! ```text
//! A owns 0 1 2 3 ── B joins ──► A's target is 0 1 ── A reports 0 1 ──► B's target is 2 3
//! ```
//!
//! Each assignment of a partition gets a generation, made of the coordinator's term and a counter.
//! Generations rise even across coordinators, so a checkpoint store can fence an owner that was presumed
//! dead.
//!
//! Assignments are sticky, and balanced to within one partition. A member that is leaving gets no new
//! partitions. An operator can force a full reassignment.
//!
//! A consumer that restarts is a new member, as it is without `group.instance.id`. Its former partitions stay
//! with the member that it was until that member's session expires.
//!
//! `stop_the_world` selects Kafka's classic, eager protocol: whenever a member joins or leaves, all members
//! revoke all partitions before any is reassigned. So the whole group waits for a dead member's session.
//!
//! Simplified: Kafka's coordinator persists the group in a log. Here a new coordinator rebuilds the group
//! from heartbeats, and assigns no unclaimed partition until a session time-out has passed. Only the very
//! first coordinator skips that wait. Committed offsets are stored in the partition itself (Kafka has a
//! separate log), unless consumers keep them in their own checkpoints. A log is one topic. Each group has its
//! own members, assignment and offsets.

use crate::message::{LogEvent, LogHost};
use crate::settings::Log;
use faultline_engine::table::Table;
use faultline_engine::{Context, NodeId, SimDuration, SimTime};
use std::rc::Rc;

/// A partition assigned to a group member, with its fencing generation. A later owner has a higher
/// generation.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Assignment {
    pub partition: u16,
    pub generation: u64,
}

/// The current and the target owner of one partition.
#[derive(Clone, Copy, Default)]
struct Ownership {
    /// The member that owns the partition and has not revoked it. `given` is the member epoch that granted
    /// it.
    holder: Option<NodeId>,
    given: u64,
    /// The generation of the partition's latest assignment.
    generation: u64,
    wanted: Option<NodeId>,
    /// If the partition belongs to a former member whose process has restarted: that member's last heartbeat.
    abandoned: Option<SimTime>,
}

#[derive(Clone)]
struct Member {
    heard: SimTime,
    /// Whether a heartbeat has confirmed an assignment. After that, one without an epoch is of a new process.
    has_confirmed: bool,
    /// Whether the member is leaving: it revokes its partitions, and gets no new ones.
    leaves: bool,
    /// The epoch (version number) of the member's latest partition assignment, `target`.
    epoch: u64,
    target: Rc<[Assignment]>,
}

/// Maximum number of members of a consumer group. Further members get no reply.
const MEMBERS_MAX: usize = 1_024;

/// The coordinator of one consumer group. It runs on the broker that leads partition 0.
#[derive(Clone)]
pub struct Coordinator {
    term: u32,
    /// Number of assignment epochs and fencing generations that this group coordinator has issued in its
    /// term.
    counter: u32,
    /// The earliest time at which a new coordinator assigns partitions.
    assigns_at: SimTime,
    is_assigning: bool,
    stops_the_world: bool,
    /// Whether an eager rebalance is waiting for all partitions to be revoked. `is_stop_told` records that
    /// this was reported.
    is_stopping: bool,
    is_stop_told: bool,
    members: Table<Member>,
    /// The members whose processes have restarted and whose sessions have not expired, with their last
    /// heartbeats.
    former: Vec<(NodeId, SimTime)>,
    places: Vec<Ownership>,
}

impl Coordinator {
    /// Creates the coordinator for `term`. `is_first` says that no coordinator came before it.
    pub fn new(log: &Log, term: u32, is_first: bool, now: SimTime) -> Coordinator {
        // Wait for members that start together (`group.initial.rebalance.delay.ms`).
        let gather = SimDuration(2 * log.member_heartbeat.0);
        let wait = if is_first { gather.min(log.session_timeout) } else { log.session_timeout };
        Coordinator {
            term,
            counter: 0,
            assigns_at: now + wait,
            is_assigning: false,
            stops_the_world: log.stop_the_world,
            is_stopping: false,
            is_stop_told: false,
            members: Table::default(),
            former: Vec::new(),
            places: vec![Ownership::default(); usize::from(log.partitions)],
        }
    }

    pub fn term(&self) -> u32 {
        self.term
    }

    /// Returns the group members whose sessions have not expired.
    pub fn members(&self) -> impl Iterator<Item = NodeId> {
        self.members.iter().map(|(node, _)| NodeId(*node as u16))
    }

    /// Returns the group members that are not leaving.
    fn staying(&self) -> Vec<NodeId> {
        let staying = self.members.iter().filter(|(_, member)| !member.leaves);
        staying.map(|(node, _)| NodeId(*node as u16)).collect()
    }

    fn number(&mut self) -> u64 {
        self.counter += 1;
        u64::from(self.term) << 32 | u64::from(self.counter)
    }

    /// Handles a member's heartbeat, which lists the partitions that it owns as of `epoch`. Returns the
    /// member's new epoch and target assignment, or `None` if the group is full.
    pub fn on_alive<P: LogHost>(
        &mut self,
        node: NodeId,
        epoch: u64,
        (owned, leaves): (&[Assignment], bool),
        ctx: &mut Context<P>,
    ) -> Option<(u64, Rc<[Assignment]>)> {
        let now = ctx.monotonic();
        if epoch == 0 {
            self.abandon_if_restarted(node);
        }
        let is_new = !self.members.contains(node.0.into());
        if is_new && self.members.len() >= MEMBERS_MAX {
            return None;
        }
        if is_new && (self.is_assigning || epoch == 0) {
            ctx.output(LogEvent::MemberJoined { node });
        }
        let member = || Member { heard: now, has_confirmed: false, leaves, epoch: 0, target: Rc::from([]) };
        let member = self.members.entry(node.0.into(), member);
        member.heard = now;
        member.has_confirmed |= epoch > 0;
        let has_changed = std::mem::replace(&mut member.leaves, leaves) != leaves;
        self.learn(node, epoch, owned);
        if (is_new || has_changed) && self.is_assigning {
            self.balance();
        }
        self.grant_partitions();
        self.members.get(node.0.into()).map(|member| (member.epoch, Rc::clone(&member.target)))
    }

    /// Makes a member that had confirmed an assignment a former member, which keeps its partitions.
    fn abandon_if_restarted(&mut self, node: NodeId) {
        let Some(heard) =
            self.members.get(node.0.into()).filter(|old| old.has_confirmed).map(|old| old.heard)
        else {
            return;
        };
        self.members.remove(node.0.into());
        self.former.push((node, heard));
        for place in self.places.iter_mut().filter(|place| place.holder == Some(node)) {
            (place.holder, place.abandoned) = (None, Some(heard));
        }
    }

    /// Updates partition ownership from the partitions that a member's heartbeat claims or omits.
    fn learn(&mut self, node: NodeId, epoch: u64, owned: &[Assignment]) {
        for (number, place) in self.places.iter_mut().enumerate() {
            let claim = owned.iter().find(|assignment| usize::from(assignment.partition) == number);
            match claim {
                Some(claim) => {
                    // If two members claim a partition, the higher generation wins.
                    let is_later = claim.generation > place.generation;
                    if is_later || (claim.generation == place.generation && place.holder.is_none()) {
                        place.holder = Some(node);
                        place.generation = claim.generation;
                        place.given = 0;
                        if !self.is_assigning {
                            place.wanted = Some(node);
                        }
                    }
                }
                // The member has seen the assignment and does not claim the partition, so it has revoked it.
                None if place.holder == Some(node) && epoch >= place.given => place.holder = None,
                None => {}
            }
        }
    }

    /// Removes a member from the group, and reassigns its partitions.
    pub fn left(&mut self, node: NodeId) {
        if self.members.remove(node.0.into()).is_some() {
            self.forget(node);
        }
    }

    pub fn on_tick<P: LogHost>(&mut self, session_timeout: SimDuration, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        loop {
            let is_lost = |member: &Member| now.since(member.heard) > session_timeout;
            let lost = self.members.iter().find(|(_, member)| is_lost(member)).map(|(node, _)| *node);
            let Some(node) = lost.map(|node| NodeId(node as u16)) else {
                break;
            };
            ctx.output(LogEvent::MemberLost { node });
            self.left(node);
        }
        let has_expired = |heard: SimTime| now.since(heard) > session_timeout;
        if self.former.extract_if(.., |(_, heard)| has_expired(*heard)).count() > 0 {
            for place in &mut self.places {
                place.abandoned = place.abandoned.filter(|heard| !has_expired(*heard));
            }
            self.grant_partitions();
        }
        if !std::mem::replace(&mut self.is_stop_told, self.is_stopping) && self.is_stopping {
            ctx.output(LogEvent::WorldStops);
        }
        if !self.is_assigning && now >= self.assigns_at {
            self.is_assigning = true;
            self.balance();
            self.grant_partitions();
        }
    }

    /// Frees the partitions of a departed member, and rebalances.
    fn forget(&mut self, node: NodeId) {
        for place in &mut self.places {
            place.holder = place.holder.filter(|holder| *holder != node);
        }
        if self.is_assigning {
            self.balance();
            self.grant_partitions();
        }
    }

    /// Forces a full reassignment: each member's partitions move to the next member.
    pub fn assign_anew(&mut self) {
        self.is_stopping = self.stops_the_world && self.is_assigning;
        let members = self.staying();
        for place in self.places.iter_mut().filter(|_| self.is_assigning) {
            let rank = members.iter().position(|member| Some(*member) == place.wanted);
            place.wanted = rank.map(|rank| members[(rank + 1) % members.len()]);
        }
        self.grant_partitions();
    }

    /// Computes each partition's target owner, balancing evenly while moving as few partitions as possible.
    fn balance(&mut self) {
        let members = self.staying();
        if members.is_empty() {
            return;
        }
        self.is_stopping = self.stops_the_world;
        let share = self.places.len() / members.len();
        let mut one_more = self.places.len() % members.len();
        let mut counts = vec![0; members.len()];
        for place in &mut self.places {
            let rank = members.iter().position(|member| Some(*member) == place.wanted);
            place.wanted = rank
                .filter(|rank| {
                    let takes_one_more = counts[*rank] == share && one_more > 0;
                    one_more -= usize::from(takes_one_more);
                    let keeps = counts[*rank] < share || takes_one_more;
                    counts[*rank] += usize::from(keeps);
                    keeps
                })
                .map(|rank| members[rank]);
        }
        for place in self.places.iter_mut().filter(|place| place.wanted.is_none()) {
            let rank = (0..members.len()).min_by_key(|rank| counts[*rank]).expect("there are members");
            counts[rank] += 1;
            place.wanted = Some(members[rank]);
        }
    }

    /// Grants unowned partitions to their target owners, and refreshes every member's assignment.
    fn grant_partitions(&mut self) {
        self.is_stopping &= !self.former.is_empty() || self.places.iter().any(|place| place.holder.is_some());
        if self.is_assigning && !self.is_stopping {
            for number in 0..self.places.len() {
                let Ownership { holder: None, wanted: Some(wanted), abandoned: None, .. } =
                    self.places[number]
                else {
                    continue;
                };
                if self.members.contains(wanted.0.into()) {
                    let generation = self.number();
                    let given = u64::MAX;
                    self.places[number] = Ownership {
                        holder: Some(wanted),
                        given,
                        generation,
                        wanted: Some(wanted),
                        abandoned: None,
                    };
                }
            }
        }
        for node in self.members().collect::<Vec<NodeId>>() {
            self.refresh_assignment(node);
        }
    }

    /// Recomputes a member's assignment, and issues a new epoch if it has changed.
    fn refresh_assignment(&mut self, node: NodeId) {
        let mine =
            |place: &Ownership| !self.is_stopping && place.holder == Some(node) && place.wanted == Some(node);
        let numbered = self.places.iter().zip(0..);
        let target: Vec<Assignment> = numbered
            .filter(|(place, _)| mine(place))
            .map(|(place, partition)| Assignment { partition, generation: place.generation })
            .collect();
        if self
            .members
            .get(node.0.into())
            .is_none_or(|member| member.target[..] == target[..] && member.epoch != 0)
        {
            return;
        }
        let epoch = self.number();
        for place in self.places.iter_mut().filter(|place| place.holder == Some(node)) {
            if place.given == u64::MAX {
                place.given = epoch;
            }
        }
        if let Some(member) = self.members.get_mut(node.0.into()) {
            (member.epoch, member.target) = (epoch, target.into());
        }
    }
}
