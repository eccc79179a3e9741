//! The messages that carry a SQL or CQL statement to a store, and the store's answer back.

use crate::operation::{Request, Response};
use faultline_rows::answer::Answer;
pub use faultline_tables::request::Call;
use std::rc::Rc;

/// A statement on its way to a store. The request has its id, its size and its transaction.
#[derive(Clone, Debug, PartialEq)]
pub struct Statement {
    pub request: Request,
    pub call: Call,
}

/// The reply to a statement that a store has run. The answer can be an error, such as a duplicate key. A statement
/// that did not run, or whose transaction lost a conflict, gets a plain [`Response`] with the cause.
#[derive(Clone, Debug)]
pub struct Answered {
    pub response: Response,
    pub answer: Rc<Answer>,
}

impl Answered {
    /// Creates a reply whose size is that of the answer.
    pub fn new(response: Response, answer: Rc<Answer>) -> Answered {
        Answered { response: Response { bytes: answer.bytes().min(u32::MAX / 2), ..response }, answer }
    }
}
