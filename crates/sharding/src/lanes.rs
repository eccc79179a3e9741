//! Keeps the parallel segments of a diagram's lines apart, unless they lead to the same target.

use faultline_tables::schema::ColumnId;
use std::ops::RangeInclusive;

/// The distances from the middle of a gap or a row at which a segment can run, the best first.
const OFFSETS: [f32; 11] = [0.0, 6.0, -6.0, 12.0, -12.0, 3.0, -3.0, 9.0, -9.0, 15.0, -15.0];
/// Segments that come closer than this look like one.
const CLEARANCE: f32 = 2.5;

struct Segment {
    place: f32,
    span: (f32, f32),
    target: ColumnId,
}

/// The segments of one direction.
#[derive(Default)]
pub struct Lanes(Vec<Segment>);

impl Lanes {
    /// Returns a place near `middle` for a segment between two ends. It is free of other targets if any is, and
    /// shared with its own target if it can be.
    pub fn take(
        &mut self,
        middle: f32,
        allowed: RangeInclusive<f32>,
        ends: (f32, f32),
        target: ColumnId,
    ) -> f32 {
        let span = (ends.0.min(ends.1), ends.0.max(ends.1));
        let rank = |place: &f32| {
            let met = self.0.iter().filter(|own| {
                (own.place - place).abs() < CLEARANCE
                    && own.span.0 < span.1 + CLEARANCE
                    && span.0 < own.span.1 + CLEARANCE
            });
            (met.clone().filter(|own| own.target != target).count(), met.count() == 0)
        };
        let places = OFFSETS.iter().map(|offset| middle + offset).filter(|own| allowed.contains(own));
        let place = places.min_by_key(rank).unwrap_or(middle);
        self.0.push(Segment { place, span, target });
        place
    }
}
