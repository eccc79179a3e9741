//! Display names for nodes, matching the diagram. Several nodes are named by their common shard or part.

use crate::titles::part_name;
use crate::titles::{Place, caption, node_title, title_of_part};
use faultline_cluster::run::ClusterRun;
use faultline_engine::NodeId;
use faultline_scenario::Scenario;
use faultline_scenario::design::Design;
use faultline_scenario::kind::Kind;
use faultline_texts::{separator, text, title_separator};
use std::borrow::Cow;

/// Maximum number of items in a list of names. Longer lists end in a count of the rest.
const LISTED_MAX: usize = 3;

/// The display names of one design's nodes and parts.
pub struct Names<'a> {
    pub(super) run: &'a ClusterRun,
    design: Cow<'a, Design>,
}

pub(super) fn bold(name: impl std::fmt::Display) -> String {
    format!("**{name}**")
}

/// Formats names as "a, b and c". More than [`LISTED_MAX`] are abbreviated: "a, b and 3 more".
pub(super) fn list(mut names: Vec<String>) -> String {
    if names.len() > LISTED_MAX {
        let others = names.split_off(LISTED_MAX - 1).len();
        names.push(text!("said.fault.others", count = others));
    }
    match names.pop() {
        Some(last) if !names.is_empty() => text!("said.fault.list", nodes = names.join(separator()), last),
        last => last.unwrap_or_default(),
    }
}

/// Returns a part's display name, as shown in the diagram.
pub fn part_title(design: &Design, part: usize) -> String {
    let own = &design.parts[part];
    title_of_part(own.content.kind(), (&own.key, &part_name(design, own)), is_whole(design, part))
}

/// Whether a part is the store of a predefined cluster, and so has the cluster's name.
fn is_whole(design: &Design, part: usize) -> bool {
    design.system() != "design" && part_name(design, &design.parts[part]) == design.name
}

impl<'a> Names<'a> {
    /// Returns the display names that the design had when its run began.
    pub fn of(run: &'a ClusterRun) -> Names<'a> {
        Names { run, design: Cow::Borrowed(&run.blueprint().design) }
    }

    /// Returns the current display names of each design of a scenario. They can differ from the run's, because
    /// renaming a part does not restart the run.
    pub(super) fn of_designs(scenario: &Scenario, runs: &'a [ClusterRun]) -> Vec<Names<'a>> {
        let runs = runs.iter().zip(&scenario.clusters);
        runs.map(|(run, section)| Names { run, design: Cow::Owned(Design::of(section)) }).collect()
    }

    pub(super) fn part(&self, part: usize) -> String {
        part_title(&self.design, part)
    }

    fn title(&self, part: usize, caption: &str) -> String {
        node_title(&self.part(part), caption, is_whole(&self.design, part) && self.design.parts.len() == 2)
    }

    fn place(&self, node: NodeId) -> Place<'static> {
        let slot = self.run.blueprint().directory.seats[node.index()];
        let (shard, number) = slot.post.numbers();
        Place { role: slot.role(), shard: shard.map(|shard| (shard - 1) as u8), ordinal: (number - 1) as u16 }
    }

    fn nodes_of(&self, part: usize) -> impl Iterator<Item = NodeId> {
        self.run.world().node_ids().filter(move |node| self.run.part_of(*node) == part)
    }

    pub fn node(&self, node: NodeId) -> String {
        let (part, name) = (self.run.part_of(node), self.run.world().body(node).name());
        let all = Vec::from_iter(self.nodes_of(part).map(|other| self.place(other)));
        match self.design.board().names.iter().find(|given| given.node == name) {
            Some(given) => faultline_texts::name(&given.name).to_string(),
            None => self.title(part, &caption(self.place(node), &all)),
        }
    }

    /// Returns the name of a node's shard, or of its part if that has only one shard.
    pub(super) fn group(&self, node: NodeId) -> String {
        let part = self.run.part_of(node);
        let has_shards = self.nodes_of(part).any(|other| self.place(other).shard > Some(0));
        let shard = self.place(node).shard.filter(|_| has_shards);
        self.title(
            part,
            &shard.map(|shard| text!("title.shard", number = u16::from(shard) + 1)).unwrap_or_default(),
        )
    }

    /// Formats a set of nodes as a list of bold names. A single node of a part gets its own name, and several
    /// get the name of their shard or part.
    pub(super) fn widest(&self, nodes: &[NodeId]) -> String {
        let mut sorted = nodes.to_vec();
        sorted.sort_by_key(|node| (self.run.part_of(*node), *node));
        let name = |of_part: &[NodeId]| match of_part {
            [node] if !self.run.node(*node).profile().is_client => self.node(*node),
            _ if of_part.iter().all(|node| self.place(*node).shard == self.place(of_part[0]).shard) => {
                self.group(of_part[0])
            }
            _ => self.part(self.run.part_of(of_part[0])),
        };
        list(
            sorted
                .chunk_by(|one, other| self.run.part_of(*one) == self.run.part_of(*other))
                .map(name)
                .map(bold)
                .collect(),
        )
    }

    /// Formats a node's name in bold, omitting the part prefix if it is that of the previously mentioned node
    /// `named`.
    pub(super) fn beside(&self, node: NodeId, named: NodeId) -> String {
        let prefix = self.part(self.run.part_of(named)) + title_separator();
        let title = self.node(node);
        bold(title.strip_prefix(&prefix).unwrap_or(&title))
    }

    /// Formats node names in bold, omitting the shard prefix, for a sentence that has already named the first
    /// node's shard. Nodes of other shards keep their full names.
    pub(super) fn in_group(&self, nodes: &[NodeId]) -> String {
        let prefix = self.group(nodes[0]) + title_separator();
        list(
            nodes
                .iter()
                .map(|node| self.node(*node))
                .map(|title| bold(title.strip_prefix(&prefix).unwrap_or(&title)))
                .collect(),
        )
    }

    pub(super) fn find_node(&self, name: &str) -> Option<String> {
        Some(self.node(self.run.blueprint().directory.find(name)?))
    }

    pub(crate) fn find_part(&self, key: &str) -> Option<String> {
        Some(self.part(self.design.parts.iter().position(|part| part.key == key)?))
    }

    /// Whether a part's name should take a plural verb, judging by its kind, such as users or workers.
    pub(super) fn is_plural(&self, key: &str) -> bool {
        let part = self.design.parts.iter().position(|part| part.key == key);
        part.is_some_and(|part| {
            matches!(
                self.design.kind_of(part),
                Kind::Users | Kind::Workers | Kind::Collectors | Kind::Readers
            )
        })
    }

    /// Replaces the node identifiers in `text`, as scenario files spell them, with display names.
    pub fn put_into(&self, text: &str) -> String {
        let title = |word: &'_ str| {
            self.find_node(word).filter(|_| word.contains('-')).unwrap_or_else(|| word.to_string())
        };
        crate::titles::words(text).map(title).collect()
    }
}

/// Drops the part's name from each node title that repeats the previous one's: `Ring, node 5` becomes `node 5` after
/// `Ring, node 3`.
pub(super) fn shortened(titles: Vec<String>) -> Vec<String> {
    let short = |(place, title): (usize, &String)| {
        let before = titles[..place].last().and_then(|before| before.rsplit_once(title_separator()));
        match title.rsplit_once(title_separator()).zip(before) {
            Some(((part, own), (same, _))) if part == same => own.to_string(),
            _ => title.clone(),
        }
    };
    titles.iter().enumerate().map(short).collect()
}
