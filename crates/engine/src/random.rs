//! Random streams, one per purpose and entity.
//!
//! Every source of randomness has its own stream, seeded by the run's seed, the purpose of the draws and the
//! entity's name (not its index). Adding a node, a link or a fault therefore never changes another entity's
//! draws.
//!
//! The generator is xoshiro256++ (Blackman and Vigna 2018), which is the same on every platform. `SmallRng`
//! (another generator on 32-bit targets) and draws of `usize` are not portable, and are not used.

use rand::Rng;
use rand::SeedableRng;
use rand_xoshiro::Xoshiro256PlusPlus;

/// The purpose of a random stream, which is mixed into its seed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u64)]
pub enum Purpose {
    /// Random draws for a client's inter-arrival times.
    Arrival = 1,
    /// Random draws for the key of each operation.
    Key = 2,
    /// Random draws that make an operation a read or a write.
    Kind = 3,
    /// Random draws for payload sizes.
    Size = 4,
    /// Random draws that redirect an operation to a hot key.
    Heat = 5,
    /// Random draws for a machine's service times.
    Service = 6,
    /// Random draws for disk latencies.
    Disk = 7,
    /// Random draws for message delays on one link.
    Delay = 8,
    /// Random draws for message loss on one link.
    Loss = 9,
    /// Random draws for message duplication on one link, and the duplicate's delay.
    Duplication = 10,
    /// Random draws for the extra delay that a fault adds on one link.
    FaultDelay = 11,
    /// Random draws made by a protocol, such as peer selection.
    Protocol = 12,
    /// Random draws for a client's choice of endpoint.
    Endpoint = 13,
    /// Random draws for initial clock offsets.
    Clock = 14,
    /// Random draws for the tokens of a ring node.
    Token = 15,
    /// Random draws for the options of a randomised (swarm) test run.
    Swarm = 16,
    /// Random draws for the peers that a joining node knows.
    Overlay = 17,
    /// Random draws for the delay between a write and the probe that reads it back.
    Probe = 18,
    /// Random draws for the faults that the fault search tries.
    Search = 19,
}

/// A deterministic stream of pseudo-random numbers.
#[derive(Clone, Debug)]
pub struct Stream(Xoshiro256PlusPlus);

impl Stream {
    /// Creates the random stream that `entity` uses for `purpose` in the run with `seed`.
    pub fn new(seed: u64, purpose: Purpose, entity: u64) -> Stream {
        let mixed = mix(mix(mix(seed) ^ purpose as u64) ^ entity);
        Stream(Xoshiro256PlusPlus::seed_from_u64(mixed))
    }

    /// Creates the random stream of an entity identified by name.
    pub fn named(seed: u64, purpose: Purpose, entity: &str) -> Stream {
        Stream::new(seed, purpose, name_hash(entity))
    }

    #[inline(always)]
    pub fn next_u64(&mut self) -> u64 {
        self.0.next_u64()
    }

    /// Samples uniformly from [0, 1), with 53 bits.
    #[inline(always)]
    pub fn unit(&mut self) -> f64 {
        (self.next_u64() >> 11) as f64 * (1.0 / (1u64 << 53) as f64)
    }

    /// Samples uniformly from (0, 1], so that the logarithm is finite.
    #[inline(always)]
    pub fn unit_positive(&mut self) -> f64 {
        1.0 - self.unit()
    }

    /// Samples uniformly from `0..bound` (Lemire's multiply-shift on 32 bits; the bias is below bound /
    /// 2^32).
    #[inline(always)]
    pub fn below(&mut self, bound: u32) -> u32 {
        (((self.next_u64() >> 32) * u64::from(bound)) >> 32) as u32
    }

    /// Returns true with the given probability. Consumes no random number if the probability is 0 or 1.
    #[inline(always)]
    pub fn chance(&mut self, probability: f64) -> bool {
        probability >= 1.0 || (probability > 0.0 && self.unit() < probability)
    }

    /// Samples an exponential distribution with mean 1.
    #[inline(always)]
    pub fn exponential(&mut self) -> f64 {
        -libm::log(self.unit_positive())
    }

    /// Samples a standard normal distribution (Box–Muller, one value of the pair).
    #[inline(always)]
    pub fn normal(&mut self) -> f64 {
        box_muller((self.unit_positive(), self.unit()))
    }
}

/// Transforms a uniform sample in (0, 1] and one in [0, 1) into a standard normal sample.
#[inline(always)]
pub(crate) fn box_muller((first, second): (f64, f64)) -> f64 {
    // IEEE 754 fixes every bit of a square root. WebAssembly has an instruction for it, which libm does not use.
    (-2.0 * libm::log(first)).sqrt() * libm::cos(2.0 * std::f64::consts::PI * second)
}

/// SplitMix64's finaliser (Steele, Lea, Flood 2014): a bijection that mixes all bits.
pub fn mix(value: u64) -> u64 {
    let mut z = value.wrapping_add(0x9e37_79b9_7f4a_7c15);
    z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}

/// FNV-1a, 64 bits: a stable hash of a name.
pub fn name_hash(name: &str) -> u64 {
    bytes_hash(name.as_bytes())
}

/// Returns the 64-bit FNV-1a hash of a byte string.
pub fn bytes_hash(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0xcbf2_9ce4_8422_2325, |hash, byte| {
        (hash ^ u64::from(*byte)).wrapping_mul(0x0000_0100_0000_01b3)
    })
}
