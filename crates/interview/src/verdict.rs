//! The final assessment of an interview: six graded skills with evidence, the deciding factor, and what to
//! practise.

use super::attempt::{Attempt, SECONDS};
use super::brief::Brief;
use super::choices::{self, SubmittedDrawing};
use super::defence::defending;
use super::exam::{Exam, Examined};
use super::grade::{Grade, Point};
use super::metric::Metric;
use super::phase::Phase;
use super::question::{Decision, Estimate, Question, Requirement, named_in};
use super::review::Review;
use super::topic_matcher::TopicMatcher;
use faultline_judge::work::{Results, Work};
use faultline_quantity::Unit;
use faultline_texts::{separator, text};
use serde::Serialize;

/// Maximum number of practice recommendations.
const PRACTISE_MAX: usize = 3;
/// The factor by which a phase may exceed its planned time before it counts as too long.
const LONG: f64 = 1.5;

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Assessment {
    /// A sentence about the factor that weighs most in the assessment.
    pub decisive: String,
    pub asking: Skill,
    pub estimating: Skill,
    pub designing: Skill,
    pub defending: Skill,
    pub reacting: Skill,
    pub time: Skill,
    /// The grade that the design's runs give each decision, with the decision's name.
    pub decisions: Vec<(String, Point)>,
    /// Practice recommendations, each a label and a URL.
    pub practise: Vec<(String, String)>,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Skill {
    pub title: &'static str,
    /// The skill's grade, or `None` if the interview did not assess it.
    pub grade: Option<Grade>,
    pub said: String,
    pub points: Vec<Point>,
}

impl Assessment {
    pub fn of(question: &Question, attempt: &Attempt, results: &Results) -> Result<Assessment, Work> {
        let twist = attempt.twist(question);
        let (brief, twisted) = (Brief::new(question, None), Brief::new(question, twist));
        let Review { mut exam, as_drawn, .. } = attempt.review(question, false, results)?;
        if let Some(repaired) = attempt.repaired() {
            credit_repairs(&mut exam, &Exam::of(&brief, repaired, results)?);
        }
        let model = attempt.model_skill(question, results)?;
        let changed =
            twist.map(|_| attempt.review(question, true, results)).transpose()?.map(|review| review.exam);
        let first = SubmittedDrawing { brief: &brief, drawing: attempt.first_drawing(), exam: &exam };
        let last = changed.as_ref().map(|exam| SubmittedDrawing {
            brief: &twisted,
            drawing: attempt.last_drawing(),
            exam,
        });
        let choices = choices::judged(&[first].into_iter().chain(last).collect::<Vec<_>>(), results)?;
        let decided = |decision: &&Decision| Some((decision.name.clone(), decided(decision, &exam)?));
        let mut verdict = Assessment {
            decisive: String::new(),
            asking: asking(&brief, attempt, &exam),
            estimating: estimating(&brief, attempt),
            designing: designing(question, attempt, &exam),
            defending: defending(question, attempt, &as_drawn, results)?,
            reacting: changed
                .as_ref()
                .map_or_else(|| not_reached(text!("skill.reacting")), |changed| reacting(&exam, changed)),
            time: time(question, attempt),
            decisions: attempt.decisions(question).iter().filter_map(decided).collect(),
            practise: Vec::new(),
        };
        verdict.decisive = verdict.decisive(question, attempt, &exam, changed.as_ref(), model.as_ref());
        verdict.designing.points.extend(choices);
        verdict.choose_practice(&exam, changed.as_ref());
        Ok(verdict)
    }

    pub fn skills(&self) -> [&Skill; 6] {
        [&self.asking, &self.estimating, &self.designing, &self.defending, &self.reacting, &self.time]
    }

    /// Returns the skills, with the rating of the data model after that of the design.
    pub fn skills_with<'s>(&'s self, model: Option<&'s Skill>) -> Vec<&'s Skill> {
        let mut skills = self.skills().to_vec();
        skills.splice(3..3, model);
        skills
    }

    fn decisive(
        &self,
        question: &Question,
        attempt: &Attempt,
        exam: &Exam,
        changed: Option<&Exam>,
        model: Option<&Skill>,
    ) -> String {
        if exam.0.is_err() {
            return text!("verdict.no-design").to_string();
        }
        // Losing what the interviewer said must not be lost outweighs every other miss.
        let is_stated = |one: &&Examined| one.loses_data() && attempt.knows(question, &one.requirement.name);
        if let Some(lost) = exam.all().iter().chain(changed.into_iter().flat_map(Exam::all)).find(is_stated) {
            let is_repaired = changed.is_some_and(|changed| is_repaired(lost, changed));
            return text!("verdict.data-lost", label = lost.point.title, said = lost.point.said, is_repaired);
        }
        for grade in [Grade::Wrong, Grade::Defensible, Grade::Undecided] {
            // Authors list the requirements that matter most first.
            if let Some(Examined { point, requirement, .. }) =
                exam.all().iter().find(|one| one.point.grade == grade)
            {
                let was_asked = attempt.has_asked_for(question, &requirement.name);
                return text!("verdict.requirement", label = point.title, said = point.said, was_asked);
            }
            let by_weight = [&self.reacting, &self.defending, &self.time, &self.asking, &self.estimating];
            if let Some(skill) = model.into_iter().chain(by_weight).find(|skill| skill.grade == Some(grade)) {
                let worst = skill.points.iter().find(|point| point.grade == grade);
                let feedback =
                    worst.map_or(skill.said.clone(), |point| format!("“{}”. {}", point.title, point.said));
                return format!("{}: {feedback}", skill.title);
            }
        }
        // One accepted consequence need not lower the rating, but its run has shown a problem.
        let is_case = |point: &&Point| question.deep_dives.iter().any(|dive| dive.title == point.title);
        match self.defending.points.iter().filter(is_case).find(|point| point.grade != Grade::Right) {
            Some(point) => format!("{}: “{}”. {}", self.defending.title, point.title, point.said),
            None => text!("verdict.nothing").to_string(),
        }
    }

    fn choose_practice(&mut self, exam: &Exam, changed: Option<&Exam>) {
        let mut missed: Vec<&Examined> =
            exam.all().iter().chain(changed.into_iter().flat_map(Exam::all)).collect();
        missed.retain(|one| one.point.grade.is_miss());
        missed.sort_by_key(|one| one.point.grade);
        let own = missed
            .iter()
            .filter_map(|one| Some((one.point.title.as_str(), one.requirement.practise.as_deref()?)));
        let lacks = |skill: &Skill| skill.grade.is_some_and(|grade| grade != Grade::Right);
        let general = [
            exam.0.is_err().then_some((text!("verdict.practise.drawing"), "#/challenge/one-is-too-small")),
            lacks(&self.defending)
                .then_some((text!("verdict.practise.faults"), "#/learn/finding-what-breaks-it")),
            lacks(&self.estimating).then_some((text!("verdict.practise.numbers"), "#/learn/cost")),
            Some((text!("verdict.practise.another"), "#/interview")),
        ];
        for (what, address) in own.chain(general.into_iter().flatten()) {
            if self.practise.len() < PRACTISE_MAX && self.practise.iter().all(|(_, other)| other != address) {
                self.practise.push((what.to_string(), address.to_string()));
            }
        }
    }
}

pub(crate) fn not_reached(title: &'static str) -> Skill {
    Skill { title, grade: None, said: text!("skill.not-reached").to_string(), points: Vec::new() }
}

pub(crate) fn count(points: &[Point], grade: Grade) -> usize {
    points.iter().filter(|point| point.grade == grade).count()
}

/// Grades the candidate's clarifying questions. An omitted question is wrong only if the design then missed a
/// requirement that it would have revealed.
fn asking(brief: &Brief, attempt: &Attempt, exam: &Exam) -> Skill {
    let question = brief.question;
    let mut points = Vec::new();
    for topic in question.useful_topics() {
        let untold: Vec<&String> =
            topic.tells.iter().filter(|name| !attempt.has_asked_for(question, name)).collect();
        let did_harm =
            untold.iter().any(|name| exam.find(name).is_some_and(|one| one.point.grade == Grade::Wrong));
        // Another answer may have revealed some of these requirements.
        let is_in_part = untold.len() < topic.tells.len();
        if !is_in_part || did_harm {
            let feedback = text!(
                "skill.asking.never",
                answer = brief.say(&topic.answer),
                why = topic.why,
                is_in_part,
                did_harm
            );
            points.push(Point::new(Grade::of(false, !did_harm), &topic.ask, feedback));
        }
    }
    let hearing = TopicMatcher::new(question);
    let useless = attempt.exchanges.iter().filter(|exchange| exchange.is_useless(&hearing)).count();
    let all = question.useful_topics().count();
    let asked = all - points.len();
    let is_right = asked * 4 >= all * 3 && count(&points, Grade::Wrong) == 0 && useless <= 1;
    let mut feedback = text!("skill.asking.said", asked, all, had_help = attempt.had_help);
    if useless > 0 {
        feedback = text!("skill.asking.useless", said = feedback, count = useless);
    }
    Skill {
        title: text!("skill.asking"),
        grade: Some(Grade::of(is_right, asked * 5 >= all * 2)),
        said: feedback,
        points,
    }
}

fn estimating(brief: &Brief, attempt: &Attempt) -> Skill {
    if !attempt.has_reached(Phase::Estimate) {
        return not_reached(text!("skill.estimating"));
    }
    let points: Vec<Point> =
        brief.question.estimates.iter().map(|estimate| estimated(brief, attempt, estimate)).collect();
    let feedback = text!("skill.estimating.said", right = count(&points, Grade::Right), all = points.len());
    Skill { title: text!("skill.estimating"), grade: Some(Grade::together(&points)), said: feedback, points }
}

/// Grades a numeric estimate: full credit within its tolerance factor, and partial credit within the square
/// of that factor.
pub fn estimated(brief: &Brief, attempt: &Attempt, estimate: &Estimate) -> Point {
    let right = brief.number(&estimate.formula).unwrap_or(f64::NAN);
    let given = attempt.estimates.get(&estimate.name).copied();
    let factor =
        given.filter(|given| *given > 0.0).map_or(f64::INFINITY, |given| (given / right).max(right / given));
    let grade = Grade::of(factor <= estimate.within, factor <= estimate.within * estimate.within);
    let (about, working) = (estimate.unit.written(right), brief.say(&estimate.working));
    let feedback = match given.map(|given| estimate.unit.written(given)) {
        None => text!("skill.estimating.none", about, working),
        Some(given) => {
            text!("skill.estimating.given", given, about, working, is_rough = grade == Grade::Defensible)
        }
    };
    Point::new(grade, &estimate.label, feedback)
}

/// Returns whether showing an estimate's solution would reveal a requirement that the candidate has not asked
/// about.
pub fn gives_away(question: &Question, attempt: &Attempt, estimate: &Estimate) -> bool {
    named_in(&estimate.formula).chain(named_in(&estimate.working)).any(|name| !attempt.knows(question, name))
}

fn designing(question: &Question, attempt: &Attempt, exam: &Exam) -> Skill {
    if !attempt.has_reached(Phase::Draw) {
        return not_reached(text!("skill.designing"));
    }
    let point = |one: &Examined| {
        let mut point = one.point.clone();
        if !attempt.has_asked_for(question, &one.requirement.name) {
            point.title = text!("skill.designing.never", label = point.title);
        }
        if one.requirement.reads(&[Metric::Cost]) {
            point.said += &unbilled(question, attempt).unwrap_or_default();
        }
        point
    };
    of_design(text!("skill.designing"), exam, exam.all().iter().map(point).collect())
}

/// Says why the board showed another bill, if it did: it has only the traffic and the data that were asked for.
fn unbilled(question: &Question, attempt: &Attempt) -> Option<String> {
    let is_billed = |one: &&Requirement| {
        let mut stored = question.keeps.iter().flat_map(|kept| named_in(&kept.megabytes));
        one.assumed.is_some() || stored.any(|name| name == one.name)
    };
    let unasked = question
        .requirements
        .iter()
        .filter(is_billed)
        .filter(|one| !attempt.has_asked_for(question, &one.name));
    let labels = Vec::from_iter(unasked.map(|one| format!("“{}”", one.label))).join(separator());
    (!labels.is_empty()).then(|| text!("skill.designing.unbilled", labels))
}

fn of_design(title: &'static str, exam: &Exam, mut points: Vec<Point>) -> Skill {
    points.sort_by_key(|point| point.grade);
    let (right, all) = (count(&points, Grade::Right), points.len());
    let feedback = match (&exam.0, count(&points, Grade::Defensible)) {
        (Err(why), _) => why.clone(),
        (_, 0) => text!("skill.designing.said", right, all),
        (_, count) => text!("skill.designing.defensible", right, all, count),
    };
    let open = count(&points, Grade::Undecided);
    let feedback =
        if open > 0 { text!("skill.designing.undecided", said = feedback, count = open) } else { feedback };
    // Data loss fails the design outright, even if the candidate never asked about it. Otherwise not asking
    // would pay off.
    if let Some(lost) = exam.all().iter().find(|one| one.loses_data() && one.point.grade == Grade::Wrong) {
        let feedback = text!("skill.designing.grave", said = feedback, label = lost.point.title);
        return Skill { title, grade: Some(Grade::Wrong), said: feedback, points };
    }
    // A single miss among many requirements is still defensible.
    let is_defensible = count(&points, Grade::Wrong) <= 1 && (right + open) * 2 >= all.max(1);
    let grade = if open > 0 && right + open == all {
        Grade::Undecided
    } else {
        Grade::of(all > 0 && right == all, is_defensible)
    };
    Skill { title, grade: Some(grade), said: feedback, points }
}

/// Returns whether the revised design meets a requirement that the first design missed, and that has not
/// changed since.
fn is_repaired(before: &Examined, after: &Exam) -> bool {
    let is_kept = |one: &Examined| one.requirement == before.requirement && one.point.grade == Grade::Right;
    before.point.grade != Grade::Right && after.all().iter().any(is_kept)
}

/// Makes the misses defensible that the candidate repaired during the defence, unless the repair broke something else.
fn credit_repairs(exam: &mut Exam, repaired: &Exam) {
    let is_no_worse = |one: &Examined| {
        repaired.find(&one.requirement.name).is_some_and(|after| after.point.grade >= one.point.grade)
    };
    if !exam.all().iter().all(is_no_worse) {
        return;
    }
    for one in exam.0.iter_mut().flatten().filter(|one| is_repaired(one, repaired)) {
        one.point.grade = Grade::Defensible;
        one.point.said = text!("skill.designing.repaired", said = one.point.said);
    }
}

/// Grades how the candidate adapted the design to changed requirements. Missing a new or changed requirement,
/// or doing worse on an unchanged one, caps the grade. An earlier miss counts as it did before.
fn reacting(before: &Exam, after: &Exam) -> Skill {
    let is_new = |one: &&Examined| {
        let old = before.find(&one.requirement.name).filter(|old| old.requirement == one.requirement);
        one.point.grade < old.map_or(Grade::Right, |old| old.point.grade)
    };
    let mut skill =
        of_design(text!("skill.reacting"), after, after.all().iter().map(|one| one.point.clone()).collect());
    let new: Vec<Grade> = after.all().iter().filter(is_new).map(|one| one.point.grade).collect();
    if !new.is_empty() {
        skill.said = text!("skill.reacting.new", said = skill.said, count = new.len());
    }
    for repaired in before.all().iter().filter(|one| is_repaired(one, after)) {
        skill.said = text!("skill.reacting.repaired", said = skill.said, label = repaired.point.title);
    }
    skill.grade = new.into_iter().chain(skill.grade).min();
    skill
}

/// Grades a design decision by the worst result among the requirements that depend on it.
fn decided(decision: &Decision, exam: &Exam) -> Option<Point> {
    decision
        .rests_on
        .iter()
        .filter_map(|name| exam.find(name))
        .map(|one| one.point.clone())
        .min_by_key(|point| point.grade)
}

fn time(question: &Question, attempt: &Attempt) -> Skill {
    let written = |seconds: u32| {
        let rounded = if seconds < 60 { seconds } else { (seconds + 30) / 60 * 60 };
        Unit::Ms.written(f64::from(rounded) * 1e3)
    };
    let mut points = Vec::new();
    for ((phase, minutes), seconds) in attempt.planned(question).into_iter().zip(attempt.seconds) {
        if f64::from(seconds) > f64::from(minutes * 60) * LONG {
            let feedback = text!("skill.time.long", time = written(seconds), minutes);
            points.push(Point::new(Grade::of(false, attempt.spent() < SECONDS), phase.title(), feedback));
        }
    }
    let (grade, feedback) = match attempt.cut_off_in {
        Some(phase) => {
            (Grade::of(false, phase == Phase::React), text!("skill.time.cut-off", phase = phase.title()))
        }
        // No real interview is so short, so it says nothing about the use of time.
        None if attempt.spent() < SECONDS / 3 => {
            let feedback = text!("skill.time.short", time = written(attempt.spent()));
            return Skill { title: text!("skill.time"), grade: None, said: feedback, points };
        }
        None => (
            Grade::of(
                attempt.spent() <= SECONDS && points.is_empty(),
                attempt.spent() <= SECONDS + SECONDS / 5,
            ),
            text!("skill.time.said", time = written(attempt.spent())),
        ),
    };
    Skill { title: text!("skill.time"), grade: Some(grade), said: feedback, points }
}
