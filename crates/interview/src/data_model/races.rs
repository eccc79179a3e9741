//! Runs a request for two callers who want the same rows, to see whether it is exclusive, atomic and idempotent.

use super::facts::{names, unique_keys};
use super::matching::Match;
use super::meaning::outlines;
use super::{Finding, Mistake};
use faultline_query::{print, with_request};
use faultline_tables::database::{Detail, Source};
use faultline_tables::outline::Verb;
use faultline_tables::schema::Store;
use faultline_tables::trial::Rival;
use faultline_texts::text;

impl Match<'_> {
    /// Checks what the question demands of a request. `source` has the candidate's tables, and `texts` their statements.
    pub fn race(&self, source: &Source, texts: &[String]) -> Option<Finding> {
        let (request, name) = (self.request, &self.request.name);
        if !request.exclusive && !request.atomic && !request.idempotent {
            return None;
        }
        // The first caller must not meet a generated row that has the key already.
        let (mut schema, mut source) =
            (self.schema.clone(), Source { detail: Detail::Least, ..source.clone() });
        outlines(self.steps)
            .filter(|own| own.verb == Verb::Insert)
            .for_each(|own| schema.tables[own.tables[0]].rows = 0);
        source.stores[0].tables = print::tables(&schema, 0);
        let database = match with_request(&source, texts) {
            Ok(database) => database,
            Err(error) => {
                return Some((Mistake::Incomplete, text!("model.refused", name, why = error.message)));
            }
        };
        // A generated id is new to every caller, and to every attempt. Other unique keys name what callers compete for.
        let natural = Vec::from_iter(
            self.facts.tables().iter().flat_map(|fact| unique_keys(fact).split_off(1)).flatten(),
        );
        let is_natural = |column: &str| {
            natural.iter().chain(self.wanted.given.keys()).any(|own| own.eq_ignore_ascii_case(column))
        };
        let inserted = self
            .wanted
            .written
            .iter()
            .filter(|own| own.verb == Verb::Insert)
            .map(|own| &self.facts.tables()[own.rows.table]);
        let ids = Vec::from_iter(inserted.flat_map(|fact| names(fact, &fact.primary_key)));
        let is_generated = |column: &str| {
            !is_natural(column)
                && (self.facts.column(column).is_none()
                    || ids.iter().any(|own| own.eq_ignore_ascii_case(column)))
        };
        let rivals =
            database.race(0, &Rival { differs_in: &|column| !is_natural(column), is_concurrent: true });
        let repeats =
            || database.race(0, &Rival { differs_in: &is_generated, is_concurrent: false }).second_wrote;
        // Two different transfers meet only in the row that both select.
        let is_own = |column: &str| !self.wanted.given.keys().any(|own| own.eq_ignore_ascii_case(column));
        let loses_update =
            || database.race(0, &Rival { differs_in: &is_own, is_concurrent: true }).lost_update;
        let is_on_ring = source.stores[0].store == Store::Ring;
        Some(match rivals {
            _ if rivals.count == 0 => (Mistake::Incomplete, text!("model.never-writes", name)),
            _ if request.exclusive && rivals.both_wrote => (Mistake::Race, text!("model.race.said", name)),
            _ if request.atomic && rivals.can_be_torn => {
                (Mistake::NotAtomic, text!("model.not-atomic.said", name, is_on_ring))
            }
            _ if request.atomic && loses_update() => (Mistake::Race, text!("model.race.lost-update", name)),
            _ if request.idempotent && repeats() => {
                (Mistake::KeyNotUnique, text!("model.key-not-unique.retry", name))
            }
            _ => return None,
        })
    }
}
