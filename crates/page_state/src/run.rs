//! The UI's model of a run: the data from frames, accumulated and split up for components.

use crate::partitions::PartitionView;
use crate::shared::Shared;
use faultline_picture::run_state::{self, CutView};
use faultline_scenario::fault::FaultSpec;
use faultline_session::following::FollowedKey;
use faultline_session::frames::Frame;
use faultline_texts::text;
use faultline_words::explanation::Explanation;
use faultline_words::frame::{
    Bill, BranchFrame, ClusterLayout, FaultFrame, Figures, Inspector, Layout, Line, MarkFrame, NARRATION_MAX,
    NodeFrame, PartFrame, SeriesPoint, WireFrame,
};
use faultline_words::story::least_missed;
use faultline_words::titles::{Titles, role_title};
use std::cmp::Reverse;
use std::collections::VecDeque;
use std::rc::Rc;

/// Minimum interval between updates of numbers and lists during playback, in ms. Faster changes are
/// unreadable.
const READING_MS: f64 = 220.0;

/// The run's current time and playback state.
#[derive(Clone, Copy, PartialEq, Debug, Default)]
pub struct Moment {
    pub time_ns: u64,
    pub frontier_ns: u64,
    pub is_playing: bool,
    /// The target time in ns while the run is fast-forwarding, and otherwise `None`.
    pub leads_to_ns: Option<u64>,
    pub is_finished: bool,
    pub speed: f64,
    pub reached_speed: f64,
}

impl Moment {
    /// Returns a fast-forward's target time in ns and its progress in percent.
    pub fn progress(&self) -> Option<(u64, u64)> {
        let goal_ns = self.leads_to_ns.filter(|goal_ns| *goal_ns > self.time_ns)?;
        Some((goal_ns, self.time_ns * 100 / goal_ns))
    }
}

/// The current state of one cluster.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct ClusterNow {
    pub figures: Rc<Figures>,
    pub nodes: Rc<Vec<NodeFrame>>,
    pub parts: Rc<Vec<PartFrame>>,
    pub wires: Rc<Vec<WireFrame>>,
    /// Pairs of a node index and the number that is drawn at it: that of a cause, or of a step of a path.
    pub numbers: Rc<Vec<(u16, u16)>>,
    /// The first node of each part that is known to be a single point of failure.
    pub weak_spots: Rc<Vec<u16>>,
    pub cuts: Rc<Vec<CutView>>,
    /// The nodes that an active fault names.
    pub struck: Rc<Vec<u16>>,
    /// The followed key, without its messages.
    pub key: Rc<FollowedKey>,
    pub partitions: Rc<Vec<PartitionView>>,
}

pub struct Run {
    pub layout: Shared<Layout>,
    /// The colour index of each cluster.
    pub hues: Rc<Vec<u8>>,
    pub moment: Moment,
    pub trace_hash: u64,
    pub events: u64,
    pub clusters: Vec<ClusterNow>,
    pub faults: Rc<Vec<FaultFrame>>,
    pub branches: Rc<Vec<BranchFrame>>,
    pub inspector: Option<Rc<Inspector>>,
    pub bill: Option<Rc<Bill>>,
    pub story: Rc<VecDeque<Line>>,
    /// Narration lines received but not yet shown.
    pending_lines: Vec<Line>,
    /// The latest fault's first, with the designs side by side, and those without a fault last.
    pub explanations: Rc<Vec<Explanation>>,
    /// Node display names: first for text about all clusters, then for each cluster.
    titles: Vec<Titles>,
    /// Node display names for fault labels.
    in_labels: Titles,
    /// The violations of guarantees found so far.
    pub marks: Rc<Vec<MarkFrame>>,
    /// The time series of each cluster, with one point per bucket.
    pub series: Vec<Vec<SeriesPoint>>,
    read_ms: f64,
    /// Whether the worker has sent its first state update.
    pub is_drawn: bool,
}

