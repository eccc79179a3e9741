//! A slab: values stay in place and are referred to by slot number, which is cheaper than moving them.

/// A handle to a value in a [`Slab`], valid until the value is removed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Slot(pub(crate) u32);

#[derive(Clone)]
pub(crate) struct Slab<T> {
    values: Vec<Option<T>>,
    /// Free slots, reused last in, first out, because the latest is still in the CPU cache.
    free: Vec<Slot>,
}

impl<T> Default for Slab<T> {
    fn default() -> Self {
        Slab { values: Vec::new(), free: Vec::new() }
    }
}

impl<T> Slab<T> {
    #[inline(always)]
    pub fn len(&self) -> usize {
        self.values.len() - self.free.len()
    }

    #[inline(always)]
    pub fn insert(&mut self, value: T) -> Slot {
        let slot = self.free.pop().unwrap_or_else(|| self.grow());
        // The slot is empty, so skip the drop check.
        std::mem::forget(self.values[slot.0 as usize].replace(value));
        slot
    }

    #[cold]
    fn grow(&mut self) -> Slot {
        self.values.push(None);
        Slot(self.values.len() as u32 - 1)
    }

    #[inline(always)]
    pub fn get(&self, slot: Slot) -> &T {
        self.values[slot.0 as usize].as_ref().expect("a slot is not used after its removal")
    }

    #[inline(always)]
    pub fn remove(&mut self, slot: Slot) -> T {
        self.free.push(slot);
        self.values[slot.0 as usize].take().expect("a slot is removed once")
    }
}
