//! The advice in words: a table that compares the designs, and sections about each. The terminal, the page and the
//! report all show these.

use crate::advice::{Advice, Candidate, Change, ChangeKind, Choice, Run, Step, StepKind, Unused, excerpt};
use faultline_quantity::Unit;
use faultline_texts::{separator, text};

/// Most lines of a section that lists parts of the log.
const LISTED_MAX: usize = 200;

/// A design in the table of all designs.
pub struct Row {
    pub choice: Choice,
    pub title: String,
    pub single_shard: String,
    pub cross_shard_writes: String,
    /// The load of each shard, as a share of the greatest load in the table. Empty without a run.
    pub bars: Vec<f64>,
    pub busiest: String,
    pub worst_query: String,
    pub p99: String,
    pub cost: String,
    /// Whether its run was overloaded, or has failed requests.
    pub is_failing: bool,
}

pub struct Section {
    pub title: String,
    pub lines: Vec<String>,
    /// SQL or CQL.
    pub code: String,
    /// Whether a first reading can do without it.
    pub is_detail: bool,
    /// Whether it stays unfolded, however long it is.
    pub is_answer: bool,
}

impl Section {
    fn of_lines(title: impl Into<String>, lines: Vec<String>) -> Section {
        Section { title: title.into(), lines, code: String::new(), is_detail: false, is_answer: false }
    }

    fn of_code(title: impl Into<String>, code: String) -> Section {
        Section { title: title.into(), lines: Vec::new(), code, is_detail: true, is_answer: false }
    }
}

/// Writes a share in whole percent, without rounding some to none or most to all.
fn percent(share: f64) -> String {
    match (share * 100.0).round() {
        0.0 if share > 1e-9 => format!("< {}", Unit::Share.written(0.01)),
        100.0 if share < 1.0 - 1e-9 => format!("> {}", Unit::Share.written(0.99)),
        whole => Unit::Share.written(whole / 100.0),
    }
}

fn p99(run: &Run) -> String {
    let time =
        |ms: Option<f64>| ms.map_or("–".to_string(), |ms| Unit::Ms.written((ms * 10.0).round() / 10.0));
    match run.answered_share {
        _ if run.is_overloaded => text!("shard.run.overloaded").to_string(),
        Some(share) if run.is_failing() => text!("shard.run.failed", share = percent(1.0 - share)),
        _ => format!("{} / {}", time(run.read_p99_ms), time(run.write_p99_ms)),
    }
}

fn shortened(mut lines: Vec<String>) -> Vec<String> {
    let count = lines.len().saturating_sub(LISTED_MAX);
    lines.truncate(LISTED_MAX);
    lines.extend((count > 0).then(|| text!("shard.and-more", count)));
    lines
}

pub fn unused_lines(unused: &[Unused]) -> Vec<String> {
    let line =
        |Unused { line, text, reason, .. }: &Unused| text!("shard.unused", line, statement = text, reason);
    shortened(unused.iter().map(line).collect())
}

pub fn headings() -> [&'static str; 7] {
    [
        text!("shard.column.key"),
        text!("shard.column.single"),
        text!("shard.column.cross"),
        text!("shard.column.load"),
        text!("shard.column.p99"),
        text!("shard.column.cost"),
        text!("shard.column.worst"),
    ]
}

impl Advice {
    pub fn heading(&self) -> String {
        text!("shard.heading", count = self.queries.len(), shards = self.shards)
    }

    pub fn rows(&self) -> Vec<Row> {
        let busiest = |run: &Run| run.shard_load.iter().copied().fold(0.0, f64::max);
        let most = self
            .choices()
            .into_iter()
            .filter_map(|own| self.run_of(own).0)
            .map(busiest)
            .fold(f64::MIN_POSITIVE, f64::max);
        let row = |choice: Choice| {
            let (single, cross, worst) = match choice {
                Choice::Candidate(place) => {
                    let own = &self.candidates[place];
                    let worst = own
                        .warnings
                        .first()
                        .filter(|_| !own.fills_shards)
                        .or(own.worst_query.as_ref())
                        .cloned();
                    (own.single_shard_share, own.cross_shard_write_share, worst)
                }
                Choice::Ring => {
                    let count = self.ring.unanswerable.len();
                    let worst = (count > 0).then(|| text!("shard.ring.unanswered", count));
                    (self.ring.single_partition_share, self.ring.cross_partition_write_share, worst)
                }
            };
            let (run, error) = self.run_of(choice);
            Row {
                choice,
                title: self.title(choice),
                single_shard: percent(single),
                cross_shard_writes: percent(cross),
                bars: run.iter().flat_map(|run| &run.shard_load).map(|load| load / most).collect(),
                busiest: run.map(|run| percent(busiest(run))).unwrap_or_default(),
                worst_query: worst.unwrap_or("–".to_string()),
                p99: run.map(p99).or(error.map(|_| text!("shard.run.none").to_string())).unwrap_or_default(),
                cost: run.map(|run| Unit::Usd.written(run.usd_per_month.round())).unwrap_or_default(),
                is_failing: run.is_some_and(Run::is_failing),
            }
        };
        self.choices().into_iter().map(row).collect()
    }

