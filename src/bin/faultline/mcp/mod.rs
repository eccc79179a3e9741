//! `faultline mcp`: the Model Context Protocol on standard input and output.
//!
//! The [`server`] speaks the protocol and remembers scenarios under short ids. It simulates nothing: each [`call`] of one of
//! the [`tools`] is a process of its own, which ends when its time is up or the assistant cancels it.

mod batches;
mod call;
mod designs;
mod format;
mod harden;
mod interview;
mod runs;
mod search;
mod server;
mod statements;
mod tools;

use super::error::CommandError;
use clap::{Args, value_parser};
use std::process::ExitCode;

#[derive(Args)]
#[command(after_help = "\
An assistant starts this command itself. Most take this entry in their settings:

  {\"mcpServers\": {\"faultline\": {\"command\": \"faultline\", \"args\": [\"mcp\"]}}}

The tools read no files, write none, and use no network. Their links open while `faultline play` runs.")]
pub struct McpOptions {
    /// The address of the page that links lead to.
    #[arg(long, value_name = "URL", default_value = "http://127.0.0.1:8080/", value_parser = page_address)]
    base_url: String,
    /// The time limit of one tool call. After it, the call returns its partial result.
    #[arg(long, value_name = "SECONDS", default_value_t = 45, allow_negative_numbers = true, value_parser = value_parser!(u64).range(1..=3600))]
    time_limit: u64,
}

fn page_address(text: &str) -> Result<String, String> {
    let host = text.strip_prefix("http://").or_else(|| text.strip_prefix("https://"));
    if host.is_some_and(|host| !host.is_empty() && !host.contains(['#', ' '])) {
        Ok(text.to_string())
    } else {
        Err("it must be the address of the page without a #, such as https://example.org/faultline/"
            .to_string())
    }
}

pub fn serve(options: McpOptions) -> Result<ExitCode, CommandError> {
    let served = if call::is_this_process() { call::answer() } else { server::serve(options) };
    served.map(|()| ExitCode::SUCCESS).map_err(|error| CommandError::Assistant { problem: error.to_string() })
}
