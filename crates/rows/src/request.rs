//! A request that consists of SQL statements, as its caller runs it.

use crate::program::{Isolation, Program};
use crate::value::{Row, Value};
use std::fmt;
use std::rc::Rc;

/// A parsed statement with parameters. `arguments` has a value for each parameter of its request.
pub trait Prepared: fmt::Debug {
    fn needs_primary(&self) -> bool;

    fn program(&self, arguments: Row) -> Rc<dyn Program>;

    /// Returns the statement's text, with the arguments in place of the parameters.
    fn text(&self, arguments: &[Value]) -> String;

    /// Returns the length of its text.
    fn bytes(&self) -> u32;
}

#[derive(Clone, Debug)]
pub enum Step {
    /// Opens a transaction, at the server's own level unless it names one.
    Begin(Option<Isolation>),
    Run {
        statement: Rc<dyn Prepared>,
        /// The columns of its first row that later statements use, each with the parameter that takes its value.
        keeps: Vec<(usize, usize)>,
    },
    /// Ends the request unless the last statement has returned or written a row, or else unless it has not.
    Require {
        wants_row: bool,
    },
    Commit,
}

/// The steps of a request, with the arguments that were drawn for one execution.
#[derive(Clone, Debug)]
pub struct Invocation {
    pub steps: Rc<[Step]>,
    pub arguments: Row,
    pub seed: u64,
}

impl PartialEq for Invocation {
    fn eq(&self, other: &Invocation) -> bool {
        Rc::ptr_eq(&self.steps, &other.steps)
            && (&self.arguments, self.seed) == (&other.arguments, other.seed)
    }
}
