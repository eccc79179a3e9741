//! Tracks a scenario's settings as opened, as running and as edited.

use super::scope::Scope;
use super::switch::{Switch, SwitchId, written};
use faultline_quantity::typed::Typed;
use faultline_scenario::document::parse_tree;
use faultline_scenario::systems::System;
use faultline_texts::text;
use serde_json::Value;
use std::rc::Rc;

/// Three versions of a scenario with the same clusters: as opened, as running, and the edited draft.
#[derive(Clone, Default)]
pub struct Design {
    /// A unique number that distinguishes this design's element ids from those of other designs on the page.
    pub number: u32,
    /// The definitions of all settings, or `None` until loaded.
    pub switches: Option<Result<Rc<Vec<Value>>, String>>,
    pub scopes: Rc<Vec<Scope>>,
    pub as_opened: Rc<Value>,
    pub running: Rc<Value>,
    /// The running scenario as the worker serialised it.
    pub running_text: Rc<String>,
    pub draft: Rc<Value>,
    pub search: String,
    /// A setting that is shown even though it does not apply. See [`Change::Reveal`].
    pub revealed: Option<SwitchId>,
    pub refusal: Option<Refusal>,
    /// Number of settings in which the draft differs from the running scenario.
    pub pending: usize,
    /// Number of settings in which the running scenario differs from the scenario as opened.
    pub changed: usize,
}

/// The reason why the edited scenario cannot run.
#[derive(Clone)]
pub struct Refusal {
    /// The setting that caused the error, if known.
    pub place: Option<SwitchId>,
    pub words: String,
    /// The error message prefixed with the setting's name, for use where the setting is not shown.
    pub named: String,
}

/// An update to a design's settings state.
pub enum Change {
    /// The definitions of the settings have loaded.
    Loaded(Result<Rc<Vec<Value>>, String>),
    Search(String),
    /// Clears the search and shows a setting that an error refers to, even if it does not currently apply.
    Reveal(SwitchId),
    /// Sets a toggle or dropdown from its control's value and checked state.
    Set(SwitchId, String, bool),
    /// Sets a numeric setting from typed input.
    Type(SwitchId, Typed),
    /// Resets a setting to its value in the scenario as opened.
    Reset(SwitchId),
    /// Applies a real system's defaults to the group of settings with this index.
    Defaults(usize, Rc<System>),
    /// The worker has reported the running scenario, on request or because it changed.
    Opened {
        running: String,
        as_opened: String,
    },
    /// Restores the unfinished edits that were stored with an opened scenario.
    Drafted(Value),
    /// The worker rejected the draft. `field` is a path such as `clusters[0].sharded_sql.replicas`, and
    /// `problem` completes the sentence.
    Refused {
        field: String,
        problem: String,
    },
}

impl Change {
    /// Returns whether this is a user's edit of a setting, excluding text that is not yet a valid number.
    pub fn is_by_reader(&self) -> bool {
        match self {
            Change::Type(_, typed) => !matches!(typed, Typed::Unclear(_)),
            change => matches!(change, Change::Set(..) | Change::Reset(_)),
        }
    }
}

impl Design {
    pub fn change(&mut self, change: Change) {
        if !matches!(change, Change::Search(_) | Change::Reveal(_)) {
            self.refusal = None;
        }
        match change {
            Change::Loaded(switches) => self.switches = Some(switches),
            Change::Search(search) => self.search = search,
            Change::Reveal(place) => (self.search, self.revealed) = (String::new(), Some(place)),
            Change::Set(place, typed, is_checked) => self.write(place, |switch, design| {
                switch.written(typed, is_checked, [&design.running, &design.as_opened])
            }),
            Change::Type(place, typed) => self.write(place, |_, _| written(typed)),
            Change::Reset(place) => self.write(place, |switch, design| switch.taken_from(&design.as_opened)),
            Change::Defaults(scope, system) => {
                let section =
                    self.scopes.get(scope).and_then(|scope| scope.section_mut(Rc::make_mut(&mut self.draft)));
                section.into_iter().for_each(|section| system.set(section));
            }
            Change::Opened { running, as_opened } => self.opened(running, &as_opened),
            Change::Drafted(draft) => {
                (self.scopes, self.draft) = (Rc::new(Scope::all(&draft)), Rc::new(draft))
            }
            Change::Refused { field, problem } => self.refused(&field, &problem),
        }
        self.count();
    }

