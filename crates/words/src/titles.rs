//! Display names (titles) for nodes: `Posts, server 2` where files and the command line say `db-mysql-1-2`.
//!
//! The simulator's texts use the node names that faults are written with. The page substitutes titles in
//! everything that it shows: the story, the labels of faults, and a scenario's suggestions.

use crate::frame::{ClusterLayout, Layout, NodeLayout, PartLayout};
use faultline_board::Kind;
use faultline_scenario::design::{Design, Part};
use faultline_scenario::names;
use faultline_texts::{separator, text, title_separator};
use std::collections::BTreeMap;

/// Returns a part's display name: the name that the user gave it, or else the name of its kind.
pub fn part_title(part: &PartLayout) -> String {
    let title =
        Kind::of(&part.kind).map_or_else(|| part.name.clone(), |kind| kind.name_of(&part.key, &part.name));
    faultline_texts::name(&title).to_string()
}

/// Sets the title of every node of a cluster, from the part that it is drawn in. `given` has pairs of node
/// name and user-chosen title, which take precedence.
pub fn assign_titles(cluster: &mut ClusterLayout, given: &[(&str, &str)]) {
    for part in &cluster.parts {
        // In a predefined cluster, the store has the name of the whole cluster.
        let is_whole = cluster.kind != "design" && part.name == cluster.name;
        let name = Kind::of(&part.kind)
            .map_or_else(|| part_title(part), |kind| title_of_part(kind, (&part.key, &part.name), is_whole));
        let nodes =
            Vec::from_iter(part.nodes.iter().map(|node| Place::of(&cluster.nodes[usize::from(*node)])));
        let captions: Vec<String> = nodes.iter().map(|node| caption(*node, &nodes)).collect();
        for (node, caption) in part.nodes.iter().zip(captions) {
            let node = &mut cluster.nodes[usize::from(*node)];
            (node.title, node.caption) = match given.iter().find(|(name, _)| *name == node.name) {
                Some((_, title)) => {
                    let title = faultline_texts::name(title);
                    (title.to_string(), title.to_string())
                }
                None => (node_title(&name, &caption, is_whole && cluster.parts.len() == 2), caption),
            };
        }
    }
}

/// Returns the name that a part has in its nodes' titles. `is_whole` is true for the store of a predefined cluster.
pub(super) fn title_of_part(kind: Kind, (key, name): (&str, &str), is_whole: bool) -> String {
    if is_whole {
        kind.title().to_string()
    } else {
        faultline_texts::name(&kind.name_of(key, name)).to_string()
    }
}

/// Joins a part's name and a node's caption. If `is_only_store` is true, the design has nothing but that part and its
/// users, so the caption is enough.
pub(super) fn node_title(part: &str, caption: &str, is_only_store: bool) -> String {
    match caption {
        "" => part.to_string(),
        _ if is_only_store => capitalised(caption),
        _ => format!("{part}{}{caption}", title_separator()),
    }
}

/// Capitalises the first letter, also behind the marks of bold text.
pub fn capitalised(text: &str) -> String {
    let (marks, rest) = text.split_at(text.len() - text.trim_start_matches('*').len());
    let mut letters = rest.chars();
    marks.chars().chain(letters.next().into_iter().flat_map(char::to_uppercase)).chain(letters).collect()
}

/// What distinguishes a node from the others of its part. The numbers count from zero.
#[derive(Clone, Copy)]
pub(super) struct Place<'a> {
    pub role: &'a str,
    pub shard: Option<u8>,
    pub ordinal: u16,
}

impl Place<'_> {
    fn of(node: &NodeLayout) -> Place<'_> {
        Place { role: &node.role, shard: node.shard, ordinal: node.ordinal }
    }
}

/// Returns a node's display name within its part, such as `server 2`. The name has a number only if that is
/// needed to distinguish nodes.
pub(crate) fn caption(node: Place, all: &[Place]) -> String {
    let is_alone =
        all.iter().filter(|other| other.role == node.role && other.shard == node.shard).count() == 1;
    let number = if is_alone { String::new() } else { format!(" {}", node.ordinal + 1) };
    let has_shards = all.iter().any(|other| other.shard.is_some_and(|shard| shard > 0));
    let shard =
        node.shard.filter(|_| has_shards).map(|shard| text!("title.shard", number = u16::from(shard) + 1));
    let role = match node.role {
        names::QUERY_PROXY => Some(text!("title.query-proxy")),
        names::SHARD_PROXY => Some(text!("title.shard-proxy")),
        names::CONFIG => Some(text!("title.config")),
        names::BACKUP_STORE => Some(text!("title.backups")),
        names::OBJECT_STORE if all.len() > 1 => Some(text!("title.checkpoints")),
        names::CONNECTOR => Some(text!("title.connector")),
        names::HUB => Some(text!("title.hub")),
        names::AUTOSCALER => Some(text!("title.autoscaler")),
        names::SERVICE if all.iter().any(|other| other.role == names::BROKER) => {
            Some(text!("title.http-proxy"))
        }
        _ if is_alone => None,
        names::EDGE => Some(text!("title.edge")),
        names::MYSQL => Some(text!("title.copy")),
        names::CLIENT => Some(text!("title.client")),
        names::BROKER => Some(text!("title.broker")),
        _ => Some(text!("title.node")),
    };
    let pieces = [shard, role.map(|role| format!("{role}{number}"))];
    pieces.into_iter().flatten().collect::<Vec<_>>().join(title_separator())
}

