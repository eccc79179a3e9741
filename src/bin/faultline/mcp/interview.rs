//! The prompt with which an assistant conducts an interview, and the tool with which it runs the candidate's design.

use super::call::{CallContext, Outcome, Refusal};
use super::tools::Tool;
use crate::command_line::interview_try::{as_json, brief_of};
use crate::command_line::questions::{self, QUESTIONS};
use faultline_interview::brief::Brief;
use faultline_interview::comparison::Comparison;
use faultline_interview::durations::Durations;
use faultline_interview::question::{Case, Choice, Decision, DeepDive, Estimate, Question, Topic};
use faultline_interview::review::Review;
use faultline_judge::work::Results;
use faultline_scenario::error::UnknownName;
use rmcp::model::{GetPromptRequestParams, GetPromptResult, Prompt, PromptArgument, PromptMessage, Role};
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Map, Value, json};

const PROMPT: &str = "interview";

pub fn described() -> Prompt {
    let names = Vec::from_iter(QUESTIONS.iter().map(|(name, _)| *name)).join(", ");
    let question =
        PromptArgument::new("question").with_description(format!("One of: {names}.")).with_required(true);
    let about = "Conducts a system-design interview. Your design is run, and the assistant judges your words by the question's rubric.";
    Prompt::new(PROMPT, Some(about), Some(vec![question]))
}

pub fn prompt(request: &GetPromptRequestParams) -> Result<GetPromptResult, Refusal> {
    if request.name != PROMPT {
        return Err(UnknownName::new("prompt", &request.name, vec![PROMPT.to_string()]).into());
    }
    let name = request.arguments.as_ref().and_then(|arguments| arguments.get("question")?.as_str());
    let file = questions::bundled(
        name.ok_or("the argument `question` must be the name of one, such as payment")?.trim(),
    )?;
    let text = format!("{}\n{}", include_str!("interview.md"), rubric(&file));
    Ok(GetPromptResult::new(vec![PromptMessage::new_text(Role::User, text)]).with_description(&file.title))
}

/// Returns what an interviewer has to know, with all numbers filled in.
fn rubric(file: &Question) -> Value {
    let brief = Brief::new(file, None);
    let topic = |one: &Topic| json!({"ask": one.ask, "answer": brief.say(&one.answer)});
    let estimate = |one: &Estimate| {
        let right = brief.number(&one.formula).ok().map(|right| one.unit.written(right));
        json!({"ask": one.label, "right": right, "within_a_factor_of": one.within, "working": brief.say(&one.working)})
    };
    let choice = |one: &Choice| {
        let options = one
            .options
            .iter()
            .map(|it| json!({"name": it.name, "label": it.label, "why": it.why, "sound": it.sound}));
        json!({"name": one.name, "ask": one.ask, "options": Value::from_iter(options)})
    };
    let decision = |one: &Decision| json!({"ask": one.ask, "before_drawing": one.before_drawing, "strong": one.strong, "points": one.points});
    let case = |one: &Case| {
        let brief = one.brief(file);
        json!({"says": brief.say(&one.says), "only_with": one.only_with, "held": brief.say(&one.held), "broke": brief.say(&one.broke)})
    };
    let dive = |one: &DeepDive| json!({"name": one.name, "ask": one.ask, "case": one.case.as_ref().map(case), "mid": one.mid, "senior": one.senior, "staff": one.staff});
    let twist = &file.twists[0];
    let workload = &file.world["workload"];
    json!({
        "question": file.name,
        "opening": file.opening,
        "model": format!("{} {}", file.model, brief.share()),
        "hints": file.hints_for(&Value::Null, false),
        "kinds_of_data": workload["data"].as_object().map(|kinds| Vec::from_iter(kinds.keys())),
        "topics": Value::from_iter(file.topics.iter().map(topic)),
        "estimates": Value::from_iter(file.estimates.iter().map(estimate)),
        "choices": Value::from_iter(file.choices.iter().map(choice)),
        "decisions": Value::from_iter(file.decisions.iter().map(decision)),
        "deep_dives": Value::from_iter(file.deep_dives.iter().map(dive)),
        "twist": {"name": twist.name, "says": Brief::new(file, Some(twist)).say(&twist.says), "strong": twist.strong},
    })
}

/// Runs a candidate's design against the requirements of an interview question; see the prompt `interview`. A miss has
/// `numbers` if only durations have to change, and else its `pattern` and `fixes`.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct JudgeDesign {
    /// The question's name, such as payment.
    question: String,
    /// Its `parts` and `wires`, and `choices` as in {"key": "order"}. The question has the traffic.
    design: Map<String, Value>,
    /// Judges by the requirements after this twist.
    twist: Option<String>,
    /// Judges by the case of this deep dive.
    dive: Option<String>,
}

impl Tool for JudgeDesign {
    fn call(self, work: &mut CallContext) -> Outcome {
        if self.twist.is_some() && self.dive.is_some() {
            return Err("give `twist` or `dive`, and not both".into());
        }
        let (file, drawing) = (questions::bundled(&self.question)?, Value::from(self.design));
        let brief = brief_of(&file, self.twist.as_deref(), self.dive.as_deref())?;
        brief.scenario(&drawing).map_err(|error| format!("design: {error}"))?;
        let limit = work.time_limit_s;
        work.if_time_is_up(Err(format!(
            "the time limit of {limit} s is up; start the server with a higher --time-limit"
        )
        .into()));
        let mut results = Results::default();
        let review = results.settle(|results| Review::of(&brief, &drawing, &Durations::new(), results));
        let mut partial = answer(&brief, &drawing, &review, &work.base_url);
        partial["stopped_early"] =
            format!("The time limit of {limit} s is up. The grades are final, but no fixes were run.").into();
        work.if_time_is_up(work.answer(partial));
        let review = results.settle(|results| review.clone().with_fixes(&brief, &drawing, results));
        work.answer(answer(&brief, &drawing, &review, &work.base_url))
    }
}

/// Returns the command line's JSON. Links are long, so only the worst miss has one.
fn answer(brief: &Brief, drawing: &Value, review: &Review, site: &str) -> Value {
    let mut answer = as_json(review, &Comparison::of(brief, drawing, review));
    for point in answer["requirements"].as_array_mut().into_iter().flatten().filter_map(Value::as_object_mut)
    {
        point.retain(|field, _| !["address", "walkthrough"].contains(&field.as_str()));
    }
    let worst = review.exam.all().iter().min_by_key(|one| one.point.grade);
    answer["link"] =
        json!(worst.and_then(|one| one.point.address.as_ref()).map(|address| format!("{site}{address}")));
    answer
}
