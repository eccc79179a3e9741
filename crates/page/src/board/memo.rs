//! Keeps a value that was computed from the edited scenario, which is drawn far more often than it changes.

use serde_json::Value;
use std::cell::RefCell;
use std::rc::Rc;

/// A scenario, a key, and the value for them.
type Entry<T> = (Rc<Value>, String, Rc<T>);

pub struct Memo<T>(RefCell<Option<Entry<T>>>);

impl<T> Memo<T> {
    pub fn new() -> Memo<T> {
        Memo(RefCell::new(None))
    }

    /// Returns the value for a scenario and a key, and computes it if either differs from the last call.
    pub fn get(&self, scenario: &Rc<Value>, key: String, compute: impl FnOnce() -> T) -> Rc<T> {
        let mut kept = self.0.borrow_mut();
        kept.take_if(|(own, own_key, _)| !Rc::ptr_eq(own, scenario) || *own_key != key);
        Rc::clone(&kept.get_or_insert_with(|| (Rc::clone(scenario), key, Rc::new(compute()))).2)
    }
}
