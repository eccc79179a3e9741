//! Finds and names the cycles of a dependency graph.
//!
//! For each [`Shape`], components say in linear time which links lie on such a cycle: the *seeds*. A breadth-first
//! search from a seed finds the shortest cycle through it. Every seed gets a short search; longer searches share a
//! budget. The budget bounds how small the example is and how many are counted, never whether one is found.
//!
//! G-single alone is a question of reachability, which components do not answer. If the budget ends before one is
//! found, the remaining seeds are tested 128 at a time. That is quadratic at worst, and happens only in a large
//! component that already violates snapshot isolation.

use super::graph::{Graph, Link, NONE, Walks};
use super::{AnomalyKind, Dependency, Edge, Order, Pattern, Shape, Tally};
use std::collections::VecDeque;

/// For each round of cycle detection, the maximum number of graph edges that one search may examine.
const ROUNDS: [usize; 3] = [32, 1024, usize::MAX];
/// Work budget for each round of cycle detection after the first: it may examine this many edges, plus as
/// many as the graph has.
const BUDGET: usize = 500_000;

/// Reports dependency cycles of every class: first with data dependencies alone, then adding process and
/// real-time edges as far as `order_max` allows.
pub fn find_cycles(graph: &Graph, order_max: Order, tally: &mut Tally) {
    let mut search = Search {
        graph,
        tally,
        gravest: vec![None; graph.links.len()],
        reached: vec![(NONE, NONE); graph.states()],
        touched: Vec::new(),
        queue: VecDeque::new(),
        steps: 0,
    };
    for order in [Order::Data, Order::Process, Order::RealTime] {
        let is_new = |link: &Link| link.dependency.is_some_and(|dependency| dependency.order() == order);
        if order <= order_max && graph.links.iter().any(is_new) {
            search.all_shapes(order);
        }
    }
}

/// The subgraph of the dependency graph that can contain cycles of one anomaly class.
struct Scope<'a> {
    walks: Walks,
    component: &'a [u32],
    /// For finding cycles with exactly one rw edge: the strongly connected component numbers of the graph
    /// without rw edges. They never increase along a path.
    descending: Option<&'a [u32]>,
}

impl Scope<'_> {
    fn may_reach(&self, state: u32, goal: u32) -> bool {
        let (state, goal) = (state as usize, goal as usize);
        self.component[state] == self.component[goal]
            && self.descending.is_none_or(|number| number[state] >= number[goal])
    }
}

enum Outcome {
    Found,
    Absent,
    GaveUp,
}

struct Search<'a> {
    graph: &'a Graph,
    tally: &'a mut Tally,
    /// For each graph edge, the most severe class of cycle found through it. Milder classes would add
    /// nothing.
    gravest: Vec<Option<Shape>>,
    /// For each state of the current cycle search, its predecessor and the graph edge by which it was
    /// reached.
    reached: Vec<(u32, u32)>,
    touched: Vec<u32>,
    queue: VecDeque<u32>,
    /// Number of graph edges examined in the current round of cycle detection.
    steps: usize,
}

