//! The messages that carry a SQL statement to a store, and a store's answer back.

use crate::operation::{Request, Response};
use faultline_rows::answer::Answer;
use faultline_rows::program::Call;
use std::rc::Rc;

/// A SQL statement on its way to a database. The request has its id and its transaction.
#[derive(Clone, Debug)]
pub struct Statement {
    pub request: Request,
    pub call: Rc<Call>,
}

/// The reply to a statement that a store has run. The answer can be an error, such as a duplicate key. A statement
/// that did not run, or whose transaction lost a conflict, gets a plain [`Response`] with the cause.
#[derive(Clone, Debug)]
pub struct Answered {
    pub response: Response,
    pub answer: Rc<Answer>,
}
