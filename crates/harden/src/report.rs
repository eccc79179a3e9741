//! The results of hardening so far: the table of weak spots, and the proposed repairs.

use crate::job::{Price, Spot, Trial};
use crate::pass::Obstacle;
use crate::request::Request;
use faultline_fixes::Change;
use faultline_report::verdict::Verdict;
use faultline_scenario::design::Design;
use faultline_scenario::kind::Kind;
use faultline_scenario::promise::Promise;
use faultline_search::remedies::difference;
use faultline_texts::text;
use faultline_words::explanation::part_title;

#[derive(Clone, Debug, Default)]
pub struct Progress {
    pub step: Step,
    /// The rows of the table of weak spots, ordered by when each got its first result.
    pub rows: Vec<Row>,
    /// The repair for all promises together. If that fails, it is followed by one repair for each promise.
    pub repairs: Vec<Repair>,
    /// The names of the parts at which the fault model allows no fault. Set once the table is complete.
    pub(crate) untried: Vec<String>,
    /// Whether a promise limits latency while none limits failed requests. Set once the table is complete.
    pub(crate) ignores_failures: bool,
    /// A sentence that states the simulated duration of the runs. Set once the table is complete.
    pub lengths: String,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Step {
    #[default]
    Table,
    TableDone,
    Fixing {
        fixes: usize,
    },
    TakingOut,
    TryingAll,
    Confirming,
    Done,
}

/// A row in the table of weak spots: the impact of the single faults that target one part or zone.
#[derive(Clone, Debug)]
pub struct Row {
    pub spot: Spot,
    pub title: String,
    pub verdict: Verdict,
    /// The runs that violate a promise or, if there are none, the run with the most harm.
    pub trials: Vec<Trial>,
    /// Whether every fault that could change this row's verdict has been run.
    pub is_complete: bool,
}

/// One fix in a repair, with its description and the evidence that it is needed.
#[derive(Clone, Debug)]
pub struct Made {
    pub change: Change,
    /// The display name of the part that the fix changes.
    pub part: String,
    pub title: String,
    /// The settings and wires that the fix changes, by their names in scenario files.
    pub settings: String,
    /// Evidence that the fix is needed: a run with all other fixes that violates a promise, or keeps it too
    /// narrowly.
    pub without: Trial,
    /// A human-readable summary of the run in `without`.
    pub need: String,
}

/// The fixes that were found for a set of promises. Each fix is necessary, but a shorter list may exist.
#[derive(Clone, Debug)]
pub struct Repair {
    pub promises: Vec<Promise>,
    pub fixes: Vec<Made>,
    /// Cost measurements: entry `n` is for the design with the first `n` fixes. Incomplete while they are
    /// being measured.
    pub prices: Vec<Price>,
    /// The weak spots that remain with all fixes applied.
    pub left: Vec<Row>,
    /// The verdict on the design with these fixes. `None` while it has survived all single faults and the confirming
    /// searches are still running.
    pub verdict: Option<Verdict>,
    /// For each promise, a sentence that states the result of its confirming search.
    pub searches: Vec<(Promise, String)>,
}

impl Trial {
    /// Returns the worst verdict among the run's promises.
    pub fn verdict(&self) -> Verdict {
        self.promises.iter().map(|judged| judged.verdict).max().unwrap_or(Verdict::Kept)
    }
}

impl Row {
    fn new(design: &Design, spot: &Spot) -> Row {
        let title = match spot {
            Spot::Part(key) => title_of(design, key),
            Spot::Zone(zone) => text!("harden.spot.zone", zone),
            Spot::Nothing => text!("harden.spot.nothing").to_string(),
            Spot::Own => text!("harden.spot.own").to_string(),
            Spot::Load => text!("harden.spot.load").to_string(),
            Spot::Several => text!("harden.spot.several").to_string(),
        };
        Row { spot: spot.clone(), title, verdict: Verdict::Kept, trials: Vec::new(), is_complete: true }
    }

    fn add(&mut self, trial: &Trial) {
        let rank = |trial: &Trial| (trial.verdict(), trial.harm);
        if self.verdict == Verdict::Broken {
            self.trials.extend((trial.verdict() == Verdict::Broken).then(|| trial.clone()));
        } else if self.trials.first().is_none_or(|worst| rank(trial) > rank(worst)) {
            (self.verdict, self.trials) = (trial.verdict(), vec![trial.clone()]);
        }
    }

