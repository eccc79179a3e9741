//! An ordered map made of two vectors: unsorted entries and a sorted index of keys.
//!
//! These maps are cloned at every checkpoint, which takes two allocations where a tree takes many. Most hold
//! a few entries, but a table of open requests holds thousands during a fault. An update therefore moves only
//! keys, and at most one value.

/// An ordered map from `u64` keys to values that is cheap to clone.
#[derive(Clone, Debug)]
pub struct Table<V> {
    index: Index,
    entries: Vec<(u64, V)>,
}

/// The sorted keys, each with the index of its entry. Not generic, so it is compiled once for all value
/// types.
#[derive(Clone, Debug, Default)]
struct Index(Vec<(u64, usize)>);

impl Index {
    fn rank(&self, key: u64) -> Result<usize, usize> {
        self.0.binary_search_by_key(&key, |(other, _)| *other)
    }

    fn position(&self, key: u64) -> Option<usize> {
        self.rank(key).ok().map(|rank| self.0[rank].1)
    }

    /// Returns the entry index of a key, assigning the next unused index if the key is new.
    fn position_or_add(&mut self, key: u64) -> usize {
        let rank = self.rank(key).unwrap_or_else(|rank| {
            self.0.insert(rank, (key, self.0.len()));
            rank
        });
        self.0[rank].1
    }

    /// Removes a key and reassigns its entry index to `last`, the key of the last entry, to match
    /// `swap_remove`.
    fn remove(&mut self, key: u64, last: u64) -> Option<usize> {
        let (_, position) = self.0.remove(self.rank(key).ok()?);
        if let Ok(rank) = self.rank(last) {
            self.0[rank].1 = position;
        }
        Some(position)
    }
}

impl<V> Default for Table<V> {
    fn default() -> Self {
        Table { index: Index::default(), entries: Vec::new() }
    }
}

impl<V> Table<V> {
    /// Returns the value of a key, inserting the result of `make` if the key is absent.
    pub fn entry(&mut self, key: u64, make: impl FnOnce() -> V) -> &mut V {
        let position = self.index.position_or_add(key);
        if position == self.entries.len() {
            self.entries.push((key, make()));
        }
        &mut self.entries[position].1
    }

    /// Like [`entry`](Self::entry), but skips the search if `hint` comes from the last call with this key. A
    /// stale hint is harmless.
    #[inline]
    pub fn hinted_entry(&mut self, key: u64, hint: &mut u32, make: impl FnOnce() -> V) -> &mut V {
        if self.entries.get(*hint as usize).is_none_or(|(own, _)| *own != key) {
            let position = self.index.position_or_add(key);
            if position == self.entries.len() {
                self.entries.push((key, make()));
            }
            *hint = position as u32;
        }
        &mut self.entries[*hint as usize].1
    }

    pub fn get(&self, key: u64) -> Option<&V> {
        self.index.position(key).map(|position| &self.entries[position].1)
    }

    pub fn get_mut(&mut self, key: u64) -> Option<&mut V> {
        self.index.position(key).map(|position| &mut self.entries[position].1)
    }

    pub fn clear(&mut self) {
        self.index.0.clear();
        self.entries.clear();
    }

    pub fn contains(&self, key: u64) -> bool {
        self.index.position(key).is_some()
    }

    pub fn remove(&mut self, key: u64) -> Option<V> {
        let position = self.index.remove(key, self.entries.last()?.0)?;
        Some(self.entries.swap_remove(position).1)
    }

    pub fn first_key(&self) -> Option<u64> {
        self.index.0.first().map(|(key, _)| *key)
    }

    pub fn iter(&self) -> impl Iterator<Item = &(u64, V)> {
        self.index.0.iter().map(|(_, position)| &self.entries[*position])
    }

    pub fn values_mut(&mut self) -> impl Iterator<Item = &mut V> {
        let mut values: Vec<Option<&mut V>> = self.entries.iter_mut().map(|(_, value)| Some(value)).collect();
        self.index.0.iter().filter_map(move |(_, position)| values[*position].take())
    }

    pub fn retain(&mut self, keep: impl Fn(&V) -> bool) {
        for position in (0..self.entries.len()).rev() {
            if !keep(&self.entries[position].1) {
                self.remove(self.entries[position].0);
            }
        }
    }

    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    pub fn len(&self) -> usize {
        self.entries.len()
    }
}

/// Packs two 16-bit ids into one table key.
pub fn pair(from: u16, to: u16) -> u64 {
    u64::from(from) << 16 | u64::from(to)
}
