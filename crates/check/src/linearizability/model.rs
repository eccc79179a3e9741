//! What the search has to know of an object: what each operation does to it when operations come one by one.

/// A state of the object in one word; only the model knows what it means.
pub type State = u64;

/// A state of which nobody will ever see anything, whatever it is: all such states are one.
pub const UNSEEN: State = 1 << 63;

/// What an operation is to the search. The more it is told, the less it has to try.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Role {
    /// It neither changes nor says anything: it failed, or nobody knows what came of it and nobody saw it.
    Nothing,
    /// It never changes the state: as soon as it is possible it may as well take place.
    Looks,
    /// As soon as it is possible it may as well take place, though it changes the state.
    Settles,
    /// It is always possible, and the state is the same afterwards whatever it was before: a write, a put.
    Resets,
    /// It is always possible, and what it makes depends on what there is: an append, an addition.
    Builds,
    /// Whether it is possible, and what it makes, depends on what there is: a compare-and-set.
    Depends,
}

/// A sequential object, and the operations of one history on it, which are named by their places.
pub trait Model {
    /// Of operations that build, whether their order does not matter.
    const COMMUTES: bool = false;

    /// Whether building never takes away what there was, so that [`Model::leads_to`] can tell early who will
    /// not see any more what they saw.
    const GROWS: bool = false;

    fn start(&self) -> State;

    fn role(&self, operation: usize) -> Role;

    /// Operations with the same number do the same: of two that are under way, it never hurts to take the one
    /// that ended first. Those of different roles have different numbers.
    fn alike(&self, operation: usize) -> u32;

    /// The state after an operation; none if it could not have ended as it did.
    fn apply(&mut self, state: State, operation: usize) -> Option<State>;

    /// Whether operations that build can lead from a state to what `look` saw, without anything else being
    /// seen before. Asked where they commute, and of what grows.
    fn leads_to(&self, _state: State, _look: usize) -> bool {
        true
    }

    /// Whether what the second look saw can have grown from what the first one saw. Asked of what grows.
    fn sees_before(&self, _first: usize, _second: usize) -> bool {
        true
    }

    /// Operations that it takes at least from a state to what `look` saw: what is nearer is tried first.
    /// Asked where operations commute.
    fn distance(&self, _state: State, _look: usize) -> u64 {
        0
    }

    /// An operation that can't have ended as it did, whatever came before it: the one that ended first, if
    /// there is one and it can be told without a search.
    fn impossible(&self) -> Option<u32> {
        None
    }

    /// Whether it refuses what would only later be found impossible: then a search that finds no order does
    /// not say which answer is to blame.
    fn looks_ahead(&self) -> bool {
        false
    }

    /// Memory that the states take, in bytes.
    fn bytes(&self) -> usize {
        0
    }
}
