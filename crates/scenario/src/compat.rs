//! Deprecated methods of `Design` that single out one store, kept for programs that use the library.
#![allow(deprecated)]

use crate::design::Design;
use crate::schema::{RingSection, SqlSection};

impl Design {
    #[deprecated = "each kind of data has its own source of truth: use `record_of`"]
    pub fn record(&self) -> Option<usize> {
        match self.service() {
            Some(_) => self.records().first().copied(),
            None => self.named_kinds().find_map(|data| self.record_of(data)),
        }
    }

    #[deprecated = "each kind of data has its own source of truth: use `record_of` and `rings`"]
    pub fn record_ring(&self) -> Option<&RingSection> {
        self.ring_at(self.record()?)
    }

    #[deprecated = "a design can have several rings: use `rings`"]
    pub fn main_ring(&self) -> Option<usize> {
        self.first_of(self.rings()).map(|(part, _)| part)
    }

    #[deprecated = "a design can have several databases: use `databases`"]
    pub fn main_database(&self) -> Option<usize> {
        self.first_of(self.databases()).map(|(part, _)| part)
    }

    #[deprecated = "a design can have several rings: use `rings`"]
    pub fn ring(&self) -> Option<&RingSection> {
        self.first_of(self.rings()).map(|(_, ring)| ring)
    }

    #[deprecated = "a design can have several databases: use `databases`"]
    pub fn sql(&self) -> Option<&SqlSection> {
        self.first_of(self.databases()).map(|(_, sql)| sql)
    }

    /// Returns the source of truth of the first kind of data if it is among `stores`, or else the first store.
    fn first_of<T>(&self, mut stores: impl Iterator<Item = (usize, T)> + Clone) -> Option<(usize, T)> {
        let record = self.record();
        stores.clone().find(|(part, _)| Some(*part) == record).or_else(|| stores.next())
    }
}
