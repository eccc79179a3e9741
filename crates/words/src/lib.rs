//! Describes a running cluster for people: its figures, its story and the explanations of its harm.
//!
//! Everything here reads a `ClusterRun`, and knows no session. The [`narrator`] turns events into a [`story`]. An
//! [`explanation`] says what each fault did and why, and [`advice`] what to try. [`answers`], [`conditions`] and
//! [`ending`] sum up a run, and [`titles`] names its nodes. [`frame`] has the plain values that the page draws.

pub mod active;
pub mod activity_words;
pub mod advice;
pub mod answers;
pub mod conditions;
pub mod copy_figures;
mod delivery_words;
pub mod ending;
mod evidence;
pub mod explanation;
pub mod fact_words;
pub mod frame;
mod front_words;
pub mod loss_words;
mod naming;
pub mod narrator;
pub mod operation_words;
mod release_words;
pub mod root_cause_words;
pub mod rule_figures;
mod service_words;
pub mod size_words;
pub mod sql_words;
pub mod story;
pub mod titles;
pub mod trace_words;
pub mod transaction_figures;
pub mod transaction_words;
pub mod view_figures;
pub mod wire_words;
