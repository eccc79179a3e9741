//! One call of a tool, in a process of its own.
//!
//! A thread cannot be stopped in the middle of a run, and a run that takes all memory would end the server with it.
//! So the program starts itself again, writes a [`Call`] as one line, and reads an [`Outcome`]. The process ends as soon as
//! its standard input closes: that cancels a call, and leaves nothing running when the server is killed.

use super::tools;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::io::{self, Write};
use std::path::Path;
use std::process::{self, Command, Stdio};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{env, thread};

/// The environment variable that marks a process as the server's child for one tool call.
const MARK: &str = "FAULTLINE_MCP_CALL";
/// The stack size of the tool's thread, equal to that of a main thread.
const STACK_BYTES: usize = 8 << 20;

#[derive(Serialize, Deserialize)]
pub struct Call {
    pub tool: String,
    pub arguments: Value,
    pub base_url: String,
    pub time_limit_s: u64,
}

/// A tool's answer, or an error message that says how to correct the call.
pub type Outcome = Result<Answer, Refusal>;

#[derive(Clone, Serialize, Deserialize)]
pub struct Answer {
    /// The answer's text, followed by any notes.
    pub texts: Vec<String>,
    /// The scenario ids that the answer mentions, each with its link.
    pub ids: Vec<(String, String)>,
}

#[derive(Clone, Serialize, Deserialize)]
pub struct Refusal(pub String);

impl<Problem: std::fmt::Display> From<Problem> for Refusal {
    fn from(problem: Problem) -> Refusal {
        // The command line's messages name flags, which tools know as arguments.
        Refusal(
            problem.to_string().replace("--cluster", "`cluster`").replace("--defaults-of", "`defaults_of`"),
        )
    }
}

/// The context of a running tool call: its settings, and the ids, notes and partial result collected so far.
pub struct CallContext {
    pub base_url: String,
    pub time_limit_s: u64,
    pub ids: Vec<(String, String)>,
    pub notes: Vec<String>,
    so_far: Arc<Mutex<Outcome>>,
}

impl CallContext {
    pub fn answer(&self, text: impl ToString) -> Outcome {
        Ok(Answer { texts: [vec![text.to_string()], self.notes.clone()].concat(), ids: self.ids.clone() })
    }

    /// Sets the outcome to return if the time limit expires before the tool finishes.
    pub fn if_time_is_up(&self, outcome: Outcome) {
        *self.so_far.lock().expect("nothing panics with the lock") = outcome;
    }
}

/// Executes a tool call in a child process. Dropping the future terminates that process.
pub async fn ask(program: &Path, call: &Call) -> Outcome {
    let started =
        Command::new(program).arg("mcp").env(MARK, "1").stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
    let mut child = started
        .map_err(|error| format!("cannot start {}: {error}; restart the server", program.display()))?;
    let mut input = child.stdin.take().expect("it is piped");
    let ended = tokio::task::spawn_blocking(|| child.wait_with_output());
    writeln!(input, "{}", serde_json::to_string(call)?)?;
    let output = ended.await??;
    drop(input);
    serde_json::from_slice(&output.stdout).map_err(|_| {
        format!("the simulation ended without an answer ({}); try fewer keys and nodes", output.status)
    })?
}

/// Returns whether this process is the server's child for one tool call.
pub fn is_this_process() -> bool {
    env::var_os(MARK).is_some()
}

/// Reads one tool call from standard input, executes it, and writes the outcome to standard output.
pub fn answer() -> io::Result<()> {
    let mut line = String::new();
    io::stdin().read_line(&mut line)?;
    let Call { tool, arguments, base_url, time_limit_s } = serde_json::from_str(&line)?;
    thread::spawn(|| {
        let _ = io::copy(&mut io::stdin(), &mut io::sink());
        process::exit(0)
    });
    let late = format!(
        "the time limit of {time_limit_s} s is up; lower workload.rate_per_s, workload.keys or duration_ms"
    );
    let so_far = Arc::new(Mutex::new(Err(Refusal(late))));
    let mut work = CallContext {
        base_url,
        time_limit_s,
        ids: Vec::new(),
        notes: Vec::new(),
        so_far: Arc::clone(&so_far),
    };
    let (tell, done) = channel();
    thread::Builder::new()
        .stack_size(STACK_BYTES)
        .spawn(move || tell.send(tools::call(&tool, arguments, &mut work)))?;
    let outcome = match done.recv_timeout(Duration::from_secs(time_limit_s)) {
        Ok(outcome) => outcome,
        Err(RecvTimeoutError::Timeout) => so_far.lock().expect("nothing panics with the lock").clone(),
        Err(RecvTimeoutError::Disconnected) => {
            Err("this is a bug of Faultline; the server's log has the details".into())
        }
    };
    writeln!(io::stdout(), "{}", serde_json::to_string(&outcome)?)
}