impl Search<'_> {
    fn all_shapes(&mut self, order: Order) {
        let graph = self.graph;
        let components = |shape| graph.components(Walks(shape, order));
        let all = components(Shape::G2);
        if !graph.links.iter().any(|link| all[link.from as usize * 2] == all[link.to as usize * 2]) {
            return;
        }
        let (writes, flow, apart) =
            (components(Shape::G0), components(Shape::G1c), components(Shape::Nonadjacent));
        for (shape, dependency, component) in [
            (Shape::G0, Dependency::WriteWrite, &writes),
            (Shape::G1c, Dependency::WriteRead, &flow),
            (Shape::Single, Dependency::ReadWrite, &all),
            (Shape::Nonadjacent, Dependency::ReadWrite, &apart),
            (Shape::G2, Dependency::ReadWrite, &all),
        ] {
            let is_single = shape == Shape::Single;
            let scope =
                Scope { walks: Walks(shape, order), component, descending: is_single.then_some(&flow[..]) };
            let mut seeds = Vec::new();
            for (index, link) in graph.links.iter().enumerate() {
                if link.dependency == Some(dependency)
                    && self.gravest[index].is_none_or(|found| found > shape)
                    && scope.may_reach(behind(link, shape), link.from * 2)
                    && (!is_single || apart[link.from as usize * 2] == apart[link.to as usize * 2 + 1])
                {
                    seeds.push(index as u32);
                }
            }
            if !self.rounds(&mut seeds, &scope)
                && is_single
                && let Some(seed) = closing_seed(graph, &seeds, &scope, &flow)
            {
                self.shortest(seed, &scope, usize::MAX);
            }
        }
    }

    /// Searches for a cycle through each edge in `seeds`, and retains only the edges for which the search was
    /// inconclusive. Returns whether a cycle was found.
    fn rounds(&mut self, seeds: &mut Vec<u32>, scope: &Scope) -> bool {
        let mut is_found = false;
        for limit in ROUNDS {
            self.steps = 0;
            seeds.retain(|seed| {
                if limit != ROUNDS[0] && self.steps > BUDGET + self.graph.links.len() {
                    return true;
                }
                let outcome = self.shortest(*seed, scope, limit);
                is_found |= matches!(outcome, Outcome::Found);
                matches!(outcome, Outcome::GaveUp)
            });
        }
        is_found
    }

    /// Reports the shortest cycle through a link.
    fn shortest(&mut self, seed: u32, scope: &Scope, limit: usize) -> Outcome {
        while let Some(state) = self.touched.pop() {
            self.reached[state as usize] = (NONE, NONE);
        }
        self.queue.clear();
        let (graph, begun) = (self.graph, self.steps);
        let link = &graph.links[seed as usize];
        let goal = link.from * 2;
        self.reach(behind(link, scope.walks.0), NONE, seed);
        while let Some(state) = self.queue.pop_front() {
            for index in graph.starts[state as usize / 2]..graph.starts[state as usize / 2 + 1] {
                self.steps += 1;
                if self.steps - begun > limit {
                    return Outcome::GaveUp;
                }
                let Some(to) = scope.walks.step(state, &graph.links[index as usize]) else { continue };
                if self.reached[to as usize].1 == NONE && scope.may_reach(to, goal) {
                    self.reach(to, state, index);
                    if to == goal {
                        self.report(seed, goal, scope.walks.0);
                        return Outcome::Found;
                    }
                }
            }
        }
        Outcome::Absent
    }

    fn reach(&mut self, state: u32, before: u32, link: u32) {
        self.reached[state as usize] = (before, link);
        self.touched.push(state);
        // A relay does not lengthen a cycle.
        if state / 2 < self.graph.transactions {
            self.queue.push_back(state);
        } else {
            self.queue.push_front(state);
        }
    }

    fn report(&mut self, seed: u32, goal: u32, searched: Shape) {
        // The walk is read backwards. If it passes a transaction in both states, the part between is a simple cycle
        // without adjacent rw edges, and is reported in its place.
        let (mut cycle, mut state, mut to) = (Vec::<Edge>::new(), goal, 0);
        while state != NONE {
            let (before, index) = self.reached[state as usize];
            let link = &self.graph.links[index as usize];
            if link.to < self.graph.transactions {
                to = u64::from(link.to);
                if searched == Shape::Nonadjacent && self.reached[state as usize ^ 1].0 == PASSED {
                    cycle.drain(..cycle.iter().take_while(|edge| edge.to != to).count());
                    break;
                }
                self.reached[state as usize].0 = PASSED;
            }
            if let Some(dependency) = link.dependency {
                cycle.push(Edge { from: link.from.into(), to, dependency, key: link.key });
            }
            state = before;
        }
        cycle.reverse();
        let first = cycle.iter().position(|edge| edge.dependency == Dependency::ReadWrite);
        cycle.rotate_left(first.unwrap_or(0));
        prefer_one_key(self.graph, &mut cycle);
        let (shape, order) = classify(&cycle);
        self.gravest[seed as usize] = Some(shape);
        self.tally.cycle(AnomalyKind::Cycle(shape, order), pattern(&cycle, shape, order), cycle);
    }
}

/// Marks a state already visited while tracing a cycle backwards.
const PASSED: u32 = NONE - 1;

/// Returns the state in which a cycle search starts, just after following the edge `seed`.
fn behind(seed: &Link, shape: Shape) -> u32 {
    seed.to * 2 + u32::from(shape == Shape::Nonadjacent)
}

