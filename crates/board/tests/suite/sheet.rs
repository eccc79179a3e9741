//! A board without a page: every edit is settled as the editor does it.

use faultline_board::meanings::{Settled, settle};
use faultline_board::{Drawing, Kind};
use faultline_scenario::Scenario;
use faultline_scenario::design::Design;
use faultline_scenario::flow::Flows;
use faultline_scenario::parse::from_tree;
use serde_json::{Value, json};
use std::collections::BTreeSet;

#[derive(Clone)]
pub struct Sheet {
    pub scenario: Value,
    /// What the last edit did.
    pub settled: Settled,
}

impl Sheet {
    /// Starts with unwired parts, given as `key=kind`, and draws wires, given as `from>to`.
    pub fn of(parts: &str, wires: &str) -> Sheet {
        let parts = parts.split_whitespace().map(|part| part.split_once('=').unwrap());
        let parts = Value::from_iter(parts.map(|(key, kind)| (key, json!({kind: {}}))));
        let scenario = json!({
            "version": 1, "name": "board", "title": "Board", "duration_ms": 5000,
            "workload": {"rate_per_s": 200, "reads": 0.9, "keys": 1000},
            "clusters": [{"design": {"parts": parts, "wires": []}}],
        });
        let mut sheet = Sheet { scenario, settled: Settled::default() };
        for (from, to) in wires.split_whitespace().map(|wire| wire.split_once('>').unwrap()) {
            sheet.wire(from, to);
        }
        sheet
    }

    pub fn drawing(&self) -> Drawing {
        Drawing::new(self.scenario["clusters"][0]["design"].clone())
    }

    pub fn change(&mut self, change: impl FnOnce(&mut Value)) -> &[String] {
        let before = self.scenario.clone();
        change(&mut self.scenario);
        self.settled = settle(&before, &mut self.scenario, 0, true);
        &self.settled.changes
    }

    /// Edits the drawing, and returns the sentences about the wires that changed.
    pub fn edit(&mut self, edit: impl FnOnce(&mut Drawing)) -> &[String] {
        let mut drawing = self.drawing();
        edit(&mut drawing);
        self.change(|scenario| scenario["clusters"][0]["design"] = drawing.design().clone())
    }

    pub fn wire(&mut self, from: &str, to: &str) -> &[String] {
        self.edit(|drawing| drawing.wire(from, to).unwrap())
    }

    pub fn add(&mut self, kind: Kind, beside: &str) -> &[String] {
        self.edit(|drawing| drop(drawing.add(kind, Some(beside), None).unwrap()))
    }

    /// Takes one of the choices that the board offers for a wire. Returns `false` if it does not offer it.
    pub fn choose(&mut self, from: &str, to: &str, name: &str) -> bool {
        let (_, offered) = self.drawing().choices((from, to)).unwrap();
        let choice = offered.into_iter().find(|choice| choice.name() == name);
        choice.map(|choice| self.edit(|drawing| drawing.choose((from, to), choice))).is_some()
    }

    pub fn does(&self, from: &str, to: &str) -> &'static str {
        self.drawing().choices((from, to)).unwrap().0.name()
    }

    pub fn parsed(&self) -> Scenario {
        from_tree(&self.scenario, None)
            .unwrap_or_else(|error| panic!("{error}\n{}", self.scenario["clusters"][0]))
    }

    pub fn flows(&self) -> (Design, Flows) {
        let scenario = self.parsed();
        let design = Design::of(&scenario.clusters[0]);
        let flows = design.flows(&scenario);
        (design, flows)
    }

    /// Returns the keys of the parts on each path of the reads or of the writes.
    pub fn paths(&self, is_write: bool) -> BTreeSet<BTreeSet<String>> {
        let (design, flows) = self.flows();
        let paths =
            flows.requests.iter().flat_map(|request| &request.paths).filter(|path| path.is_write == is_write);
        paths.map(|path| path.parts().map(|part| design.parts[part].key.clone()).collect()).collect()
    }
}

/// Parses paths such as `app db, app files`.
pub fn paths(written: &str) -> BTreeSet<BTreeSet<String>> {
    written.split(',').map(|path| path.split_whitespace().map(str::to_string).collect()).collect()
}
