//! Draws the stores of a "by hand" picture as what they are: a frame with its key range around each shard, and a circle of
//! tokens, with the script's keys on it, between the nodes of a ring.

use crate::geometry::{Geometry, Rect};
use crate::playback::Played;
use crate::scenes::KEYS_SHOWN_MAX;
use faultline_cluster::run::ClusterRun;
use faultline_markup::{Element, element};
use faultline_picture::lettering::{shortened, width_of};
use faultline_picture::marks::{colour_class, path, polyline, rounded, text_at};
use faultline_picture::{Ring, TEXT_SIZE, TRACK_WIDTH};
use faultline_scenario::names::{MYSQL, RING_NODE};
use faultline_session::following::turns_of;
use faultline_texts::text;
use faultline_words::frame::{ClusterLayout, PartLayout};
use faultline_words::titles::capitalised;
use serde::{Deserialize, Serialize};

/// The room between a shard's cards and its frame, and the height of its title, in pixels.
pub(crate) const FRAME_INSET: f64 = 5.0;
pub(crate) const TITLE_HEIGHT: f64 = 15.0;
/// The least and the greatest radius of a ring, in pixels.
const RADIUS: (f64, f64) = (24.0, 70.0);
const LABEL_HEIGHT: f32 = 13.0;

/// The shards and the rings of one design. Nodes are indexes into [`Played::nodes`].
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Stores {
    shards: Vec<Shard>,
    rings: Vec<Tokens>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Shard {
    index: u8,
    title: String,
    nodes: Vec<usize>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Tokens {
    owners: Vec<Owner>,
    /// The script's keys, each with its token in turns from the top.
    keys: Vec<(String, f32)>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Owner {
    /// `None` if the picture does not show the node.
    node: Option<usize>,
    arcs: Vec<(f32, f32)>,
}

impl Stores {
    pub(crate) fn of(run: &ClusterRun, cluster: &ClusterLayout, design: &Played) -> Stores {
        let (mut stores, blueprint) = (Stores::default(), run.blueprint());
        let shown = |name: &str| design.nodes.iter().position(|node| node.hue.is_none() && node.name == name);
        // The layout is that of the run's end, and would be wrong for the scenes before a join or a split.
        let is_unchanged = |(part, _): &(usize, &PartLayout)| run.operations().all(|own| own.part != *part);
        for (part, PartLayout { nodes, .. }) in cluster.parts.iter().enumerate().filter(is_unchanged) {
            let of_role = |role: &str| {
                let all = nodes.iter().map(|node| &cluster.nodes[usize::from(*node)]);
                Vec::from_iter(all.filter(|node| node.role == role))
            };
            let servers = of_role(MYSQL);
            let shards = Vec::from_iter(servers.chunk_by(|one, next| one.shard == next.shard));
            for own in shards.iter().filter(|_| shards.len() > 1) {
                let index = own[0].shard.unwrap_or(0);
                let name = capitalised(&text!("title.shard", number = u16::from(index) + 1));
                let nodes = Vec::from_iter(own.iter().filter_map(|node| shown(&node.name)));
                let title = format!("{name}: {}", own[0].label);
                // Where the author has named the servers, a number would be a second name for the shard.
                let is_numbered =
                    |node: &usize| design.nodes[*node].title.to_lowercase().contains(&name.to_lowercase());
                stores.shards.extend(nodes.iter().any(is_numbered).then_some(Shard { index, title, nodes }));
            }
            let owners = of_role(RING_NODE).into_iter();
            let owners =
                Vec::from_iter(owners.map(|own| Owner { node: shown(&own.name), arcs: own.arcs.clone() }));
            if !owners.is_empty() {
                let (space, focus) = (&blueprint.traffic.keys, run.runner().map(|own| &own.focus().keys));
                let keys = focus.into_iter().flatten().filter(|key| blueprint.records.stores(part, **key));
                let keys =
                    keys.take(KEYS_SHOWN_MAX).map(|key| (space.name(*key), turns_of(space.token(*key))));
                stores.rings.push(Tokens { owners, keys: keys.collect() });
            }
        }
        stores
    }

    /// Returns the box around the whole picture, including the frames of shards.
    pub fn bounds(&self, geometry: &Geometry) -> Rect {
        Rect::around(self.shards.iter().map(|shard| shard.frame(geometry)).chain([geometry.bounds]))
    }

    /// Draws what lies above the links and behind the cards.
    pub fn draw(&self, geometry: &Geometry) -> Element {
        element("g")
            .children(self.shards.iter().map(|shard| shard.draw(geometry)))
            .children(self.rings.iter().filter_map(|ring| ring.draw(geometry)))
    }
}

fn outline(rect: Rect, margin: f64) -> Element {
    let (x, y) = ((rect.left() - margin) as f32, (rect.top() - margin) as f32);
    let (width, height) = ((rect.width + 2.0 * margin) as f32, (rect.height + 2.0 * margin) as f32);
    rounded(faultline_picture::Rect { x, y, width, height }, 8.0 + margin as f32)
}

impl Shard {
    fn frame(&self, geometry: &Geometry) -> Rect {
        let cards = Rect::around(self.nodes.iter().map(|node| geometry.nodes[*node]));
        Rect {
            centre: (cards.centre.0, cards.centre.1 - TITLE_HEIGHT / 2.0),
            width: cards.width + 2.0 * FRAME_INSET,
            height: cards.height + 2.0 * FRAME_INSET + TITLE_HEIGHT,
        }
    }

    fn draw(&self, geometry: &Geometry) -> Element {
        let frame = self.frame(geometry);
        let title = shortened(&self.title, frame.width as f32, TEXT_SIZE);
        element("g").class("shard").class(&colour_class(self.index.into())).child(outline(frame, 0.0)).child(
            text_at(&title, (frame.centre.0 as f32, (frame.top() + TITLE_HEIGHT) as f32)).class("title"),
        )
    }
}

impl Tokens {
    /// `None` if the nodes leave no room between them.
    fn draw(&self, geometry: &Geometry) -> Option<Element> {
        let cards = Vec::from_iter(self.owners.iter().filter_map(|owner| Some(geometry.nodes[owner.node?])));
        let mean = |of: fn(&Rect) -> f64| cards.iter().map(of).sum::<f64>() / cards.len() as f64;
        let (x, y) = (mean(|card| card.centre.0), mean(|card| card.centre.1));
        let distance = |card: &Rect| {
            let across = ((card.centre.0 - x).abs() - card.width / 2.0).max(0.0);
            libm::hypot(across, ((card.centre.1 - y).abs() - card.height / 2.0).max(0.0))
        };
        let radius = cards.iter().map(distance).reduce(f64::min)? - f64::from(TRACK_WIDTH) / 2.0 - 5.0;
        let ring =
            (radius >= RADIUS.0).then(|| Ring::at((x as f32, y as f32), radius.min(RADIUS.1) as f32))?;
        let owner = |(colour, Owner { node, arcs }): (usize, &Owner)| {
            element("g")
                .class(&colour_class(colour))
                .child(path("owned", &ring.arcs(ring.radius, arcs)).attribute("stroke-width", TRACK_WIDTH))
                .children(node.map(|node| outline(geometry.nodes[node], 3.0).class("owner")))
        };
        let owners = self.owners.iter().enumerate().map(owner);
        let inside = element("circle").class("inside").pixels(&[
            ("cx", x as f32),
            ("cy", y as f32),
            ("r", ring.radius),
        ]);
        Some(element("g").class("ring").child(inside).children(owners).children(self.keys(&ring)))
    }

    /// Draws each key as a dot on the ring, with a line to its name inside.
    fn keys(&self, ring: &Ring) -> Vec<Element> {
        let dots = Vec::from_iter(self.keys.iter().map(|(_, turns)| ring.point(*turns, ring.radius)));
        let key = |index: usize| {
            let (name, dot) = (&self.keys[index].0, &dots[index]);
            let above = (0..dots.len()).filter(|other| (dots[*other].1, *other) < (dot.1, index)).count();
            let down = (above as f32 - (dots.len() - 1) as f32 / 2.0) * LABEL_HEIGHT;
            let label = shortened(name, 2.0 * ring.inner_radius(), TEXT_SIZE);
            let ((x, y), half) = ((ring.centre.0, ring.centre.1 + down), width_of(&label, TEXT_SIZE) / 2.0);
            let end = (dot.0.clamp(x - half, x + half), dot.1.clamp(y - 6.0, y + 6.0));
            element("g")
                .class("ring-words")
                .child(element("title").child(text!("hand.token", key = name).as_str()))
                .child(path("key-line", &polyline(&[*dot, end])))
                .child(element("circle").class("key-token").pixels(&[
                    ("cx", dot.0),
                    ("cy", dot.1),
                    ("r", 5.5),
                ]))
                .child(text_at(&label, (x, y + 4.0)).class("label"))
        };
        (0..dots.len()).map(key).collect()
    }
}