    pub fn switch_at(&self, place: SwitchId) -> Option<Switch<'_>> {
        let (scope, Some(Ok(switches))) = (self.scopes.get(place.0)?, &self.switches) else { return None };
        Some(Switch { entry: switches.get(place.1)?, scope, place })
    }

    fn write(&mut self, place: SwitchId, value: impl FnOnce(&Switch, &Design) -> Value) {
        let Some(switch) = self.switch_at(place) else { return };
        let mut draft = (*self.draft).clone();
        switch.write(&mut draft, value(&switch, self));
        self.draft = Rc::new(draft);
    }

    /// Records the running scenario. Pending edits are kept only if the running scenario is unchanged.
    fn opened(&mut self, running: String, as_opened: &str) {
        let tree = |text: &str| Rc::new(parse_tree(text).unwrap_or_default());
        let before = std::mem::replace(&mut self.as_opened, tree(as_opened));
        if running == *self.running_text {
            return;
        }
        // Preserve half-typed numbers: the user may be typing while the previous edit is applied.
        let mut unclear: Vec<(String, Value)> = Vec::new();
        self.each(|switch| {
            if let (Value::String(typed), "number") = (switch.value(&self.draft), switch.text("control")) {
                unclear.push((switch.field(), typed.clone().into()));
            }
        });
        self.running = tree(&running);
        self.draft = self.running.clone();
        self.scopes = Rc::new(Scope::all(&self.running));
        self.running_text = Rc::new(running);
        // Another scenario may have a field of the same name.
        unclear.retain(|_| before == self.as_opened);
        for (field, typed) in unclear {
            if let Some(place) = self.switch_of(&field).map(|switch| switch.place) {
                self.write(place, |_, _| typed);
            }
        }
    }

    /// Attaches an error to the setting at `field`, or else to an edited setting that contains the field or
    /// lies within it.
    fn refused(&mut self, field: &str, problem: &str) {
        // Clear the search, so that the blamed setting is visible.
        self.search.clear();
        let mut blamed: Option<(bool, SwitchId)> = None;
        self.each(|switch| {
            let own = switch.field();
            let is_near = is_within(field, &own) || is_within(&own, field);
            let is_blamed = own == field || is_near && differs(switch, &self.draft, &self.running);
            if is_blamed && switch.is_shown(&self.draft) {
                blamed = blamed.max(Some((own == field, switch.place)));
            }
        });
        let place = blamed.map(|(_, place)| place);
        let problem = self.with_choices(field, problem);
        let words = match place {
            Some(_) if problem.starts_with("there ") => text!("design.refused-whole", problem),
            Some(_) => text!("design.refused", problem),
            None => text!("board.refused", part = field, problem),
        };
        let part = format!("`{}`", field.rsplit('.').next().unwrap_or(field));
        self.refusal = Some(Refusal { place, words, named: text!("board.refused", part, problem) });
    }

    /// Replaces the names of choices in an error about `field` with their translated labels.
    pub fn with_choices(&self, field: &str, problem: &str) -> String {
        let mut labels = Vec::new();
        self.each(|switch| {
            let is_blamed = switch.field() == field;
            for choice in switch.choices() {
                // A plain word such as `events` may be the user's own name for something else.
                let name = choice["value"].as_str().or(choice["has"].as_str());
                let name = name.filter(|name| is_blamed || name.contains('_'));
                if let Some((name, label)) = name.zip(choice["label"].as_str()) {
                    labels.insert(
                        if is_blamed { 0 } else { labels.len() },
                        (name.to_string(), label.to_string()),
                    );
                }
            }
        });
        faultline_board::refusal::with_choices(problem, |name| {
            labels.iter().find(|(known, _)| known == name).map(|(_, label)| label.clone())
        })
    }

    /// Describes each setting that applying a real system's defaults would change.
    pub fn changed_by(&self, scope: usize, system: &Rc<System>) -> Vec<String> {
        let mut with = self.clone();
        with.change(Change::Defaults(scope, Rc::clone(system)));
        let Ok(new) = faultline_scenario::parse::from_tree(&with.draft, None) else { return Vec::new() };
        let new = parse_tree(&serde_json::to_string(&new).unwrap_or_default()).unwrap_or_default();
        let describe = |switch: Switch| {
            let [old, new] = [&*self.draft, &new].map(|scenario| switch.words(switch.value(scenario)));
            format!("{}: {old} → {new}", switch.text("label"))
        };
        self.switches(scope)
            .into_iter()
            .filter(|switch| differs(switch, &self.draft, &new))
            .map(describe)
            .collect()
    }

    /// Returns the DOM id of a setting's control.
    pub fn element_id(&self, (scope, entry): SwitchId) -> String {
        format!("switch-{}-{scope}-{entry}", self.number)
    }

    /// Returns the applicable setting at a path such as `clusters[0].gossip_ring.r`.
    pub fn switch_of(&self, field: &str) -> Option<Switch<'_>> {
        let switches = (0..self.scopes.len()).flat_map(|scope| self.switches(scope));
        let mut shown = switches.filter(|switch| switch.is_shown(&self.draft));
        shown.find(|switch| switch.field() == field)
    }

    /// Returns the setting at a path, even if it is hidden until another setting changes.
    pub fn any_switch_of(&self, field: &str) -> Option<Switch<'_>> {
        (0..self.scopes.len()).flat_map(|scope| self.switches(scope)).find(|switch| switch.field() == field)
    }

    /// Returns whether a setting is shown: it applies to the edited scenario, or it was revealed because an
    /// error refers to it.
    pub fn shows(&self, switch: &Switch) -> bool {
        switch.is_shown(&self.draft) || self.revealed == Some(switch.place)
    }

    /// Returns the visible settings of one group that match every search word, in file order.
    pub fn found(&self, scope: usize) -> Vec<Switch<'_>> {
        let search = self.search.to_ascii_lowercase();
        let all = self.switches(scope);
        let mut found = all.clone();
        found.retain(|switch| self.shows(switch) && is_found(switch, &all, &search));
        found
    }

    fn switches(&self, number: usize) -> Vec<Switch<'_>> {
        let (Some(Ok(switches)), Some(scope)) = (&self.switches, self.scopes.get(number)) else {
            return Vec::new();
        };
        let switches = switches.iter().enumerate();
        let switches = switches.map(|(at, entry)| Switch { entry, scope, place: (number, at) });
        let is_of_scope = |switch: &Switch| {
            switch.text("cluster") == scope.kind && scope.path_of(switch.text("path")).is_some()
        };
        switches.filter(is_of_scope).collect()
    }

    fn each(&self, mut visit: impl FnMut(&Switch)) {
        for scope in 0..self.scopes.len() {
            for switch in self.switches(scope) {
                visit(&switch);
            }
        }
    }

    fn count(&mut self) {
        let (mut pending, mut changed) = (0, 0);
        self.each(|switch| {
            pending += usize::from(differs(switch, &self.draft, &self.running));
            changed += usize::from(differs(switch, &self.running, &self.as_opened));
        });
        (self.pending, self.changed) = (pending, changed);
    }
}

/// Returns whether a setting differs between two scenarios. A setting hidden in either scenario does not
/// count.
pub fn differs(switch: &Switch, one: &Value, other: &Value) -> bool {
    switch.is_shown(one)
        && switch.is_shown(other)
        && switch.words(switch.value(one)) != switch.words(switch.value(other))
}

/// Returns whether a setting, or a setting that depends on it, matches every search word.
fn is_found(switch: &Switch, all: &[Switch], search: &str) -> bool {
    let path = switch.text("path");
    let has_it = |switch: &Switch| {
        let texts = ["part", "label", "help", "path"].map(|field| switch.text(field)).join(" ");
        let texts = format!("{} {texts}", switch.scope.name).to_ascii_lowercase();
        search.split(' ').all(|word| texts.contains(word))
    };
    let comes_with_it = |other: &&Switch| {
        let when = other.text("when");
        when == path || is_within(when, path)
    };
    has_it(switch) || all.iter().filter(comes_with_it).any(has_it)
}

/// Returns whether `field` is nested in `outer`, as `shards[1].from` is in `shards`.
fn is_within(field: &str, outer: &str) -> bool {
    field.strip_prefix(outer).is_some_and(|rest| matches!(rest.as_bytes().first(), Some(b'.' | b'[')))
}
