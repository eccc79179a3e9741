//! The steps of requests, as a scenario writes them: `"steps": ["read seats", "write_if_unchanged seats"]`.
//!
//! [`statement`] parses one step. A request whose steps are more than plain reads and writes is compiled to a
//! [`Program`].

mod compiler;
pub mod statement;

use super::ScenarioError;
use super::schema::{RequestSection, WorkloadSection};
use faultline_setting::shortened;
use faultline_texts_core::text;
use faultline_workload::data::Kinds;
use faultline_workload::program::{Program, RowsByKind};
use faultline_workload::steps::{Act, RequestKinds, Step};
use statement::{RowName, Statement};

/// Returns the request kinds of a valid workload; `None` if every request is a single read or write.
pub fn kinds(workload: &WorkloadSection) -> Option<RequestKinds> {
    let kind = |request: &RequestSection| Some((request.share, steps("", request, workload).ok()?));
    let kinds: Vec<_> = workload.requests.values().filter_map(kind).collect();
    let kinds = (!kinds.is_empty()).then(|| RequestKinds::new(kinds))?;
    if programs(workload).next().is_none() {
        return Some(kinds);
    }
    let programs = workload.requests.values().map(|request| program("", request, workload).ok().flatten());
    Some(kinds.with_programs(programs.collect(), rows_by_kind(workload)))
}

/// Returns the generated keys of each kind of data.
pub fn rows_by_kind(workload: &WorkloadSection) -> RowsByKind {
    let shares: Vec<f64> = workload.data.values().map(|data| data.share).collect();
    RowsByKind::new(workload.keys, &Kinds::new(&shares))
}

/// Returns the compiled programs of those requests of a valid workload that need one.
pub fn programs(workload: &WorkloadSection) -> impl Iterator<Item = Program> + '_ {
    workload.requests.values().filter_map(|request| program("", request, workload).ok().flatten())
}

/// Returns the reads and writes of one kind of request. `path` locates the request in error messages.
pub fn steps(
    path: &str,
    request: &RequestSection,
    workload: &WorkloadSection,
) -> Result<Vec<Step>, ScenarioError> {
    if are_statements(&request.steps) {
        return Ok(statement_steps(request, workload));
    }
    let mut steps = Vec::new();
    for (index, statement) in statements(path, request)?.iter().enumerate() {
        let act = match statement {
            Statement::Access(act, ..) => *act,
            Statement::Lock(..) | Statement::Fenced(_) => Act::Write,
            _ if statement.is_write() => Act::Write,
            _ => Act::Read,
        };
        for row in statement.rows() {
            steps.push(Step {
                act,
                data: kind_of(&step_path(path, index), &request.steps[index], row, workload)?,
            });
        }
    }
    Ok(steps)
}

/// Returns whether a request's steps are SQL. The older steps `insert payments[new]` and `delete rows` are not.
pub fn are_statements(steps: &[String]) -> bool {
    steps.iter().any(|step| {
        let mut words = step
            .split(|letter: char| !letter.is_alphanumeric() && letter != '_')
            .filter(|word| !word.is_empty());
        let (verb, words) = (words.next().unwrap_or_default().to_ascii_lowercase(), Vec::from_iter(words));
        let has =
            |keyword: &str| words.len() > 1 && words.iter().any(|word| word.eq_ignore_ascii_case(keyword));
        match verb.as_str() {
            "select" | "update" | "with" | "replace" => true,
            "insert" => has("values") || has("into"),
            "delete" => has("from"),
            "begin" | "start" => words.len() > 2,
            _ => false,
        }
    })
}

/// Returns whether a statement reads or writes, or `None` if it does neither.
pub fn act_of(statement: &str) -> Option<Act> {
    let verb = statement.split(|letter: char| !letter.is_alphabetic()).find(|word| !word.is_empty())?;
    match verb.to_ascii_lowercase().as_str() {
        "insert" | "replace" | "update" | "delete" => Some(Act::Write),
        "select" | "with" => Some(Act::Read),
        _ => None,
    }
}

