//! The tests that need the program, or the whole checkout, in one binary.

mod architectures;
mod assistants;
mod brought;
mod campaign;
mod challenges;
mod checkout;
mod command_line;
mod course_folder;
mod cut_ledger;
mod drafts;
mod exchange;
mod exercises;
mod film;
mod grades;
mod hand_ins;
mod histories;
mod inputs;
mod interface;
mod labelled_histories;
mod labs;
mod layers;
mod lessons;
mod library;
mod manual;
mod on_call;
mod outages;
mod plain_pages;
mod plans;
mod portability;
mod program_figures;
mod query;
mod released;
mod right_size;
mod scripting;
mod scripts;
mod search_commands;
mod shard;
mod shrink;
mod slurm;
mod space_time;
mod sweep;
mod systems;
mod texts;
mod token_ring;
mod transactions;
mod translations;
mod verdicts;
mod whole_numbers;

mod harden;
#[path = "../../crates/search/tests/suite/known_designs.rs"]
pub mod known_designs;
mod paths;
#[path = "../../crates/learn/tests/suite/sample_class.rs"]
pub mod sample_class;
#[path = "../../crates/learn/tests/suite/sample_hand_ins.rs"]
pub mod sample_hand_ins;
#[path = "../../crates/sweep/tests/suite/sample_knobs.rs"]
pub mod sample_knobs;
#[path = "../../crates/session/tests/suite/sample_links.rs"]
pub mod sample_links;
mod trace;
