//! The sequential model of a string that supports put, append and read, and starts empty.
//!
//! Tracking every possible string would swamp the search with values that no read saw. So a state is a
//! prefix, represented by the range of read results that start with it. A string that is no prefix of any
//! read result is [`UNSEEN`] until the next put.
//!
//! ```text
//! reads:      "ab"  "abc"  "xy"          state "a"  is  the first two, 1 letter long
//! append b to "a"   → still the first two, 2 letters long
//! append d to "ab"  → UNSEEN: nobody read anything that begins with "abd"
//! ```

use super::misfit::Misfit;
use super::model::{Model, Role, State, UNSEEN};
use crate::calls::{Call, Function, Outcome, Value};
use std::collections::BTreeMap;
use std::rc::Rc;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Act {
    Nothing,
    Sees(State),
    /// Appends the string with this index in `texts`.
    Appends(u32),
    Puts(State),
}

/// A prefix of one or more strings that reads returned.
#[derive(Clone, Copy)]
struct Beginning {
    /// The range of indexes into `read` whose strings start with this prefix.
    first: u32,
    last: u32,
    length: u32,
}

/// The sequential model of a string, with the calls of one history.
pub struct Text {
    acts: Vec<Act>,
    alike: Vec<u32>,
    texts: Vec<Rc<str>>,
    /// The distinct strings that reads returned, sorted.
    read: Vec<Rc<str>>,
    beginnings: Vec<Beginning>,
    /// The state of each known prefix, keyed by its first matching read and its length.
    known: BTreeMap<(u32, u32), State>,
}

impl Text {
    pub fn new(calls: &[&Call]) -> Result<Text, Misfit> {
        let mut read = Vec::new();
        let mut texts: BTreeMap<Rc<str>, u32> = BTreeMap::new();
        for call in calls {
            let text = text_of(call)?;
            if call.function == Function::Read && call.outcome == Outcome::Ok {
                read.push(text);
            } else if call.function == Function::Append {
                let next = texts.len() as u32;
                texts.entry(text).or_insert(next);
            }
        }
        read.sort();
        read.dedup();
        let all = Beginning { first: 0, last: read.len() as u32, length: 0 };
        let mut of_texts = vec![Rc::from(""); texts.len()];
        texts.iter().for_each(|(text, index)| of_texts[*index as usize] = Rc::clone(text));
        let mut model = Text {
            acts: Vec::new(),
            alike: Vec::new(),
            texts: of_texts,
            read,
            beginnings: vec![all],
            known: BTreeMap::from([((0, 0), 0)]),
        };
        for call in calls {
            let act = model.act(call, &texts)?;
            model.acts.push(act);
        }
        model.alike = super::alike(&model.acts);
        Ok(model)
    }

    fn act(&mut self, call: &Call, texts: &BTreeMap<Rc<str>, u32>) -> Result<Act, Misfit> {
        let text = text_of(call)?;
        let is_ok = call.outcome == Outcome::Ok;
        if !is_ok && (call.outcome != Outcome::Unknown || call.function == Function::Read) {
            return Ok(Act::Nothing);
        }
        Ok(match call.function {
            Function::Append => Act::Appends(texts[&text]),
            _ => match (self.followed_by(0, &text), call.function) {
                (state, Function::Read) => Act::Sees(state),
                (UNSEEN, _) if !is_ok => Act::Nothing,
                (state, _) => Act::Puts(state),
            },
        })
    }

    /// Returns the state after appending `text`.
    fn followed_by(&mut self, state: State, text: &str) -> State {
        let Beginning { first, last, length } = self.beginnings[state as usize];
        let (range, length_now) = (&self.read[first as usize..last as usize], length as usize);
        let from = range.partition_point(|read| &read.as_bytes()[length_now..] < text.as_bytes());
        let follows = |read: &Rc<str>| read.as_bytes()[length_now..].starts_with(text.as_bytes());
        let count = range[from..].partition_point(follows);
        if count == 0 {
            return UNSEEN;
        }
        let first = first + from as u32;
        let longer = Beginning { first, last: first + count as u32, length: length + text.len() as u32 };
        let next = self.beginnings.len() as State;
        let state = *self.known.entry((longer.first, longer.length)).or_insert(next);
        if state == next {
            self.beginnings.push(longer);
        }
        state
    }
}

fn text_of(call: &Call) -> Result<Rc<str>, Misfit> {
    match (call.function, &call.value) {
        (Function::Read | Function::Write | Function::Append, Value::Text(text)) => Ok(Rc::clone(text)),
        (Function::Read | Function::Write, Value::Nil) => Ok(Rc::from("")),
        (Function::Read | Function::Write | Function::Append, Value::Number(number)) => {
            Ok(number.to_string().into())
        }
        (Function::Read, _) if call.outcome != Outcome::Ok => Ok(Rc::from("")),
        _ => Err(Misfit::of(call, "get, put or append, with a text")),
    }
}

impl Model for Text {
    const GROWS: bool = true;

    fn start(&self) -> State {
        0
    }

    fn role(&self, operation: usize) -> Role {
        match self.acts[operation] {
            Act::Nothing => Role::Nothing,
            Act::Sees(_) => Role::Looks,
            Act::Appends(_) => Role::Builds,
            Act::Puts(_) => Role::Resets,
        }
    }

    fn alike(&self, operation: usize) -> u32 {
        self.alike[operation]
    }

    fn apply(&mut self, state: State, operation: usize) -> Option<State> {
        match self.acts[operation] {
            Act::Nothing => Some(state),
            Act::Sees(seen) => (seen == state).then_some(state),
            Act::Puts(next) => Some(next),
            Act::Appends(_) if state == UNSEEN => Some(UNSEEN),
            Act::Appends(text) => {
                let text = Rc::clone(&self.texts[text as usize]);
                Some(self.followed_by(state, &text))
            }
        }
    }

    fn leads_to(&self, state: State, look: usize) -> bool {
        let Act::Sees(seen) = self.acts[look] else { return false };
        if state == UNSEEN || seen == UNSEEN {
            return false;
        }
        let [from, to] = [state, seen].map(|state| self.beginnings[state as usize]);
        from.length <= to.length && (from.first..from.last).contains(&to.first)
    }

    fn sees_before(&self, first: usize, second: usize) -> bool {
        matches!(self.acts[first], Act::Sees(seen) if self.leads_to(seen, second))
    }

    fn looks_ahead(&self) -> bool {
        true
    }

    fn bytes(&self) -> usize {
        self.beginnings.len() * (size_of::<Beginning>() + 40)
    }
}
