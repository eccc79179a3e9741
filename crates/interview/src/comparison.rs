//! How a design differs from the model answer: in parts, in wires, and in the settings that matter to a requirement.

use super::brief::Brief;
use super::edits::settings_of;
use super::grade::Grade;
use super::review::Review;
use faultline_scenario::design::{Content, Design, Wire};
use faultline_scenario::kind::Kind;
use faultline_texts::text;
use faultline_words::explanation::part_title;
use serde::Serialize;
use serde_json::Value;

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Comparison {
    pub parts: Vec<Difference>,
    /// Those at a part that a fix changes come first.
    pub wires: Vec<Difference>,
    pub settings: Vec<SettingDifference>,
}

/// A part or a wire, and what each design has in its place.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Difference {
    pub what: String,
    pub own: String,
    pub model: String,
}

/// A setting that has to change for a requirement, and that the model answer has otherwise.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct SettingDifference {
    /// The part's key in the design, and in the model answer.
    pub part: String,
    pub model_part: String,
    pub path: String,
    pub own: Value,
    pub model: Value,
    /// The requirement's label.
    pub requirement: String,
}

/// Returns, for each part of a design, the part of `model` that has its job.
pub(crate) fn counterparts(design: &Design, model: &Design) -> Vec<Option<usize>> {
    let neighbours = |design: &Design, part: usize| {
        let own = design.wires.iter().filter(|wire| wire.from == part || wire.to == part);
        Vec::from_iter(own.map(|wire| {
            (design.kind_of(wire.from), design.kind_of(wire.to), wire.meaning, wire.data().to_vec())
        }))
    };
    // Two queues have like wires, and differ in what their workers do.
    let further = |design: &Design, part: usize| {
        let own = design.wires.iter().filter(|wire| wire.from == part || wire.to == part);
        Vec::from_iter(
            own.flat_map(|wire| neighbours(design, if wire.from == part { wire.to } else { wire.from })),
        )
    };
    let mut pairs = Vec::new();
    for own in 0..design.parts.len() {
        let is_alike = |other: &usize| {
            design.kind_of(own) != Kind::Cache || design.is_store(own) == model.is_store(*other)
        };
        for other in model.parts_of(design.kind_of(own)).filter(is_alike) {
            let others = neighbours(model, other);
            let shared = neighbours(design, own).iter().filter(|wire| others.contains(wire)).count();
            let others = further(model, other);
            let shared_further = further(design, own).iter().filter(|wire| others.contains(wire)).count();
            pairs.push((std::cmp::Reverse((shared, shared_further)), own, other));
        }
    }
    pairs.sort();
    let mut found = vec![None; design.parts.len()];
    for (_, own, other) in pairs {
        if found[own].is_none() && !found.contains(&Some(other)) {
            found[own] = Some(other);
        }
    }
    found
}

struct Designs {
    own: Design,
    model: Design,
    counterparts: Vec<Option<usize>>,
}

impl Comparison {
    /// Compares a reviewed drawing with the model answer. It is empty if the drawing cannot run.
    pub fn of(brief: &Brief, drawing: &Value, review: &Review) -> Comparison {
        let design = |drawing: &Value| Some(Design::of(&brief.scenario(drawing).ok()?.clusters[0]));
        let Some((own, model)) = design(drawing).zip(design(&brief.question.candidates.strong)) else {
            return Comparison::default();
        };
        let designs = Designs { counterparts: counterparts(&own, &model), own, model };
        Comparison {
            parts: designs.parts(),
            wires: designs.wires(review),
            settings: designs.settings(review),
        }
    }

    pub fn is_empty(&self) -> bool {
        *self == Comparison::default()
    }
}

fn difference(what: String, own: Option<&str>, model: Option<&str>) -> Difference {
    let [own, model] = [own, model].map(|has| has.unwrap_or(text!("design.differences.absent")).to_string());
    Difference { what, own, model }
}

impl Designs {
    fn own_part(&self, of_model: usize) -> Option<usize> {
        self.counterparts.iter().position(|other| *other == Some(of_model))
    }

    fn parts(&self) -> Vec<Difference> {
        let present = Some(text!("design.differences.present"));
        let lacking = (0..self.model.parts.len()).filter(|part| self.own_part(*part).is_none());
        let extra = (0..self.own.parts.len()).filter(|part| self.counterparts[*part].is_none());
        lacking
            .map(|part| difference(part_title(&self.model, part), None, present))
            .chain(extra.map(|part| difference(part_title(&self.own, part), present, None)))
            .collect()
    }

