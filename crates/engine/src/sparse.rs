//! Values by number, where each node holds few of many numbers: memory grows with the values that are held.
//!
//! A hundred nodes may each hold a thirtieth of a million keys, spread evenly. As in [`paged`](super::paged), clones share
//! the pages that neither has written since; but a page has room only for the values that were put into it.

use std::rc::Rc;

/// Numbers of one page.
const PAGE_NUMBERS: usize = 128;
/// The place of a number that has no value: beyond all values.
const NOWHERE: u8 = u8::MAX;

#[derive(Clone, Debug)]
struct Page<T> {
    /// Of each number, the place of its value.
    places: [u8; PAGE_NUMBERS],
    values: Vec<T>,
}

/// A map from small numbers to values; every step takes constant time.
#[derive(Clone, Debug, Default)]
pub struct Sparse<T> {
    pages: Vec<Option<Rc<Page<T>>>>,
}

impl<T: Clone + Default> Sparse<T> {
    /// None for a number that never had an [entry](Self::entry).
    #[inline]
    pub fn get(&self, number: u32) -> Option<&T> {
        let page = self.pages.get(number as usize / PAGE_NUMBERS)?.as_ref()?;
        page.values.get(usize::from(page.places[number as usize % PAGE_NUMBERS]))
    }

    /// The value of a number, or the default.
    #[inline]
    pub fn value(&self, number: u32) -> T {
        self.get(number).cloned().unwrap_or_default()
    }

    /// The value of a number, to be changed; it begins as the default.
    #[inline]
    pub fn entry(&mut self, number: u32) -> &mut T {
        let at = number as usize / PAGE_NUMBERS;
        while self.pages.len() <= at {
            self.pages.push(None);
        }
        let empty = || Rc::new(Page { places: [NOWHERE; PAGE_NUMBERS], values: Vec::new() });
        let page = Rc::make_mut(self.pages[at].get_or_insert_with(empty));
        let place = &mut page.places[number as usize % PAGE_NUMBERS];
        if *place == NOWHERE {
            *place = page.values.len() as u8;
            page.values.push(T::default());
        }
        &mut page.values[usize::from(*place)]
    }

    /// All values, in no useful order.
    pub fn values(&self) -> impl Iterator<Item = &T> {
        self.pages.iter().flatten().flat_map(|page| &page.values)
    }
}
