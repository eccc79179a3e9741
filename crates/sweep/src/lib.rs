//! Many runs of one scenario: parameter sweeps, and the search for the cheapest adequate configuration.
//!
//! [`plan`] enumerates a sweep's runs, varying values at [`path`]s in the scenario. [`row`] turns each run
//! into a table row.
//!
//! [`right_size`] searches a [`space`] of configurations for the cheapest one that meets a [target](faultline_judge::sizing), and
//! finds the Pareto [`frontier`] on the way. [`ahead`] adds speculative runs for spare cores.

pub mod ahead;
pub mod frontier;
pub mod limits;
pub mod path;
pub mod plan;
pub mod right_size;
pub mod row;
pub mod space;
