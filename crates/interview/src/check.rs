//! Validates a question's file: first statically, and then by playing it with three scripted candidates.

mod data_model;
mod deep_dives;

use super::attempt::Attempt;
use super::brief::{Brief, with_option};
use super::candidates::Candidate;
use super::exam::Exam;
use super::facts::facts;
use super::grade::Grade;
use super::question::{ChoiceOption, Question, Requirement, Twist, named_in};
use super::topic_matcher::TopicMatcher;
use super::verdict::Assessment;
use faultline_board::Kind;
use faultline_judge::rules::merged;
use faultline_judge::work::Results;
use faultline_report::expression::Expression;
use faultline_report::sentence::say;
use faultline_scenario::ScenarioError;
use faultline_scenario::error::UnknownName;
use faultline_scenario::file_checker::FileChecker;
use serde_json::Value;

/// Maximum number of requests in the full-load run, since users wait for it.
const REQUESTS_MAX: f64 = 500_000.0;
/// Maximum request rate of a fault search, which makes dozens of runs.
const SEARCH_RATE_MAX: f64 = 5_000.0;

/// A validator for one question, with the errors found so far.
struct Checker<'a> {
    question: &'a Question,
    file: FileChecker<'a>,
    found: Vec<ScenarioError>,
}

/// Returns all errors in a question that can be found without a run.
pub fn mistakes(question: &Question, text: &str) -> Vec<ScenarioError> {
    let mut checker = Checker { question, file: FileChecker::new(text), found: Vec::new() };
    checker.lists();
    if checker.found.is_empty() {
        checker.requirements();
        checker.topics();
        checker.estimates();
        checker.choices();
        checker.decisions();
        checker.twists();
        checker.hints_and_dives();
    }
    checker.found
}

/// Runs a question's examples and sample designs, and returns mismatched topics and unexpected grades. The
/// file must have no [`mistakes`].
pub fn disproved(question: &Question, text: &str, results: &mut Results) -> Vec<ScenarioError> {
    let mut checker = Checker { question, file: FileChecker::new(text), found: Vec::new() };
    checker.examples();
    checker.play(results);
    checker.options(results);
    checker.cases(results);
    checker.model_samples(results);
    checker.found
}

/// Like [`disproved`], but judges only the samples of the data model, which is much faster.
pub fn disproved_model(question: &Question, text: &str, results: &mut Results) -> Vec<ScenarioError> {
    let mut checker = Checker { question, file: FileChecker::new(text), found: Vec::new() };
    checker.model_samples(results);
    checker.found
}

