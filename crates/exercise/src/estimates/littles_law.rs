//! Little's law and utilisation.
//!
//! Level 1 solves L = λW for one of its terms. Level 2 applies it to a pool of workers. Level 3 separates waiting from service.

use super::word_problem;
use crate::notation::number;
use crate::{Dice, Exercise, Field, Kind, Level};
use faultline_texts::text;
use serde_json::json;

pub const KIND: Kind = Kind {
    name: "littles-law",
    lesson: "latency-and-queues",
    minutes: 3,
    title: || text!("exercise.littles-law.title"),
    rule: || text!("exercise.littles-law.rule"),
    generate,
};

fn generate(level: Level, dice: &mut Dice) -> Exercise {
    let rate = dice.between(4, 60) as u32 * dice.pick(&[10, 50]);
    let time_ms = dice.between(2, 25) as u32 * 10;
    match level {
        Level::Easy => one_term(rate, time_ms, dice),
        Level::Exam => pool(rate, time_ms, dice),
        Level::Hard => queue(rate, time_ms, dice),
    }
}

fn seconds(time_ms: u32) -> f64 {
    f64::from(time_ms) / 1000.0
}

/// Returns the mean number of requests in the system by Little's law, L = λW.
fn population(rate: u32, time_ms: u32) -> f64 {
    f64::from(rate * time_ms) / 1000.0
}

fn one_term(rate_per_s: u32, time_ms: u32, dice: &mut Dice) -> Exercise {
    let mean = population(rate_per_s, time_ms);
    let (rate, inside, seconds) = (number(rate_per_s), number(mean), number(seconds(time_ms)));
    let (question, field, step, case) = match dice.below(3) {
        0 => (
            text!("exercise.littles-law.ask-inside", rate, time_ms),
            Field::estimate("inside", text!("exercise.littles-law.inside"), mean, ""),
            text!("exercise.littles-law.find-inside", rate, seconds, inside),
            json!({"rate_per_s": rate_per_s, "response_ms": time_ms}),
        ),
        1 => (
            text!("exercise.littles-law.ask-time", rate, inside),
            Field::estimate("response", text!("exercise.littles-law.response"), time_ms.into(), "ms"),
            text!("exercise.littles-law.find-time", inside, rate, seconds),
            json!({"rate_per_s": rate_per_s, "inside": mean}),
        ),
        _ => (
            text!("exercise.littles-law.ask-rate", inside, time_ms),
            Field::estimate("rate", text!("exercise.littles-law.rate"), rate_per_s.into(), "/s"),
            text!("exercise.littles-law.find-rate", inside, seconds, rate),
            json!({"response_ms": time_ms, "inside": mean}),
        ),
    };
    let units = text!("exercise.littles-law.units", time_ms, seconds);
    word_problem(question, vec![field], vec![step, units], case)
}

fn pool(rate: u32, service_ms: u32, dice: &mut Dice) -> Exercise {
    let busy = population(rate, service_ms);
    let workers = (rate * service_ms).div_ceil(10 * dice.between(35, 92) as u32).next_multiple_of(4);
    let (percent, capacity) = (100.0 * busy / f64::from(workers), f64::from(workers) / seconds(service_ms));
    let case = json!({"rate_per_s": rate, "service_ms": service_ms, "workers": workers});
    let fields = vec![
        Field::number("utilisation", text!("exercise.littles-law.utilisation"), percent, 0.6, "%"),
        Field::estimate("capacity", text!("exercise.littles-law.capacity"), capacity, "/s"),
    ];
    let (rate, busy, seconds) = (number(rate), number(busy), number(seconds(service_ms)));
    let question = text!("exercise.littles-law.ask-pool", workers, service_ms, rate);
    let explanation = vec![
        text!("exercise.littles-law.busy", rate, seconds, busy),
        text!("exercise.littles-law.find-utilisation", busy, workers, percent = number(percent)),
        text!("exercise.littles-law.find-capacity", workers, seconds, capacity = number(capacity)),
    ];
    word_problem(question, fields, explanation, case)
}

fn queue(rate: u32, service_ms: u32, dice: &mut Dice) -> Exercise {
    let wait_ms =
        dice.search(|dice| Some(dice.between(2, 30) as u32 * 10).filter(|wait_ms| *wait_ms != service_ms));
    let (response_ms, target) = (service_ms + wait_ms, dice.pick(&[50, 60, 70, 75, 80]));
    let (waiting, busy) = (population(rate, wait_ms), population(rate, service_ms));
    let workers = (rate * service_ms).div_ceil(10 * target);
    let case = json!({"rate_per_s": rate, "service_ms": service_ms, "response_ms": response_ms, "target_percent": target});
    let fields = vec![
        Field::estimate("waiting", text!("exercise.littles-law.waiting"), waiting, ""),
        Field::whole("workers", text!("exercise.littles-law.workers"), workers),
    ];
    let (inside, exact) = (number(population(rate, response_ms)), number(busy * 100.0 / f64::from(target)));
    let (rate, busy) = (number(rate), number(busy));
    let question = text!("exercise.littles-law.ask-queue", rate, service_ms, response_ms, target);
    let explanation = vec![
        text!(
            "exercise.littles-law.find-waiting",
            response_ms,
            service_ms,
            wait_ms,
            rate,
            seconds = number(seconds(wait_ms)),
            waiting = number(waiting),
            inside
        ),
        text!("exercise.littles-law.busy", rate, seconds = number(seconds(service_ms)), busy),
        text!("exercise.littles-law.find-workers", target, busy, exact, workers),
    ];
    word_problem(question, fields, explanation, case)
}
