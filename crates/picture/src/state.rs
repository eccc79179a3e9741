//! Computes the status that a card shows below its title, and its severity.

use crate::lettering::{REGULAR, shortened, width_of, wrapped};
use crate::{Card, Form, TEXT_INSET, TEXT_SIZE};
use faultline_scenario::names::{CLIENT, CONFIG, MYSQL, RING_NODE};
use faultline_session::following::CopyStatus;
use faultline_texts::{separator, text, title_separator};
use faultline_words::answers::percent;
use faultline_words::frame::{ClusterLayout, Condition, NodeFrame, NodeLayout, PartFrame};
use faultline_words::titles::capitalised;

/// Number of steps of a utilization bar. Rounding to steps means that a card is redrawn only when it looks
/// different.
const BAR_STEPS: f32 = 20.0;
/// At or above this CPU utilization, a node's status line mentions its load even if there is other
/// information.
const LOAD_NAMED_FROM: f32 = 0.2;
/// Maximum number of primaries that a card's status line names. If the card has more, it names none.
const PRIMARIES_MAX: usize = 2;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub enum Tone {
    #[default]
    Calm,
    /// Something is wrong, but the node or part still does its work.
    Watch,
    Bad,
}

#[derive(Clone, PartialEq, Debug, Default)]
pub struct CardState {
    pub tone: Tone,
    /// The health of the least healthy node that the card depicts.
    pub condition: Condition,
    /// Whether the card contains the root cause of the current failures.
    pub is_cause: bool,
    /// Whether the card shows a crown, because it contains the primary of a shard.
    pub has_crown: bool,
    /// Whether a node of the card holds a lock.
    pub has_lock: bool,
    /// The status text, wrapped and truncated to fit the card.
    pub lines: Vec<String>,
    /// The card's full status text, before it is truncated to fit `lines`.
    pub words: String,
    /// The utilization of the resource that the status text names, from 0 to 1. `None` if it names no
    /// resource.
    pub bar: Option<f32>,
    /// Number of requests or events that are queued for the card's part.
    pub waiting: u32,
    /// Whether all nodes of the card are down.
    pub is_down: bool,
    /// Whether a node of the card stores the followed key.
    pub stores_key: bool,
    /// Whether the card's ring node has heard the current rumour.
    pub is_informed: bool,
    /// What the card's only node has of the followed key, in full.
    pub value: Option<String>,
    /// The status of that value, if the last line shows it.
    pub value_line: Option<CopyStatus>,
}

#[derive(Clone, Copy)]
struct Node<'a> {
    fixed: &'a NodeLayout,
    now: &'a NodeFrame,
    condition: Condition,
    is_cause: bool,
    /// Whether the node stands in the column of its shard, which names its key range.
    is_in_shard: bool,
    /// The caption of the only peer that it believes dead.
    suspect: Option<&'a str>,
}

impl Node<'_> {
    fn tone(&self) -> Tone {
        match self.condition {
            _ if self.now.lease.is_some_and(|(_, is_over)| is_over) => Tone::Bad,
            _ if self.is_cause || self.now.conflict || !self.now.up => Tone::Bad,
            Condition::Calm if self.now.believes_dead.is_empty() => Tone::Calm,
            _ => Tone::Watch,
        }
    }

    fn is_primary(&self) -> bool {
        self.now.primary && self.fixed.role == MYSQL
    }

    /// Prefixes a status with the server's key range, if the server holds only part of the key space.
    fn with_range(&self, words: String) -> String {
        let has_range =
            self.fixed.role == MYSQL && self.fixed.label.contains('–') && self.fixed.label != "A–Z";
        if has_range && !self.is_in_shard { format!("{}: {words}", self.fixed.label) } else { words }
    }
}

impl CardState {
    /// Computes the status of a card of any form.
    pub fn of_any(
        card: &Card,
        cluster: &ClusterLayout,
        parts: &[PartFrame],
        nodes: &[NodeFrame],
        cut_off: &[u16],
    ) -> CardState {
        let state = match card.form {
            Form::Part | Form::OpenPart => CardState::of_part(card, cluster, parts, nodes, cut_off),
            Form::Nodes | Form::Disc { .. } => CardState::of(card, cluster, nodes, cut_off),
        };
        let mut own = card.nodes.iter().filter_map(|node| nodes.get(usize::from(*node))).peekable();
        CardState { is_down: own.peek().is_some() && own.all(|node| !node.up), ..state }
    }

