//! Advice against the root cause of failed requests.

use super::propose;
use crate::narrator::name;
use faultline_cluster::causes::Mechanism;
use faultline_cluster::root_cause::{RootCause, Trouble};
use faultline_cluster::run::ClusterRun;
use faultline_engine::NodeId;
use faultline_front::settings::Caching;
use faultline_scenario::design::{Content, Design, Wire};
use faultline_scenario::kind::Kind;
use faultline_scenario::names::NodeRole;
use faultline_scenario::schema::{
    AppSection, AutoscalingSection, CircuitBreakerSection, ReadFrom, ReplicationMode, RetriesSection,
    ScalingMetric, SqlSection,
};
use faultline_texts::text;
use faultline_workload::operation::Cause;

/// A root cause, with the design in which it arose.
struct Case<'a> {
    run: &'a ClusterRun,
    design: &'a Design,
    cause: &'a RootCause,
    part: usize,
    post: NodeRole,
    /// The name of the root cause's node.
    node: String,
}

/// Returns advice against a root cause of failed requests: the changes that apply to this design.
pub fn against_failures(run: &ClusterRun, cause: &RootCause) -> String {
    let blueprint = run.blueprint();
    let (part, post) = (run.part_of(cause.node), blueprint.directory.seats[cause.node.index()].post);
    let case =
        Case { run, design: &blueprint.design, cause, part, post, node: name(run, cause.node).to_string() };
    let mechanism = run.cause_with_root(cause).map(|cause| cause.mechanism);
    let advice = mechanism.and_then(|mechanism| case.by_mechanism(mechanism));
    propose(
        advice.or_else(|| case.by_trouble()).unwrap_or_else(|| case.by_part()),
        &[(case.edge_waits_too_long(), text!("advice.do.edge-timeout"))],
    )
}

