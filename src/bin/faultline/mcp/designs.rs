//! Tools that list, read, make and link scenarios, and the argument type by which an assistant names a
//! scenario.

use super::call::{CallContext, Outcome, Refusal};
use super::tools::Tool;
use crate::command_line::{input, paths, query, scenarios, systems};
use faultline_engine::SimTime;
use faultline_jobs::fingerprint;
use faultline_scenario::design::{Design, draw};
use faultline_scenario::document::{Step, at};
use faultline_scenario::names::node_names;
use faultline_scenario::parse::from_tree;
use faultline_scenario::typos::parse_json;
use faultline_scenario::{Scenario, ScenarioError};
use faultline_session::behaviour::remark_on;
use faultline_session::link::ShareLink;
use faultline_session::packed::pack;
use faultline_sweep::path::{self, tree_of};
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Map, Value, json};

/// Maximum number of a design's node names in an answer.
const NODES_NAMED_MAX: usize = 60;
/// Maximum number of fields that [`shortest`] tries to omit. Each try parses the whole scenario.
const TRIES_MAX: usize = 1_500;

/// An earlier `id`, a name from list_scenarios, a link, or a scenario object (see describe_format).
#[derive(Deserialize, JsonSchema)]
#[schemars(extend("anyOf" = [{"type": "string"}, {"type": "object"}]))]
pub struct ScenarioArgument(Value);

impl ScenarioArgument {
    /// Resolves the argument to a run. The server has already replaced an id with its link.
    pub fn open(self, work: &mut CallContext) -> Result<ShareLink, Refusal> {
        let run = self.read(work)?;
        work.notes.extend(input::note_on_draft(&run.scenario)?);
        Ok(ShareLink { scenario: run.scenario.without_draft(), ..run })
    }

    fn read(self, work: &mut CallContext) -> Result<ShareLink, Refusal> {
        let scenario = match self.0 {
            Value::Object(fields) if fields.contains_key("parts") || fields.contains_key("design") => {
                let whole = r#"{"workload": {"rate_per_s": 100}, "clusters": [{"design": {"parts": ..., "wires": ...}}]}"#;
                return Err(
                    format!("scenario: this is a design alone; put it into a scenario: {whole}").into()
                );
            }
            Value::Object(mut fields) => {
                fields.entry("version").or_insert(1.into());
                fields.entry("duration_ms").or_insert(30_000.into());
                let name = fields.entry("name").or_insert("design".into()).clone();
                fields.entry("title").or_insert(name);
                from_tree(&fields.into(), None).map_err(with_advice)?
            }
            Value::String(text) if text.trim_start().starts_with('{') => {
                let tree = parse_json(&text)
                    .map_err(|error| format!("scenario: it is not readable as JSON: {error}"))?;
                return ScenarioArgument(tree).read(work);
            }
            Value::String(text) => match text.trim().split_once('#') {
                Some((_, link)) => {
                    let (mut run, behaviour) = ShareLink::decode_as_made(link)?;
                    work.notes.extend(remark_on(behaviour));
                    run.scenario.seed = run.seed;
                    return Ok(ShareLink { at: None, trace_hash: None, ..run });
                }
                None if text.contains(['/', '\\', '.']) => {
                    return Err("scenario: tools read no files; pass the file's JSON itself, or a whole link with its #".into());
                }
                None => input::preset(&text)?.scenario()?,
            },
            _ => return Err("scenario: it must be an id, a name, a link or a scenario object".into()),
        };
        Ok(run_of(scenario))
    }
}

fn with_advice(error: ScenarioError) -> Refusal {
    format!("{error}\ndescribe_format gives a whole example, and with a field's name as `topic` what that field takes.").into()
}

pub fn run_of(scenario: Scenario) -> ShareLink {
    ShareLink { seed: scenario.seed, scenario, commands: Vec::new(), trace_hash: None, at: None }
}

/// Returns whether a text looks like an id that [`named`] generates.
pub fn is_id(text: &str) -> bool {
    text.contains('@') && !text.contains(['#', '{'])
}