impl Run {
    pub fn mark_weak_spots(&mut self, cluster: usize, keys: &[String]) {
        if let Some((now, layout)) = self.clusters.get_mut(cluster).zip(self.layout.clusters.get(cluster)) {
            let parts = layout.parts.iter().filter(|part| keys.contains(&part.key));
            now.weak_spots = Rc::new(parts.filter_map(|part| part.nodes.first().copied()).collect());
        }
    }

    pub fn has_tables(&self) -> bool {
        self.layout.clusters.iter().any(|cluster| cluster.has_tables)
    }

    pub fn new(layout: Layout) -> Run {
        let clusters = layout.clusters.len();
        Run {
            pending_lines: Vec::new(),
            hues: Rc::new(run_state::hues(&layout)),
            titles: titles(&layout),
            in_labels: Titles::with_parts(&layout),
            explanations: Rc::default(),
            layout: Shared::new(layout),
            moment: Moment::default(),
            trace_hash: 0,
            events: 0,
            clusters: vec![ClusterNow::default(); clusters],
            faults: Rc::default(),
            branches: Rc::default(),
            inspector: None,
            bill: None,
            story: Rc::default(),
            marks: Rc::default(),
            series: vec![Vec::new(); clusters],
            read_ms: f64::MIN,
            is_drawn: false,
        }
    }

    /// Replaces the run's layout after a design edit.
    pub fn lay_out(&mut self, layout: Shared<Layout>) {
        (self.titles, self.in_labels, self.layout) = (titles(&layout), Titles::with_parts(&layout), layout);
    }

    /// Replaces node names with display names in a text about one cluster, or about all clusters if `None`.
    pub fn titled(&self, cluster: Option<u8>, text: &str) -> String {
        self.titles
            .get(cluster.map_or(0, |cluster| usize::from(cluster) + 1))
            .unwrap_or(&self.titles[0])
            .put_into(text)
    }

    fn titled_bill(&self, mut bill: Bill) -> Bill {
        let cluster = Some(bill.cluster);
        bill.sentence = self.titled(cluster, &bill.sentence);
        for table in &mut bill.tables {
            table.note = self.titled(cluster, &table.note);
            for cell in table.rows.iter_mut().flat_map(|row| row.iter_mut().skip(1)) {
                *cell = self.titled(cluster, cell);
            }
        }
        let rows = bill.tables.iter_mut().flat_map(|table| &mut table.rows).filter_map(|row| row.first_mut());
        let bars = bill.bars.iter_mut().flat_map(|bar| &mut bar.parts).map(|(role, _)| role);
        for role in rows.chain(bars) {
            if let Some(title) = role_title(role) {
                *role = title.to_string();
            }
        }
        bill
    }

    /// Returns a fault's display label.
    pub fn label_of(&self, fault: &FaultSpec) -> String {
        self.in_labels.put_briefly_into(&fault.describe())
    }