impl Checker<'_> {
    fn wrong(&mut self, field: &str, problem: impl ToString) {
        self.found.extend(self.file.wrong::<()>(field, problem.to_string()).err());
    }

    fn must(&mut self, holds: bool, field: &str, problem: &str) {
        if !holds {
            self.wrong(field, problem);
        }
    }

    fn usable<T>(&mut self, field: &str, result: Result<T, impl std::fmt::Display>) -> Option<T> {
        result.map_err(|error| self.wrong(field, format!("cannot be used: {error}"))).ok()
    }

    fn among(&mut self, field: &str, what: &'static str, name: &str, known: Vec<String>) {
        if !known.iter().any(|known| known == name) {
            self.wrong(field, format!("cannot be used: {}", UnknownName::new(what, name, known)));
        }
    }

    fn kind(&mut self, field: &str, kind: &str) {
        self.among(
            field,
            "kind of part",
            kind,
            Kind::ALL.iter().map(|kind| kind.name().to_string()).collect(),
        );
    }

    fn requirement(&mut self, field: &str, name: &str, fits: fn(&Requirement) -> bool) {
        let known = self.question.requirements.iter().filter(|one| fits(one)).map(|one| one.name.clone());
        self.among(field, "requirement", name, known.collect());
    }

    fn lists(&mut self) {
        let Question { requirements, topics, estimates, decisions, twists, .. } = self.question;
        let lists: [(&str, Vec<&String>, usize); 5] = [
            ("requirements", requirements.iter().map(|one| &one.name).collect(), 30),
            ("topics", topics.iter().map(|one| &one.name).collect(), 40),
            ("estimates", estimates.iter().map(|one| &one.name).collect(), 6),
            ("decisions", decisions.iter().map(|one| &one.name).collect(), 10),
            ("twists", twists.iter().map(|one| &one.name).collect(), 8),
        ];
        for (field, names, most) in lists {
            self.found.extend(self.file.count(field, names.len(), 1, most).err());
            for (at, name) in names.iter().enumerate().take(most) {
                self.must(
                    !name.is_empty() && !names[..at].contains(name),
                    &format!("{field}[{at}]"),
                    "needs a `name` of its own",
                );
            }
        }
        self.must(self.question.edition >= 1, "edition", "must be 1 or more");
        self.found.extend(self.file.count("choices", self.question.choices.len(), 0, 4).err());
        self.must((1.0..=1e6).contains(&self.question.cells), "cells", "must be from 1 to 1000000");
        self.must(
            self.question.candidates.also_right.len() <= 8,
            "candidates.also_right",
            "must have at most 8 entries",
        );
    }

    fn requirements(&mut self) {
        let question = self.question;
        let options = question.choices.iter().flat_map(|choice| &choice.options);
        let world: String = options
            .filter_map(|option| option.world.as_ref())
            .chain([&question.world])
            .map(Value::to_string)
            .collect();
        for (at, one) in question.requirements.iter().enumerate() {
            let field = format!("requirements[{at}]");
            self.form(&field, one);
            let is_told = question.topics.iter().any(|topic| topic.tells.contains(&one.name));
            self.must(is_told, &field, "is told by no topic; add its name to the `tells` of one");
            let shows = named_in(&world).any(|name| name == one.name);
            self.must(
                !shows || one.assumed.is_some(),
                &field,
                "shows on the board; give it an `assumed` value for candidates who have not asked",
            );
        }
        let has_faults = question.requirements.iter().any(|one| one.survives.is_some());
        self.must(has_faults, "requirements", "needs one with `survives`: follow-ups come from its search");
        self.world("world", Brief::new(question, None), &question.candidates.strong);
    }

    fn form(&mut self, field: &str, one: &Requirement) {
        let ways =
            [one.at_most.is_some(), one.at_least.is_some(), one.holds.is_some(), one.survives.is_some()];
        self.must(!one.label.is_empty(), field, "needs a `label`");
        self.must(
            ways.iter().filter(|is| **is).count() <= 1,
            field,
            "must have only one of `at_most`, `at_least`, `holds` and `survives`",
        );
        self.must(
            one.value.is_some() != (ways[2] || ways[3]),
            field,
            "must have a `value`, unless it has `holds` or `survives`",
        );
        let is_rate_right =
            one.search_rate_per_s.is_none_or(|rate| ways[3] && (1.0..=SEARCH_RATE_MAX).contains(&rate));
        self.must(
            is_rate_right,
            field,
            &format!("may have `search_rate_per_s` only with `survives`, from 1 to {SEARCH_RATE_MAX}"),
        );
        if let Some(figure) = one.figure() {
            self.usable(field, Expression::parse(figure));
        }
        if let Some(weaker) = &one.defensible {
            let is_alike =
                weaker.survives.is_some() == ways[3] && weaker.value.is_some() == one.value.is_some();
            self.must(
                is_alike,
                field,
                "must have in `defensible` what it has itself: a `value`, or `survives`",
            );
        }
        let leads_here = one.practise.as_ref().is_none_or(|address| address.starts_with("#/"));
        self.must(
            leads_here,
            field,
            "must have in `practise` an address of the page, such as #/learn/quorums",
        );
    }

    /// Checks that the design editor opens before the candidate has asked or drawn anything, and that the
    /// model answer can run.
    fn world(&mut self, field: &str, brief: Brief, strong: &Value) {
        if let Some(scenario) = self.usable(field, brief.scenario(strong)) {
            let requests = scenario.workload.rate_per_s * scenario.duration_ms / 1e3;
            self.must(
                requests <= REQUESTS_MAX,
                field,
                &format!(
                    "makes a run of {requests} requests; at most {REQUESTS_MAX} are allowed: use `cells`"
                ),
            );
            let counts_views = scenario
                .clusters
                .iter()
                .any(|cluster| faultline_scenario::design::Design::of(cluster).counts_events());
            let kinds: Vec<&str> = if counts_views {
                vec!["events", "counts"]
            } else {
                scenario.workload.kinds_of_data().collect()
            };
            for (at, kept) in self.question.keeps.iter().enumerate() {
                self.usable(&format!("keeps[{at}]"), brief.number(&kept.megabytes));
                self.among(
                    &format!("keeps[{at}]"),
                    "kind of data",
                    &kept.data,
                    kinds.iter().map(ToString::to_string).collect(),
                );
            }
        }
        self.usable(field, brief.as_told(|_| false).board(&Attempt::default().first_drawing()));
    }

    fn topics(&mut self) {
        let facts = Brief::new(self.question, None).facts();
        for (at, topic) in self.question.topics.iter().enumerate() {
            let field = format!("topics[{at}]");
            self.must(!topic.ask.is_empty() && !topic.answer.is_empty(), &field, "needs `ask` and `answer`");
            self.usable(&field, say(&topic.answer, &facts));
            topic.tells.iter().for_each(|name| self.requirement(&field, name, |_| true));
            let is_open = named_in(&topic.answer).all(|name| topic.tells.iter().any(|told| told == name));
            self.must(is_open, &field, "has a requirement in its `answer` that is not in its `tells`");
        }
        for group in TopicMatcher::new(self.question).unknown_groups {
            self.wrong("topics", format!("names the group {group}; add it to `synonyms`"));
        }
    }

    fn estimates(&mut self) {
        let brief = Brief::new(self.question, None);
        for (at, estimate) in self.question.estimates.iter().enumerate() {
            let field = format!("estimates[{at}]");
            let right = self.usable(&field, brief.number(&estimate.formula));
            self.must(right.is_none_or(|right| right > 0.0), &field, "must come to a number above 0");
            self.must((1.05..=10.0).contains(&estimate.within), &field, "must have `within` from 1.05 to 10");
            self.usable(&field, say(&estimate.working, &brief.facts()));
        }
    }

    fn choices(&mut self) {
        let question = self.question;
        let (brief, strong) = (Brief::new(question, None), &question.candidates.strong);
        for (at, choice) in question.choices.iter().enumerate() {
            let field = format!("choices[{at}]");
            let is_first = question.choices[..at].iter().all(|other| other.name != choice.name);
            self.must(is_first, &field, "needs a `name` of its own");
            self.must((2..=6).contains(&choice.options.len()), &field, "must have from 2 to 6 `options`");
            let is_strong =
                |option: &ChoiceOption| option.sound && strong["choices"][&choice.name] == option.name;
            let problem = "needs a `sound` option that `candidates.strong.choices` names";
            self.must(choice.options.iter().any(is_strong), &field, problem);
            for (place, option) in choice.options.iter().enumerate().take(6) {
                let field = format!("{field}.options[{place}]");
                let is_first = choice.options[..place].iter().all(|other| other.name != option.name);
                self.must(is_first, &field, "needs a `name` of its own");
                option.drop.iter().for_each(|name| self.requirement(&field, name, Requirement::is_judged));
                self.usable(&field, brief.scenario(&with_option(strong, &choice.name, &option.name)));
            }
        }
    }

    fn decisions(&mut self) {
        for (at, decision) in self.question.decisions.iter().enumerate() {
            let field = format!("decisions[{at}]");
            self.must((1..=5).contains(&decision.points.len()), &field, "must have from 1 to 5 `points`");
            decision.rests_on.iter().for_each(|name| self.requirement(&field, name, Requirement::is_judged));
            if let Some(kind) = &decision.only_with {
                self.must(!decision.before_drawing, &field, "cannot have `only_with`: nothing is drawn yet");
                self.kind(&field, kind);
            }
        }
    }

    fn twists(&mut self) {
        for (at, twist) in self.question.twists.iter().enumerate() {
            let field = format!("twists[{at}]");
            twist.set.keys().for_each(|name| self.requirement(&field, name, |one| one.value.is_some()));
            twist.drop.iter().for_each(|name| self.requirement(&field, name, Requirement::is_judged));
            twist.add.iter().for_each(|one| self.form(&field, one));
            self.must(
                twist.cells.is_none_or(|cells| (1.0..=1e6).contains(&cells)),
                &field,
                "must have `cells` from 1 to 1000000",
            );
            let brief = Brief::new(self.question, Some(twist));
            self.usable(&field, say(&twist.says, &brief.facts()));
            self.world(&field, brief, &merged(&self.question.candidates.strong, &twist.solution));
        }
    }

    fn examples(&mut self) {
        let hearing = TopicMatcher::new(self.question);
        for (at, topic) in self.question.topics.iter().enumerate() {
            for typed in topic.examples.iter().chain([&topic.ask]) {
                let heard: Vec<&str> = hearing.hear(typed).iter().map(|heard| heard.name.as_str()).collect();
                let problem = format!(
                    "is asked by \"{typed}\", and the interviewer hears {heard:?}; give it a pattern that covers more words"
                );
                self.must(heard == [topic.name.as_str()], &format!("topics[{at}]"), &problem);
            }
        }
    }

    fn play(&mut self, results: &mut Results) {
        // Deep dives and the data model have checks of their own.
        let question = &Question { deep_dives: Vec::new(), data_model: None, ..self.question.clone() };
        let (brief, strong) = (Brief::new(question, None), &question.candidates.strong);
        for ((name, candidate), expected) in
            Candidate::ALL.into_iter().zip([Grade::Right, Grade::Defensible, Grade::Wrong])
        {
            let field = format!("candidates.{name}");
            self.graded(&field, &brief, &candidate.drawing(question), expected, results);
            let attempt = candidate.attempt(question, 0, results);
            let verdict = results.settle(|results| Assessment::of(question, &attempt, results));
            for skill in [&verdict.asking, &verdict.estimating, &verdict.designing] {
                let problem = format!(
                    "must be {} in {}, and the verdict says: {}",
                    expected.strength(),
                    skill.title,
                    skill.said
                );
                self.must(skill.grade == Some(expected), &field, &problem);
            }
        }
        for (at, other) in question.candidates.also_right.iter().enumerate() {
            self.graded(
                &format!("candidates.also_right[{at}]"),
                &brief,
                &merged(strong, other),
                Grade::Right,
                results,
            );
        }
        for (at, twist) in question.twists.iter().enumerate() {
            let (field, brief) = (format!("twists[{at}]"), Brief::new(question, Some(twist)));
            self.graded(
                &format!("{field}.solution"),
                &brief,
                &merged(strong, &twist.solution),
                Grade::Right,
                results,
            );
            let unchanged = results.settle(|results| Exam::of(&brief, strong, results));
            self.must(
                unchanged.grade() != Grade::Right,
                &field,
                "asks for no change: the strong design keeps it as it is",
            );
        }
    }

    /// Checks that each option marked `sound` occurs in some correct design, and that every other option
    /// makes the model answer fail, before or after a change of requirements.
    fn options(&mut self, results: &mut Results) {
        let (question, strong) = (self.question, &self.question.candidates.strong);
        let twisted = question.twists.iter().map(|twist| (Some(twist), merged(strong, &twist.solution)));
        let stages: Vec<_> = [(None, strong.clone())].into_iter().chain(twisted).collect();
        let others = question.candidates.also_right.iter().map(|other| merged(strong, other));
        let right: Vec<Value> = stages.iter().map(|(_, drawing)| drawing.clone()).chain(others).collect();
        for (at, choice) in question.choices.iter().enumerate() {
            for (place, option) in choice.options.iter().enumerate() {
                let field = format!("choices[{at}].options[{place}]");
                if option.sound {
                    let is_shown =
                        right.iter().any(|drawing| drawing["choices"][&choice.name] == option.name);
                    self.must(
                        is_shown,
                        &field,
                        "is `sound`, and no right design has it; add one to `candidates.also_right`",
                    );
                    continue;
                }
                let spoils = |(twist, drawing): &(Option<&Twist>, Value)| {
                    let (brief, drawing) =
                        (Brief::new(question, *twist), with_option(drawing, &choice.name, &option.name));
                    results.settle(|results| Exam::of(&brief, &drawing, results)).grade() != Grade::Right
                };
                let problem = "does no harm: the strong design keeps every requirement with it, also after each twist; \
                               make it `sound`, or give it a `world` that acts on the run";
                self.must(stages.iter().any(spoils), &field, problem);
            }
        }
    }

    fn graded(
        &mut self,
        field: &str,
        brief: &Brief,
        drawing: &Value,
        expected: Grade,
        results: &mut Results,
    ) {
        let exam = results.settle(|results| Exam::of(brief, drawing, results));
        if self.usable(field, exam.0.as_ref()).is_none() || exam.grade() == expected {
            return;
        }
        let all = exam.all().iter().map(|one| {
            format!("\n  {}: {}. {}", one.requirement.name, one.point.grade.word(), one.point.said)
        });
        self.wrong(
            field,
            format!(
                "must be {}, and is {}:{}",
                expected.word(),
                exam.grade().word(),
                all.collect::<String>()
            ),
        );
        // The likeliest cause is an expression that names a metric missing from the report.
        let Ok(scenario) = brief.scenario(drawing) else { return };
        let facts = results.settle(|results| Ok(facts(brief, &scenario, results.report(&scenario)?)));
        for figure in brief.requirements.iter().filter_map(Requirement::figure) {
            self.usable("requirements", Expression::parse(figure).and_then(|figure| figure.ask(&facts)));
        }
    }
}