/// Registers a run under a short id. Returns an object with its `id` and `link`, to which a tool adds its own
/// fields.
pub fn named(run: &ShareLink, work: &mut CallContext) -> Result<Value, Refusal> {
    run.validate()?;
    let mut content = json!(run);
    content["scenario"] = shortest(&run.scenario);
    let link = format!("{}#{}", work.base_url, pack(&content.to_string())?);
    let id = format!("{}@{:08x}", run.scenario.name, fingerprint(&(&run.scenario, &run.commands)) as u32);
    work.ids.push((id.clone(), link.clone()));
    Ok(json!({"id": id, "link": link}))
}

/// Returns a scenario's JSON without the fields that repeat a default. An assistant copies a link character
/// by character, so it must be short.
fn shortest(scenario: &Scenario) -> Value {
    let mut tree = tree_of(scenario);
    let (mut places, mut tries) = (vec![Vec::new()], 0);
    while let Some(place) = places.pop() {
        let below = |step| [&place[..], &[step]].concat();
        match at(&tree, &place) {
            Some(Value::Array(entries)) => {
                places.extend((0..entries.len()).map(|index| below(Step::Entry(index))))
            }
            Some(Value::Object(fields)) => {
                for name in Vec::from_iter(fields.keys().take(TRIES_MAX - tries).cloned()) {
                    tries += 1;
                    let value = remove(&mut tree, &place, &name).expect("the field is there");
                    if from_tree(&tree, None).as_ref() != Ok(scenario) {
                        let field = below(Step::Field(name));
                        path::set(&mut tree, &field, value);
                        places.push(field);
                    }
                }
            }
            _ => {}
        }
    }
    tree
}

fn remove(tree: &mut Value, place: &[Step], name: &str) -> Option<Value> {
    let around = place.iter().try_fold(tree, |tree, step| match step {
        Step::Field(name) => tree.get_mut(name),
        Step::Entry(index) => tree.get_mut(index),
    });
    around?.as_object_mut()?.remove(name)
}

/// Lists the bundled scenarios. Each shows one way in which systems fail, and is an example to start from.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct List {
    /// Only scenarios that mention this word, each with the question that it answers.
    about: Option<String>,
}

impl Tool for List {
    fn call(self, work: &mut CallContext) -> Outcome {
        let line = |entry: &Value| {
            let [name, title, question] =
                ["name", "title", "question"].map(|field| entry[field].as_str().unwrap_or_default());
            let Some(word) = &self.about else { return Some(format!("{name}: {title}\n")) };
            Some(format!("{name}: {title}. {question}\n"))
                .filter(|line| line.to_ascii_lowercase().contains(&word.to_ascii_lowercase()))
        };
        let text: String = scenarios::entries().iter().filter_map(line).collect();
        work.answer(if text.is_empty() {
            "No scenario mentions this. Leave `about` out to see all."
        } else {
            &text
        })
    }
}

/// Gives a scenario as JSON, with parts and wires and without defaults. Saved as a file, it runs with `faultline run FILE`.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Read {
    scenario: ScenarioArgument,
}

impl Tool for Read {
    fn call(self, work: &mut CallContext) -> Outcome {
        let ShareLink { mut scenario, commands, .. } = self.scenario.open(work)?;
        if !commands.is_empty() {
            work.notes
                .push(format!("The link also holds what somebody did during the run: {}", json!(commands)));
        }
        draw(&mut scenario);
        work.answer(shortest(&scenario))
    }
}

/// Checks a new scenario, or makes a changed copy of one, without running it. Gives its id for the other tools, its link,
/// and the names of its nodes for faults. Read describe_format first.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Make {
    scenario: ScenarioArgument,
    /// Real systems whose defaults replace the settings of all parts of their kind, such as ["Cassandra", "Kafka"].
    #[serde(default)]
    defaults_of: Vec<String>,
    /// New values by path, set after defaults_of: {"workload.rate_per_s": 900, "clusters[0].design.parts.db.database.replicas": 2}.
    /// A list such as `faults` is replaced whole. A part that is set to null is removed.
    #[serde(default)]
    set: Map<String, Value>,
}

