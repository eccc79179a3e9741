//! This program and another one in turns, so that a busy moment of the machine touches both.

use crate::run::Run;
use crate::{PROGRAM, median, shop, with};
use serde_json::{Value, json};

const ROUNDS: usize = 15;
const ROUNDS_OF_SEARCH: usize = 3;

pub fn compare(before: &str, nexosim: Option<&str>) {
    println!("{:<48}{:>8}{:>8}{:>8}", "times as fast, pair by pair", "least", "median", "most");
    let events = |program| {
        Run::of(program, &["run", "video-views", "--json"], &Value::Null).number("events_per_second")
    };
    line("video-views", ROUNDS, || events(PROGRAM) / events(before));
    if let Some(nexosim) = nexosim {
        let peer = || Run::of(nexosim, &["600"], &Value::Null).number("events_per_second");
        line("video-views, against NeXosim", ROUNDS, || events(PROGRAM) / peer());
        line("video-views of the earlier one, against NeXosim", ROUNDS, || events(before) / peer());
    }
    let run = |program| Run::of(program, &["run", "-", "--json"], &shop()).seconds;
    line("a shop", ROUNDS, || run(before) / run(PROGRAM));
    let synchronous =
        with(&shop(), &[("/clusters/0/design/parts/db/database/replication", json!("synchronous"))]);
    let words = "break - --promise no-acknowledged-write-lost --faults one-crash --schedules 60 --json";
    let search = |program| Run::of(program, &words.split(' ').collect::<Vec<_>>(), &synchronous).seconds;
    line("60 schedules against a synchronous shop", ROUNDS_OF_SEARCH, || search(before) / search(PROGRAM));
}

fn line(title: &str, rounds: usize, ratio: impl Fn() -> f64) {
    let mut ratios: Vec<f64> = (0..rounds).map(|_| ratio()).collect();
    ratios.sort_by(f64::total_cmp);
    let (least, most) = (ratios[0], ratios[rounds - 1]);
    println!("{title:<48}{least:>8.2}{:>8.2}{most:>8.2}", median(ratios.into_iter()));
}