    /// Merges a state update from the worker into the displayed run.
    pub fn apply_frame(&mut self, mut frame: Frame, now_ms: f64) {
        for fault in &mut frame.faults {
            let label = self.in_labels.put_briefly_into(&fault.label);
            // The narration refers to a fault by its label.
            for line in frame.narration.iter_mut().filter(|_| label != self.titles[0].put_into(&fault.label))
            {
                line.text = line.text.replace(&fault.label, &label);
            }
            fault.label = label;
        }
        frame
            .branches
            .iter_mut()
            .for_each(|branch| branch.label = self.in_labels.put_briefly_into(&branch.label));
        for (cluster, now) in (0..).zip(&mut frame.clusters) {
            if let Some(views) = now.figures.views.as_mut().filter(|views| views.waiting > 0) {
                views.waits_for = self.titled(Some(cluster), &views.waits_for);
            }
        }
        self.moment = Moment {
            time_ns: frame.time_ns,
            frontier_ns: frame.frontier_ns,
            is_playing: frame.playing,
            leads_to_ns: frame.leads_to_ns,
            is_finished: frame.finished,
            speed: frame.speed,
            reached_speed: frame.reached_speed,
        };
        let reads = !frame.playing || frame.reset || now_ms - self.read_ms >= READING_MS;
        let faults_change = frame.faults.len() != self.faults.len()
            || frame.faults.iter().zip(self.faults.iter()).any(|(new, old)| new.active != old.active);
        if reads || faults_change {
            set(&mut self.faults, frame.faults);
        }
        if reads {
            self.read_ms = now_ms;
            self.trace_hash = frame.trace_hash;
            self.events = frame.events;
            set(&mut self.branches, frame.branches);
            self.inspector = frame.inspector.map(|inspector| match &self.inspector {
                Some(old) if **old == inspector => old.clone(),
                _ => Rc::new(inspector),
            });
        }
        if reads || self.bill.is_none() {
            self.bill = frame.bill.map(|bill| Rc::new(self.titled_bill(*bill)));
        }
        self.merge_narration(frame.narration, frame.reset, reads);
        if reads || !self.is_drawn {
            self.show_explanations(std::mem::take(&mut frame.explanations));
        }
        if frame.reset && !self.marks.is_empty() {
            self.marks = Rc::default();
        }
        if !frame.marks.is_empty() {
            Rc::make_mut(&mut self.marks).extend(frame.marks);
        }
        if let Some(layout) = run_state::updated(&self.layout, &frame.clusters) {
            self.layout = Shared::new(layout);
        }
        if !self.layout.is_about_zones && self.faults.iter().any(|fault| fault.is_about_zones) {
            self.layout = Shared::new(Layout { is_about_zones: true, ..(*self.layout).clone() });
        }
        let faults = self.faults.clone();
        for (index, new) in frame.clusters.into_iter().enumerate() {
            let (Some(cluster), Some(series)) = (self.clusters.get_mut(index), self.series.get_mut(index))
            else {
                continue;
            };
            let mut nodes = new.nodes;
            if reads || !self.is_drawn {
                set(&mut cluster.figures, new.figures);
                set(&mut cluster.parts, new.parts);
                set(&mut cluster.wires, new.wires);
                let key = frame.keys.iter().find(|key| usize::from(key.cluster) == index);
                let key = key.cloned().unwrap_or_default();
                set(&mut cluster.key, FollowedKey { messages: Vec::new(), gossip: Vec::new(), ..key });
            } else {
                // The users' cards show these counts, which have to be of the same moment as the figures.
                for (node, shown) in nodes.iter_mut().zip(cluster.nodes.iter()) {
                    node.requests_ended = shown.requests_ended;
                    node.requests_failed = shown.requests_failed;
                }
            }
            set(&mut cluster.nodes, nodes);
            set(&mut cluster.partitions, new.partitions.iter().map(PartitionView::new).collect());
            if reads || faults_change {
                set(&mut cluster.cuts, run_state::cuts(&faults, index));
                set(&mut cluster.struck, run_state::struck(&faults, index));
            }
            if frame.reset {
                series.clear();
            }
            let from = frame.series_from as usize;
            series.truncate(from);
            // Buckets that were not sent were empty.
            series.resize(from, NOTHING);
            series.extend(new.series);
        }
        self.is_drawn = true;
    }

    /// Merges narration lines. New lines appear at once, and edits to existing lines are throttled to stay
    /// readable.
    fn merge_narration(&mut self, lines: Vec<Line>, reset: bool, reads: bool) {
        let newest = self.story.back().map(|line| line.number);
        let is_new = lines.iter().any(|line| Some(line.number) > newest);
        if reset {
            self.pending_lines.clear();
        }
        self.pending_lines.extend(lines);
        if !reset && (self.pending_lines.is_empty() || !reads && !is_new) {
            return;
        }
        if reset {
            self.story = Rc::default();
        }
        for line in std::mem::take(&mut self.pending_lines) {
            let line = Line { text: self.titled(line.cluster, &line.text), ..line };
            let story = Rc::make_mut(&mut self.story);
            match story.binary_search_by_key(&line.number, |line| line.number) {
                Ok(at) => story[at] = line,
                Err(at) => story.insert(at, line),
            }
            if story.len() > NARRATION_MAX {
                story.remove(least_missed(story.iter().map(|line| line.severity)));
            }
        }
    }

