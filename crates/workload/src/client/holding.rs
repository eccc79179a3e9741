//! Implements `Holder` for a client, which holds only its pending operations.

use super::Client;
use crate::holding::{Custody, Held, Holder, Medium, Visit};
use crate::operation::Versioned;
use crate::steps::Steps;

impl Holder for Client {
    type Disk = ();

    fn pending(&self, _medium: Medium<()>, visit: Visit) {
        for waiting in self.pending.iter() {
            for request in waiting.steps.iter().flat_map(Steps::writes).chain([&waiting.request]) {
                visit(Held::new(
                    request.key,
                    Versioned::of(request.id.0, waiting.invoked.0),
                    Custody::Requested,
                ));
            }
        }
    }
}
