//! The CPU cost of encryption, in transit and at rest.
//!
//! TLS has a cost per message (record framing, authentication) and a cost per kilobyte (the cipher). The
//! receiver is charged for both the message and its response. Encryption at rest has a cost per page or
//! record that is written to disk or read from it.
//!
//! Simplified: connections are already established, keys never rotate, and encryption adds no bytes.

use super::time::SimDuration;

/// The CPU costs of encryption; zero where encryption is off.
#[derive(Clone, Copy, Debug, Default)]
pub struct Encryption {
    /// CPU time of TLS per received message, covering the message and its response.
    pub per_message: SimDuration,
    pub per_kilobyte: SimDuration,
    /// CPU time of encryption at rest, per page read and per disk write.
    pub per_io: SimDuration,
}

impl Encryption {
    /// Returns the CPU time of TLS for a message of the given size in bytes.
    pub fn of_message(&self, bytes: impl FnOnce() -> u32) -> SimDuration {
        if self.per_message == SimDuration::ZERO && self.per_kilobyte == SimDuration::ZERO {
            return SimDuration::ZERO;
        }
        self.per_message + self.per_kilobyte.scaled(f64::from(bytes()) / 1_000.0)
    }
}
