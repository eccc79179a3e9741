//! Storage and bandwidth of a photo service.
//!
//! Level 1 converts units. Level 2 adds replicas, and bits against bytes. Level 3 adds a CDN, peak load and spare disk space.

use super::word_problem;
use crate::notation::number;
use crate::{Dice, Exercise, Field, Kind, Level};
use faultline_texts::text;
use serde_json::json;

pub const KIND: Kind = Kind {
    name: "storage-bandwidth",
    lesson: "cost",
    minutes: 4,
    title: || text!("exercise.storage.title"),
    rule: || text!("exercise.storage.rule"),
    generate,
};

const SECONDS_PER_DAY: f64 = 86_400.0;

/// The daily number and the size of users' uploads.
struct Uploads {
    millions_per_day: u32,
    size_kb: u32,
}

impl Uploads {
    fn gb_per_day(&self) -> f64 {
        f64::from(self.millions_per_day * self.size_kb)
    }

    fn question(&self, task: String) -> String {
        let situation =
            text!("exercise.storage.situation", millions = self.millions_per_day, size = self.size_kb);
        format!("{situation} {task}")
    }

    fn daily_step(&self) -> String {
        text!(
            "exercise.storage.daily",
            millions = self.millions_per_day,
            size = self.size_kb,
            daily = number(self.gb_per_day())
        )
    }

    /// Returns the terabytes stored by all replicas after `years`, and the explanation of that calculation.
    fn replicated(&self, years: u32, copies: u32) -> (f64, String) {
        let single = self.gb_per_day() * f64::from(365 * years) / 1000.0;
        let total = single * f64::from(copies);
        (
            total,
            text!(
                "exercise.storage.replicated",
                daily = number(self.gb_per_day()),
                years,
                single = number(single),
                copies,
                total = number(total)
            ),
        )
    }
}

fn generate(level: Level, dice: &mut Dice) -> Exercise {
    let uploads =
        Uploads { millions_per_day: dice.between(2, 40) as u32, size_kb: dice.between(2, 18) as u32 * 50 };
    let mut exercise = match level {
        Level::Easy => single_copy(&uploads, dice),
        Level::Exam => with_replicas(&uploads, dice),
        Level::Hard => with_cdn(&uploads, dice),
    };
    exercise.case["uploads_per_day"] = json!(uploads.millions_per_day * 1_000_000);
    exercise.case["size_kb"] = json!(uploads.size_kb);
    exercise.explanation.insert(0, uploads.daily_step());
    exercise
}

fn storage_field(terabytes: f64) -> Field {
    Field::estimate("storage", text!("exercise.storage.storage"), terabytes, "TB")
}

fn single_copy(uploads: &Uploads, dice: &mut Dice) -> Exercise {
    let days: u32 = dice.pick(&[7, 14, 30, 60, 90, 180]);
    let total = uploads.gb_per_day() * f64::from(days) / 1000.0;
    let rate = f64::from(uploads.millions_per_day) * 1e6 / SECONDS_PER_DAY;
    let units = text!("exercise.storage.units");
    let task = text!("exercise.storage.ask-single", units, days);
    let fields =
        vec![storage_field(total), Field::estimate("rate", text!("exercise.storage.rate"), rate, "/s")];
    let explanation = vec![
        text!("exercise.storage.single", days, daily = number(uploads.gb_per_day()), total = number(total)),
        text!("exercise.storage.find-rate", millions = uploads.millions_per_day, rate = number(rate)),
    ];
    word_problem(uploads.question(task), fields, explanation, json!({"days": days, "copies": 1}))
}

fn with_replicas(uploads: &Uploads, dice: &mut Dice) -> Exercise {
    let (years, copies) = (dice.between(1, 5) as u32, dice.between(2, 4) as u32);
    let (total, storage_step) = uploads.replicated(years, copies);
    let megabytes = uploads.gb_per_day() * 1000.0 / SECONDS_PER_DAY;
    let units = text!("exercise.storage.units");
    let task = text!("exercise.storage.ask-replicas", units, copies, years);
    let bandwidth =
        Field::estimate("bandwidth", text!("exercise.storage.ingress"), megabytes * 8.0, "Mbit/s");
    let bandwidth_step = text!(
        "exercise.storage.find-ingress",
        daily = number(uploads.gb_per_day()),
        megabytes = number(megabytes),
        megabits = number(megabytes * 8.0)
    );
    let case = json!({"days": 365 * years, "copies": copies});
    word_problem(
        uploads.question(task),
        vec![storage_field(total), bandwidth],
        vec![storage_step, bandwidth_step],
        case,
    )
}

fn with_cdn(uploads: &Uploads, dice: &mut Dice) -> Exercise {
    let (years, copies) = (dice.between(1, 5) as u32, dice.between(2, 4) as u32);
    let (views, peak): (u32, u32) = (dice.pick(&[20, 40, 50, 100, 200]), dice.between(2, 5) as u32);
    let (hits, fill): (u32, u32) = (dice.pick(&[60, 75, 80, 90, 95]), dice.pick(&[60, 70, 75, 80]));
    let (data, storage_step) = uploads.replicated(years, copies);
    let disks = data * 100.0 / f64::from(fill);
    let all = uploads.gb_per_day() * f64::from(views) * 8.0 / SECONDS_PER_DAY;
    let origin = all * f64::from((100 - hits) * peak) / 100.0;
    let units = text!("exercise.storage.units");
    let task = text!("exercise.storage.ask-cdn", units, copies, years, fill, views, hits, peak);
    let fields = vec![
        Field::estimate("storage", text!("exercise.storage.capacity"), disks, "TB"),
        Field::estimate("bandwidth", text!("exercise.storage.egress"), origin, "Gbit/s"),
    ];
    let explanation = vec![
        storage_step,
        text!("exercise.storage.find-capacity", fill, data = number(data), disks = number(disks)),
        text!(
            "exercise.storage.find-egress",
            daily = number(uploads.gb_per_day()),
            views,
            all = number(all),
            misses = 100 - hits,
            peak,
            origin = number(origin)
        ),
    ];
    let case = json!({"days": 365 * years, "copies": copies, "fill_percent": fill, "downloads_per_upload": views, "cdn_percent": hits, "peak_factor": peak});
    word_problem(uploads.question(task), fields, explanation, case)
}
