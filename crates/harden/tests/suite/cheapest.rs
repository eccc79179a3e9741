//! Checks hardening's cost against an oracle: a brute-force search of the fix catalogue must find no much
//! cheaper design that keeps the promises.

use crate::generated::{cores, runnable_sketches};
use crate::{ANSWERED, NO_LOSS, design, hardened, request};
use faultline_fixes::{Change, Fix, with_design};
use faultline_harden::Request;
use faultline_report::verdict::Verdict;
use faultline_scenario::Scenario;
use faultline_scenario::design::Design;
use faultline_scenario::promise::Promise;
use faultline_search::{Schedule, Search, SearchRequest, find, judge};
use faultline_test_runs::run;
use serde_json::json;
use std::collections::BTreeSet;

/// Number of designs to compare. Up to `DESIGNS_MAX` are tried, because a design whose writes reach no store
/// ends as undecided.
const DESIGNS: usize = 30;
const DESIGNS_MAX: usize = 50;
/// Maximum ratio of the hardened design's cost to that of the cheapest design that keeps the promises.
const COST_RATIO_MAX: f64 = 1.5;
/// Maximum number of catalogue changes that the brute-force search combines.
const DEPTH: usize = 2;

/// A brute-force search over variants of one design, which does not use root-cause analysis.
struct BruteForce<'a> {
    request: &'a Request,
    /// Fault schedules that broke earlier variants. They are tried first, since most break the next variant
    /// too.
    breaks: Vec<(Promise, Schedule)>,
}

impl BruteForce<'_> {
    fn scenario(&self, design: &Design) -> Scenario {
        with_design(&self.request.scenario, 0, design)
    }

    /// Returns a design's monthly cost in USD, or `None` if the design is invalid or has an idle part.
    fn usd(&self, design: &Design) -> Option<f64> {
        let scenario = Scenario { duration_ms: 3_000.0, ..self.scenario(design) };
        faultline_scenario::validate::validate(&scenario).ok()?;
        design.flows(&scenario).idle.is_empty().then(|| {
            let session = run(scenario);
            session.clusters()[0].summary(session.now()).cost.usd_per_month
        })
    }

    fn changed(&self, design: &Design, change: &Change) -> Option<Design> {
        change.applied_to(design, self.request.scenario.workload.timeout_ms)
    }

    /// Applies each of `changes` that raises the design's cost by at most 2 %.
    fn with_free(&self, design: &Design, changes: &[Change]) -> Design {
        changes.iter().fold(design.clone(), |design, change| {
            let most = self.usd(&design).unwrap() * 1.02;
            let is_free = |changed: &Design| self.usd(changed).is_some_and(|usd| usd <= most);
            self.changed(&design, change).filter(is_free).unwrap_or(design)
        })
    }

    fn holds(&mut self, design: &Design) -> bool {
        let own = self.scenario(design);
        let breaks_again = |(promise, faults): &(Promise, Schedule)| {
            let Ok(search) = Search::new(self.request.search(&own, *promise)) else { return true };
            judge(&search.stage().scenario_with(faults), 0, promise).is_ok_and(|status| status.is_broken)
        };
        if let Some(index) = self.breaks.iter().position(breaks_again) {
            self.breaks[..=index].rotate_right(1);
            return false;
        }
        (1..=4).flat_map(|seed| self.request.promises.iter().map(move |promise| (seed, *promise))).all(
            |(seed, promise)| {
                let search = self.request.search(&Scenario { seed, ..own.clone() }, promise);
                let Ok(finding) = find(SearchRequest { shrinks: false, ..search }) else { return false };
                self.breaks.extend(finding.broken.as_ref().map(|broken| (promise, broken.faults.clone())));
                finding.has_held()
            },
        )
    }

    /// Searches for a design that keeps the promises and costs less than `usd`. Also returns the number of
    /// designs tried. Each combination of changes is also tried with the cost-free changes among `ours`, and
    /// each single change with all cost-free fixes.
    fn cheaper_than(&mut self, usd: f64, ours: &[Change]) -> (Option<Design>, usize) {
        let original = Design::of(&self.request.scenario.clusters[0]);
        let (mut level, mut seen) = (vec![original], BTreeSet::new());
        for depth in 0..=DEPTH {
            let completed = |design: &Design| {
                let with_all = (depth < DEPTH).then(|| self.with_free(design, &catalogue(design)));
                [design.clone(), self.with_free(design, ours)].into_iter().chain(with_all)
            };
            let finished = level.iter().flat_map(completed);
            for design in Vec::from_iter(finished) {
                if seen.insert(json!(design.drawn()).to_string())
                    && self.usd(&design).is_some_and(|own| own < usd)
                    && self.holds(&design)
                {
                    return (Some(design), seen.len());
                }
            }
            let next = level.iter().filter(|_| depth < DEPTH).flat_map(|design| {
                Vec::from_iter(catalogue(design).iter().filter_map(|change| self.changed(design, change)))
            });
            let mut distinct = BTreeSet::new();
            level = next
                .filter(|design| distinct.insert(json!(design.drawn()).to_string()))
                .filter(|design| self.usd(design).is_some_and(|own| own < usd))
                .collect();
        }
        (None, seen.len())
    }
}

fn catalogue(design: &Design) -> Vec<Change> {
    Fix::ALL.iter().flat_map(|fix| design.parts.iter().map(|part| Change::new(*fix, &part.key))).collect()
}

#[test]
#[ignore = "cargo xtask test --long hardening"]
fn brute_force_finds_no_much_cheaper_design() {
    let small = runnable_sketches()
        .map(|wires| (design(&wires), wires))
        .filter(|(file, _)| file["clusters"][0]["design"]["parts"].as_object().unwrap().len() <= 4);
    let (mut compared, mut too_expensive) = (0, Vec::new());
    for (mut file, wires) in small.take(DESIGNS_MAX) {
        if compared == DESIGNS {
            break;
        }
        file["workload"]["rate_per_s"] = 20.into();
        let hardening = hardened(request(&file, &[NO_LOSS, ANSWERED], "one-crash"), cores());
        let (request, repair) = (hardening.request(), &hardening.progress().repairs[0]);
        if repair.verdict != Some(Verdict::Kept) {
            println!("{wires}: {:?}", repair.verdict);
            continue;
        }
        let (mut brute_force, ours) = (BruteForce { request, breaks: Vec::new() }, repair.changes());
        let usd = brute_force.usd(&Design::of(&request.scenario_with(&ours).clusters[0])).unwrap();
        let (cheaper, tried) = brute_force.cheaper_than(usd / COST_RATIO_MAX, &ours);
        println!("{wires}: ${usd:.0}, {tried} designs tried, a cheaper one holds: {}", cheaper.is_some());
        compared += 1;
        too_expensive.extend(cheaper.map(|design| {
            format!(
                "{wires}: ${usd:.0} with {ours:?}, but ${:.0} for {}",
                brute_force.usd(&design).unwrap(),
                json!(design.drawn())
            )
        }));
    }
    assert!(too_expensive.is_empty(), "{too_expensive:#?}");
    assert_eq!(compared, DESIGNS, "too few designs held");
}
