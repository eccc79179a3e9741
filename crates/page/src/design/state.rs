//! What a scenario's settings are, were, and are about to be.

use super::scope::Scope;
use super::switch::{Place, Switch, written};
use faultline_quantity::typed::Typed;
use faultline_scenario::document::parse_tree;
use faultline_scenario::systems::System;
use faultline_texts::text;
use serde_json::Value;
use std::rc::Rc;

/// Three scenarios with the same clusters: as it was opened, as it runs, and with what was changed since.
#[derive(Clone, Default)]
pub struct Design {
    /// Tells its switches from those of other designs on the page.
    pub number: u32,
    /// The site's list of switches, once it was asked for.
    pub switches: Option<Result<Rc<Vec<Value>>, String>>,
    pub scopes: Rc<Vec<Scope>>,
    pub as_opened: Rc<Value>,
    pub running: Rc<Value>,
    /// The same, as the worker wrote it.
    pub running_text: Rc<String>,
    pub draft: Rc<Value>,
    pub search: String,
    /// See [`Change::Reveal`].
    pub revealed: Option<Place>,
    pub refusal: Option<Refusal>,
    /// Settings that the draft has otherwise than the run.
    pub pending: usize,
    /// Settings that the run has otherwise than the scenario as it was opened.
    pub changed: usize,
}

/// Why the draft can't be run.
#[derive(Clone)]
pub struct Refusal {
    /// The switch that is to blame, where it is one.
    pub place: Option<Place>,
    pub words: String,
    /// The same with the name of the setting, for where its switch is not shown.
    pub named: String,
}

/// What can happen to a design.
pub enum Change {
    /// The site's list of switches is there.
    Loaded(Result<Rc<Vec<Value>>, String>),
    Search(String),
    /// Ends the search, and shows a switch even where it means nothing yet: a message asks for it.
    Reveal(Place),
    /// What now stands in a switch's control, and whether it is checked.
    Set(Place, String, bool),
    /// The same of a field for a number.
    Type(Place, Typed),
    /// A switch goes back to the scenario as it was opened.
    Reset(Place),
    /// The part of a scope gets the defaults of a real system.
    Defaults(usize, Rc<System>),
    /// The worker says what runs: because it was asked, or because that is another one now.
    Opened {
        running: String,
        as_opened: String,
    },
    /// A scenario was opened with this on its board.
    Drafted(Value),
    /// The draft can't be run: which field (`clusters[0].sharded_sql.replicas`), and how its sentence goes on.
    Refused {
        field: String,
        problem: String,
    },
}

impl Change {
    /// Whether somebody has set a switch to a value that can be run with. What is no number yet has to be cleared up first.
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
            Change::Drafted(draft) => self.draft = Rc::new(draft),
            Change::Refused { field, problem } => self.refused(&field, &problem),
        }
        self.count();
    }

    pub fn switch_at(&self, place: Place) -> Option<Switch<'_>> {
        let (scope, Some(Ok(switches))) = (self.scopes.get(place.0)?, &self.switches) else { return None };
        Some(Switch { entry: switches.get(place.1)?, scope, place })
    }

    fn write(&mut self, place: Place, value: impl FnOnce(&Switch, &Design) -> Value) {
        let Some(switch) = self.switch_at(place) else { return };
        let mut draft = (*self.draft).clone();
        switch.write(&mut draft, value(&switch, self));
        self.draft = Rc::new(draft);
    }

    /// What was changed and does not run yet is kept only if it is still the same scenario that runs.
    fn opened(&mut self, running: String, as_opened: &str) {
        let tree = |text: &str| Rc::new(parse_tree(text).unwrap_or_default());
        let before = std::mem::replace(&mut self.as_opened, tree(as_opened));
        if running == *self.running_text {
            return;
        }
        // Whoever types while the run of their last change is made: what is no number yet was not asked for.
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

    /// The message goes to the switch of its field; else to one that was changed, inside of the field or around it.
    fn refused(&mut self, field: &str, problem: &str) {
        // Whatever is to blame must be on the screen.
        self.search.clear();
        let mut blamed: Option<(bool, Place)> = None;
        self.each(|switch| {
            let own = switch.field();
            let is_near = is_within(field, &own) || is_within(&own, field);
            let is_blamed = own == field || is_near && differs(switch, &self.draft, &self.running);
            if is_blamed && switch.is_shown(&self.draft) {
                blamed = blamed.max(Some((own == field, switch.place)));
            }
        });
        let place = blamed.map(|(_, place)| place);
        let words = match place {
            Some(_) if problem.starts_with("there ") => format!("{problem}."),
            Some(_) => text!("design.refused", problem),
            None => format!("{field} {problem}."),
        };
        let name = field.rsplit('.').next().unwrap_or(field);
        self.refusal = Some(Refusal { place, words, named: format!("`{name}` {problem}.") });
    }

    /// The settings that would be otherwise with the defaults of a system, each in words.
    pub fn changed_by(&self, scope: usize, system: &Rc<System>) -> Vec<String> {
        let mut with = self.clone();
        with.change(Change::Defaults(scope, Rc::clone(system)));
        let Ok(new) = faultline_scenario::parse::from_tree(&with.draft, None) else { return Vec::new() };
        let new = parse_tree(&serde_json::to_string(&new).unwrap_or_default()).unwrap_or_default();
        let said = |switch: Switch| {
            let [old, new] = [&*self.draft, &new].map(|scenario| switch.words(switch.value(scenario)));
            format!("{}: {old} → {new}", switch.text("label"))
        };
        self.switches(scope)
            .into_iter()
            .filter(|switch| differs(switch, &self.draft, &new))
            .map(said)
            .collect()
    }

    /// Of the control of a switch.
    pub fn element_id(&self, (scope, entry): Place) -> String {
        format!("switch-{}-{scope}-{entry}", self.number)
    }

    /// The switch of a field, such as `clusters[0].gossip_ring.r`.
    pub fn switch_of(&self, field: &str) -> Option<Switch<'_>> {
        let switches = (0..self.scopes.len()).flat_map(|scope| self.switches(scope));
        let mut shown = switches.filter(|switch| switch.is_shown(&self.draft));
        shown.find(|switch| switch.field() == field)
    }

    /// The switch of a field, also one that appears only when another setting is changed.
    pub fn any_switch_of(&self, field: &str) -> Option<Switch<'_>> {
        (0..self.scopes.len()).flat_map(|scope| self.switches(scope)).find(|switch| switch.field() == field)
    }

    /// Whether a switch has a row: it means something, or a message has asked for it.
    pub fn shows(&self, switch: &Switch) -> bool {
        switch.is_shown(&self.draft) || self.revealed == Some(switch.place)
    }

    /// The switches of a scope that mean anything and have every word that is searched for, in the order of the file.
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

/// Whether a switch stands otherwise in one scenario than in another. What comes and goes with another switch
/// does not count.
pub fn differs(switch: &Switch, one: &Value, other: &Value) -> bool {
    switch.is_shown(one)
        && switch.is_shown(other)
        && switch.words(switch.value(one)) != switch.words(switch.value(other))
}

/// Whether every word that is searched for is there; a switch is also found by those that come with it.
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

/// Whether a field is inside of another: `shards[1].from` of `shards`.
fn is_within(field: &str, outer: &str) -> bool {
    field.strip_prefix(outer).is_some_and(|rest| matches!(rest.as_bytes().first(), Some(b'.' | b'[')))
}
