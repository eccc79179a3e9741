//! Chooses the next step of a request: which cache, index, store or log gets it.

use super::{Application, Step, is_plain_read};
use crate::settings::{CacheWay, Caching};
use faultline_engine::random::mix;
use faultline_workload::operation::{KeyId, OperationId, OperationKind, Request};

impl Application {
    /// Sets how many services with a search index a read can pass before this one. They have answered the reads
    /// that they chose as searches, so this service has to choose independently.
    pub fn behind_searchers(self, searchers_in_front: usize) -> Application {
        Application { searchers_in_front, ..self }
    }

    /// Returns the search index to query if a read is a search. The choice depends only on the read, so it is
    /// the same in every design.
    pub(super) fn index_for(&self, request: &Request) -> Option<usize> {
        let settings = &self.settings;
        let first = settings.searches.filter(|_| is_plain_read(request))?;
        let drawn = (0..=self.searchers_in_front).fold(request.id.trunk().0, |drawn, _| mix(drawn));
        let (drawn, mut shares) = (drawn as f64, 0.0);
        let mut indexes = std::iter::once(first).chain(settings.further_searches.iter().copied());
        let (index, _) = indexes.find(|(index, share)| {
            let is_searched = settings.callees[*index].carried.has(settings.data.of(request.key));
            shares += if is_searched { *share } else { 0.0 };
            is_searched && drawn < shares * u64::MAX as f64
        })?;
        Some(index)
    }

    /// Moves a search that is tried again to the next index that has its kind of data. Other calls stay where they are.
    pub(super) fn turn_to_next_index(&mut self, id: OperationId) {
        let (settings, Some(task)) = (&self.settings, self.tasks.get_mut(id.0)) else { return };
        let has_data =
            |index: &usize| settings.callees[*index].carried.has(settings.data.of(task.request.key));
        let indexes = settings.searches.iter().chain(&settings.further_searches).map(|(index, _)| *index);
        let indexes = Vec::from_iter(indexes.filter(has_data));
        let is_current =
            |index: &usize| matches!(task.step, Step::Call(place) if usize::from(place) == *index);
        if let Some(current) = indexes.iter().position(is_current).filter(|_| is_plain_read(&task.request)) {
            task.step = Step::Call(indexes[(current + 1) % indexes.len()] as u8);
        }
    }

    /// Returns the next store or service to call for a request, starting at callee index `from`.
    pub(super) fn next_call(&self, request: &Request, from: usize) -> Option<Step> {
        let (settings, kind) = (&self.settings, self.settings.data.of(request.key));
        let is_for_it = |place: &usize| {
            let callee = &settings.callees[*place];
            if request.is_write() { callee.written } else { callee.carried }.has(kind)
        };
        let asked = settings.callees.len() - settings.sides.len();
        let wire = settings.split.choose(request.value, (0..asked).filter(is_for_it));
        let place = (from..asked).find(|place| is_for_it(place) && settings.split.wire_of(*place) == wire)?;
        Some(Step::Call(place as u8))
    }

    fn is_of_table(&self, key: KeyId) -> bool {
        self.settings.data.tables().is_some_and(|tables| tables.table_keys.contains(&key))
    }

    pub(super) fn first_call(&self, request: &Request) -> Step {
        let kind = self.settings.data.of(request.key);
        match self.settings.logs().position(|log| request.is_write() && log.carried.has(kind)) {
            Some(log) => Step::Publish(log as u8),
            None if request.kind == OperationKind::Execute => {
                let as_write = || self.next_call(&Request { kind: OperationKind::Write, ..*request }, 0);
                self.next_call(request, 0).or_else(as_write).unwrap_or(Step::Answer)
            }
            None => self.next_call(request, 0).unwrap_or(Step::Answer),
        }
    }

    /// Returns the caches that hold `key`'s kind of data, each with its index.
    pub(super) fn caches_of(&self, key: KeyId) -> impl Iterator<Item = (u8, &CacheWay)> {
        (0..)
            .zip(self.settings.caches())
            .filter(move |(_, cache)| cache.carried.has(self.settings.data.of(key)))
    }

    /// Returns a read's next step: the next cache from index `from` on, or else its store.
    pub(super) fn next_cache_lookup(&self, request: &Request, from: u8) -> Step {
        let cache = self.caches_of(request.key).find(|(place, _)| *place >= from);
        cache.map_or_else(|| self.first_call(request), |(place, _)| Step::CacheLookup(place))
    }

    /// Returns the next cache to update after a write, starting at index `from`.
    pub(super) fn next_cache_update(&self, key: KeyId, from: u8) -> Option<Step> {
        let (place, _) = self.caches_of(key).find(|(place, cache)| {
            *place >= from
                && (cache.caching.tells() || cache.caching == Caching::WriteBehind && self.is_of_table(key))
        })?;
        (!self.is_counted(key)).then_some(Step::CacheUpdate(place))
    }
}
