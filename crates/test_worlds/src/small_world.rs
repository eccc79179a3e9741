//! Building blocks for small test worlds: plain machines and a plain network.

use faultline_engine::{DiskSpeed, Distribution, NetworkSpec, NodeSpec, SimDuration};

/// Returns the specification of a machine in zone 0, with a default disk and an accurate clock.
pub fn machine(name: &str, cores: u16, queue_limit: u32) -> NodeSpec {
    NodeSpec {
        name: name.to_string(),
        zone: 0,
        cores,
        queue_limit,
        disk: DiskSpeed::default(),
        clock_offset_ns: 0,
        start_time: faultline_engine::SimDuration::ZERO,
    }
}

/// Returns a single-zone network with one delay distribution, no loss, unlimited bandwidth and a ten-second
/// connection timeout.
pub fn network(delay: Distribution) -> NetworkSpec {
    NetworkSpec {
        zones: 1,
        regions: vec![0],
        delays: vec![delay],
        local_delay: Distribution::constant_ms(0.0),
        class_delays: Vec::new(),
        class_zone_extras: Vec::new(),
        loss: 0.0,
        bandwidth: None,
        stream_timeout: SimDuration::from_ms(10_000),
    }
}
