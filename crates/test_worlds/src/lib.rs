//! Engine-level test helpers shared by several crates. Only tests depend on this crate.

mod conversion;
pub mod raft_safety;
pub mod seeds;
pub mod slices;
pub mod small_world;

/// Returns the time and the index of each fault twice, for its beginning and its end, in time order.
pub fn fault_moments<T>(faults: &[(u64, u64, T)]) -> Vec<(u64, usize)> {
    let both =
        faults.iter().zip(0..).flat_map(|((begins, ends, _), index)| [(*begins, index), (*ends, index)]);
    let mut moments = Vec::from_iter(both);
    moments.sort_unstable();
    moments
}
