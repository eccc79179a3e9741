//! What a load balancer knows of one backend. Failures count as in nginx's `ngx_http_upstream_round_robin.c`.

use super::checks::Health;
use crate::settings::BalancerSettings;
use faultline_engine::SimTime;

#[derive(Clone, Copy, Default)]
pub(super) struct Backend {
    pub under_way: u32,
    pub health: Health,
    /// An autoscaler has not put it into service.
    pub is_off: bool,
    /// Failures that are not forgotten, and when the last one was.
    fails: u32,
    failed_at: SimTime,
    /// When the present span of `fail_timeout` began: with a failure, or with the first request after the span before.
    checked_at: SimTime,
}

impl Backend {
    pub fn new(is_off: bool) -> Backend {
        Backend { is_off, ..Backend::default() }
    }

    pub fn is_usable(&self, settings: &BalancerSettings, now: SimTime) -> bool {
        // With a single backend there is nobody else to ask.
        let fails_count = settings.max_fails > 0 && settings.backends.len() > 1;
        let is_avoided = fails_count && self.fails >= settings.max_fails && !self.is_span_over(settings, now);
        !self.is_off && !self.health.is_out && !is_avoided
    }

    fn is_span_over(&self, settings: &BalancerSettings, now: SimTime) -> bool {
        now.since(self.checked_at) > settings.fail_timeout
    }

    /// It gets a request. If it was avoided, it gets no other one until that has succeeded.
    pub fn take(&mut self, settings: &BalancerSettings, now: SimTime) {
        self.under_way += 1;
        if self.is_span_over(settings, now) {
            self.checked_at = now;
        }
    }

    /// Failures are forgotten after a whole span without one, and not with each success.
    pub fn succeeded(&mut self) {
        if self.failed_at < self.checked_at {
            self.fails = 0;
        }
    }

    pub fn failed(&mut self, now: SimTime) {
        self.fails = self.fails.saturating_add(1);
        (self.failed_at, self.checked_at) = (now, now);
    }
}
