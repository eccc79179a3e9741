//! Explains why a design cannot run, using the names on the board, and suggests fixes.

use super::compared::{Toast, Tone};
use super::palette::NewPart;
use super::run::has_users;
use super::selection::Selected;
use super::state::{Editor, designs};
use super::{BoardEditor, BoardEditors};
use crate::design::{Change, Switch};
use faultline_board::refusal::{Fix, fixes, in_words, part_of, wire_fixes, wire_of};
use faultline_board::{Drawing, Kind};
use faultline_scenario::document::parse_tree;
use faultline_scenario::tables::are_statements;
use faultline_texts::text;
use serde_json::Value;

/// Returns the name of the request that a field belongs to, if the field is one of its statements.
fn request_with_statements<'f>(scenario: &Value, field: &'f str) -> Option<&'f str> {
    if let Some((_, own)) = field.split_once(".statements.") {
        return Some(own.rsplit_once('[')?.0);
    }
    let (name, _) = field.strip_prefix("workload.requests.")?.split_once(".steps")?;
    let step = scenario["workload"]["requests"][name]["steps"][0].as_str()?;
    are_statements(&[step.to_string()]).then_some(name)
}

impl Editor {
    pub(super) fn show_error(&mut self, all: &BoardEditors) {
        // Price errors are shown in the bill dialog.
        let Some((field, problem)) = all.running.refusal.as_ref().filter(|_| all.boards.open.is_some())
        else {
            return;
        };
        let (cluster, key) = part_of(field).unwrap_or((self.touched, ""));
        let drawing = self.drawing(&all.one(cluster));
        let mut named = None;
        // SQL's names must stay as they are, and not be turned into words.
        let of_statement = request_with_statements(&self.design.draft, field)
            .map(|name| text!("board.request-refused", name, problem));
        let is_about_sql = of_statement.is_some() || field.ends_with(".tables");
        let problem = if is_about_sql {
            problem.clone()
        } else {
            in_words(&self.design.with_choices(field, problem), &drawing, |path| {
                let switch = self.setting_called(path, cluster, key)?;
                named = named.or(Some(switch.place));
                Some(switch.text("label").to_string())
            })
        };
        self.before = None;
        self.set(all, Change::Refused { field: field.clone(), problem: problem.clone() });
        let blamed = self.design.refusal.as_ref().and_then(|refusal| self.design.switch_at(refusal.place?));
        let (part, place) = (drawing.shown_name(key), blamed.as_ref().map(|switch| switch.place));
        let has_figures = designs(&self.design.running).get(usize::from(cluster)).is_some_and(has_users);
        let (wire, rest_runs) = (wire_of(field, &drawing), all.running.rest_runs);
        let earlier = self.toast.take().filter(|toast| toast.tone == Tone::Refused);
        let words = match (blamed, earlier) {
            _ if let Some(words) = of_statement => words,
            (Some(switch), _) if key.is_empty() => {
                text!("board.shared-setting-refused", setting = switch.text("label"), problem)
            }
            (Some(switch), _) => {
                text!("board.setting-refused", setting = switch.text("label"), part, problem)
            }
            // The reason why a new part could not be wired is more useful than "it reaches nothing".
            (None, Some(earlier)) => earlier.words,
            _ if wire.is_some() && rest_runs => text!("board.wire-idle", problem),
            _ if key.is_empty() && field.contains(".steps[") => text!("board.steps-refused", problem),
            _ if key.is_empty() => text!("board.cannot-run", problem),
            _ if rest_runs => text!("board.part-idle", part, problem),
            _ if has_figures => text!("board.part-refused", part, problem),
            _ => text!("board.refused", part, problem),
        };
        let fixes = if place.is_none() && !key.is_empty() && !is_about_sql {
            fixes(&self.design.draft, usize::from(cluster), key)
        } else {
            wire.map_or_else(Vec::new, |wire| wire_fixes(&self.design.draft, usize::from(cluster), wire))
        };
        let is_unwired = place.is_none()
            && drawing.kind(key).is_some()
            && drawing.wires().iter().all(|(from, to)| *from != key && *to != key);
        self.toast = Some(Toast {
            tone: if is_unwired { Tone::Unfinished } else { Tone::Stuck },
            fixes,
            setting: named.filter(|named| Some(*named) != place),
            ..Toast::refusal(cluster, key, words)
        });
        let Some(place) = place else { return };
        let users = drawing
            .parts()
            .into_iter()
            .find(|part| part.kind == Kind::Users)
            .filter(|_| Kind::Users.spec().main_settings.contains(&field.as_str()));
        // The users part also shows this setting. Go there unless the scenario's settings are already
        // visible.
        match users.filter(|_| all.boards.sought.is_none() || self.selected != Selected::Nothing) {
            Some(users) => {
                self.selected = Selected::part(users.key.to_string());
                crate::design::focus(self.design.element_id(place));
            }
            None => self.lead_to(all, place),
        }
    }

    /// Resolves a setting path from an error message: first in the blamed part, then in the design's other
    /// parts and the scenario.
    fn setting_called(&self, path: &str, cluster: u8, key: &str) -> Option<Switch<'_>> {
        let mut scopes: Vec<_> = self
            .design
            .scopes
            .iter()
            .filter(|scope| scope.part.is_none() || scope.number == usize::from(cluster))
            .collect();
        scopes.sort_by_key(|scope| scope.part.as_deref() != Some(key));
        let prefixes = scopes.into_iter().map(|scope| scope.prefix()).chain(["workload.".to_string()]);
        prefixes.into_iter().find_map(|prefix| self.design.any_switch_of(&format!("{prefix}{path}")))
    }

    pub(super) fn fix(&mut self, props: &BoardEditor, fix: Fix) {
        match fix {
            Fix::Wire { from, to } => self.wire(props, &from, &to),
            Fix::Unwire { from, to } => self.unwire(props, &from, &to),
            Fix::Add { kind, beside } => {
                self.add(props, NewPart { kind, product: None, beside: Some(beside), at: None })
            }
            Fix::QueryProxy(ref key) => self.draw(props, key, |drawing| {
                fix.make(drawing).map(|()| text!("board.proxy-added").to_string())
            }),
            Fix::Mean { ref to, .. } => {
                self.draw(props, to, |drawing| fix.make(drawing).map(|()| text!("board.set").to_string()))
            }
            Fix::Remove(key) => {
                self.selected = Selected::part(key);
                self.remove_selected(props);
            }
        }
    }
}

/// Rewrites an error about a scenario (JSON), replacing its field path with the names of the part and setting
/// where possible.
pub fn in_board_words(error: &str, scenario: &str) -> String {
    let Some((field, problem, (cluster, key))) =
        error.split_once(": ").and_then(|(field, problem)| Some((field, problem, part_of(field)?)))
    else {
        return error.to_string();
    };
    let drawing = Drawing::new(
        parse_tree(scenario).unwrap_or_default()["clusters"][usize::from(cluster)]["design"].clone(),
    );
    let (part, problem) = (drawing.shown_name(key), in_words(problem, &drawing, |_| None));
    // The setting's path follows a prefix such as `clusters[0].design.parts.db.database`.
    match field.splitn(6, '.').nth(5).map(|path| path.replace(['_', '.'], " ")) {
        Some(setting) => text!("board.setting-refused", setting, part, problem),
        None if key.is_empty() => text!("board.cannot-run", problem),
        None => text!("board.refused", part, problem),
    }
}