/// Returns one step for each statement of a request, and each kind of data that it names as a table. A statement that
/// names none belongs to the first.
fn statement_steps(request: &RequestSection, workload: &WorkloadSection) -> Vec<Step> {
    let mut steps = Vec::new();
    for text in request.steps.iter().flat_map(|text| text.split(';')) {
        let words = Vec::from_iter(
            text.split(|letter: char| !letter.is_alphanumeric() && letter != '_')
                .filter(|word| !word.is_empty()),
        );
        let Some(act) = act_of(text) else { continue };
        let named = workload
            .kinds_of_data()
            .enumerate()
            .filter(|(_, kind)| words.iter().any(|word| word.eq_ignore_ascii_case(kind)));
        let named = Vec::from_iter(named.map(|(data, _)| data));
        steps.extend(
            if named.is_empty() { vec![0] } else { named }.into_iter().map(|data| Step { act, data }),
        );
    }
    steps
}

/// Compiles a request into a program; `None` if its steps are plain reads and writes, or SQL statements.
pub fn program(
    path: &str,
    request: &RequestSection,
    workload: &WorkloadSection,
) -> Result<Option<Program>, ScenarioError> {
    if are_statements(&request.steps) {
        return Ok(None);
    }
    let statements = statements(path, request)?;
    if statements.iter().all(Statement::is_plain) {
        return Ok(None);
    }
    compiler::compile(path, (&request.steps, &statements), workload).map(Some)
}

/// Returns a warning for a request whose only row has a label. `read messages[user]` looks like a query by user,
/// but a label only tells the rows of one request apart.
pub fn idle_label<'r>(steps: impl Iterator<Item = &'r str>) -> Option<String> {
    let steps = Vec::from_iter(steps);
    let [step] = steps[..] else { return None };
    let statement @ Statement::Access(Act::Read, ..) = Statement::parse(step).ok()? else { return None };
    let [row] = Vec::from_iter(statement.rows())[..] else { return None };
    let is_idle = !["", "new", "partner"].contains(&row.label.as_str());
    is_idle.then(|| {
        text!("refusal.idle-label", step = shortened(step.trim()), table = row.data, column = row.label)
    })
}

fn statements(path: &str, request: &RequestSection) -> Result<Vec<Statement>, ScenarioError> {
    let parse = |(index, words): (usize, &String)| {
        Statement::parse(words).map_err(|problem| ScenarioError::wrong(step_path(path, index), problem))
    };
    request.steps.iter().enumerate().map(parse).collect()
}

fn step_path(request: &str, index: usize) -> String {
    format!("{request}.steps[{index}]")
}

/// Returns the index of the kind of data that a step's row belongs to. `words` is the step's text, for error
/// messages.
fn kind_of(
    path: &str,
    words: &str,
    row: &RowName,
    workload: &WorkloadSection,
) -> Result<usize, ScenarioError> {
    let (what, data) = (words.split_whitespace().next().unwrap_or_default(), row.data.as_str());
    match workload.kinds_of_data().position(|kind| kind == data) {
        Some(data) => Ok(data),
        None if workload.data.is_empty() => {
            let data = shortened(data);
            let example = format!("{{\"{data}\": {{}}}}");
            let problem = text!("refusal.step-no-kinds", data, example, what);
            Err(ScenarioError::wrong(path, problem))
        }
        None if data.is_empty() => {
            let (words, first) =
                (shortened(words.trim()), workload.kinds_of_data().next().unwrap_or_default());
            let problem = text!("refusal.step-which-data", words, first);
            Err(ScenarioError::wrong(path, problem))
        }
        None => {
            let possible = workload.data.keys().cloned().collect();
            Err(ScenarioError::unknown(path.to_string(), "kind of data", data, possible))
        }
    }
}
