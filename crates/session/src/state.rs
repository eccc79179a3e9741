//! The state of a run at one moment, which is what a checkpoint saves.

use crate::schedule::{Act, FaultSchedule};
use faultline_check::violation::Violation;
use faultline_cluster::events::Happening;
use faultline_cluster::run::ClusterRun;
use faultline_cluster::watcher::Notable;
use faultline_describe::status::Belief;
use faultline_engine::SimTime;
use faultline_engine::fault::ACTIVE_FAULTS_MAX;
use faultline_scenario::fault::{FaultSpec, Selector};
use faultline_texts::text;
use faultline_words::active::BegunFault;
use faultline_words::frame::{Evidence, Line, Severity};
use faultline_words::narrator::{Narrator, counted_store};
use faultline_words::story::{PendingLine, Story};
use std::rc::Rc;

/// Maximum number of violations that are stored, over all clusters. Later violations are only counted.
pub const MARKS_MAX: usize = 500;

/// A violation that a checker found in a run, with its time and its cluster.
#[derive(Clone, Debug, PartialEq)]
pub struct Mark {
    /// The simulated time at which the violation was found, in nanoseconds.
    pub at_ns: u64,
    pub cluster: u8,
    pub violation: Violation,
    /// Whether the violation breaks a guarantee of the design.
    pub is_promised: bool,
}

/// The state of all clusters at one simulated time, with the faults that have begun and the narration so far.
#[derive(Clone)]
pub struct State {
    pub now: SimTime,
    pub clusters: Vec<ClusterRun>,
    /// Number of actions of the fault schedule that have been executed.
    pub acts_done: usize,
    pub begun: Vec<BegunFault>,
    narrators: Vec<Narrator>,
    story: Story,
    /// The first [`MARKS_MAX`] violations, whether or not they break a guarantee of the design.
    marks: Vec<Rc<Mark>>,
}

impl State {
    pub fn new(clusters: Vec<ClusterRun>) -> State {
        State {
            now: SimTime::ZERO,
            narrators: clusters.iter().map(Narrator::new).collect(),
            clusters,
            acts_done: 0,
            begun: Vec::new(),
            story: Story::default(),
            marks: Vec::new(),
        }
    }

    /// Advances all clusters to `until`, and begins and lifts the scheduled faults on the way.
    pub fn run_until(&mut self, until: SimTime, script: &FaultSchedule) {
        loop {
            let act = script.act_after(self.acts_done).filter(|(at, _)| *at <= until);
            let upto = act.map_or(until, |(at, _)| at);
            for cluster in &mut self.clusters {
                cluster.run_until(upto);
            }
            self.now = self.now.max(upto);
            self.narrate_notable();
            match act {
                Some((_, act)) => self.do_act(act, script),
                None => return,
            }
        }
    }

    /// Processes the earliest pending event of any cluster, after any scheduled fault actions that precede
    /// it. Returns `false` if there is no event by `limit`.
    pub fn step(&mut self, limit: SimTime, script: &FaultSchedule) -> bool {
        let next = |clusters: &[ClusterRun]| {
            let times = clusters.iter().enumerate();
            times.filter_map(|(at, cluster)| Some((cluster.next_event_time()?, at))).min()
        };
        let mut due = next(&self.clusters);
        while let Some((at, _)) = script.act_after(self.acts_done).filter(|(at, _)| *at <= limit)
            && due.is_none_or(|(time, _)| time > at)
        {
            self.run_until(at, script);
            due = next(&self.clusters);
        }
        let Some((time, cluster)) = due.filter(|(time, _)| *time <= limit) else {
            return false;
        };
        self.clusters[cluster].step(limit);
        self.now = self.now.max(time);
        self.narrate_notable();
        true
    }

    /// Whether any design has what a fault is aimed at.
    pub fn has_target(&self, fault: &FaultSpec) -> bool {
        self.clusters.iter().any(|cluster| cluster.blueprint().directory.has_target(fault))
    }

    fn do_act(&mut self, act: Act, script: &FaultSchedule) {
        self.acts_done += 1;
        // Process earlier events first, so that the result does not depend on the step size.
        self.narrate_notable();
        match act {
            Act::Begin { number } => {
                let fault = script.fault(number).expect("the script numbers its own faults");
                // Live commands beyond the limit are refused earlier, but a shared run's commands are not.
                let in_clusters = self.clusters.iter().map(|cluster| cluster.world().active_faults().len());
                if in_clusters.fold(self.lasting(), usize::max) >= ACTIVE_FAULTS_MAX {
                    self.announce(text!("said.not_begun", fault = fault.fault.describe()));
                    return;
                }
                self.begin_episode();
                if let FaultSpec::Crash { nodes, .. }
                | FaultSpec::Kill { nodes }
                | FaultSpec::Restart { nodes } = &fault.fault
                {
                    self.forget_beliefs(nodes);
                }
                let operations =
                    |clusters: &[ClusterRun]| clusters.iter().flat_map(ClusterRun::operations).count();
                let before = operations(&self.clusters);
                self.begun.push(BegunFault::begin(fault, &mut self.clusters));
                // An operation that nobody can carry out says so itself.
                if !self.has_target(&fault.fault) && operations(&self.clusters) == before {
                    self.announce(text!("said.no_target", fault = fault.fault.describe()));
                } else if !matches!(fault.fault, FaultSpec::Restart { .. }) {
                    self.announce(text!("said.fault.sentence", fault = fault.fault.describe()));
                }
            }
            Act::Sql { number } => {
                let (client, text) = script.statements(number);
                self.clusters.iter_mut().for_each(|cluster| cluster.type_statements(*client, text));
            }
            Act::Lift { number } => {
                let Some(fault) = script.fault(number) else {
                    return;
                };
                let Some(begun) = self.begun.iter_mut().find(|begun| begun.number == number) else {
                    return;
                };
                if begun.lift(self.now, &mut self.clusters) {
                    let told = begun.told(fault, self.now, &self.clusters);
                    self.begin_episode();
                    told.into_iter().for_each(|told| self.story.tell(told));
                }
            }
        }
        self.narrate_notable();
    }

