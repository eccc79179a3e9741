//! Grades a design's architecture first, and its numbers second.
//!
//! A requirement that other durations alone would meet is defensible, and right once the candidate has named durations
//! that work. One that only the run's empty caches miss is defensible too. Any other miss keeps its grade.
//! Its feedback names the mistake, and fixes that were run.

use super::brief::Brief;
use super::durations::{Durations, Number, with_durations};
use super::exam::{Exam, Examined, admitted};
use super::grade::{Grade, Point};
use super::pattern::Pattern;
use super::repair::Repair;
use super::trial::Tester;
use super::tuning::Tuner;
use faultline_judge::work::{Results, Work};
use faultline_scenario::design::Design;
use faultline_texts::{separator, text};
use serde_json::Value;
use std::collections::BTreeMap;

#[derive(Clone, Debug, PartialEq)]
pub struct Review {
    /// The results of the drawing as it is.
    pub as_drawn: Exam,
    /// The grades that count.
    pub exam: Exam,
    /// The durations that have to change, by the requirement's name.
    pub numbers: BTreeMap<String, Vec<Number>>,
    /// What has happened with the candidate's durations, if any were named. It gives no working value away.
    pub tried: Vec<Point>,
    pub(crate) repairs: BTreeMap<String, Repair>,
}

impl Review {
    /// Grades a drawing. `named` has the durations that the candidate gave when asked.
    pub fn of(brief: &Brief, drawing: &Value, named: &Durations, results: &Results) -> Result<Review, Work> {
        let as_drawn = Exam::of(brief, drawing, results)?;
        let mut review = Review {
            exam: as_drawn.clone(),
            as_drawn,
            numbers: BTreeMap::new(),
            tried: Vec::new(),
            repairs: BTreeMap::new(),
        };
        if !brief.question.is_architecture_first() || review.exam.grade() == Grade::Right {
            return Ok(review);
        }
        let Ok(scenario) = admitted(brief, drawing) else { return Ok(review) };
        let design = Design::of(&scenario.clusters[0]);
        let plain = Exam::without_advice(brief, drawing, results)?;
        for (name, durations) in (Tuner { brief, drawing, exam: &plain, results }).tune()? {
            let numbers = durations.iter().filter_map(|(setting, ms)| Number::new(&design, setting, *ms));
            review.numbers.insert(name, numbers.collect());
        }
        for (one, plain) in review.exam.0.iter_mut().flatten().zip(plain.all()) {
            let Some(numbers) = review.numbers.get(&one.requirement.name) else {
                if is_cold_start(Tester { brief, requirement: &plain.requirement, results }, plain)? {
                    (one.point.grade, one.point.said) =
                        (Grade::Defensible, text!("review.cold", said = plain.point.said));
                }
                continue;
            };
            let feedback = text!(
                "review.numbers",
                count = numbers.len(),
                drawn = listed(numbers, |number| number.drawn_ms),
                said = plain.point.said,
                works = listed(numbers, |number| Some(number.works_ms))
            );
            (one.point.grade, one.point.said) = (Grade::Defensible, feedback);
            one.point.parts = numbers
                .iter()
                .filter_map(|number| Some(number.setting.split_once('.')?.0.to_string()))
                .collect();
            one.point.parts.dedup();
        }
        let mut named = named.clone();
        named.retain(|setting, _| review.asked().iter().any(|number| number.setting == *setting));
        if !named.is_empty() {
            review
                .take_named(&Exam::without_advice(brief, &with_durations(drawing, &named), results)?, &named);
        }
        Ok(review)
    }

    /// Counts each requirement that the named durations meet, unless they break another.
    fn take_named(&mut self, with_them: &Exam, named: &Durations) {
        let is_broken = |one: &&Examined| {
            let before = self.as_drawn.find(&one.requirement.name);
            one.point.grade != Grade::Right && before.is_some_and(|before| before.point.grade == Grade::Right)
        };
        let broken = Vec::from_iter(with_them.all().iter().filter(is_broken));
        for one in self.exam.0.iter_mut().flatten() {
            let name = &one.requirement.name;
            let Some((numbers, now)) = self.numbers.get(name).zip(with_them.find(name)) else { continue };
            let given = listed(numbers, |number| named.get(&number.setting).copied().or(number.drawn_ms));
            let feedback = text!("review.named", given, said = now.point.said);
            self.tried.push(Point { said: feedback.clone(), walkthrough: None, ..now.point.clone() });
            match (now.point.grade, broken.first()) {
                (Grade::Right, None) => {
                    *one = Examined { point: Point { said: feedback, ..now.point.clone() }, ..now.clone() }
                }
                (Grade::Right, Some(other)) => {
                    one.point.said += &text!("review.breaks", given, label = other.point.title)
                }
                _ => one.point.said += &text!("review.not-enough", given),
            }
        }
        self.tried.extend(broken.iter().map(|one| Point { walkthrough: None, ..one.point.clone() }));
    }

