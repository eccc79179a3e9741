//! Values that stand still while a small number stands for them, because moving them costs more.

/// Names a value of a [`Slab`] until that is removed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Slot(pub(crate) u32);

#[derive(Clone)]
pub(crate) struct Slab<T> {
    values: Vec<Option<T>>,
    /// The slot that was freed last is used first: it is still in the processor's cache.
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
        // It replaces nothing, so nothing has to be dropped.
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
