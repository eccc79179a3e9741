//! The events of a batch, packed. A log retains all events of a run, and these are most of the memory that the run takes.
//!
//! Packing is the simulator's own business: what an event weighs on a wire or a disk is its `bytes`.

use faultline_workload::operation::{KeyId, OperationId, OperationKind, Request};

/// Events in their order. A view takes about 18 bytes here, and 40 as a [`Request`].
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Events {
    count: u32,
    packed: Box<[u8]>,
}

/// An event as numbers that are mostly small, of which postcard writes only the digits.
type Packed = (OperationKind, (u32, u64), [KeyId; 2], u16, u32, [u64; 2]);

/// Room for an ordinary event, so that packing seldom has to grow its buffer.
const USUAL_BYTES: usize = 24;

impl Events {
    pub fn len(&self) -> usize {
        self.count as usize
    }

    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    pub fn iter(&self) -> impl ExactSizeIterator<Item = Request> + '_ {
        let mut rest = &self.packed[..];
        (0..self.count).map(move |_| {
            let event;
            (event, rest) = postcard::take_from_bytes(rest).expect("what was packed can be read");
            unpacked(event)
        })
    }
}

impl FromIterator<Request> for Events {
    fn from_iter<I: IntoIterator<Item = Request>>(events: I) -> Events {
        let events = events.into_iter();
        let (mut count, mut bytes) = (0, Vec::with_capacity(events.size_hint().0 * USUAL_BYTES));
        for event in events {
            bytes = postcard::to_extend(&packed(event), bytes).expect("every event can be packed");
            count += 1;
        }
        // A copy: a buffer that shrinks in its place would leave a small hole behind each batch.
        Events { count, packed: Box::from(bytes.as_slice()) }
    }
}

/// Most events end at their key, and have their own number as their value.
fn packed(Request { id, kind, key, end, rows, bytes, after, value }: Request) -> Packed {
    (kind, (id.client(), id.number()), [key, end ^ key], rows, bytes, [after, value ^ id.0])
}

fn unpacked((kind, (client, number), [key, end], rows, bytes, [after, value]): Packed) -> Request {
    let id = OperationId::new(client, number);
    Request { id, kind, key, end: end ^ key, rows, bytes, after, value: value ^ id.0 }
}
