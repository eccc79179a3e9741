//! Four bits for each view.
//!
//! The operations of a client are numbered in turn, so 64 views share one entry. Each window has a map of its own, and copies of a
//! run share the maps of past windows.

use super::Event;
use faultline_engine::random::mix;
use std::collections::BTreeMap;
use std::rc::Rc;

#[derive(Clone, Copy)]
pub(super) enum Mark {
    Offered,
    Acknowledged,
    /// Some worker has counted it.
    Counted,
    /// It is in the state of its partition's owner.
    Held,
}

type Words = [u64; 4];

/// The number of entries that are found without a search. The views of a moment are in about one for each client.
const RECENT: usize = 64;

#[derive(Clone)]
struct Window {
    words: Vec<Words>,
    /// The place in `words` of each group of 64 identities.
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

    /// Returns false if the mark was set.
    pub fn set(&mut self, mark: Mark) -> bool {
        let is_new = !self.has(mark);
        self.words[mark as usize] |= self.bit;
        is_new
    }

    pub fn clear(&mut self, mark: Mark) {
        self.words[mark as usize] &= !self.bit;
    }
}