impl Tool for Make {
    fn call(self, work: &mut CallContext) -> Outcome {
        let ShareLink { mut scenario, commands, .. } = self.scenario.open(work)?;
        draw(&mut scenario);
        for system in &self.defaults_of {
            scenario = systems::with_defaults(scenario, system, |note| work.notes.push(note))?;
        }
        let run = ShareLink { commands, ..run_of(changed(&scenario, self.set)?) };
        let nodes = run.scenario.clusters.iter().map(|cluster| {
            let all = node_names(&Design::of(cluster), &run.scenario.workload).into_iter();
            let names = all.filter(|(_, role)| *role != "client").map(|(name, _)| name.into());
            (cluster.name(), super::runs::abridged(names.collect(), NODES_NAMED_MAX))
        });
        let mut answer = named(&run, work)?;
        answer["nodes"] = nodes.collect();
        work.answer(answer)
    }
}

fn changed(scenario: &Scenario, changes: Map<String, Value>) -> Result<Scenario, Refusal> {
    let mut tree = tree_of(scenario);
    for (written, value) in changes {
        // A field of the scenario itself may be missing from the tree while it is empty.
        let steps = if written.contains(['.', '[']) {
            path::resolve(&tree, &written).map_err(|error| format!("set: {written}: {error}"))?
        } else {
            vec![Step::Field(written.clone())]
        };
        let is_done = match &steps[..] {
            [.., Step::Field(parts), Step::Field(name)] if parts == "parts" && value.is_null() => {
                remove(&mut tree, &steps[..steps.len() - 1], name).is_some()
            }
            _ => path::set(&mut tree, &steps, value),
        };
        if !is_done {
            return Err(format!(
                "set: {written}: this path leads nowhere; read_scenario shows what is there"
            )
            .into());
        }
    }
    from_tree(&tree, None).map_err(with_advice)
}

/// Makes a scenario of a Docker Compose file. Gives its id, its link, its design, and what was guessed or left out. Only the
/// names and numbers of services are copied.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Import {
    /// The text of the file. Tools read no files.
    compose: String,
}

impl Tool for Import {
    fn call(self, work: &mut CallContext) -> Outcome {
        let imported =
            faultline_compose::import(&self.compose).map_err(|error| format!("compose: {error}"))?;
        let mut answer = named(&run_of(from_tree(&imported.scenario, None)?), work)?;
        answer["design"] = imported.scenario["clusters"][0]["design"].clone();
        (answer["guessed"], answer["left_out"]) = (imported.guessed.into(), imported.left_out.into());
        work.answer(answer)
    }
}

/// Says what each request does in a design: its path, when a write is acknowledged, and what follows later. It points out
/// stale copies, writes without a store and idle parts. Use it to check that the wires mean what you intend.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Paths {
    scenario: ScenarioArgument,
}

impl Tool for Paths {
    fn call(self, work: &mut CallContext) -> Outcome {
        let run = self.scenario.open(work)?;
        work.answer(paths::as_text(&run.scenario, None))
    }
}

/// Explains one SQL or CQL statement without a run: the shards that it asks, its indexes, the rows that it examines, or why a
/// ring refuses it.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Query {
    /// CREATE TABLE and CREATE [GLOBAL] INDEX statements, with `SHARD KEY (…)`, and comments such as `-- 1M rows`.
    tables: String,
    statement: String,
    #[serde(default)]
    store: query::StoreKind,
    /// 4 if left out.
    shards: Option<u32>,
}

impl Tool for Query {
    fn call(self, work: &mut CallContext) -> Outcome {
        let shards = self.shards.unwrap_or(4);
        if !(1..=query::SHARDS_MAX).contains(&shards) {
            return Err(format!("shards: is {shards}; it must be from 1 to {}", query::SHARDS_MAX).into());
        }
        work.answer(
            query::Answer::of(("tables", &self.tables), &self.statement, self.store, shards)?.as_json(),
        )
    }
}

/// Gives the link that opens a scenario in the browser, where the user can watch, change and break it. The link holds the whole scenario.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Link {
    scenario: ScenarioArgument,
    /// The simulated moment at which the page opens; the start if left out.
    at_ms: Option<u32>,
}

impl Tool for Link {
    fn call(self, work: &mut CallContext) -> Outcome {
        let at = self.at_ms.map(|ms| SimTime::from_ms(ms.into()));
        let run = ShareLink { at, trace_hash: None, ..self.scenario.open(work)? };
        let mut answer = named(&run, work)?;
        if let (Some(ms), Value::String(link)) = (self.at_ms, &mut answer["link"]) {
            link.push_str(&format!("@{ms}"));
        }
        work.answer(answer)
    }
}
