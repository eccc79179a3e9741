//! Handles the requests that are layered above sessions and unknown to the driver: reports, searches,
//! verdicts and grades.
//!
//! Playback does not need this code, so it is loaded on the first such request.

use super::post;
use crate::in_later_part;
use faultline_by_hand::stages::Stage;
use faultline_by_hand::{self as by_hand, follow::follow};
use faultline_driver::driver::Driver;
use faultline_driver::protocol::{FromWorker, ToWorker};
use faultline_driver::question::{Answer, Picture, Question};
use faultline_on_call::variant;
use faultline_report::for_page;
use faultline_report::outcome::{measurements, outcome};
use faultline_report::questions;
use faultline_scenario::parse::read_file;
use faultline_scenario::{self as scenario, ScenarioError};
use faultline_search::rig::Rig;
use faultline_search::shrink::{self, Shrink};
use faultline_session::link::ShareLink;
use faultline_session::request_figures::DesignRequests;
use faultline_session::run::ScriptPlayer;
use faultline_texts::{text, with_readable_error};
use std::cell::RefCell;
use wasm_bindgen::JsCast;
use wasm_split_helpers::SplitLoaderError;

/// A function that handles a [report request](is_for_reports).
pub type Reports = fn(&Driver, &ToWorker) -> Reply;

/// The result of handling a report request.
pub enum Reply {
    /// An immediate reply, or `None` if the reply is posted later.
    Now(Option<FromWorker>),
    Begun(Search),
}

/// An incremental job. Each call executes one more run, and returns the encoded answer and whether the job is
/// finished.
pub type Search = Box<dyn FnMut() -> (Vec<u8>, bool)>;

type Teach = fn(&[u8]) -> Result<Vec<u8>, String>;
type Advise = fn(&str) -> Result<(), String>;

in_later_part! {
    reports,
    pub fn load() -> Result<Reports, SplitLoaderError> {
        Ok(reply)
    }
}

in_later_part! {
    grading,
    fn load_grading() -> Result<Teach, SplitLoaderError> {
        // Submissions and lessons can have tables, in any encoding.
        faultline_scenario::database::link_engine();
        Ok(faultline_learn::grades::job::work)
    }
}

in_later_part! {
    sharding,
    fn load_sharding() -> Result<Advise, SplitLoaderError> {
        faultline_scenario::database::link_engine();
        Ok(advise)
    }
}

pub fn is_for_reports(request: &ToWorker) -> bool {
    use ToWorker::{Ask, File, Harden, NamedRequests, Report, Standing, Trace};
    matches!(
        request,
        Report { .. } | Standing | File { .. } | Ask(_) | Trace(_) | NamedRequests(_) | Harden(_)
    )
}

fn reply(driver: &Driver, request: &ToWorker) -> Reply {
    try_reply(driver, request).unwrap_or_else(|why| Reply::Now(Some(FromWorker::Refused(why))))
}

fn try_reply(driver: &Driver, request: &ToWorker) -> Result<Reply, String> {
    Ok(match request {
        ToWorker::Trace(question) => {
            let answer = question.answer(driver.session().ok_or(text!("worker.no-run"))?);
            Reply::Now(Some(FromWorker::Trace(Box::new(answer))))
        }
        ToWorker::NamedRequests(cluster) => {
            let figures = driver.session().map(|session| DesignRequests::of(session, *cluster));
            Reply::Now(Some(FromWorker::NamedRequests(figures.unwrap_or_default())))
        }
        ToWorker::Harden(job) => Reply::Now(Some(FromWorker::Told(Answer::Worked(harden(job)?).to_bytes()))),
        ToWorker::Ask(question) => ask(driver, question)?,
        ToWorker::Report { scenario, seed } => {
            let outcome = scenario::parse(scenario).and_then(|scenario| outcome(scenario, *seed));
            Reply::Now(Some(FromWorker::Reported(outcome.map_err(|error| error.to_string())?)))
        }
        message => Reply::Now(for_page::answer(driver, message)),
    })
}

