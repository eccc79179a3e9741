//! A service's timer handlers: time-outs, retries and pauses.

use super::{Application, Task};
use crate::message::{FrontHost, FrontTimer};
use faultline_engine::Context;
use faultline_workload::operation::{Cause, Outcome};

impl Application {
    pub fn on_timer<P: FrontHost>(&mut self, timer: FrontTimer, ctx: &mut Context<P>) {
        match timer {
            FrontTimer::Calls => self.calls_time_out(ctx),
            FrontTimer::LookUps => {
                self.look_ups.timer_fired();
                while let Some(id) = self.look_ups.pop_expired(ctx.monotonic()) {
                    self.without_cache(id, ctx);
                }
                if let Some(at) = self.look_ups.arm() {
                    ctx.set_timer_at(at, FrontTimer::LookUps);
                }
            }
            FrontTimer::Resume { id } => self.resume(id, ctx),
            FrontTimer::Pool => self.pools_time_out(ctx),
            FrontTimer::Again { id, attempt } => {
                let is_due = |task: &Task| task.attempt == attempt && task.call.is_none();
                if self.tasks.get(id.0).is_some_and(is_due) {
                    self.run_step(id, ctx);
                }
            }
            FrontTimer::Counts => {
                let passing = self.gate.as_mut().map(|gate| gate.time_out(ctx));
                passing.into_iter().flatten().for_each(|arrival| self.take(arrival, ctx));
            }
            _ => {}
        }
    }

    fn pools_time_out<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        self.pool_timer_set = false;
        let (now, settings) = (ctx.monotonic(), self.settings.pool);
        let pools = self.called.iter_mut().flat_map(|called| &mut called.pools);
        let mut expired = Vec::new();
        for pool in pools {
            expired.extend(std::iter::from_fn(|| pool.expired(now, &settings)));
        }
        for id in expired {
            self.failed(id, Outcome::Failed(Cause::PoolTimedOut), ctx);
        }
        self.arm_pool_timer(ctx);
    }

    pub(super) fn arm_pool_timer<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        if self.pool_timer_set {
            return;
        }
        let pools = self.called.iter().flat_map(|called| &called.pools);
        if let Some(at) = pools.filter_map(|pool| pool.expires(&self.settings.pool)).min() {
            self.pool_timer_set = true;
            ctx.set_timer_at(at, FrontTimer::Pool);
        }
    }
}
