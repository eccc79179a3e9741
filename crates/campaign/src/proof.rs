//! Verifies a level with its samples, along each chain of solutions.

use crate::attempt::{Attempt, Refusal, Scope, Standing};
use crate::level::CHAINS;
use crate::stage::Stage;
use faultline_judge::Verdict;
use faultline_judge::goal::Judged;
use faultline_judge::work::Results;
use serde_json::Value;

/// Runs a level's samples, and returns a sentence for each unexpected result.
///
/// On each chain, the level must fail as it begins, all solutions must win, one of them cheaply enough for a star, and each
/// mistake must miss the goals that it names. With `searches`, some solution must also survive the fault search.
pub fn problems(stage: &Stage, searches: bool, results: &mut Results) -> Vec<String> {
    let earlier = || stage.levels()[..stage.index()].iter().flat_map(|level| &level.goals);
    let unknown = stage.level().retires.iter().filter(|name| earlier().all(|goal| goal.name != **name));
    let mut problems =
        Vec::from_iter(unknown.map(|name| format!("it retires `{name}`, which is no earlier goal")));
    for chain in 0..CHAINS {
        let found = on_chain(stage, chain, results);
        problems.extend(found.into_iter().map(|problem| format!("on chain {}, {problem}", chain + 1)));
    }
    if searches && problems.is_empty() {
        problems.extend(without_survivor(stage, results));
    }
    problems
}

fn on_chain(stage: &Stage, chain: usize, results: &mut Results) -> Vec<String> {
    let (level, start, mut problems) = (stage.level(), stage.reference(chain), Vec::new());
    let mut judge = |design: &Value, scope| -> Result<Standing, Refusal> {
        Ok(Attempt::new(stage, design, scope)?.settle(results)?)
    };
    match judge(&start, Scope::Own) {
        Err(why) => return vec![format!("the design that it begins with cannot be run: {why}")],
        Ok(standing) if standing.goals.iter().all(|goal| goal.verdict != Verdict::Broken) => {
            problems.push(format!("it must fail as it begins, and does not: {}", listed(&standing.goals)));
        }
        Ok(_) => {}
    }
    let (mut designs, mut wins) = (Vec::new(), Vec::new());
    for solution in &level.solutions {
        let (title, design) = (&solution.title, solution.edit.0[chain].apply(&start));
        match judge(&design, Scope::Win) {
            _ if designs.contains(&design) => problems.push(format!("\"{title}\" repeats another solution")),
            Err(why) => problems.push(format!("\"{title}\" must win, and cannot be run: {why}")),
            Ok(standing) if standing.is_won() => wins.push(standing),
            Ok(standing) => {
                let missed = listed(standing.all_goals().filter(|goal| !goal.is_met));
                problems.push(format!("\"{title}\" must win, and misses {missed}"));
            }
        }
        designs.push(design);
    }
    let cheapest = wins.iter().filter_map(Standing::usd_per_month).reduce(f64::min);
    if let Some(usd) = cheapest.filter(|usd| *usd > level.star_usd) {
        problems.push(format!("no solution reaches `star_usd`; the cheapest costs ${usd:.2} a month"));
    }
    let own = stage.goals();
    for mistake in &level.mistakes {
        let (title, is_own) = (&mistake.title, |name: &String| own.iter().any(|goal| goal.name == *name));
        let scope = if level.other_faults.is_empty() && mistake.misses.iter().all(is_own) {
            Scope::Own
        } else {
            Scope::Win
        };
        match judge(&mistake.edit.0[chain].apply(&start), scope) {
            Err(why) => problems.push(format!("\"{title}\" must lose by its runs, and cannot be run: {why}")),
            Ok(standing) => problems.extend(mistake.misses.iter().filter_map(|name| {
                match standing.all_goals().filter(|goal| goal.name == *name).max_by_key(|goal| goal.verdict) {
                    Some(goal) if goal.verdict == Verdict::Broken => None,
                    Some(goal) => Some(format!("\"{title}\" must miss {}, and does not", listed([goal]))),
                    None => Some(format!("\"{title}\" must miss `{name}`, but no goal has that name")),
                }
            })),
        }
    }
    problems
}

/// Says so if the level has a search, and no solution survives it.
fn without_survivor(stage: &Stage, results: &mut Results) -> Option<String> {
    let mut searches = Vec::new();
    for chain in 0..CHAINS {
        for solution in 0..stage.level().solutions.len() {
            let attempt = Attempt::new(stage, &stage.solved(chain, solution), Scope::Stars);
            match attempt.and_then(|attempt| Ok(attempt.settle(results)?)) {
                Ok(standing) => searches.push(standing.search.filter(|search| !search.is_met)?),
                Err(why) => return Some(format!("the search cannot be run: {why}")),
            }
        }
    }
    Some(format!("no solution survives the search: {}", listed(&searches)))
}

fn listed<'g>(goals: impl IntoIterator<Item = &'g Judged>) -> String {
    let one = |goal: &Judged| match goal.asked.as_str() {
        "" => format!("{} ({})", goal.name, goal.found(", ")),
        asked => format!("{} ({}; asked: {asked})", goal.name, goal.found(", ")),
    };
    Vec::from_iter(goals.into_iter().map(one)).join(", ")
}
