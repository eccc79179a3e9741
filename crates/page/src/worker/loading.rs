//! Loads the parts of the worker's code that are not in the first download.

use super::reports::{self, is_for_reports};
use super::{Worker, resume};
use crate::in_later_part;
use faultline_driver::driver::extensions::Extensions;
use faultline_driver::driver::{Driver, TrafficReader};
use faultline_driver::protocol::{FromWorker, ToWorker};
use faultline_first_minute::Recording;
use faultline_scenario::database;
use faultline_session::Session;
use faultline_session::link::ShareLink;
use faultline_texts::text;
use std::cell::RefCell;
use std::rc::Rc;
use wasm_bindgen_futures::spawn_local;
use wasm_split_helpers::SplitLoaderError;

#[derive(Clone, Copy)]
pub enum Code {
    Extensions,
    Reports,
    TrafficReader,
    Sql,
}

/// The functions that are loaded with the SQL engine.
#[derive(Clone, Copy)]
pub struct RowViewer {
    /// Answers a serialized question about the rows of a design.
    pub answer: fn(&Session, u8, &[u8]) -> Vec<u8>,
    pub record_first_minute: fn(&str, &str) -> FromWorker,
}

in_later_part! {
    extensions,
    fn extensions() -> Result<Extensions, SplitLoaderError> {
        Ok(Extensions::ALL)
    }
}

in_later_part! {
    traffic,
    fn traffic_reader() -> Result<TrafficReader, SplitLoaderError> {
        Ok(faultline_driver::replay::read_traffic)
    }
}

in_later_part! {
    sql,
    fn link_sql_engine() -> Result<RowViewer, SplitLoaderError> {
        database::link_engine();
        let record_first_minute = |introduction: &str, scenario: &str| {
            let recording = Recording::make(introduction, scenario);
            recording.map_or_else(FromWorker::Refused, |own| FromWorker::FirstMinute(own.encode()))
        };
        Ok(RowViewer { answer: faultline_row_view::answer, record_first_minute })
    }
}

/// Returns whether a request has a scenario with tables. Scenarios travel as JSON text, unless they are in a link.
pub fn has_tables(request: &ToWorker, bytes: &[u8]) -> bool {
    match request {
        ToWorker::OpenLink { link, .. } => {
            ShareLink::decode(link).is_ok_and(|link| database::has_tables(&link.scenario))
        }
        ToWorker::RecordFirstMinute { .. } => true,
        ToWorker::Speak { .. } | ToWorker::Rows(..) | ToWorker::Act(_) => false,
        _ => {
            // A job can have its scenario as a string within JSON.
            let text = String::from_utf8_lossy(bytes).replace('\\', "");
            text.split("\"tables\"")
                .skip(1)
                .any(|rest| !rest.trim_start_matches([':', ' ']).starts_with("\"\""))
        }
    }
}

/// Returns the code that a request needs, and that the worker lacks. `bytes` is the request as it has arrived.
pub fn missing(worker: &Worker, request: &ToWorker, bytes: &[u8]) -> Vec<Code> {
    let all = [
        (!worker.driver.has_extensions() && Driver::needs_extensions(request), Code::Extensions),
        (worker.reports.is_none() && is_for_reports(request), Code::Reports),
        (!worker.has_traffic_reader && Driver::needs_traffic_reader(request), Code::TrafficReader),
        (!database::has_engine() && has_tables(request, bytes), Code::Sql),
    ];
    all.into_iter().filter_map(|(is_missing, code)| is_missing.then_some(code)).collect()
}

/// Loads code for the first queued message, and then handles the queue, even if loading has failed.
pub fn load_and_resume(owner: Rc<RefCell<Worker>>, all: Vec<Code>) {
    spawn_local(async move {
        for code in all {
            drop(load(&owner, code).await);
        }
        let mut worker = owner.borrow_mut();
        (worker.is_loading, worker.has_waited) = (false, true);
        drop(worker);
        resume(&owner);
    });
}

/// Loads the driver's extensions in the background once the first frame is drawn. A fault tries again, and reports a
/// failure, because it would go unexplained.
pub fn prefetch(owner: &Rc<RefCell<Worker>>, worker: &mut Worker, request: &ToWorker) {
    let is_fault = match request {
        _ if worker.driver.has_extensions() => return,
        ToWorker::Drawn if !worker.has_prefetched => false,
        ToWorker::Act(_) => true,
        _ => return,
    };
    worker.has_prefetched = true;
    let owner = owner.clone();
    spawn_local(async move {
        match load(&owner, Code::Extensions).await {
            Ok(()) => owner.borrow_mut().answer(Vec::new()),
            Err(_) if is_fault => owner.borrow_mut().refuse(text!("worker.part-not-loaded")),
            Err(_) => {}
        }
    });
}

async fn load(owner: &RefCell<Worker>, code: Code) -> Result<(), SplitLoaderError> {
    match code {
        Code::Extensions => {
            let extensions = extensions().await?;
            owner.borrow_mut().driver.set_extensions(extensions);
        }
        Code::Sql => {
            let viewer = link_sql_engine().await?;
            owner.borrow_mut().row_viewer = Some(viewer);
        }
        Code::Reports => {
            let reports = reports::load().await?;
            owner.borrow_mut().reports = Some(reports);
        }
        Code::TrafficReader => {
            let reader = traffic_reader().await?;
            let mut worker = owner.borrow_mut();
            worker.driver.set_traffic_reader(reader);
            worker.has_traffic_reader = true;
        }
    }
    Ok(())
}