/// Returns an rw edge among `seeds` that closes a G-single cycle: its target reaches its source without
/// another rw edge.
fn closing_seed(graph: &Graph, seeds: &[u32], scope: &Scope, flow: &[u32]) -> Option<u32> {
    if seeds.is_empty() {
        return None;
    }
    let condensed =
        |link: &Link| Link { from: flow[link.from as usize * 2], to: flow[link.to as usize * 2], ..*link };
    let (mut links, mut asked) = (Vec::new(), Vec::new());
    for link in &graph.links {
        if scope.walks.step(0, link).is_some() && scope.may_reach(link.from * 2, link.to * 2) {
            links.push(condensed(link));
        }
    }
    // Sorting keeps the seeds of a batch close together. The `key` field carries each seed's link index.
    for seed in seeds {
        asked.push(Link { key: *seed, ..condensed(&graph.links[*seed as usize]) });
    }
    links.sort_unstable();
    asked.sort_unstable();
    // By component: a bit for each seed of the batch whose start it reaches.
    let mut reaches = vec![0_u128; graph.states() / 2];
    for batch in asked.chunks(128) {
        let (low, high) = (batch[0].from, batch.iter().fold(0, |high, seed| seed.to.max(high)));
        for (bit, seed) in batch.iter().enumerate() {
            reaches[seed.from as usize] |= 1 << bit;
        }
        for link in &links[links.partition_point(|link| link.from < low)..] {
            if link.from > high {
                break;
            }
            reaches[link.from as usize] |= reaches[link.to as usize];
        }
        if let Some(bit) = (0..batch.len()).find(|bit| reaches[batch[*bit].to as usize] >> bit & 1 == 1) {
            return Some(batch[bit].key);
        }
        reaches[low as usize..=high as usize].fill(0);
    }
    None
}

/// Rewrites a G-single cycle to use parallel edges on the key of its rw edge, which makes the example easier
/// to explain.
fn prefer_one_key(graph: &Graph, cycle: &mut [Edge]) {
    if classify(cycle).0 != Shape::Single {
        return;
    }
    let key = cycle[0].key;
    for edge in &mut cycle[1..] {
        for dependency in [Dependency::WriteWrite, Dependency::WriteRead] {
            let link = Link { from: edge.from as u32, to: edge.to as u32, dependency: Some(dependency), key };
            if graph.links.binary_search(&link).is_ok() {
                *edge = Edge { dependency, key, ..*edge };
            }
        }
    }
}

fn classify(cycle: &[Edge]) -> (Shape, Order) {
    let is_rw = |index: usize| cycle[index % cycle.len()].dependency == Dependency::ReadWrite;
    let shape = match (0..cycle.len()).filter(|index| is_rw(*index)).count() {
        0 if cycle.iter().any(|edge| edge.dependency == Dependency::WriteRead) => Shape::G1c,
        0 => Shape::G0,
        1 => Shape::Single,
        _ if (0..cycle.len()).any(|index| is_rw(index) && is_rw(index + 1)) => Shape::G2,
        _ => Shape::Nonadjacent,
    };
    (shape, cycle.iter().fold(Order::Data, |order, edge| order.max(edge.dependency.order())))
}

/// Returns the textbook name for a cycle. The cycle must start with an rw edge if it has one.
fn pattern(cycle: &[Edge], shape: Shape, order: Order) -> Pattern {
    let has_one_key = cycle.iter().all(|edge| edge.key == cycle[0].key);
    let reader_overwrote = cycle[cycle.len() - 1].dependency == Dependency::WriteWrite;
    match (shape, order) {
        (Shape::G0, Order::Data) => Pattern::DirtyWrite,
        (Shape::G0, _) => Pattern::ReorderedWrites,
        (Shape::G1c, Order::Data) => Pattern::CircularInformationFlow,
        (Shape::G1c, _) => Pattern::FutureRead,
        (_, Order::Process | Order::RealTime) => Pattern::StaleRead,
        (Shape::Single, _) if has_one_key && reader_overwrote => Pattern::LostUpdate,
        (Shape::Single, _) if has_one_key => Pattern::NonRepeatableRead,
        (Shape::Single, _) => Pattern::ReadSkew,
        (Shape::Nonadjacent, _) => Pattern::LongFork,
        (Shape::G2, _) if has_one_key => Pattern::LostUpdate,
        (Shape::G2, _) => Pattern::WriteSkew,
    }
}
