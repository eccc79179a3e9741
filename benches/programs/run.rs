//! One timed run of a program.

use serde_json::Value;
use std::fs::{self, File};
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

pub struct Run {
    pub seconds: f64,
    /// The peak of its resident memory. Only Linux tells.
    pub megabytes: Option<f64>,
    pub answer: Value,
}

impl Run {
    /// Returns the folder in which programs run.
    pub fn folder() -> &'static Path {
        Path::new(env!("CARGO_TARGET_TMPDIR"))
    }

    /// Runs a program that prints JSON. A scenario, if there is one, is its standard input.
    pub fn of(program: &str, arguments: &[&str], scenario: &Value) -> Run {
        let run = Run::attempt(program, arguments, scenario).filter(|run| !run.answer.is_null());
        run.unwrap_or_else(|| panic!("{program} {arguments:?} printed no JSON"))
    }

    /// Returns `None` if the program refuses its input, as an earlier one does with a new command.
    pub fn attempt(program: &str, arguments: &[&str], scenario: &Value) -> Option<Run> {
        let [input, output] = ["in.json", "out.json"].map(|name| Run::folder().join(name));
        fs::write(&input, scenario.to_string()).expect("the folder of builds can be written");
        let mut command = Command::new(std::path::absolute(program).expect("the program has a name"));
        command.current_dir(Run::folder());
        command.args(arguments).stdin(File::open(&input).expect("it was written"));
        command.stdout(File::create(&output).expect("the folder of builds can be written"));
        let began = Instant::now();
        let mut child =
            command.spawn().unwrap_or_else(|error| panic!("{program} cannot be started: {error}"));
        let mut megabytes = None;
        while child.try_wait().expect("it is ours").is_none() {
            megabytes = peak_megabytes(child.id()).or(megabytes);
            std::thread::sleep(Duration::from_millis(2));
        }
        let seconds = began.elapsed().as_secs_f64();
        let answer = serde_json::from_slice(&fs::read(&output).expect("it was made"));
        let has_answered = matches!(child.wait().expect("it has ended").code(), Some(0 | 1 | 3));
        has_answered.then(|| Run { seconds, megabytes, answer: answer.unwrap_or_default() })
    }

    pub fn number(&self, field: &str) -> f64 {
        self.answer[field].as_f64().unwrap_or_else(|| panic!("the answer has no number `{field}`"))
    }
}

fn peak_megabytes(process: u32) -> Option<f64> {
    let status = fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:"))?;
    Some(peak.split_whitespace().next()?.parse::<f64>().ok()? * 1_024.0 / 1e6)
}
