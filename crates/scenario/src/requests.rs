//! What requests are made of, as a scenario writes it: `"steps": ["read seats", "write_if_unchanged seats"]`.

use super::ScenarioError;
use super::schema::{RequestSection, WorkloadSection};
use faultline_setting::shortened;
use faultline_workload::steps::{Act, RequestKinds, Step};

/// The kinds of requests of a valid workload; none if each request is a read or a write.
pub fn kinds(workload: &WorkloadSection) -> Option<RequestKinds> {
    let kind = |request: &RequestSection| Some((request.share, steps("", request, workload).ok()?));
    let kinds: Vec<_> = workload.requests.values().filter_map(kind).collect();
    (!kinds.is_empty()).then(|| RequestKinds::new(kinds))
}

/// The steps of one kind, which stands at `path`.
pub fn steps(
    path: &str,
    request: &RequestSection,
    workload: &WorkloadSection,
) -> Result<Vec<Step>, ScenarioError> {
    let read = |(index, words): (usize, &String)| step(&format!("{path}.steps[{index}]"), words, workload);
    request.steps.iter().enumerate().map(read).collect()
}

fn step(path: &str, words: &str, workload: &WorkloadSection) -> Result<Step, ScenarioError> {
    let (what, data) = words.trim().split_once(' ').unwrap_or((words.trim(), ""));
    let Some(act) = Act::ALL.into_iter().find(|act| act.name() == what) else {
        let problem = format!(
            "is \"{}\"; it must begin with read, write, write_if_unchanged, append or publish, such as \"read seats\"",
            shortened(words)
        );
        return Err(ScenarioError::wrong(path, problem));
    };
    let data = data.trim();
    match workload.kinds_of_data().position(|kind| kind == data) {
        Some(data) => Ok(Step { act, data }),
        None if workload.data.is_empty() => {
            let problem = format!(
                "names {0}, and `workload.data` has no kinds of data; name them there: {{\"{0}\": {{}}}}, or write \"{what}\" alone",
                shortened(data)
            );
            Err(ScenarioError::wrong(path, problem))
        }
        None if data.is_empty() => {
            let first = workload.kinds_of_data().next().unwrap_or_default();
            let problem =
                format!("is \"{what}\"; it must say to which kind of data, such as \"{what} {first}\"");
            Err(ScenarioError::wrong(path, problem))
        }
        None => {
            let possible = workload.data.keys().cloned().collect();
            Err(ScenarioError::unknown(path.to_string(), "kind of data", data, possible))
        }
    }
}