    /// Shows the latest explanations, and marks a node of the chief cause of the first ones with its number.
    fn show_explanations(&mut self, mut all: Vec<Explanation>) {
        all.sort_by_key(|explanation| Reverse(explanation.began_ns));
        let latest = all.chunk_by(|one, other| one.began_ns == other.began_ns).next().unwrap_or_default();
        for (cluster, now) in self.clusters.iter_mut().enumerate() {
            set(&mut now.numbers, run_state::numbers(latest, cluster));
        }
        set(&mut self.explanations, all);
    }
}

fn titles(layout: &Layout) -> Vec<Titles> {
    let clusters = (0..layout.clusters.len() as u8).map(Some);
    [None].into_iter().chain(clusters).map(|cluster| Titles::of(layout, cluster)).collect()
}

const NOTHING: SeriesPoint = SeriesPoint {
    throughput: 0.0,
    goodput: 0.0,
    errors: 0.0,
    read_ms_p50: f32::NAN,
    read_ms_p99: f32::NAN,
    write_ms_p50: f32::NAN,
    write_ms_p99: f32::NAN,
    stale_reads: 0.0,
    lost_writes: 0.0,
    rejected: 0.0,
    lag_ms: f32::NAN,
    log_lag: f32::NAN,
    views_missing: f32::NAN,
    views_lost: 0.0,
    views_waiting: 0.0,
    views_counted_twice: 0.0,
    usd_per_hour: 0.0,
};

/// Replaces a shared value only if it differs, so that unchanged values keep their pointer.
fn set<T: PartialEq>(kept: &mut Rc<T>, new: T) {
    if **kept != new {
        *kept = Rc::new(new);
    }
}

/// Returns the clusters' names, as shown above their pictures.
pub fn names(layout: &Layout) -> Vec<String> {
    layout.clusters.iter().map(|cluster| faultline_texts::name(&cluster.name).to_string()).collect()
}

/// Returns short cluster labels for charts: the kind if it is unique, and otherwise the start of the name.
pub fn short_names(layout: &Layout) -> Vec<String> {
    /// Maximum length of a cluster's label in a chart, in characters.
    const LETTERS_MAX: usize = 7;
    // Drop the leading words that all names share.
    let names: Vec<Vec<&str>> = layout
        .clusters
        .iter()
        .map(|cluster| faultline_texts::name(&cluster.name).split(' ').collect())
        .collect();
    let longest = names.iter().map(Vec::len).min().unwrap_or(0).saturating_sub(1);
    let same =
        (0..longest).take_while(|word| names.iter().all(|name| name[*word] == names[0][*word])).count();
    let name = |(cluster, words): (&ClusterLayout, &Vec<&str>)| {
        let own = if names.len() > 1 {
            words[same..].join(" ")
        } else {
            faultline_texts::name(&cluster.name).to_string()
        };
        let is_alone = layout.clusters.iter().filter(|other| other.kind == cluster.kind).count() == 1;
        match cluster.kind.as_str() {
            "gossip_ring" if is_alone => text!("charts.ring").to_string(),
            "design" if is_alone => text!("charts.design").to_string(),
            _ if is_alone => text!("charts.sql").to_string(),
            _ if own.chars().count() <= LETTERS_MAX => own,
            _ => format!("{}…", own.chars().take(LETTERS_MAX - 1).collect::<String>().trim_end()),
        }
    };
    layout.clusters.iter().zip(&names).map(name).collect()
}
