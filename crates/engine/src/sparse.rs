//! A sparse map from integer keys to values, whose memory grows with the number of stored values.
//!
//! A hundred nodes may each hold a thirtieth of a million keys, spread evenly. As in [`paged`](super::paged),
//! pages are copy-on-write, but a page allocates space only for the values that it stores.

use std::rc::Rc;

/// Number of consecutive keys that one page covers.
const PAGE_NUMBERS: usize = 128;
/// The index that marks a key without a value; it is out of range for every page.
const ABSENT: u8 = u8::MAX;

#[derive(Clone, Debug)]
struct Page<T> {
    /// For each key of the page, the index of its value in `values`.
    indices: [u8; PAGE_NUMBERS],
    values: Vec<T>,
}

/// A sparse map from small integers to values, with constant-time access.
#[derive(Clone, Debug, Default)]
pub struct Sparse<T> {
    pages: Vec<Option<Rc<Page<T>>>>,
}

impl<T: Clone + Default> Sparse<T> {
    /// Returns the value of a key, or `None` if [`entry`](Self::entry) was never called for that key.
    #[inline]
    pub fn get(&self, number: u32) -> Option<&T> {
        let page = self.pages.get(number as usize / PAGE_NUMBERS)?.as_ref()?;
        page.values.get(usize::from(page.indices[number as usize % PAGE_NUMBERS]))
    }

    /// Returns a copy of the key's value, or the default if the key is absent.
    #[inline]
    pub fn value(&self, number: u32) -> T {
        self.get(number).cloned().unwrap_or_default()
    }

    /// Returns a mutable reference to the key's value, inserting the default if the key is absent.
    #[inline]
    pub fn entry(&mut self, number: u32) -> &mut T {
        let at = number as usize / PAGE_NUMBERS;
        while self.pages.len() <= at {
            self.pages.push(None);
        }
        let empty = || Rc::new(Page { indices: [ABSENT; PAGE_NUMBERS], values: Vec::new() });
        let page = Rc::make_mut(self.pages[at].get_or_insert_with(empty));
        let index = &mut page.indices[number as usize % PAGE_NUMBERS];
        if *index == ABSENT {
            *index = page.values.len() as u8;
            page.values.push(T::default());
        }
        &mut page.values[usize::from(*index)]
    }

    /// Returns all stored values in an unspecified order.
    pub fn values(&self) -> impl Iterator<Item = &T> {
        self.pages.iter().flatten().flat_map(|page| &page.values)
    }
}