    /// Returns the key of the row's part, if a fault that stops or cuts off one of its nodes breaks a promise.
    pub fn single_point_of_failure(&self) -> Option<&str> {
        use faultline_scenario::fault_model::Kind;

        let mut faults =
            self.trials.iter().flat_map(|trial| &trial.faults).filter_map(|one| Kind::of(&one.fault));
        let is_stopped =
            faults.any(|kind| !matches!(kind, Kind::Clock | Kind::Spike | Kind::Slow | Kind::Loss));
        match &self.spot {
            Spot::Part(key) if self.verdict == Verdict::Broken && is_stopped => Some(key),
            _ => None,
        }
    }
}

fn title_of(design: &Design, key: &str) -> String {
    design
        .parts
        .iter()
        .position(|part| part.key == key)
        .map_or(key.to_string(), |part| part_title(design, part))
}

fn row_of<'r>(rows: &'r mut Vec<Row>, design: &Design, spot: &Spot) -> &'r mut Row {
    let index = rows.iter().position(|row| row.spot == *spot).unwrap_or_else(|| {
        rows.push(Row::new(design, spot));
        rows.len() - 1
    });
    &mut rows[index]
}

impl Progress {
    pub(crate) fn add_to_table(&mut self, design: &Design, spot: &Spot, trial: &Trial, is_complete: bool) {
        let row = row_of(&mut self.rows, design, spot);
        row.add(trial);
        row.is_complete = is_complete;
    }

    pub(crate) fn complete_table(&mut self, request: &Request) {
        let design = request.design();
        let has_row = |part: &usize| {
            self.rows.iter().any(|row| row.spot == Spot::Part(design.parts[*part].key.clone()))
        };
        // Faults are not run for a promise that the fault-free run already violates.
        let is_baseline_broken =
            self.rows.iter().any(|row| row.spot == Spot::Nothing && row.verdict == Verdict::Broken);
        let parts = (0..design.parts.len()).filter(|part| {
            design.kind_of(*part) != Kind::Users && !request.faults.zones && !is_baseline_broken
        });
        self.untried = parts.filter(|part| !has_row(part)).map(|part| part_title(&design, part)).collect();
        self.ignores_failures =
            request.promises.iter().any(|promise| matches!(promise, Promise::P99Below { .. }))
                && !request.promises.iter().any(|promise| promise.is_about_answers());
        self.rows.iter_mut().for_each(|row| row.is_complete = true);
        (self.lengths, self.step) = (request.describe_runs(), Step::TableDone);
    }

    /// Returns the rows of the table of weak spots. Once the table is complete, rows with violations come
    /// first. The fault-free run has a row only if it does not keep all promises.
    pub fn table(&self) -> Vec<&Row> {
        let mut rows = Vec::from_iter(
            self.rows.iter().filter(|row| row.spot != Spot::Nothing || row.verdict != Verdict::Kept),
        );
        rows.sort_by_key(|row| std::cmp::Reverse((self.step != Step::Table).then_some(row.verdict)));
        rows
    }

    /// Returns the worst verdict in the table.
    pub fn verdict(&self) -> Verdict {
        self.rows.iter().map(|row| row.verdict).max().unwrap_or(Verdict::Undecided)
    }
}

impl Repair {
    pub(crate) fn new(request: &Request, fixes: &[(Change, Obstacle)], obstacles: &[Obstacle]) -> Repair {
        let changes = Vec::from_iter(fixes.iter().map(|(change, _)| change.clone()));
        let designs = Vec::from_iter((0..=changes.len()).map(|made| request.design_with(&changes[..made])));
        let made = |((change, obstacle), pair): (&(Change, Obstacle), &[Design])| Made {
            change: change.clone(),
            part: title_of(&pair[0], &change.part),
            title: change.title(&pair[1]),
            settings: difference(&pair[0], &pair[1]),
            without: obstacle.trial.clone(),
            need: {
                let Trial { heading, seed, .. } = &obstacle.trial;
                let other = (*seed != request.scenario.seed).then(|| text!("harden.other-traffic", seed));
                format!("{heading} {}{}", obstacle.trial.outcome(), other.unwrap_or_default())
                    .trim_start()
                    .to_string()
            },
        };
        let mut left = Vec::new();
        obstacles.iter().for_each(|obstacle| {
            row_of(&mut left, &designs[changes.len()], &obstacle.target.0).add(&obstacle.trial)
        });
        Repair {
            promises: request.promises.clone(),
            fixes: fixes.iter().zip(designs.windows(2)).map(made).collect(),
            prices: Vec::new(),
            verdict: left.iter().map(|row| row.verdict).max(),
            left,
            searches: Vec::new(),
        }
    }

    pub fn changes(&self) -> Vec<Change> {
        self.fixes.iter().map(|made| made.change.clone()).collect()
    }
}
