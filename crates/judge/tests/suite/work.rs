//! The cache hands each run out once, and its results depend neither on their order nor on cancelled jobs.

use super::goals::scenario;
use faultline_jobs::JobSource;
use faultline_judge::work::{Detail, Results, Work};
use faultline_scenario::fault_model::FaultModel;
use faultline_scenario::promise::Promise;
use faultline_search::{SearchRequest, find};
use serde_json::json;
use std::rc::Rc;

#[test]
fn runs_and_searches_give_the_same_in_any_order_and_after_a_cancellation() {
    let design = scenario(1, &json!({"replicas": 1, "config_nodes": 1, "binlog_send_ms": 300}), &json!({}));
    let request =
        SearchRequest::new(design.clone(), 0, Promise::NoAcknowledgedWriteLost, FaultModel::default());
    let (run, search) =
        (Work::Run(Rc::new(design.clone()), Detail::Explained), Work::Search(Rc::new(request.clone())));
    let mut results = Results::default();
    let mut work = results.new_worker()();

    assert!(!results.want(&[run.clone(), search.clone(), run.clone()]));
    let stale = Vec::from_iter(std::iter::from_fn(|| results.take()));
    assert_eq!(stale.len(), 2, "the run once, and the search's run without faults");
    assert!(results.want(std::slice::from_ref(&search)), "the run is dropped");
    stale.iter().for_each(|(ticket, job)| results.hear(*ticket, work(job)));
    assert!(results.report(&design).is_err(), "a cancelled job has no result");

    results.want(&[search.clone(), run.clone()]);
    while !results.is_over() {
        let jobs = Vec::from_iter(std::iter::from_fn(|| results.take()).take(3));
        jobs.iter().rev().for_each(|(ticket, job)| results.hear(*ticket, work(job)));
    }
    let alone = find(request.clone()).unwrap();
    assert!(alone.broken.is_some());
    assert_eq!(results.finding(&request), Ok(&alone));
    assert!(results.report(&design).is_ok());
    results.want(&[search, run]);
    assert!(results.is_over(), "nothing is run twice");
}

#[test]
fn a_job_that_outlives_the_results_is_not_taken_for_a_later_one() {
    let [old, new] = [1, 2].map(|seed| scenario(seed, &json!({}), &json!({})));
    let mut results = Results::default();
    let mut work = results.new_worker()();
    results.want(&[results.measurements(&old).unwrap_err()]);
    let (ticket, job) = results.take().unwrap();
    results.clear();
    assert!(results.want(&[results.measurements(&new).unwrap_err()]), "its worker has to be stopped");
    results.take().unwrap();
    results.hear(ticket, work(&job));
    assert!(results.measurements(&new).is_err());
}
