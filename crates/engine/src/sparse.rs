//! A sparse map from integer keys to values, whose memory grows with the number of stored values.
//!
//! Two hundred nodes may each hold a few of a million keys, spread evenly. The map is a trie of two levels. As in
//! [`paged`](super::paged), its pages are copy-on-write, but a page allocates space only for the entries that it stores.

use std::rc::Rc;

/// Number of entries that one page can hold.
const PAGE_SLOTS: usize = 128;
/// The index that marks an empty slot; it is out of range for every page.
const ABSENT: u8 = u8::MAX;

#[derive(Clone, Debug)]
struct Page<T> {
    /// For each slot, the index of its entry in `entries`.
    indices: [u8; PAGE_SLOTS],
    entries: Vec<T>,
}

impl<T> Default for Page<T> {
    fn default() -> Self {
        Page { indices: [ABSENT; PAGE_SLOTS], entries: Vec::new() }
    }
}

impl<T: Default> Page<T> {
    #[inline]
    fn get(&self, slot: usize) -> Option<&T> {
        self.entries.get(usize::from(self.indices[slot % PAGE_SLOTS]))
    }

    #[inline]
    fn entry(&mut self, slot: usize) -> &mut T {
        let index = &mut self.indices[slot % PAGE_SLOTS];
        if *index == ABSENT {
            *index = self.entries.len() as u8;
            self.entries.push(T::default());
        }
        &mut self.entries[usize::from(*index)]
    }
}

/// A page whose entries are pages of values.
type Directory<T> = Page<Rc<Page<T>>>;

/// A sparse map from small integers to values, with constant-time access.
#[derive(Clone, Debug, Default)]
pub struct Sparse<T> {
    directories: Vec<Option<Rc<Directory<T>>>>,
}

impl<T: Clone + Default> Sparse<T> {
    /// Returns the value of a key, or `None` if [`entry`](Self::entry) was never called for that key.
    #[inline]
    pub fn get(&self, key: u32) -> Option<&T> {
        let page = key as usize / PAGE_SLOTS;
        self.directories.get(page / PAGE_SLOTS)?.as_ref()?.get(page)?.get(key as usize)
    }

    /// Returns a copy of the key's value, or the default if the key is absent.
    #[inline]
    pub fn value(&self, key: u32) -> T {
        self.get(key).cloned().unwrap_or_default()
    }

    /// Returns a mutable reference to the key's value, inserting the default if the key is absent.
    #[inline]
    pub fn entry(&mut self, key: u32) -> &mut T {
        let page = key as usize / PAGE_SLOTS;
        if self.directories.len() <= page / PAGE_SLOTS {
            self.directories.resize(page / PAGE_SLOTS + 1, None);
        }
        let directory = Rc::make_mut(self.directories[page / PAGE_SLOTS].get_or_insert_default());
        Rc::make_mut(directory.entry(page)).entry(key as usize)
    }

    /// Returns all stored values in an unspecified order.
    pub fn values(&self) -> impl Iterator<Item = &T> {
        let directories = self.directories.iter().flatten();
        directories.flat_map(|directory| &directory.entries).flat_map(|page| &page.entries)
    }
}
