//! The Pareto frontier of cost, latency and staleness. For a counting service, staleness is the delay until a
//! view is shown.

use faultline_engine::order::{key_of, places_by};
use faultline_session::measured::Measured;

/// The three Pareto objectives: USD per month, the slower of read and write p99 in ms, and stale reads per
/// read (for a service that counts video views, the p99 delay in ms until a view is shown).
pub type Figures = [f64; 3];

/// Returns a run's Pareto objectives. Latency is infinite if no operation succeeded.
pub fn figures_of(measured: &Measured) -> Figures {
    let kinds = [measured.read_ms_p99, measured.write_ms_p99];
    // A workload may have only one of the two.
    let slower = kinds.into_iter().flatten().fold(0.0, f64::max);
    let ms_p99 = if slower > 0.0 { slower } else { f64::INFINITY };
    let stale = match measured.views {
        Some(views) => views.shown_ms_p99.unwrap_or(f64::INFINITY),
        None => measured.stale_share.unwrap_or(0.0),
    };
    [measured.usd_per_month, ms_p99, stale]
}

/// Returns the indexes of the Pareto-optimal entries, ordered by cost. Of equal entries only the first is
/// kept, and `None` entries are skipped.
pub fn frontier(all: &[Option<Figures>]) -> Vec<usize> {
    let is_beaten = |index: usize, own: &Figures| {
        all.iter().enumerate().any(|(other_place, other)| {
            let Some(other) = other else { return false };
            let is_no_worse = other.iter().zip(own).all(|(other, own)| other <= own);
            is_no_worse && (other != own || other_place < index)
        })
    };
    let mut frontier = Vec::new();
    for (index, figures) in all.iter().enumerate() {
        if figures.is_some_and(|figures| !is_beaten(index, &figures)) {
            frontier.push(index);
        }
    }
    let cost = |index: usize| all[index].map_or(0.0, |figures| figures[0]);
    let by_cost = places_by(frontier.len(), |at| key_of(cost(frontier[at])));
    by_cost.into_iter().map(|at| frontier[at as usize]).collect()
}