impl Case<'_> {
    fn content(&self) -> &Content {
        &self.design.parts[self.part].content
    }

    fn database(&self, part: usize) -> Option<&SqlSection> {
        self.design.databases().find(|(own, _)| *own == part).map(|(_, sql)| sql)
    }

    fn callers(&self) -> impl Iterator<Item = &Content> {
        self.design.callers_of(self.part).map(|caller| &self.design.parts[caller].content)
    }

    fn calling_services(&self) -> impl Iterator<Item = &AppSection> {
        self.callers().filter_map(|caller| match caller {
            Content::Service(service) => Some(&**service),
            _ => None,
        })
    }

    /// Whether users time out before the CDN in front of the failing node would serve them a stale row.
    fn edge_waits_too_long(&self) -> bool {
        let patience_ms = self.run.request_timeout().as_ms_f64();
        let waits = |edge: &NodeId| matches!(&self.design.parts[self.run.part_of(*edge)].content, Content::Cdn(cdn) if cdn.stale_if_error_ms > 0.0 && cdn.timeout_ms >= patience_ms);
        self.cause.through.iter().any(waits)
    }

    fn has_caller_without_retries(&self) -> bool {
        self.calling_services().any(|service| service.retries.is_none())
    }

    /// Returns the retry settings of all services and query proxies, each with its circuit breaker settings.
    fn retriers(&self) -> impl Iterator<Item = (&RetriesSection, &Option<CircuitBreakerSection>)> {
        self.design.parts.iter().filter_map(|part| match &part.content {
            Content::Service(service) => Some((service.retries.as_ref()?, &service.circuit_breaker)),
            Content::Database(sql) => Some((sql.retries.as_ref()?, &sql.circuit_breaker)),
            _ => None,
        })
    }

    /// Whether a primary's commits wait for the node that causes the failures. That is the only way in which
    /// one server waits for another.
    fn holds_up_commits(&self) -> bool {
        self.cause.through.last().is_some_and(|last| self.run.node(*last).server().is_some())
    }

    /// Whether the trouble is on the link between two servers of a Raft shard.
    fn parts_raft(&self) -> bool {
        let is_raft = |node: NodeId| self.run.node(node).server().is_some_and(|server| server.raft.is_some());
        matches!(self.cause.trouble, Trouble::CutOff { from: peer } | Trouble::BadLink { to: peer } if is_raft(peer) && is_raft(self.cause.node))
    }

    /// Returns advice for the mechanisms that the node's trouble does not tell apart.
    fn by_mechanism(&self, mechanism: Mechanism) -> Option<String> {
        let (node, sql) = (&self.node, self.database(self.part));
        let is_primary = self.run.node(self.cause.node).server().is_some_and(|server| server.is_primary);
        Some(match mechanism {
            Mechanism::AbandonedLocks => text!("ending.next.idle-locks").to_string(),
            Mechanism::DistributedDeadlock => text!("ending.next.lock-order").to_string(),
            Mechanism::Contention => text!("advice.contention").to_string(),
            Mechanism::LeaseExpiry if matches!(self.post, NodeRole::Config(_)) => {
                text!("advice.lease", is_alone = sql?.config_nodes < 3)
            }
            Mechanism::SlowCores | Mechanism::SlowDisk if is_primary && sql?.replicas > 0 => {
                text!("advice.slow-primary", node)
            }
            Mechanism::SlowCores | Mechanism::SlowDisk if self.is_alone() && self.post != NodeRole::Queue => {
                text!("advice.slow-alone", node, is_server = sql.is_some())
            }
            Mechanism::SlowNetwork if !self.parts_raft() => text!("advice.slow-network").to_string(),
            lag if lag.is_lag() => text!("advice.full-queue", is_fault = lag != Mechanism::WorkersTooSlow),
            _ => return None,
        })
    }

    /// Returns advice for trouble that does not depend on the kind of part. `None` if the node is unavailable
    /// or slow.
    fn by_trouble(&self) -> Option<String> {
        let (node, sql) = (&self.node, self.database(self.part));
        let has_reads = self.run.recorder().has_reads;
        Some(match self.cause.trouble {
            Trouble::RetryStorm => propose(
                text!("advice.retry-storm", node),
                &[
                    (
                        self.retriers().any(|(retries, _)| retries.budget.is_none()),
                        text!("advice.do.retry-budget"),
                    ),
                    (self.retriers().any(|(_, breaker)| breaker.is_none()), text!("advice.do.breaker")),
                    (true, text!("advice.do.fewer-retries")),
                ],
            ),
            Trouble::CatchingUp => text!("ending.next.catching-up", node),
            Trouble::TableLock => propose(
                text!("advice.table-lock", node),
                &[
                    (sql.is_some_and(|sql| !sql.schema_change.online), text!("advice.do.online-change")),
                    (true, text!("advice.do.lock-wait")),
                ],
            ),
            Trouble::Restoring => text!("ending.next.restoring", node),
            Trouble::Errors => propose(
                text!("advice.errors", node),
                &[
                    (self.has_caller_without_retries(), text!("advice.do.retries")),
                    (self.is_called_provider(), text!("advice.do.call-later")),
                    (
                        self.design.regions.len() > 1 && self.design.parts_of(Kind::Cdn).next().is_none(),
                        text!("advice.do.leave-region"),
                    ),
                    (true, text!("advice.do.remove-errors")),
                ],
            ),
            Trouble::ScaledIn => {
                let by_cpu = self.autoscaling().is_some_and(|scaling| scaling.metric == ScalingMetric::Cpu);
                propose(
                    text!("advice.scaled-in", node),
                    &[
                        (by_cpu, text!("advice.do.scale-by-requests")),
                        (true, text!("advice.do.scale-in-later")),
                    ],
                )
            }
            Trouble::Conflicts => text!("ending.next.conflicts").to_string(),
            Trouble::TooSlow => {
                propose(text!("advice.too-slow", node), &[(true, text!("advice.do.wait-longer"))])
            }
            Trouble::Refuses(Cause::CircuitOpen) => {
                propose(text!("advice.refuses", node), &[(true, text!("advice.do.breaker-shorter"))])
            }
            Trouble::Refuses(_) if self.content().kind() != Kind::Ring => propose(
                text!("advice.refuses", node),
                &[
                    (self.has_caller_without_retries(), text!("advice.do.retries")),
                    (true, text!("advice.do.remove-errors")),
                ],
            ),
            _ if matches!(self.post, NodeRole::ThirdParty | NodeRole::Queue) => return None,
            Trouble::Cold => self.against_cold(),
            Trouble::LeavesOut { .. } => text!("ending.next.leaves-out", node),
            Trouble::HotRow => text!("ending.next.hot-row", node),
            Trouble::NoRoom => propose(
                text!("advice.no-room", node),
                &[
                    (true, text!("advice.do.more-connections")),
                    (
                        sql.is_some_and(|sql| sql.query_proxies + sql.shard_proxies == 0),
                        text!("advice.do.proxy"),
                    ),
                ],
            ),
            Trouble::Full if matches!(self.post, NodeRole::Mysql { .. }) => propose(
                text!("advice.full", node),
                &[
                    (has_reads && self.lacks_cache(), text!("advice.do.cache")),
                    (true, text!("advice.do.larger-database")),
                    (
                        has_reads && sql.is_some_and(|sql| sql.reads == ReadFrom::Primary),
                        text!("advice.do.replica-reads"),
                    ),
                ],
            ),
            Trouble::Full if let Some(scaling) = self.autoscaling() => {
                let running = self
                    .run
                    .world()
                    .node_ids()
                    .filter(|node| self.run.part_of(*node) == self.part)
                    .find_map(|node| self.run.node(node).gauges().processes);
                propose(
                    text!("advice.full", node),
                    &[
                        (running >= Some(scaling.nodes_max as usize), text!("advice.do.raise-most")),
                        (true, text!("advice.do.scale-sooner")),
                    ],
                )
            }
            Trouble::Full => text!("ending.next.full-node", node),
            _ if matches!(self.content(), Content::Cache(cache) if cache.replica)
                && self.design.is_store(self.part) =>
            {
                return None;
            }
            _ if self.cause.overloads.is_some() => text!("ending.next.no-spare", node),
            Trouble::CutOff { .. } | Trouble::BadLink { .. }
                if !self.holds_up_commits() && !self.parts_raft() =>
            {
                text!("ending.next.cut-off", node)
            }
            _ => return None,
        })
    }

    fn autoscaling(&self) -> Option<&AutoscalingSection> {
        match self.content() {
            Content::Service(service) => service.autoscaling.as_ref(),
            _ => None,
        }
    }

    /// Whether a caller also has a route to another part, such as a second region.
    fn has_alternative(&self) -> bool {
        self.design.callers_of(self.part).any(|caller| {
            let is_other =
                |wire: &Wire| wire.to != self.part && self.design.kind_of(wire.to) == self.content().kind();
            self.design.regions.len() > 1 && self.design.called_by(caller).any(is_other)
        })
    }

    fn is_called_provider(&self) -> bool {
        self.post == NodeRole::ThirdParty && self.calling_services().next().is_some()
    }

    fn lacks_cache(&self) -> bool {
        let has_own =
            self.database(self.part).is_some_and(|sql| sql.shard_proxies > 0 && sql.cache.entries > 0);
        !has_own && self.design.parts_of(Kind::Cache).next().is_none()
    }

    fn against_cold(&self) -> String {
        let (node, is_first_start) =
            (&self.node, self.run.world().body(self.cause.node).restarted_at().is_none());
        let overloaded = self.cause.overloads.and_then(|full| self.database(self.run.part_of(full)));
        propose(
            text!("advice.cold", node),
            &[
                (is_first_start, text!("advice.do.warm-up")),
                (
                    matches!(self.content(), Content::Cdn(cdn) if !cdn.join_requests),
                    text!("advice.do.join-requests"),
                ),
                (
                    overloaded.is_some_and(|sql| sql.reads == ReadFrom::Primary),
                    text!("advice.do.replica-reads"),
                ),
                (true, text!("advice.do.room-for-misses")),
            ],
        )
    }

    /// Returns advice for an unavailable or slow node, depending on its kind of part.
    fn by_part(&self) -> String {
        let node = &self.node;
        match (self.post, self.content()) {
            (NodeRole::ThirdParty, _) => propose(
                text!("advice.provider", node),
                &[
                    (self.is_called_provider(), text!("advice.do.call-later")),
                    (true, text!("advice.do.shorter-timeout")),
                ],
            ),
            (NodeRole::Queue, _) => {
                propose(text!("advice.queue", node), &[(true, text!("advice.do.log-for-queue"))])
            }
            (NodeRole::Mysql { member, .. }, Content::Database(sql)) => self.against_server(sql, member),
            _ if self.cause.trouble == Trouble::Slow => text!("ending.next.slow", node),
            (NodeRole::RingNode(_), Content::Ring(ring)) => propose(
                text!("advice.ring-node", node),
                &[
                    (
                        ring.r > 1 || ring.w > 1 || ring.read_level.or(ring.write_level).is_some(),
                        text!("advice.do.smaller-quorum"),
                    ),
                    (!ring.sloppy_quorum && ring.w > 1, text!("advice.do.sloppy-quorum")),
                    (true, text!("advice.do.detect-sooner")),
                ],
            ),
            (NodeRole::Broker(_), _) if !self.is_alone() => text!("ending.next.broker", node),
            (NodeRole::Cache(_), Content::Cache(cache)) if self.design.is_store(self.part) => {
                match cache.replica {
                    false => propose(
                        text!("advice.only-copy", node),
                        &[
                            (true, text!("advice.do.cache-replica")),
                            (cache.persistence.is_none(), text!("advice.do.append-only-file")),
                        ],
                    ),
                    true => propose(
                        text!("advice.memory-failover", node),
                        &[(true, text!("advice.do.fail-over-sooner"))],
                    ),
                }
            }
            (NodeRole::Cache(_), _) => propose(
                text!("advice.cache", node),
                &[
                    (
                        self.design
                            .wires_to(self.part)
                            .any(|wire| self.design.caching(wire) == Caching::WriteBehind),
                        text!("advice.do.write-directly"),
                    ),
                    (true, text!("advice.do.shorter-timeout")),
                ],
            ),
            (_, Content::SearchIndex(_) | Content::ObjectStore(_)) => propose(
                text!("advice.only-copy", node),
                &[
                    (true, text!("advice.do.shorter-timeout")),
                    (
                        self.calling_services().any(|service| service.circuit_breaker.is_none()),
                        text!("advice.do.breaker"),
                    ),
                ],
            ),
            _ if self.has_alternative() => propose(
                text!("advice.still-asked", node),
                &[
                    (true, text!("advice.do.shorter-timeout")),
                    (self.design.parts_of(Kind::Cdn).next().is_none(), text!("advice.do.leave-region")),
                ],
            ),
            _ if self.is_alone() => text!("ending.next.alone", node),
            _ if self.callers().all(|caller| matches!(caller, Content::Users(_))) => {
                text!("ending.next.users-ask", node)
            }
            _ => self.against_asking_on(),
        }
    }

    /// Whether the design has no other node that could replace the root cause's node. Machines that an
    /// autoscaler could start do not count.
    fn is_alone(&self) -> bool {
        let seats = &self.run.blueprint().directory.seats;
        let seat = seats[self.cause.node.index()];
        let kin = seats.iter().filter(|other| {
            (other.part, other.role(), other.post.numbers().0)
                == (seat.part, seat.role(), seat.post.numbers().0)
        });
        kin.count() == 1
            || matches!(self.content(), Content::Service(service) if service.nodes == 1 && self.post == NodeRole::Service(1))
    }

    /// Returns advice for callers that keep sending requests to a failed node, although other nodes could
    /// answer.
    fn against_asking_on(&self) -> String {
        let checks = Vec::from_iter(self.callers().filter_map(|caller| match caller {
            Content::LoadBalancer(balancer) => Some(balancer.health_check.as_ref()),
            _ => None,
        }));
        let misses_pause =
            self.cause.trouble == Trouble::Paused && checks.iter().flatten().any(|check| !check.http);
        if !misses_pause && !checks.is_empty() && checks.iter().all(Option::is_some) {
            return text!("ending.next.slow-checks", node = self.node);
        }
        propose(
            if self.autoscaling().is_some() {
                text!("advice.until-replaced", node = self.node)
            } else {
                text!("advice.still-asked", node = self.node)
            },
            &[
                (self.autoscaling().is_some(), text!("advice.do.scale-sooner")),
                (checks.iter().any(Option::is_none), text!("advice.do.health-checks")),
                (misses_pause, text!("advice.do.http-checks")),
                (self.has_caller_without_retries(), text!("advice.do.retries")),
                (true, text!("advice.do.shorter-timeout")),
            ],
        )
    }

    fn was_down(&self, node: NodeId) -> bool {
        let body = self.run.world().body(node);
        body.is_down() || body.restarted_at().is_some()
    }

    fn servers(&self) -> &[NodeId] {
        self.run.node(self.cause.node).server().map_or(&[], |server| server.servers)
    }

    /// Whether another server of the node's shard is its primary now.
    fn is_replaced(&self) -> bool {
        let is_primary = |node: NodeId| self.run.node(node).server().is_some_and(|server| server.is_primary);
        self.servers().iter().any(|server| *server != self.cause.node && is_primary(*server))
    }

    /// Whether at least half of the nodes of the database's configuration service have been down.
    fn has_lost_config_majority(&self, sql: &SqlSection) -> bool {
        let seats = &self.run.blueprint().directory.seats;
        let is_config = |node: &NodeId| {
            self.run.part_of(*node) == self.part && matches!(seats[node.index()].post, NodeRole::Config(_))
        };
        2 * self.run.world().node_ids().filter(is_config).filter(|node| self.was_down(*node)).count()
            >= sql.config_nodes as usize
    }

    fn against_server(&self, sql: &SqlSection, member: u32) -> String {
        let (node, replication) = (&self.node, sql.replication_in_effect());
        let is_promoted = self.run.node(self.cause.node).server().is_some_and(|server| server.is_primary);
        match self.cause.trouble {
            trouble if sql.has_raft() && trouble != Trouble::Slow => {
                let (majority, servers) = (sql.replicas.div_ceil(2) + 1, sql.replicas + 1);
                let mut said = text!("ending.next.raft", node, majority, servers);
                if self.parts_raft() && !sql.raft.check_quorum {
                    said += text!("ending.next.check-quorum");
                }
                if (self.parts_raft() || trouble == Trouble::NoPrimary) && !sql.raft.pre_vote {
                    said += text!("ending.next.pre-vote");
                }
                said
            }
            _ if self.holds_up_commits() => propose(
                text!("advice.awaited-copy", node),
                &[
                    (sql.replicas < 2, text!("advice.do.second-replica")),
                    (replication == ReplicationMode::Synchronous, text!("advice.do.wait-for-one")),
                    (replication != ReplicationMode::Synchronous, text!("advice.do.stop-waiting")),
                ],
            ),
            Trouble::Slow => text!("ending.next.slow", node),
            _ if member >= 2 && sql.config_nodes == 0 && !is_promoted => {
                text!("ending.next.dead-replica", node)
            }
            _ if sql.replicas == 0 || sql.config_nodes == 0 => propose(
                if self.is_replaced() {
                    text!("advice.promoted-by-hand", node)
                } else {
                    text!("advice.no-failover", node)
                },
                &[
                    (sql.replicas == 0, text!("advice.do.replica")),
                    (sql.config_nodes == 0, text!("advice.do.config-service")),
                ],
            ),
            _ if !self.is_replaced() && self.has_lost_config_majority(sql) => {
                text!("advice.no-config-majority", node)
            }
            _ if !self.is_replaced() && self.servers().iter().all(|server| self.was_down(*server)) => {
                propose(text!("advice.all-copies", node), &[(true, text!("advice.do.more-copies"))])
            }
            _ if sql.replicas == 1 && replication != ReplicationMode::Asynchronous => {
                text!("ending.next.no-copy-left", node)
            }
            _ => propose(
                text!("advice.slow-failover", node),
                &[
                    (true, text!("advice.do.check-more-often")),
                    (sql.query_proxies > 0 && sql.buffering.is_none(), text!("advice.do.buffer")),
                ],
            ),
        }
    }
}