    /// Says where the figures of the table come from.
    pub fn legend(&self) -> String {
        let (rate, length) = (Unit::Count.written(self.rate_per_s), Unit::Ms.written(self.duration_ms));
        text!("shard.legend", rate, length)
    }

    fn model(&self, candidate: &Candidate) -> Vec<String> {
        let (shared, alone): (Vec<_>, Vec<_>) = candidate.groups.iter().partition(|own| own.tables.len() > 1);
        let keyed = |table: &String| format!("{table} ({})", candidate.keys[table].join(", "));
        let together = shared.iter().map(|group| {
            let named = |table: &String| {
                if candidate.keys[table] == [group.key.clone()] { table.clone() } else { keyed(table) }
            };
            text!(
                "shard.model.together",
                key = group.key,
                tables = Vec::from_iter(group.tables.iter().map(named)).join(separator())
            )
        });
        let alone = Vec::from_iter(alone.iter().map(|own| keyed(&own.tables[0]))).join(separator());
        let copied = candidate.keys.iter().filter(|(_, key)| key.is_empty()).map(|(table, _)| table.as_str());
        let copied = Vec::from_iter(copied).join(separator());
        let indexes = candidate.global_indexes.iter().map(|own| format!("{} ({})", own.table, own.column));
        let indexes = Vec::from_iter(indexes).join(separator());
        let others = [
            (!alone.is_empty()).then(|| text!("shard.model.alone", tables = alone)),
            (!copied.is_empty()).then(|| text!("shard.model.reference", tables = copied)),
            (!indexes.is_empty()).then(|| text!("shard.model.global", indexes)),
        ];
        together.chain(others.into_iter().flatten()).collect()
    }

    /// Returns the changes for a model itself, and for the best one also those that lead to the tenant's key.
    fn change_sections(&self, candidate: &Candidate) -> Vec<Section> {
        let is_best = *candidate == self.candidates[0];
        let tenant = self.tenant.as_ref().filter(|_| is_best);
        let leading = tenant.map_or(&[][..], |own| &own.changes);
        let is_further = |change: &&Change| {
            leading.iter().all(|own| {
                (own.kind, &own.table, &own.queries) != (change.kind, &change.table, &change.queries)
            })
        };
        let mut changes =
            Vec::from_iter(candidate.changes.iter().filter(is_further).map(|own| own.sentence.clone()));
        // A missing column can be all that keeps another key from being the best.
        for other in self.candidates.iter().filter(|own| own.fills_shards && is_best).skip(1) {
            let is_new = |table: &String| {
                candidate
                    .changes
                    .iter()
                    .chain(leading)
                    .all(|own| own.kind != ChangeKind::AddColumn || own.table != *table)
            };
            let is_main = |column: &String| other.groups.first().is_some_and(|own| own.key == *column);
            let added = other.changes.iter().filter(|own| {
                own.kind == ChangeKind::AddColumn && is_main(&own.column) && is_new(&own.table)
            });
            changes.extend(
                added.map(|own| text!("shard.change.for", title = other.title, change = own.sentence)),
            );
        }
        let tenant = tenant.map(|own| {
            let result = text!("shard.change.tenant", tables = own.tables.join(separator()));
            let lines = leading.iter().map(|own| own.sentence.clone()).chain([result]);
            Section::of_lines(text!("shard.section.tenant", key = own.key), lines.collect())
        });
        tenant.into_iter().chain([Section::of_lines(text!("shard.section.changes"), changes)]).collect()
    }

