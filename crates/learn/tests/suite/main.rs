//! The tests of this crate, in one binary.

mod brought;
mod figure;
mod file_kind;
mod folded_lessons;
mod grades;
mod hand_ins;
mod labs;
mod lesson_format;
mod lesson_review;
mod lessons;
mod program_comparison;
mod puzzles;
mod sample_class;
mod sample_hand_ins;
mod scorm;
mod sql_tasks;
mod walkthroughs;
