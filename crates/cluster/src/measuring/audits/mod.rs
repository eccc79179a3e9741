//! Polls the stores for lost writes, and derived copies for missing writes.

mod behind;
pub mod copies;
mod diverged;
mod logged;
pub mod losses;
pub mod pace;
mod truth;
