//! How many schedules it takes to break designs that are known to be breakable: guided, and by chance alone.
//!
//! `cargo bench --bench search [-- SEEDS]`. Both searches have the same fault model and the same traffic. The figures are
//! counts, so they are the same on every machine.

#[cfg(not(target_arch = "wasm32"))]
#[path = "../crates/search/tests/suite/known_designs.rs"]
pub mod known_designs;

#[cfg(target_arch = "wasm32")]
fn main() {}

#[cfg(not(target_arch = "wasm32"))]
fn main() {
    use faultline::search::{Quest, Search, threads};

    /// A search that has found nothing by then counts as this many.
    const SCHEDULES: u32 = 500;

    let seeds = std::env::args().find_map(|word| word.parse::<u64>().ok()).unwrap_or(9).max(1);
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let by_seed: Vec<Vec<Quest>> =
        (1..=seeds).map(|seed| known_designs::quests(known_designs::BREAKABLE, seed)).collect();
    let median = |mut numbers: Vec<f64>| {
        numbers.sort_by(f64::total_cmp);
        (numbers[numbers.len() / 2] + numbers[(numbers.len() - 1) / 2]) / 2.0
    };
    let schedules = |design: usize, is_guided: bool| {
        let count = |quests: &Vec<Quest>| {
            let quest = Quest { is_guided, shrinks: false, schedules: SCHEDULES, ..quests[design].clone() };
            let mut search = Search::new(quest).expect("it can be searched");
            threads::finish(&mut search, cores, &mut ());
            f64::from(search.schedules())
        };
        median(by_seed.iter().map(count).collect())
    };
    let line = |title: &str, guided: f64, chance: f64| {
        println!("{title:<56}{guided:>8.1}{chance:>8.1}{:>8.1}", chance / guided)
    };
    println!("Schedules to the first break, median of {seeds} seeds ({SCHEDULES}: none was found)");
    println!("{:<56}{:>8}{:>8}{:>8}", "", "guided", "chance", "ratio");
    let (mut guided, mut chance) = (Vec::new(), Vec::new());
    for (design, quest) in by_seed[0].iter().enumerate() {
        guided.push(schedules(design, true));
        chance.push(schedules(design, false));
        line(&quest.scenario.title, guided[design], chance[design]);
    }
    let mean = |numbers: &[f64]| {
        libm::exp(numbers.iter().map(|number| libm::log(*number)).sum::<f64>() / numbers.len() as f64)
    };
    line("geometric mean", mean(&guided), mean(&chance));
    line("median", median(guided), median(chance));
}