    /// Estimates the bytes that a clone of this state would not share with the original.
    pub fn unshared_bytes(&self) -> usize {
        self.clusters.iter().map(ClusterRun::unshared_bytes).sum()
    }

    /// Tells the narrators that the crashing nodes no longer believe any peer dead.
    fn forget_beliefs(&mut self, nodes: &Selector) {
        for (cluster, narrator) in self.clusters.iter().zip(&mut self.narrators) {
            for node in cluster.blueprint().directory.machines(nodes).iter() {
                if let Some(Belief::Dead(dead)) = cluster.node(node).belief(cluster.time_at(node)) {
                    narrator.forget_beliefs_of(dead.into_iter());
                }
            }
        }
    }

    /// Makes repeated events get new narration lines from now on, because a fault has begun or ended.
    fn begin_episode(&mut self) {
        self.story.begin_episode();
        self.narrators.iter_mut().for_each(Narrator::begin_episode);
    }

    /// Adds a warning that concerns all clusters to the run's narration.
    fn announce(&mut self, text: String) {
        let severity = Severity::Warning;
        self.story.tell(PendingLine {
            at: self.now,
            cluster: None,
            topic: None,
            severity,
            text,
            evidence: None,
        });
    }

    fn narrate_notable(&mut self) {
        let mut told: Vec<(PendingLine, Option<usize>, Option<u64>)> = Vec::new();
        for (at, cluster) in self.clusters.iter_mut().enumerate() {
            // The index of this cluster's latest sentence.
            let mut last = None;
            for event in cluster.take_events() {
                let time = event.at;
                if let Happening::Notable(Notable::Violated(violation)) = &event.what
                    && self.marks.len() < MARKS_MAX
                    // The page identifies a mark by its time and its cluster.
                    && !self.marks.iter().rev().take_while(|mark| mark.at_ns == time.0).any(|mark| mark.cluster == at as u8)
                {
                    let violation = violation.clone();
                    // The violation is the evidence for the sentence that was just produced.
                    let tells_of_it = last
                        .and_then(|last: usize| told.get_mut(last))
                        .map(|(told, ..)| told)
                        .filter(|told| told.at == time);
                    let is_promised =
                        tells_of_it.as_ref().is_none_or(|told| told.severity == Severity::Violation);
                    if let Some(told) = tells_of_it {
                        told.evidence = Some(Evidence::Mark { at_ns: time.0 });
                    }
                    self.marks.push(Rc::new(Mark {
                        at_ns: time.0,
                        cluster: at as u8,
                        violation,
                        is_promised,
                    }));
                }
                if let Happening::Operation(_) = event.what {
                    self.begun.iter_mut().for_each(|begun| begun.notice_operations(at, cluster));
                }
                if let Some(new) = self.narrators[at].narrate(at as u8, cluster, &event) {
                    let lost_writes = match &event.what {
                        Happening::Notable(notable) => self.narrators[at].lost_writes(notable),
                        _ => None,
                    };
                    let place = told.partition_point(|(other, ..)| other.at <= new.at);
                    told.insert(place, (new, counted_store(&event), lost_writes));
                    last = Some(place);
                }
            }
            self.narrators[at].has_told_all(cluster);
        }
        told.into_iter()
            .for_each(|(told, store, lost_writes)| self.story.tell_counted(told, store, lost_writes));
    }

    /// Returns the narration of the run so far.
    pub fn story(&self) -> &Story {
        &self.story
    }

    /// Returns the retained narration lines, oldest first.
    pub fn lines(&self) -> impl ExactSizeIterator<Item = &Line> {
        self.story.lines()
    }

    /// Returns the violations found so far, in the order of their discovery.
    pub fn marks(&self) -> &[Rc<Mark>] {
        &self.marks
    }

    /// Whether the fault with this number is active.
    pub fn lasts(&self, number: u32) -> bool {
        self.begun.iter().any(|begun| begun.number == number && begun.ended.is_none())
    }

    /// Returns the number of faults that have begun and have not been lifted.
    pub fn lasting(&self) -> usize {
        self.begun.iter().filter(|begun| begun.lasts()).count()
    }
}
