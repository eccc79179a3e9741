//! Drafts: drawings on the board that cannot run yet.
//!
//! The board accepts every intermediate edit. While a drawing is invalid, its valid subset runs (`idle.rs`),
//! or else the last valid drawing keeps running. The drawing itself is kept in the scenario's `draft`, so a
//! link, a file or the browser's storage preserves the whole board. No run reads a draft.
//!
//! A draft holds scenario fields as raw JSON, because it may contain any mistake, even a string in place of a
//! number. Validation checks only that the board can display it.

use super::document::{parse_tree, read_closed};
pub use super::draft_schema::Draft;
use super::drawn_defaults::written_out;
use super::error::{ScenarioError, shortened};
use super::idle::without_idle;
use super::kind::kind_and_section;
use super::limits::{PARTS_MAX, TEXT_BYTES_MAX};
use super::parse::from_tree;
use super::schema::{BoardSection, PartSection, Scenario};

use serde_json::{Map, Value};

/// Maximum number of wires per design in a draft (an unfinished drawing). This is more than a runnable design
/// may have.
pub const DRAFT_WIRES_MAX: usize = PARTS_MAX * PARTS_MAX;

impl Draft {
    /// Returns the unfinished drawing of each cluster's design, in order.
    pub fn designs(&self) -> impl Iterator<Item = &Value> {
        self.clusters().iter().map(|cluster| &cluster["design"])
    }

    fn clusters(&self) -> &[Value] {
        self.0.get("clusters").and_then(Value::as_array).map_or(&[], Vec::as_slice)
    }

    /// Checks that the board can display the draft for a scenario with `clusters` clusters.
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
        self.designs().enumerate().try_for_each(|(index, design)| {
            check_displayable(&format!("draft.clusters[{index}].design"), design)
        })
    }
}

fn check_displayable(path: &str, design: &Value) -> Result<(), ScenarioError> {
    let wrong = |field: &str, problem: String| Err(ScenarioError::wrong(format!("{path}.{field}"), problem));
    let Some(parts) = design["parts"].as_object().filter(|parts| parts.len() <= PARTS_MAX) else {
        return wrong("parts", format!("must be an object with at most {PARTS_MAX} parts"));
    };
    let is_part = |key: &str| kind_and_section(&parts[key]).is_some_and(|(_, section)| section.is_object());
    if let Some(key) = parts.keys().find(|key| !is_part(key)) {
        let problem = "is not a part; it must be an object such as {\"database\": {}}";
        return wrong(&format!("parts.{}", shortened(key)), problem.to_string());
    }
    if design["wires"].as_array().is_some_and(|wires| wires.len() > DRAFT_WIRES_MAX) {
        return wrong("wires", format!("must be a list of at most {DRAFT_WIRES_MAX} wires"));
    }
    if design["board"].is_null() {
        return Ok(());
    }
    match read_closed::<BoardSection>(&design["board"]) {
        Ok(board) => crate::violation::check_ranges(&format!("{path}.board"), &board),
        Err(error) => wrong("board", format!("cannot be read at {}", shortened(&error.to_string()))),
    }
}

/// Returns a scenario (JSON) as the board shows it: the fields of its draft, if any, replace its own.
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

/// Returns a scenario (JSON) in which each part that can be read lists all its settings. The board shows them also
/// while the scenario cannot run.
pub fn with_defaults(scenario: &Value) -> Value {
    let (mut complete, Some(filled)) = (scenario.clone(), written_out(scenario)) else {
        return scenario.clone();
    };
    for (index, cluster) in complete["clusters"].as_array_mut().into_iter().flatten().enumerate() {
        let parts = cluster.pointer_mut("/design/parts").and_then(Value::as_object_mut);
        for (key, part) in parts.into_iter().flatten() {
            let section = read_closed::<PartSection>(&filled["clusters"][index]["design"]["parts"][key]);
            let text = section.ok().and_then(|section| serde_json::to_string(&section).ok());
            if let Some(section) = text.and_then(|text| parse_tree(&text).ok()) {
                *part = section;
            }
        }
    }
    complete
}

impl Scenario {
    /// Returns this scenario with `drawn` (a scenario as JSON) as its draft. Fails if the board could not
    /// display the draft, or if the file would be too large.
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

    /// Returns a copy of the scenario without its draft.
    pub fn without_draft(&self) -> Scenario {
        Scenario { draft: None, ..self.clone() }
    }

    /// Returns why the scenario's draft cannot run; `None` if there is no draft or the draft is valid.
    pub fn draft_error(&self) -> Option<ScenarioError> {
        self.draft.as_ref().and_then(|_| from_tree(&as_on_board(&self.tree()), None).err())
    }

    /// Returns the runnable remainder of the scenario's unfinished drawing, without its invalid parts and
    /// wires. `None` if there is no such drawing, or the remainder cannot run either.
    pub fn rest_of_draft(&self) -> Option<Scenario> {
        self.draft.as_ref().and_then(|_| Some(without_idle(&as_on_board(&self.tree())).ok()?.0))
    }

    fn tree(&self) -> Value {
        let text = serde_json::to_string(self).expect("a scenario is JSON");
        parse_tree(&text).expect("what was written can be read")
    }
}