    fn wires(&self, review: &Review) -> Vec<Difference> {
        let (own, model) = (&self.own, &self.model);
        let is_same = |wire: &Wire, other: &Wire| {
            [self.counterparts[wire.from], self.counterparts[wire.to]] == [Some(other.from), Some(other.to)]
        };
        let words =
            |design: &Design, wire: &Wire| wire.meaning.words_from(Some(design.kind_of(wire.drawn().0))).0;
        let is_fixed = |part: usize| {
            let mut fixes = review.repairs.values().flat_map(|repair| &repair.fixes);
            fixes.any(|(change, _)| change.part == own.parts[part].key)
        };
        let mut rows = Vec::new();
        for wire in &own.wires {
            let other = model.wires.iter().find(|other| is_same(wire, other));
            if other.is_none_or(|other| other.meaning != wire.meaning) {
                let (from, to) = wire.drawn();
                let what = format!("{} → {}", part_title(own, from), part_title(own, to));
                rows.push((
                    !is_fixed(wire.to),
                    difference(what, Some(words(own, wire)), other.map(|other| words(model, other))),
                ));
            }
        }
        for wire in model.wires.iter().filter(|other| !own.wires.iter().any(|wire| is_same(wire, other))) {
            let title = |part| {
                self.own_part(part).map_or_else(|| part_title(model, part), |part| part_title(own, part))
            };
            let (from, to) = wire.drawn();
            let what = format!("{} → {}", title(from), title(to));
            rows.push((
                !self.own_part(wire.to).is_some_and(is_fixed),
                difference(what, None, Some(words(model, wire))),
            ));
        }
        rows.sort_by_key(|(is_other, _)| *is_other);
        rows.into_iter().map(|(_, row)| row).collect()
    }

    fn settings(&self, review: &Review) -> Vec<SettingDifference> {
        let mut rows: Vec<SettingDifference> = Vec::new();
        for one in review.exam.all().iter().filter(|one| one.point.grade != Grade::Right) {
            let name = &one.requirement.name;
            let numbers = review
                .numbers
                .get(name)
                .into_iter()
                .flatten()
                .filter_map(|number| number.setting.split_once('.'));
            let fixed = review.repairs.get(name).into_iter().flat_map(|repair| &repair.settings);
            for (key, path) in fixed.map(|(key, path)| (key.as_str(), path.as_str())).chain(numbers) {
                let row = self.setting(key, path, &one.point.title);
                let is_new = |row: &SettingDifference| {
                    rows.iter().all(|known| (&known.part, &known.path) != (&row.part, &row.path))
                };
                if let Some(row) = row.filter(is_new) {
                    rows.push(row);
                }
            }
        }
        rows
    }

    fn setting(&self, key: &str, path: &str, requirement: &str) -> Option<SettingDifference> {
        let part = self.own.parts.iter().position(|part| part.key == key)?;
        let parts = [(&self.own, part), (&self.model, self.counterparts[part]?)];
        let [own_raft, model_raft] = parts.map(
            |(design, part)| matches!(&design.parts[part].content, Content::Database(sql) if sql.has_raft()),
        );
        // Raft has other settings of failover than a primary with a watcher. What differs then is the replication.
        let is_of_failover = ["failover", "health_check", "config_nodes", "raft", "replication"]
            .iter()
            .any(|stem| path.starts_with(stem));
        let path = if own_raft != model_raft && is_of_failover { "replication" } else { path };
        let [own, model] = parts.map(|(design, part)| {
            let settings = settings_of(&design.drawn().parts[&design.parts[part].key]);
            // The value of a choice with fields of its own is its name.
            let inner =
                settings.keys().find_map(|own| own.strip_prefix(path)?.strip_prefix('.')?.split('.').next());
            settings.get(path).cloned().or(inner.map(Value::from)).unwrap_or_default()
        });
        let model_part = self.model.parts[parts[1].1].key.clone();
        let (part, path, requirement) = (key.to_string(), path.to_string(), requirement.to_string());
        (own != model).then_some(SettingDifference { part, model_part, path, own, model, requirement })
    }
}
