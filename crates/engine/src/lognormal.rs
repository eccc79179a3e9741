//! Fast sampling of lognormal durations, which model nearly every delay and service time.
//!
//! A sample is defined by [`Lognormal::exact_ms`], rounded to a nanosecond. Its logarithm, cosine and
//! exponential yield 53 bits, of which rounding keeps about 20. The sampler therefore first tries short
//! polynomials around table entries, and falls back to the exact formula only if their error could change the
//! rounding (Ziv, ACM TOMS 17(3), 1991). Both paths give the same nanosecond.

use super::distribution::Lognormal;
use super::random::{Stream, box_muller};
use super::time::{NANOS_PER_MS, SimDuration};
use std::f64::consts::{LN_2, TAU};
use std::sync::LazyLock;

const TABLE_BITS: u32 = 6;
const ENTRIES: usize = 1 << TABLE_BITS;
const STEP: f64 = 1.0 / ENTRIES as f64;
const MANTISSA_BITS: u32 = 52;
/// Upper bound on the relative error of a table-based lognormal sample, for `sigma` up to [`SIGMA_MAX`]. Each
/// polynomial documents its truncation error.
const ERROR_MAX: f64 = 1e-9;
pub const SIGMA_MAX: f64 = 10.0;
/// Largest uniform draw for the fast path. Above it, the Box–Muller radius is so small that the square root
/// magnifies the logarithm's error.
const UNIFORM_MAX: f64 = 0.9995;
/// Adding this constant to a float below 2^51 leaves the nearest integer in the mantissa.
const ROUNDER: f64 = (3_u64 << 51) as f64;

struct Tables {
    /// The reciprocal and the logarithm of the midpoint of each table interval in 1..2.
    logarithms: [[f64; 2]; ENTRIES],
    /// Cosine and sine at evenly spaced angles around the circle.
    angles: [[f64; 2]; ENTRIES],
    /// `2^x` for evenly spaced `x` in 0..1.
    powers: [f64; ENTRIES],
}

static TABLES: LazyLock<Tables> = LazyLock::new(|| {
    let steps: [f64; ENTRIES] = std::array::from_fn(|step| step as f64 * STEP);
    Tables {
        logarithms: steps.map(|x| 1.0 + x + STEP / 2.0).map(|x| [1.0 / x, libm::log(x)]),
        angles: steps.map(|x| [libm::cos(TAU * x), libm::cos(TAU * (x - 0.25))]),
        powers: steps.map(|x| libm::exp(LN_2 * x)),
    }
});

impl Tables {
    /// Approximates the natural logarithm of a positive number. Truncation error: r^6 / 6 < 4e-14.
    #[inline(always)]
    fn logarithm(&self, x: f64) -> f64 {
        let bits = x.to_bits();
        let exponent = f64::from((bits >> MANTISSA_BITS) as i32 - 1_023);
        let [reciprocal, of_middle] =
            self.logarithms[(bits >> (MANTISSA_BITS - TABLE_BITS)) as usize % ENTRIES];
        let r = f64::from_bits(bits & ((1 << MANTISSA_BITS) - 1) | 1.0_f64.to_bits()) * reciprocal - 1.0;
        let r2 = r * r;
        (exponent * LN_2 + of_middle + r) + r2 * (r * (1.0 / 3.0) - 0.5) + r2 * r2 * (r * 0.2 - 0.25)
    }

    /// Approximates the cosine of an angle given in full turns. Truncation error: r^7 / 7! < 2e-13.
    #[inline(always)]
    fn cosine(&self, turns: f64) -> f64 {
        let (step, rest) = nearest(turns * ENTRIES as f64);
        let [cosine, sine] = self.angles[step as usize % ENTRIES];
        let r = rest * (TAU * STEP);
        let r2 = r * r;
        cosine * ((1.0 - r2 * 0.5) + r2 * r2 * (1.0 / 24.0 - r2 * (1.0 / 720.0)))
            - sine * r * ((1.0 - r2 * (1.0 / 6.0)) + r2 * r2 * (1.0 / 120.0))
    }

    /// Approximates `factor * 2^(steps / ENTRIES)`. Truncation error: r^4 / 4! < 4e-11.
    #[inline(always)]
    fn scaled(&self, factor: f64, steps: f64) -> f64 {
        let (step, rest) = nearest(steps);
        let doublings = (step >> TABLE_BITS) << MANTISSA_BITS;
        let power = f64::from_bits(self.powers[step as usize % ENTRIES].to_bits().wrapping_add(doublings));
        let r = rest * (LN_2 * STEP);
        factor * power * ((1.0 + r) + r * r * (0.5 + r * (1.0 / 6.0)))
    }
}

/// Returns the integer nearest to `x` (two's complement, in the lower 51 bits) and the remainder.
#[inline(always)]
fn nearest(x: f64) -> (u64, f64) {
    let rounded = x + ROUNDER;
    (rounded.to_bits(), x - (rounded - ROUNDER))
}

impl Lognormal {
    pub(super) fn sample(&self, stream: &mut Stream) -> SimDuration {
        let uniforms = (stream.unit_positive(), stream.unit());
        self.estimate(uniforms).unwrap_or_else(|| SimDuration::from_ms_f64(self.exact_ms(uniforms)))
    }

    /// Computes a lognormal sample by table lookup. Returns `None` unless the result is certain to equal the
    /// exact formula's.
    #[inline(always)]
    fn estimate(&self, (first, second): (f64, f64)) -> Option<SimDuration> {
        let tables = &*TABLES;
        let steps = self.sigma * (std::f64::consts::SQRT_2 / (LN_2 * STEP)) * tables.cosine(second);
        let ns = tables.scaled(self.median_ms * NANOS_PER_MS, (-tables.logarithm(first)).sqrt() * steps);
        let (rounded, rest) = nearest(ns);
        let is_sure = first < UNIFORM_MAX
            && self.sigma.abs() <= SIGMA_MAX
            && ns > 0.0
            && rest.abs() < 0.5 - (ns + 1.0) * ERROR_MAX;
        is_sure.then_some(SimDuration(u64::from(rounded as u32)))
    }

    #[cold]
    pub(super) fn exact_ms(&self, uniforms: (f64, f64)) -> f64 {
        self.median_ms * libm::exp(self.sigma * box_muller(uniforms))
    }
}