fn ask(driver: &Driver, question: &[u8]) -> Result<Reply, String> {
    let question: Question = postcard::from_bytes(question).map_err(|error| error.to_string())?;
    let answer = match question {
        Question::Look(sight) => {
            let session = driver.session().ok_or(text!("worker.no-run"))?;
            let followed = questions::mark_of(session, &sight).and_then(|mark| follow(session, mark));
            let followed = followed.map(|playback| playback.to_bytes()).unwrap_or_default();
            Answer::Seen(Picture { followed, ..questions::look(session, &sight)? })
        }
        Question::Play { scenario } => {
            return play(&scenario).map(Reply::Begun).map_err(|error| error.to_string());
        }
        Question::Measure { scenario } => {
            let measured =
                scenario::parse(&scenario).and_then(measurements).map_err(|error| error.to_string())?;
            return Ok(Reply::Now(Some(FromWorker::Reported(measured))));
        }
        Question::Anomalies => {
            let rows = postcard::to_vec(&by_hand::anomalies::table()).map_err(|error| error.to_string())?;
            return Ok(Reply::Now(Some(FromWorker::Told(rows))));
        }
        Question::CheckHistory { file_name, text, model, initial, failed_cas_compared } => {
            with_readable_error(|| questions::check(&text, model.as_deref(), &initial, failed_cas_compared))
                .map_err(|error| format!("{file_name}: {error}"))?
        }
        Question::Teach(job) => {
            wasm_bindgen_futures::spawn_local(teach(job));
            return Ok(Reply::Now(None));
        }
        Question::Shard(problem) => {
            wasm_bindgen_futures::spawn_local(shard(problem));
            return Ok(Reply::Now(None));
        }
        Question::Work { quest: request, job } => Answer::Worked(work(request, &job)?),
        Question::Shrink { link, cluster, broken } => {
            let run = ShareLink::decode(&link).map_err(|error| error.to_string())?;
            let wanted = (usize::from(cluster), broken);
            let mut search = Shrink::new(&run.scenario, run.seed, &run.commands, wanted, shrink::RUNS)
                .ok_or(text!("worker.promise-kept"))?;
            return Ok(Reply::Begun(Box::new(move || {
                let told = search.tell();
                let is_over = told.link.is_some();
                (Answer::Shrinking(told).to_bytes(), is_over)
            })));
        }
        Question::OnCall { incident, seed } => {
            let answers = variant::answers(&incident, seed).map_err(|error| error.to_string())?;
            return Ok(Reply::Begun(Box::new(answers)));
        }
    };
    Ok(Reply::Now(Some(FromWorker::Told(answer.to_bytes()))))
}

async fn teach(job: Vec<u8>) {
    let work = load_grading().await.map_err(|_| text!("worker.grading-not-loaded").to_string());
    let answer = work.and_then(|work| work(&job)).map_or_else(FromWorker::Refused, FromWorker::Told);
    post(&js_sys::global().unchecked_into(), &answer);
}

async fn shard(problem: String) {
    let advise = load_sharding().await.map_err(|_| text!("worker.part-not-loaded").to_string());
    if let Err(why) = advise.and_then(|advise| advise(&problem)) {
        post(&js_sys::global().unchecked_into(), &FromWorker::Refused(why));
    }
}

/// Posts the advice on shard keys once it is planned, and again after each run.
fn advise(problem: &str) -> Result<(), String> {
    let problem: faultline_sharding::Problem =
        serde_json::from_str(problem).map_err(|error| error.to_string())?;
    let mut advice = faultline_sharding::advise(&problem).map_err(|error| error.to_string())?;
    loop {
        let json = serde_json::to_vec(&advice).map_err(|error| error.to_string())?;
        post(&js_sys::global().unchecked_into(), &FromWorker::Told(json));
        let Some(choice) = advice.next_run() else { return Ok(()) };
        advice.set_run(choice, advice.run(&problem.tables, choice));
    }
}

/// Begins to play a script of single requests, stage by stage. The script player is cached for the next call.
fn play(scenario: &str) -> Result<Search, ScenarioError> {
    thread_local! {
        static PLAYER: RefCell<ScriptPlayer> = RefCell::default();
    }
    let scenario = scenario::parse(scenario)?;
    PLAYER.with_borrow_mut(|player| player.begin(scenario))?;
    let mut is_first = true;
    Ok(Box::new(move || {
        let stage = PLAYER.with_borrow_mut(|player| Stage::next(player, std::mem::take(&mut is_first)));
        // A later script that was refused may have taken the run with it.
        let Some(stage) = stage else { return (Answer::Played(Vec::new()).to_bytes(), true) };
        (Answer::Played(stage.to_bytes()).to_bytes(), stage.is_last())
    }))
}

/// Executes one job of a fault search. The simulation setup is cached for the next job of the same search.
fn work(request: String, job: &str) -> Result<String, String> {
    thread_local! {
        static RIG: RefCell<Option<(String, Rig)>> = const { RefCell::new(None) };
    }
    let describe = |error: ScenarioError| error.to_string();
    let mut rig = match RIG.take() {
        Some((known, rig)) if known == request => rig,
        _ => Rig::new(&read_file(&request, |_| Vec::new()).map_err(describe)?)
            .map_err(|error| error.to_string())?,
    };
    let done = rig.work(&read_file(job, |_| Vec::new()).map_err(describe)?);
    RIG.set(Some((request, rig)));
    serde_json::to_string(&done).map_err(|error| error.to_string())
}

/// Does a job of hardening. The job and its result are JSON.
fn harden(job: &str) -> Result<String, String> {
    thread_local! {
        static WORKER: RefCell<faultline_harden::Worker> = RefCell::default();
    }
    let job = read_file(job, |_| Vec::new()).map_err(|error| error.to_string())?;
    serde_json::to_string(&WORKER.with_borrow_mut(|worker| worker.work(job)))
        .map_err(|error| error.to_string())
}
