//! How many schedules it takes to break designs that are known to be breakable: with the pass over single faults, by guesses
//! alone, and by chance alone.
//!
//! `cargo bench --bench search [-- SEEDS]`. All searches have the same fault model and the same traffic. The figures are
//! counts, so they are the same on every machine.

#[cfg(not(target_arch = "wasm32"))]
#[path = "../crates/search/tests/suite/known_designs.rs"]
pub mod known_designs;

#[cfg(target_arch = "wasm32")]
fn main() {}

#[cfg(not(target_arch = "wasm32"))]
fn main() {
    use faultline_search::{Pass, Search, SearchRequest};

    /// A search that has found nothing by then counts as this many.
    const SCHEDULES: u32 = 500;

    let seeds = std::env::args().find_map(|word| word.parse::<u64>().ok()).unwrap_or(9).max(1);
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let by_seed: Vec<Vec<SearchRequest>> =
        (1..=seeds).map(|seed| known_designs::quests(known_designs::BREAKABLE, seed)).collect();
    let median = |mut numbers: Vec<f64>| {
        numbers.sort_by(f64::total_cmp);
        (numbers[numbers.len() / 2] + numbers[(numbers.len() - 1) / 2]) / 2.0
    };
    let schedules = |design: usize, pass: Pass, is_guided: bool| {
        let count = |requests: &Vec<SearchRequest>| {
            let request = SearchRequest {
                pass,
                is_guided,
                shrinks: false,
                schedules: SCHEDULES,
                ..requests[design].clone()
            };
            let mut search = Search::new(request).expect("it can be searched");
            faultline_jobs::finish(&mut search, cores);
            f64::from(search.schedules())
        };
        median(by_seed.iter().map(count).collect())
    };
    let line = |title: &str, [with_pass, guesses, chance]: [f64; 3]| {
        println!("{title:<56}{with_pass:>10.1}{guesses:>10.1}{chance:>10.1}")
    };
    println!("Schedules to the first break, median of {seeds} seeds ({SCHEDULES}: none was found)");
    println!("{:<56}{:>10}{:>10}{:>10}", "", "with pass", "guesses", "chance");
    let ways = [(Pass::WithinLimit, true), (Pass::Skipped, true), (Pass::Skipped, false)];
    let mut rows: Vec<[f64; 3]> = Vec::new();
    for (design, request) in by_seed[0].iter().enumerate() {
        rows.push(ways.map(|(pass, is_guided)| schedules(design, pass, is_guided)));
        line(&request.scenario.title, rows[design]);
    }
    let columns = [0, 1, 2].map(|way| rows.iter().map(|row| row[way]).collect::<Vec<f64>>());
    let mean = |numbers: Vec<f64>| {
        libm::exp(numbers.iter().map(|number| libm::log(*number)).sum::<f64>() / numbers.len() as f64)
    };
    line("geometric mean", columns.clone().map(mean));
    line("median", columns.map(median));
}