    fn candidate_sections(&self, candidate: &Candidate) -> Vec<Section> {
        let spread = self.queries.iter().zip(&candidate.shards_asked).filter(|(_, shards)| **shards > 1.0);
        let spread = Vec::from_iter(spread.map(|(query, shards)| {
            let (count, calls) =
                (faultline_query::explanation::amount(*shards), Unit::Count.written(query.calls));
            text!(
                "shard.spread",
                name = query.name,
                line = query.line,
                calls,
                count,
                statement = excerpt(&query.text)
            )
        }));
        let title = text!("shard.section.spread", count = spread.len());
        let model = text!("shard.section.model", title = candidate.title);
        let mut all = vec![
            Section { is_answer: true, ..Section::of_lines(model, self.model(candidate)) },
            Section::of_lines(text!("shard.section.warnings"), candidate.warnings.clone()),
        ];
        all.extend(self.change_sections(candidate));
        all.extend([
            Section { is_detail: true, ..Section::of_lines(title, shortened(spread)) },
            Section::of_code(text!("shard.section.statements"), candidate.statements.join("\n")),
        ]);
        all
    }

    fn ring_sections(&self) -> Vec<Section> {
        let refused = self.ring.unanswerable.iter();
        let refused = refused
            .map(|own| text!("shard.ring.refused", name = own.name, line = own.line, reason = own.reason));
        let queries = self.ring.queries.iter().map(|query| {
            let comments = [&query.name].into_iter().chain(&query.notes).map(|own| format!("-- {own}\n"));
            let (mut code, mut before) = (String::from_iter(comments), StepKind::Statement);
            for Step { kind, text } in &query.steps {
                let heading = match kind {
                    StepKind::OldValues => text!("shard.ring.before"),
                    StepKind::Statement => text!("shard.ring.statements"),
                    StepKind::Upkeep => text!("shard.ring.upkeep"),
                };
                code.extend((*kind != before).then(|| format!("-- {heading}\n")));
                code.extend([text, ";\n"]);
                before = *kind;
            }
            code
        });
        vec![
            Section::of_lines(text!("shard.section.unanswerable"), shortened(refused.collect())),
            Section::of_code(text!("shard.section.ring-tables"), self.ring.tables.clone()),
            Section::of_code(text!("shard.section.ring-queries"), Vec::from_iter(queries).join("\n")),
        ]
    }

    /// Returns what there is to say about one design.
    pub fn sections(&self, choice: Choice) -> Vec<Section> {
        let mut all = match choice {
            Choice::Candidate(place) => self.candidate_sections(&self.candidates[place]),
            Choice::Ring => self.ring_sections(),
        };
        let error = Vec::from_iter(self.run_of(choice).1.cloned());
        all.push(Section::of_lines(text!("shard.section.run-error", title = self.title(choice)), error));
        all.retain(|own| !own.lines.is_empty() || !own.code.is_empty());
        all
    }

    /// Returns what was assumed about the input, and what was left out of it.
    pub fn input_sections(&self) -> Vec<Section> {
        let tables = self.unsized_tables.join(separator());
        let columns = self.references.iter().map(|own| format!("{}.{}", own.table, own.column));
        let columns = shortened(columns.collect()).join(separator());
        let assumed = [
            (!tables.is_empty()).then(|| text!("shard.assumed.sizes", tables)),
            (!columns.is_empty()).then(|| text!("shard.assumed.references", columns)),
            (!self.indexes.is_empty()).then(|| text!("shard.assumed.indexes", count = self.indexes.len())),
        ];
        let not_run = self.queries.iter().filter_map(|own| Some((own, own.not_run.as_ref()?)));
        let not_run = Vec::from_iter(
            not_run
                .map(|(own, reason)| text!("shard.ring.refused", name = own.name, line = own.line, reason)),
        );
        let mut all = vec![
            Section {
                code: self.indexes.join("\n"),
                ..Section::of_lines(text!("shard.section.assumed"), assumed.into_iter().flatten().collect())
            },
            Section::of_lines(
                text!("shard.section.unused", count = self.unused.len()),
                unused_lines(&self.unused),
            ),
            Section::of_lines(text!("shard.section.not-run", count = not_run.len()), shortened(not_run)),
            Section {
                is_detail: true,
                ..Section::of_lines(text!("shard.section.skipped"), self.skipped.clone())
            },
        ];
        all.retain(|own| !own.lines.is_empty());
        all
    }
}
