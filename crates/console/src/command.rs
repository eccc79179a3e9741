//! The commands of a console, which begin with a backslash.

use faultline_engine::SimDuration;
use faultline_quantity::Unit;
use faultline_quantity::typed::{Field, Reading};
use faultline_scenario::fault::{FaultSpec, Selector};

pub const HELP: &str = r"\client NAME      switches to another connection, and opens it if it is new
\nodes            lists the nodes, with their roles and states
\on NODE QUERY    runs a query on the rows that one node holds
\crash NODE...    cuts the power of nodes
\pause NODE...    freezes nodes
\cut NODE...      cuts nodes off from all others
\split SHARD      moves half of a shard's rows to a spare shard
\fault JSON       begins any fault, written as in a scenario
\heal             ends all faults
\wait TIME        lets simulated time pass, such as 30s or 500ms
\help             prints this list
\quit             ends the input";

pub enum Command<'t> {
    Client(&'t str),
    Nodes,
    On { node: &'t str, query: &'t str },
    Fault(Box<FaultSpec>),
    Split(u16),
    Heal,
    Wait(SimDuration),
    Help,
    Quit,
}

impl Command<'_> {
    /// Reads a command without its backslash.
    pub fn parse(line: &str) -> Result<Command<'_>, String> {
        let (name, rest) = first_word(line.trim_end_matches(';'));
        let nodes =
            Selector { nodes: rest.split_whitespace().map(String::from).collect(), ..Selector::default() };
        let fault = |fault| Some(Command::Fault(Box::new(fault)));
        let (word, after) = first_word(rest);
        let command = match (name, rest.is_empty()) {
            ("client", false) if after.is_empty() => Some(Command::Client(word)),
            ("nodes", true) => Some(Command::Nodes),
            ("on", false) if !after.is_empty() => Some(Command::On { node: word, query: after }),
            ("crash", false) => fault(FaultSpec::Crash { nodes, disk_lost: false }),
            ("pause", false) => fault(FaultSpec::Pause { nodes }),
            ("cut", false) => fault(FaultSpec::Partition { groups: vec![nodes, Selector::all()] }),
            ("split", false) => rest.parse().ok().map(Command::Split),
            ("fault", false) => {
                fault(serde_json::from_str(rest).map_err(|error| format!("this is no fault: {error}"))?)
            }
            ("heal", true) => Some(Command::Heal),
            ("wait", false) => duration(rest).map(Command::Wait),
            ("help" | "h" | "?", _) => Some(Command::Help),
            ("quit" | "q", true) => Some(Command::Quit),
            _ => None,
        };
        command.ok_or_else(|| match HELP.lines().find(|line| first_word(&line[1..]).0 == name) {
            Some(usage) => {
                let (form, purpose) = usage.split_once("  ").expect("the help has two columns");
                format!("write `{form}`, which {}", purpose.trim_start())
            }
            None => format!(
                "there is no command `\\{}`; `\\help` lists them",
                String::from_iter(name.chars().take(40))
            ),
        })
    }
}

fn first_word(text: &str) -> (&str, &str) {
    let text = text.trim();
    text.split_once(char::is_whitespace).map_or((text, ""), |(word, rest)| (word, rest.trim_start()))
}

/// Reads a duration. A bare number is refused, because it could be seconds or milliseconds.
fn duration(text: &str) -> Option<SimDuration> {
    match Field::of(Unit::Ms, "").read(text) {
        Reading::Number(ms) if ms >= 0.0 && text.ends_with(char::is_alphabetic) => {
            Some(SimDuration::from_ms_f64(ms))
        }
        _ => None,
    }
}
