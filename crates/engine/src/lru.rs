//! A least-recently-used list of integer ids.

use super::Sparse;

const NONE: u32 = u32::MAX;

#[derive(Clone, Copy, Default)]
struct Link {
    is_in: bool,
    newer: u32,
    older: u32,
}

/// An LRU list of distinct ids below `u32::MAX`, with constant-time operations.
#[derive(Clone)]
pub struct LruList {
    links: Sparse<Link>,
    newest: u32,
    oldest: u32,
    len: usize,
}

impl Default for LruList {
    fn default() -> LruList {
        LruList { links: Sparse::default(), newest: NONE, oldest: NONE, len: 0 }
    }
}

impl LruList {
    pub fn len(&self) -> usize {
        self.len
    }

    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    pub fn contains(&self, number: u32) -> bool {
        self.links.value(number).is_in
    }

    pub fn oldest(&self) -> Option<u32> {
        (self.oldest != NONE).then_some(self.oldest)
    }

    /// Returns all ids, least recently used first.
    pub fn iter(&self) -> impl Iterator<Item = u32> + '_ {
        let newer =
            |number: &u32| self.links.get(*number).map(|link| link.newer).filter(|next| *next != NONE);
        std::iter::successors(self.oldest(), newer)
    }

    /// Marks an id as most recently used, inserting it if absent.
    pub fn use_now(&mut self, number: u32) {
        if self.newest == number {
            return;
        }
        let before = std::mem::replace(&mut self.newest, number);
        let old = std::mem::replace(self.link(number), Link { is_in: true, newer: NONE, older: before });
        if old.is_in {
            self.bridge(old);
        } else {
            self.len += 1;
        }
        match before {
            NONE => self.oldest = number,
            _ => self.link(before).newer = number,
        }
    }

    /// Removes an id from the list. Returns false if it was absent.
    pub fn remove(&mut self, number: u32) -> bool {
        if !self.contains(number) {
            return false;
        }
        let old = std::mem::take(self.link(number));
        self.bridge(old);
        self.len -= 1;
        true
    }

    /// Links the two neighbours of a removed entry to each other.
    fn bridge(&mut self, Link { newer, older, .. }: Link) {
        match newer {
            NONE => self.newest = older,
            _ => self.link(newer).older = older,
        }
        match older {
            NONE => self.oldest = newer,
            _ => self.link(older).newer = newer,
        }
    }

    fn link(&mut self, number: u32) -> &mut Link {
        self.links.entry(number)
    }
}