    /// Computes the status of a card of nodes. In a network partition, only the nodes on the smaller side
    /// (`cut_off`) are shown as cut off.
    pub fn of(card: &Card, cluster: &ClusterLayout, frames: &[NodeFrame], cut_off: &[u16]) -> CardState {
        let node = |id: &u16| {
            let (fixed, now) = (cluster.nodes.get(usize::from(*id))?, frames.get(usize::from(*id))?);
            let is_on_larger_side =
                now.condition == Condition::CutOff && !cut_off.is_empty() && !cut_off.contains(id);
            let (condition, is_cause) =
                if is_on_larger_side { (Condition::Calm, false) } else { (now.condition, now.is_cause) };
            let suspect = match now.believes_dead[..] {
                [only] => cluster.nodes.get(usize::from(only)).map(|peer| peer.caption.as_str()),
                _ => None,
            };
            Some(Node { fixed, now, condition, is_cause, is_in_shard: card.is_in_shard, suspect })
        };
        let nodes: Vec<Node> = card.nodes.iter().filter_map(node).collect();
        // A card with all the servers has the primaries whatever happens.
        let servers = cluster.nodes.iter().filter(|node| node.role == MYSQL).count();
        let shows_primaries =
            nodes.len() == 1 || nodes.iter().filter(|node| node.fixed.role == MYSQL).count() < servers;
        let worst =
            nodes.iter().max_by_key(|node| (node.tone(), !node.now.up, node.condition != Condition::Calm));
        let (tone, condition, words) = match worst {
            None => (Tone::Calm, Condition::Calm, String::new()),
            Some(worst) if worst.fixed.role == CLIENT => of_users(&nodes),
            Some(only) if nodes.len() == 1 => (only.tone(), only.condition, of_node(only)),
            Some(worst) => (worst.tone(), worst.condition, of_several(&nodes, worst, shows_primaries)),
        };
        let has_crown = shows_primaries && nodes.iter().any(Node::is_primary);
        let (lines, load) = (fitted(&words, card), load(&nodes));
        let names_load = condition == Condition::Full || lines.join(" ").contains(&busy(&nodes));
        let bar =
            names_load.then(|| CardState::in_steps(if condition == Condition::Full { 1.0 } else { load }));
        let is_cause = nodes.iter().any(|node| node.is_cause);
        CardState {
            tone,
            condition,
            is_cause,
            has_crown,
            has_lock: nodes.iter().any(|node| node.now.lease.is_some()),
            lines,
            words,
            bar,
            ..CardState::default()
        }
    }

    pub(crate) fn in_steps(share: f32) -> f32 {
        (share.clamp(0.0, 1.0) * BAR_STEPS).round() / BAR_STEPS
    }
}

/// Returns the status of a card with several nodes: the troubled node if there is one, and the primaries.
fn of_several(nodes: &[Node], worst: &Node, shows_primaries: bool) -> String {
    // An autoscaler's spare machines count only if the trouble is among them.
    let counted = || nodes.iter().filter(|node| !node.now.stands_by || worst.now.stands_by);
    let (alike, all) =
        (counted().filter(|node| node.condition == worst.condition).count(), counted().count());
    let trouble = trouble(worst).map(|state| match alike {
        1 if !worst.fixed.caption.is_empty() && worst.condition != Condition::Waiting => {
            format!("{} {state}", worst.fixed.caption.replace(title_separator(), " "))
        }
        _ if alike == all => state.to_string(),
        some => text!("part.some", some, nodes = all, state),
    });
    let mut primaries: Vec<&Node> =
        nodes.iter().filter(|node| shows_primaries && node.is_primary()).collect();
    primaries.sort_by_key(|node| !node.now.conflict);
    let primaries = primaries.iter().filter(|_| primaries.len() <= PRIMARIES_MAX);
    let mut clauses =
        Vec::from_iter(primaries.map(|node| node.with_range(text!("picture.primary").to_string())));
    // The sign of a cut says enough where there is more to say.
    clauses.splice(0..0, trouble.filter(|_| worst.condition != Condition::CutOff || clauses.is_empty()));
    if clauses.is_empty() {
        // A ring's spares have no keys.
        let is_member = |node: &&Node| node.fixed.role != RING_NODE || !node.fixed.arcs.is_empty();
        let count =
            Some(nodes.iter().filter(is_member).count()).filter(|count| *count > 0).unwrap_or(nodes.len());
        clauses.extend([text!("part.nodes", count), busy(nodes)]);
    }
    let believers = nodes.iter().filter(|node| node.now.up && !node.now.believes_dead.is_empty()).count();
    clauses.extend((believers > 0).then(|| text!("picture.believers", count = believers)));
    clauses.join(separator())
}

fn of_users(nodes: &[Node]) -> (Tone, Condition, String) {
    let sum = |count: fn(&NodeFrame) -> u32| nodes.iter().map(|node| u64::from(count(node.now))).sum::<u64>();
    let words = match (sum(|now| now.requests_ended), sum(|now| now.requests_failed)) {
        (0, _) => return (Tone::Calm, Condition::Calm, String::new()),
        (_, 0) => return (Tone::Calm, Condition::Calm, text!("picture.answered").to_string()),
        (ended, failed) if failed == ended => text!("picture.all-fail").to_string(),
        (ended, failed) => text!("part.fail", share = percent(failed as f64 / ended as f64)),
    };
    (Tone::Bad, Condition::Failing, words)
}