    /// Replaces the advice on each other miss by the name of the mistake, and by fixes with which the requirement is met.
    pub fn with_fixes(mut self, brief: &Brief, drawing: &Value, results: &Results) -> Result<Review, Work> {
        if !brief.question.is_architecture_first() || self.exam.grade() == Grade::Right {
            return Ok(self);
        }
        let plain = Exam::without_advice(brief, drawing, results)?;
        for (one, plain) in self.exam.0.iter_mut().flatten().zip(plain.all()) {
            let tester = Tester { brief, requirement: &plain.requirement, results };
            if !one.point.grade.is_miss()
                || self.numbers.contains_key(&one.requirement.name)
                || is_cold_start(tester, plain)?
            {
                continue;
            }
            let repair = Repair::of(tester, drawing, plain)?;
            let mut feedback =
                if repair.fixes.is_empty() { &one.point.said } else { &plain.point.said }.clone();
            match &repair.pattern {
                Some((_, sentence)) if repair.is_hidden => {
                    feedback = text!("review.also", said = feedback, sentence)
                }
                Some((_, sentence)) => feedback = format!("{sentence} {feedback}"),
                None => {}
            }
            if !repair.fixes.is_empty() {
                let titles = Vec::from_iter(repair.fixes.iter().map(|(_, title)| title.as_str()));
                let fixes = titles.join(text!("number.separator"));
                feedback = text!("review.fixes", said = feedback, count = titles.len(), fixes);
            }
            one.point.said = feedback;
            self.repairs.insert(one.requirement.name.clone(), repair);
        }
        Ok(self)
    }

    /// Returns each duration that the interviewer asks for, once.
    pub fn asked(&self) -> Vec<&Number> {
        let all =
            BTreeMap::from_iter(self.numbers.values().flatten().map(|number| (&number.setting, number)));
        all.into_values().collect()
    }

    /// Whether a requirement still waits for a duration that works.
    pub fn has_open_numbers(&self) -> bool {
        self.numbers.keys().filter_map(|name| self.exam.find(name)).any(|one| one.point.grade != Grade::Right)
    }

    /// Returns what the interviewer says to ask for the durations.
    pub fn ask(&self) -> String {
        let missed = self.numbers.keys().filter_map(|name| self.as_drawn.find(name));
        let labels = Vec::from_iter(missed.map(|one| match one.found.as_str() {
            "" => format!("“{}”", one.point.title),
            found => text!("review.missed", label = one.point.title, found),
        }))
        .join(separator());
        text!("review.ask", labels, count = self.asked().len())
    }

    /// Returns the mistake by which a requirement is missed, if it has a name. See [`Review::with_fixes`].
    pub fn pattern(&self, requirement: &str) -> Option<Pattern> {
        self.repairs.get(requirement)?.pattern.as_ref().map(|(pattern, _)| *pattern)
    }

    /// Returns the titles of the fixes with which a missed requirement was met. See [`Review::with_fixes`].
    pub fn fixes(&self, requirement: &str) -> Vec<&str> {
        let fixes = self.repairs.get(requirement).into_iter().flat_map(|repair| &repair.fixes);
        fixes.map(|(_, title)| title.as_str()).collect()
    }
}

fn listed(numbers: &[Number], ms: impl Fn(&Number) -> Option<f64>) -> String {
    Vec::from_iter(numbers.iter().map(|number| number.at(ms(number)))).join(text!("number.separator"))
}

/// Whether a run without faults misses a requirement only because its caches begin empty.
fn is_cold_start(tester: Tester, one: &Examined) -> Result<bool, Work> {
    if !one.point.grade.is_miss() || one.run.as_ref().is_none_or(|run| !run.faults.is_empty()) {
        return Ok(false);
    }
    let cures = tester.cures_of(one)?;
    Ok(!cures.is_empty() && cures.iter().all(|cure| cure.mechanism == "cold_cache"))
}
