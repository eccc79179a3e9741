//! Finds all weak spots of a design, and fixes that make it keep its promises.
//!
//! A [`Hardening`] first builds a table of weak spots (`pass`): it runs every single fault that the fault
//! search would try, and records the impact on users and data. On request it then repairs the design
//! (`repair`): it applies the [fixes](faultline_fixes) for the traced causes, reruns the faults, removes
//! unnecessary fixes (`fix_list`), and confirms the result with a full search.
//!
//! Like a search, a hardening runs no simulation itself. It hands out [`Job`]s, which a [`Worker`] on any
//! thread executes. Results are consumed in job order, so the outcome does not depend on the number
//! of workers.

mod job;
mod pass;
mod repair;
mod report;
mod request;
mod words;

pub use faultline_fixes::Change;
pub use job::{Done, Job, Judged, Price, Spot, Trial, Worker};
pub use report::{Made, Progress, Repair, Row, Step};
pub use request::{Request, default_promises};

use faultline_jobs::queue::Queue;
use faultline_jobs::{JobSource, NewWorker};
use faultline_scenario::promise::Promise;
use faultline_search::{Schedule, SearchError};
use pass::{Obstacle, Scope, Tester};
use std::cell::{Ref, RefCell};
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Waker};

/// A hardening in progress: a state machine that finds a design's weak spots, and then its fixes, by handing
/// out jobs.
pub struct Hardening {
    tester: Tester,
    /// The runs that violated a promise while the table of weak spots was built.
    obstacles: Rc<RefCell<Vec<Obstacle>>>,
    /// The remaining work, as a future that awaits only job results. `None` when idle.
    work: Option<Pin<Box<dyn Future<Output = ()>>>>,
}

impl Hardening {
    /// Validates the request, and starts the search for weak spots.
    pub fn new(request: Request) -> Result<Hardening, SearchError> {
        request.check()?;
        let tester = Tester { request: Rc::new(request), queue: Queue::default(), progress: Rc::default() };
        let mut hardening = Hardening { tester: tester.clone(), obstacles: Rc::default(), work: None };
        let obstacles = hardening.obstacles.clone();
        hardening.begin(async move {
            let found = tester.pass(&tester.request.scenario, Scope::table()).await;
            obstacles.replace(found);
            tester.progress.borrow_mut().complete_table(&tester.request);
        });
        Ok(hardening)
    }

    /// Starts the search for fixes. `breaks` are additional fault schedules that earlier searches found to
    /// violate promises. Does nothing unless the table of weak spots has just been completed.
    pub fn make_it_hold(&mut self, breaks: Vec<(Promise, Schedule)>) {
        if self.progress().step == Step::TableDone {
            self.begin(repair::all(self.tester.clone(), self.obstacles.take(), breaks));
        }
    }

    pub fn request(&self) -> &Request {
        &self.tester.request
    }

    pub fn progress(&self) -> Ref<'_, Progress> {
        self.tester.progress.borrow()
    }

    /// Returns the number of completed jobs, and the number of jobs that are queued or running.
    pub fn runs(&self) -> (u32, u32) {
        self.tester.queue.counts()
    }

    fn begin(&mut self, work: impl Future<Output = ()> + 'static) {
        self.work = Some(Box::pin(work));
        self.poll_work();
    }

    fn poll_work(&mut self) {
        self.work.take_if(|work| work.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_ready());
    }
}

/// A hardening is over when its current phase, finding weak spots or finding fixes, has finished.
impl JobSource for Hardening {
    type Job = Job;
    type Done = Done;

    fn take(&mut self) -> Option<(u32, Job)> {
        self.tester.queue.take().map(|(ticket, task)| (ticket, Job(task)))
    }

    fn hear(&mut self, ticket: u32, Done(outcome): Done) {
        self.tester.queue.hear(ticket, outcome);
        self.poll_work();
    }

    fn cancel(&mut self) {
        self.tester.queue.requeue();
    }

    fn is_over(&self) -> bool {
        self.work.is_none()
    }

    fn new_worker(&self) -> NewWorker<Job, Done> {
        Box::new(|| {
            let mut worker = Worker::default();
            Box::new(move |job| worker.work(job.clone()))
        })
    }
}