/// Returns the display name of a role. `None` if the page uses the role's own name.
pub fn role_title(role: &str) -> Option<&'static str> {
    Some(match role {
        names::MYSQL => text!("title.role.server"),
        names::RING_NODE => text!("title.role.ring-node"),
        names::QUERY_PROXY => text!("title.query-proxy"),
        names::SHARD_PROXY => text!("title.role.shard-proxy"),
        names::CONFIG => text!("title.config"),
        _ => return None,
    })
}

const BOLD: &str = "**";

/// Returns a cluster's databases and rings that have another of their kind beside them.
fn stores_among_several(cluster: &ClusterLayout) -> impl Iterator<Item = &PartLayout> {
    cluster.parts.iter().filter(|part| {
        matches!(Kind::of(&part.kind), Some(Kind::Database | Kind::Ring))
            && cluster.parts.iter().any(|other| other.kind == part.kind && other.key != part.key)
    })
}

/// A map from node names to their display names.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Titles(BTreeMap<String, String>);

impl FromIterator<(String, String)> for Titles {
    fn from_iter<I: IntoIterator<Item = (String, String)>>(titles: I) -> Titles {
        Titles(titles.into_iter().collect())
    }
}

impl Titles {
    /// Collects the node titles of all clusters of a run. If several clusters have a node of the same name,
    /// the `preferred` cluster wins, or else the first.
    pub fn of(layout: &Layout, preferred: Option<u8>) -> Titles {
        let preferred = preferred.and_then(|cluster| layout.clusters.get(usize::from(cluster)));
        let clusters = || layout.clusters.iter().rev().chain(preferred);
        let nodes = clusters().flat_map(|cluster| &cluster.nodes);
        // A store's key can be an ordinary word, so it is replaced only where a sentence has it in bold.
        let stores = clusters().flat_map(stores_among_several);
        let stores = stores.map(|part| (format!("{BOLD}{}", part.key), part_title(part)));
        Titles(nodes.map(|node| (node.name.clone(), node.title.clone())).chain(stores).collect())
    }

    /// Collects the titles of a run's nodes, parts and roles. The names of parts and roles are ordinary
    /// words, so use this only for the labels of faults.
    pub fn with_parts(layout: &Layout) -> Titles {
        let Titles(mut titles) = Titles::of(layout, None);
        let drawn = layout.clusters.iter().rev().filter(|cluster| cluster.kind == "design");
        titles.extend(
            drawn.flat_map(|cluster| &cluster.parts).map(|part| (part.key.clone(), part_title(part))),
        );
        for (role, title) in names::roles().into_iter().filter_map(|role| Some((role, role_title(role)?))) {
            titles.entry(role.to_string()).or_insert_with(|| title.to_string());
        }
        Titles(titles)
    }

    /// Replaces the node names in a text with their titles. A list names their part once: `Ring, node 3 and node 5`.
    pub fn put_into(&self, text: &str) -> String {
        self.replace(text, |between| {
            let between = between.trim_matches('*');
            between == separator() || between == text!("said.fault.list", nodes = "", last = "")
        })
    }

    /// Like [`put_into`](Self::put_into), but also shortens titles outside of lists:
    /// `Posts, server 1 cut from server 2`.
    pub fn put_briefly_into(&self, text: &str) -> String {
        self.replace(text, |_| true)
    }

    /// Replaces node names with titles. A title omits the prefix that it shares with the previous one, if `shortens`
    /// accepts the text between them.
    fn replace(&self, text: &str, shortens: fn(&str) -> bool) -> String {
        let (mut result, mut previous, mut previous_end) = (String::new(), "", 0);
        let mut rest = text;
        for word in words(text) {
            rest = &rest[word.len()..];
            let is_bold = result.ends_with(BOLD) && rest.starts_with(BOLD);
            let in_bold = || is_bold.then(|| self.0.get(&format!("{BOLD}{word}")))?;
            let Some(title) = self.0.get(word).or_else(in_bold) else {
                result.push_str(word);
                continue;
            };
            let ends = title.match_indices(title_separator()).map(|(at, mark)| at + mark.len());
            let shared = ends.take_while(|end| previous.starts_with(&title[..*end])).last();
            let omitted = shared.filter(|_| shortens(&result[previous_end..])).unwrap_or(0);
            result.push_str(&title[omitted..]);
            (previous, previous_end) = (title, result.len());
        }
        result
    }
}

/// Splits a text into alternating runs of characters that can and cannot be part of a node name.
pub fn words(mut text: &str) -> impl Iterator<Item = &str> {
    let is_of_name = |letter: char| letter.is_alphanumeric() || letter == '-' || letter == '_';
    std::iter::from_fn(move || {
        let kind = is_of_name(text.chars().next()?);
        let (word, rest) =
            text.split_at(text.find(|letter| is_of_name(letter) != kind).unwrap_or(text.len()));
        text = rest;
        Some(word)
    })
}

/// Returns a part's name, made distinct if another part of a drawn design has the same title.
pub fn part_name(design: &Design, part: &Part) -> String {
    let title = |part: &Part| part.content.kind().name_of(&part.key, part.name());
    let is_ambiguous = design.parts.iter().any(|other| other.key != part.key && title(other) == title(part));
    if is_ambiguous && design.system() == "design" {
        faultline_board::distinct_name(part.content.kind(), &part.key, &title(part))
    } else {
        part.name().to_string()
    }
}
