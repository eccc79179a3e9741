//! The interface between the linearizability search and a data type: its sequential specification.

/// An object's state, encoded in one word. Only the model can interpret it.
pub type State = u64;

/// The single state that stands for all object states which no read ever observes.
pub const UNSEEN: State = 1 << 63;

/// Classifies an operation by its effect on the state. A more specific class lets the search prune more.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Role {
    /// An irrelevant operation: it failed, or its outcome is unknown and no read observed it.
    Nothing,
    /// A read-only operation, which is safe to linearize as soon as it is valid.
    Looks,
    /// An operation that changes the state, but is safe to linearize as soon as it is valid.
    Settles,
    /// An overwrite, such as a put: always valid, with a result that is independent of the previous state.
    Resets,
    /// An update, such as an append or an addition: always valid, with a result that depends on the previous
    /// state.
    Builds,
    /// A conditional update, such as a compare-and-set: both its validity and its result depend on the state.
    Depends,
}

/// The sequential specification of a data type, applied to one history. Operations are identified by their
/// index in that history.
pub trait Model {
    /// Whether updates ([`Role::Builds`]) commute.
    const COMMUTES: bool = false;

    /// Whether updates only extend the object's state, as appends do, so that [`Model::leads_to`] can detect
    /// early that a read has become impossible.
    const GROWS: bool = false;

    fn start(&self) -> State;

    fn role(&self, operation: usize) -> Role;

    /// Returns an operation's equivalence class. Operations of one class have the same effect, so the search
    /// only tries the one that completes first. Different roles have different classes.
    fn alike(&self, operation: usize) -> u32;

    /// Returns the state after an operation, or `None` if its recorded result is impossible in `state`.
    fn apply(&mut self, state: State, operation: usize) -> Option<State>;

    /// Returns whether updates alone can lead from a state to the value that a read returned, with no other
    /// read in between. Used for commuting and grow-only models.
    fn leads_to(&self, _state: State, _look: usize) -> bool {
        true
    }

    /// Returns whether appends alone can turn the first read's value into the second read's. Used for
    /// grow-only models.
    fn sees_before(&self, _first: usize, _second: usize) -> bool {
        true
    }

    /// Returns a lower bound on the operations needed to get from a state to the value that a read returned.
    /// For commuting models, the search tries nearer states first.
    fn distance(&self, _state: State, _look: usize) -> u64 {
        0
    }

    /// Returns the earliest-completing operation whose result is impossible in any order, if one can be found
    /// without a search.
    fn impossible(&self) -> Option<u32> {
        None
    }

    /// Returns whether the model rejects steps that would only fail later. If so, a failed search does not
    /// identify the first violating response.
    fn looks_ahead(&self) -> bool {
        false
    }

    /// Returns the memory used by the model's states, in bytes.
    fn bytes(&self) -> usize {
        0
    }
}
