//! What is drawn on the board and does not run yet.
//!
//! The board refuses no step on the way to a design. While a drawing cannot run, all of it that has a meaning runs (`idle.rs`),
//! or else the last one that could goes on. The drawing stands beside it in the scenario's `draft`. So whatever keeps a scenario (a link, a file, the browser) keeps the
//! whole board. No run reads a draft.
//!
//! A draft holds fields of a scenario as JSON, since it may have any mistake in it, even a text in place of a number. Only what
//! it takes to show it is checked.

use super::document::{parse_tree, read_closed};
use super::error::{ScenarioError, shortened};
use super::idle::without_idle;
use super::kind::kind_and_section;
use super::limits::{PARTS_MAX, TEXT_BYTES_MAX};
use super::parse::from_tree;
use super::schema::{BoardSection, Scenario};
use faultline_setting::{Check, Settings};
#[cfg(not(target_arch = "wasm32"))]
use faultline_setting::{Shape, Type};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// Wires of one design in a draft: more than can run, and as many as can be drawn.
pub const DRAFT_WIRES_MAX: usize = PARTS_MAX * PARTS_MAX;

/// Fields that take the place of the scenario's own on the board; null stands for one that is left out. `clusters` is always
/// there, with a `design` for each cluster of the scenario.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(transparent)]
pub struct Draft(Map<String, Value>);

/// Nothing in it is a setting.
impl Settings for Draft {
    fn check(&self, _: &mut Check) {}

    #[cfg(not(target_arch = "wasm32"))]
    fn described() -> Type {
        Type::plain(Shape::Section(Vec::new()))
    }
}

impl Draft {
    /// The `design` of each cluster, in order.
    pub fn designs(&self) -> impl Iterator<Item = &Value> {
        self.clusters().iter().map(|cluster| &cluster["design"])
    }

    fn clusters(&self) -> &[Value] {
        self.0.get("clusters").and_then(Value::as_array).map_or(&[], Vec::as_slice)
    }

    /// Checks that a board can show it in the place of so many clusters.
    pub(super) fn validate(&self, clusters: usize) -> Result<(), ScenarioError> {
        if let Some(field) = ["version", "draft"].into_iter().find(|field| self.0.contains_key(*field)) {
            return Err(ScenarioError::wrong(
                format!("draft.{field}"),
                "cannot stand in a draft; leave it out",
            ));
        }
        if self.clusters().len() != clusters {
            let problem =
                format!("must be a list with one design for each cluster of the scenario: {clusters}");
            return Err(ScenarioError::wrong("draft.clusters", problem));
        }
        self.designs()
            .enumerate()
            .try_for_each(|(index, design)| can_be_shown(&format!("draft.clusters[{index}].design"), design))
    }
}

fn can_be_shown(path: &str, design: &Value) -> Result<(), ScenarioError> {
    let wrong = |field: &str, problem: String| Err(ScenarioError::wrong(format!("{path}.{field}"), problem));
    let Some(parts) = design["parts"].as_object().filter(|parts| parts.len() <= PARTS_MAX) else {
        return wrong("parts", format!("must be an object with at most {PARTS_MAX} parts"));
    };
    let is_part = |key: &str| kind_and_section(&parts[key]).is_some_and(|(_, section)| section.is_object());
    if let Some(key) = parts.keys().find(|key| !is_part(key)) {
        let problem = "is no part; it must be an object such as {\"database\": {}}";
        return wrong(&format!("parts.{}", shortened(key)), problem.to_string());
    }
    if design["wires"].as_array().is_some_and(|wires| wires.len() > DRAFT_WIRES_MAX) {
        return wrong("wires", format!("must be a list of at most {DRAFT_WIRES_MAX} wires"));
    }
    if design["board"].is_null() {
        return Ok(());
    }
    match read_closed::<BoardSection>(&design["board"]) {
        Ok(board) => Ok(Check::all(&format!("{path}.board"), &board)?),
        Err(error) => wrong("board", format!("cannot be read at {}", shortened(&error.to_string()))),
    }
}

/// A scenario (JSON) as its board shows it: the fields of its draft, if it has one, stand in the place of its own.
pub fn as_on_board(scenario: &Value) -> Value {
    let mut scenario = scenario.clone();
    if let Value::Object(fields) = &mut scenario
        && let Some(Value::Object(draft)) = fields.remove("draft")
    {
        fields.extend(draft);
        fields.retain(|_, field| !field.is_null());
    }
    scenario
}

impl Scenario {
    /// The same run, with this scenario (JSON) on its board. The error says why no board can show that, or no file hold it.
    pub fn with_draft(&self, drawn: &Value) -> Result<Scenario, ScenarioError> {
        let running = self.without_draft();
        let own = running.tree();
        let names = [&own, drawn].into_iter().filter_map(Value::as_object).flat_map(Map::keys);
        let changed = names.filter(|name| *name == "clusters" || own[*name] != drawn[*name]);
        let draft = Draft(changed.map(|name| (name.clone(), drawn[name].clone())).collect());
        draft.validate(self.clusters.len())?;
        let scenario = Scenario { draft: Some(draft), ..running };
        match scenario.tree().to_string().len() {
            bytes if bytes > TEXT_BYTES_MAX => Err(ScenarioError::TooLarge { bytes }),
            _ => Ok(scenario),
        }
    }

    /// Only what runs.
    pub fn without_draft(&self) -> Scenario {
        Scenario { draft: None, ..self.clone() }
    }

    /// Why its draft cannot run; none without a draft, or if it can.
    pub fn draft_error(&self) -> Option<ScenarioError> {
        self.draft.as_ref().and_then(|_| from_tree(&as_on_board(&self.tree()), None).err())
    }

    /// Its draft without what is idle there; none without a draft, or if that cannot run either.
    pub fn rest_of_draft(&self) -> Option<Scenario> {
        self.draft.as_ref().and_then(|_| Some(without_idle(&as_on_board(&self.tree())).ok()?.0))
    }

    fn tree(&self) -> Value {
        let text = serde_json::to_string(self).expect("a scenario is JSON");
        parse_tree(&text).expect("what was written can be read")
    }
}
