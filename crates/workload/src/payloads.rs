//! What a cache entry or an event about tables contains. Caches, queues and logs carry only a handle to it.
//!
//! Equal payloads share a handle, so a rewind or a second run adds nothing. As with [row ids](crate::row_ids), a handle is
//! only a name.

use faultline_engine::random::{bytes_hash, mix};
use faultline_rows::answer::{Answer, Changed};
use faultline_rows::key::encode_binary;
use faultline_rows::value::{Row, Value};
use faultline_tables::request::Bound;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

#[derive(Clone)]
pub enum Payload {
    /// A cached row.
    Answer(Rc<Answer>),
    /// The rows of a change event.
    Changes(Rc<[Changed]>),
    /// A write that waits in a queue or a log.
    Statement(Bound),
}

#[derive(Default)]
pub struct Payloads {
    handles: RefCell<BTreeMap<u64, u32>>,
    all: RefCell<Vec<Payload>>,
}

fn digest_of(row: Option<&Row>) -> u64 {
    row.map_or(0, |row| {
        let mut bytes = Vec::new();
        encode_binary(&Value::Array(Rc::clone(row)), &mut bytes);
        bytes_hash(&bytes)
    })
}

impl Payload {
    fn digest(&self) -> u64 {
        let fold = |words: &mut dyn Iterator<Item = u64>| words.fold(0, |hash, word| mix(hash ^ mix(word)));
        match self {
            Payload::Answer(answer) => {
                let reads =
                    answer.result.iter().flat_map(|output| &output.reads).flat_map(|reads| &reads.rows);
                fold(
                    &mut reads
                        .flat_map(|read| [bytes_hash(read.key.bytes()), read.mark.write, read.mark.version])
                        .chain([answer.digest(), 1]),
                )
            }
            Payload::Changes(changes) => {
                fold(&mut changes.iter().flat_map(|Changed { table, old, new, assigned }| {
                    [table.0.into(), digest_of(old.as_ref()), digest_of(new.as_ref())]
                        .into_iter()
                        .chain(assigned.iter().map(|own| *own as u64))
                }))
            }
            Payload::Statement(Bound { statement, arguments, .. }) => {
                fold(&mut [Rc::as_ptr(statement).addr() as u64, digest_of(Some(arguments))].into_iter())
            }
        }
    }
}

impl Payloads {
    /// Returns a payload's handle, which is never zero.
    pub fn add(&self, payload: Payload) -> u32 {
        *self.handles.borrow_mut().entry(payload.digest()).or_insert_with(|| {
            self.all.borrow_mut().push(payload);
            self.all.borrow().len() as u32
        })
    }

    pub fn get(&self, handle: u32) -> Option<Payload> {
        self.all.borrow().get(handle.checked_sub(1)? as usize).cloned()
    }
}