fn trouble<'a>(Node { now, condition, .. }: &Node<'a>) -> Option<&'a str> {
    Some(match condition {
        _ if !now.up => text!("part.down"),
        Condition::Calm | Condition::Failing => return None,
        Condition::Down => text!("part.down"),
        Condition::Full => now.bottleneck.as_deref().unwrap_or(text!("condition.full")),
        Condition::Waiting => text!("said.state.waits"),
        Condition::Refusing => text!("picture.refuses"),
        Condition::CutOff => text!("part.cut-off"),
        Condition::Stalled if now.paused => text!("part.paused"),
        Condition::Stalled => text!("part.slow"),
        Condition::Recovering => text!("part.recovers"),
    })
}

/// Says what share of the ring a node owns.
pub fn ring_share(node: &NodeLayout) -> String {
    let percent = 100.0 * node.arcs.iter().map(|(_, length)| length).sum::<f32>();
    let tenths = (10.0 * percent).round() as u32;
    let percent = if tenths < 20 {
        format!("{}.{}", tenths / 10, tenths % 10)
    } else {
        (percent.round() as u32).to_string()
    };
    text!("picture.owns", percent)
}

/// Returns the status of a single node, with the most important clause first, because the end may not fit.
fn of_node(node: &Node) -> String {
    let Node { fixed, now, condition, .. } = *node;
    // A node that is down says why. A node that is cut off or waits has a badge for that, and shows its own
    // state instead.
    let says_more = !now.state.is_empty()
        && match now.condition {
            Condition::CutOff => [MYSQL, RING_NODE, CONFIG].contains(&fixed.role.as_str()),
            _ => !now.up || matches!(condition, Condition::Waiting | Condition::Recovering),
        };
    let mut clauses = Vec::from_iter(trouble(node).filter(|_| !says_more).map(String::from));
    let suspect = node.suspect.filter(|_| now.state == text!("said.state.believes_dead", nodes = 1));
    let state =
        suspect.map_or_else(|| now.state.clone(), |node| text!("picture.suspects", node = capitalised(node)));
    clauses.extend((!state.is_empty()).then_some(state));
    clauses.extend(now.lease.map(|(token, is_over)| text!("picture.lease", token, is_over)));
    clauses.splice(0..0, now.skew().filter(|_| now.up).map(|skew| text!("picture.skew", skew)));
    if fixed.role == RING_NODE && (clauses.is_empty() || condition == Condition::Full && clauses.len() == 1) {
        clauses.push(ring_share(fixed));
    }
    let has_cores = now.up && !fixed.machine_type.is_empty();
    if has_cores && now.bottleneck.is_none() && (clauses.is_empty() || now.load >= LOAD_NAMED_FROM) {
        clauses.push(busy(&[*node]));
    }
    node.with_range(clauses.join(separator()))
}

fn load(nodes: &[Node]) -> f32 {
    nodes.iter().map(|node| node.now.load).fold(0.0, f32::max)
}

fn busy(nodes: &[Node]) -> String {
    faultline_words::conditions::busy(load(nodes))
}

/// Fits as many clauses of a status as possible into a card's lines. Only the first clause is ever wrapped or
/// truncated.
pub(crate) fn fitted(words: &str, card: &Card) -> Vec<String> {
    fitted_into(words, card.rect.width, card.lines)
}

pub(crate) fn fitted_into(words: &str, card_width: f32, room: usize) -> Vec<String> {
    if room == 0 {
        return Vec::new();
    }
    let width = (card_width - 2.0 * TEXT_INSET) / REGULAR;
    let fits = |line: &str| width_of(line, TEXT_SIZE) <= width;
    let mut clauses = words.split(separator());
    let first = clauses.next().unwrap_or_default();
    // The name of a suspected node must not be cut off or split.
    let suspect = first.strip_prefix(&text!("picture.suspects", node = "")).filter(|_| !fits(first));
    let brief = suspect.map(|node| text!("picture.suspects-briefly", node));
    let mut lines = wrapped(brief.as_deref().unwrap_or(first), width, TEXT_SIZE);
    if lines.len() > room {
        // A figure says more than its label: “cache: 40 % hits” becomes “40 % hits”.
        let figure = first.split_once(": ").map(|(_, figure)| figure);
        if let Some(figure) = figure.filter(|figure| figure.contains('%') && fits(figure)) {
            return vec![figure.to_string()];
        }
        let rest = lines.split_off(room - 1).join(" ");
        lines.push(shortened(&rest, width, TEXT_SIZE));
        return lines;
    }
    for clause in clauses {
        let has_room = lines.len() < room;
        match lines.last_mut() {
            Some(last)
                if let longer = [last.as_str(), clause].join(separator())
                    && fits(&longer) =>
            {
                *last = longer
            }
            _ if has_room && fits(clause) => lines.push(clause.to_string()),
            _ => break,
        }
    }
    lines
}
