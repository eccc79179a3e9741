//! The size limits of a parameter sweep.

/// Maximum number of settings that one sweep varies.
pub const VARIED_MAX: usize = 16;
/// Maximum number of values for one varied setting.
pub const VALUES_MAX: usize = 1_000;
/// Maximum number of value combinations in a sweep. Each is validated before anything runs.
pub const COMBINATIONS_MAX: u64 = 20_000;
/// Maximum number of runs in a sweep: combinations times seeds.
pub const RUNS_MAX: u64 = 1_000_000;
/// Maximum number of concurrent runs.
pub const JOBS_MAX: usize = 256;
/// Maximum number of slices into which a parameter sweep can be split, to run on separate machines.
pub const SLICES_MAX: u64 = 10_000;
/// Maximum number of out-of-order results buffered per concurrent job.
pub const WAITING_PER_JOB_MAX: usize = 16;
