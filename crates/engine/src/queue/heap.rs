//! A four-ary min-heap of keys.

use super::Key;

#[derive(Clone, Default)]
pub(super) struct Heap(Vec<Key>);

impl Heap {
    #[inline(always)]
    pub fn first(&self) -> Option<Key> {
        self.0.first().copied()
    }

    pub fn keys(&self) -> impl Iterator<Item = Key> + '_ {
        self.0.iter().copied()
    }

    pub fn push(&mut self, key: Key) {
        let mut at = self.0.len();
        self.0.push(key);
        let heap = &mut self.0[..];
        while at > 0 {
            let parent = (at - 1) / 4;
            if !key.before(heap[parent]) {
                break;
            }
            heap[at] = heap[parent];
            at = parent;
        }
        heap[at] = key;
    }

    pub fn remove_first(&mut self) {
        let Some(key) = self.0.pop().filter(|_| !self.0.is_empty()) else { return };
        let heap = &mut self.0[..];
        let mut at = 0;
        loop {
            let first_child = at * 4 + 1;
            let least = match heap.get(first_child..) {
                Some([a, b, c, d, ..]) => {
                    let ab = b.before(*a);
                    let cd = d.before(*c);
                    let (left, right) = (if ab { *b } else { *a }, if cd { *d } else { *c });
                    first_child + if right.before(left) { 2 + usize::from(cd) } else { usize::from(ab) }
                }
                Some([first, others @ ..]) => {
                    let (mut least, mut place) = (*first, first_child);
                    for (distance, other) in others.iter().enumerate() {
                        if other.before(least) {
                            (least, place) = (*other, first_child + 1 + distance);
                        }
                    }
                    place
                }
                _ => break,
            };
            if !heap[least].before(key) {
                break;
            }
            heap[at] = heap[least];
            at = least;
        }
        heap[at] = key;
    }
}
