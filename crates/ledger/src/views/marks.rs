//! Four status bits for each video view: offered, acknowledged, counted and held.
//!
//! A client's operations are numbered consecutively, so 64 views share one entry. Each time window has its
//! own map, and clones of a run share the maps of past windows.

use super::Event;
use faultline_engine::random::mix;
use std::collections::BTreeMap;
use std::rc::Rc;

#[derive(Clone, Copy)]
pub(super) enum Mark {
    Offered,
    Acknowledged,
    /// Some worker has counted the event.
    Counted,
    /// The event is included in the counts of the worker that owns its partition.
    Held,
}

type Words = [u64; 4];

/// Size of the cache of recently used entries, which avoids map lookups. At any moment, about one entry for
/// each client is in use.
const RECENT: usize = 64;

#[derive(Clone)]
struct Window {
    words: Vec<Words>,
    /// The index in `words` of the flags for each group of 64 event ids.
    places: BTreeMap<u64, usize>,
    recent: [Option<(u64, usize)>; RECENT],
}

impl Window {
    fn slot(group: u64) -> usize {
        (mix(group) % RECENT as u64) as usize
    }

    fn recent_place(&self, group: u64) -> Option<usize> {
        self.recent[Window::slot(group)].filter(|(own, _)| *own == group).map(|(_, place)| place)
    }
}

#[derive(Clone)]
pub(super) struct Marks {
    windows: Vec<Rc<Window>>,
}

impl Marks {
    pub fn new(windows: u32) -> Marks {
        let empty = Rc::new(Window { words: Vec::new(), places: BTreeMap::new(), recent: [None; RECENT] });
        Marks { windows: std::iter::repeat_n(empty, windows as usize).collect() }
    }

    #[inline]
    pub fn has(&self, event: Event, mark: Mark) -> bool {
        let (window, group) = (&self.windows[event.window as usize], event.id / 64);
        let place = window.recent_place(group).or_else(|| window.places.get(&group).copied());
        place.is_some_and(|place| window.words[place][mark as usize] >> (event.id % 64) & 1 == 1)
    }

    #[inline]
    pub fn of(&mut self, event: Event) -> MarksOfView<'_> {
        let (window, group) = (Rc::make_mut(&mut self.windows[event.window as usize]), event.id / 64);
        let place = window.recent_place(group).unwrap_or_else(|| {
            let place = *window.places.entry(group).or_insert(window.words.len());
            window.words.resize(window.words.len().max(place + 1), Words::default());
            window.recent[Window::slot(group)] = Some((group, place));
            place
        });
        MarksOfView { words: &mut window.words[place], bit: 1 << (event.id % 64) }
    }
}

pub(super) struct MarksOfView<'a> {
    words: &'a mut Words,
    bit: u64,
}

impl MarksOfView<'_> {
    pub fn has(&self, mark: Mark) -> bool {
        self.words[mark as usize] & self.bit != 0
    }

    /// Sets a progress flag, such as acknowledged or counted, on the event. Returns false if it was already
    /// set.
    pub fn set(&mut self, mark: Mark) -> bool {
        let is_new = !self.has(mark);
        self.words[mark as usize] |= self.bit;
        is_new
    }

    pub fn clear(&mut self, mark: Mark) {
        self.words[mark as usize] &= !self.bit;
    }
}
