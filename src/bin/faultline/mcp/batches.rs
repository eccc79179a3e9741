//! JSON-RPC batches, which revision 2025-03-26 of the protocol requires a server to accept.
//!
//! `rmcp` reads one message a line. So a batch is split on its way in, and its responses are gathered on their way out.

use serde_json::{Value, json};
use std::io::{self, Write};
use std::sync::{Arc, Mutex, MutexGuard};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, DuplexStream};
use tokio::task::JoinHandle;

const BUFFER_BYTES: usize = 64 << 10;

/// A batch whose responses are being gathered.
struct Batch {
    /// The ids of the requests that have no response yet.
    open: Vec<Value>,
    responses: Vec<Value>,
}

#[derive(Default)]
struct Batches(Vec<Batch>);

impl Batches {
    /// Returns the lines that stand for a line of input.
    fn split(&mut self, line: Vec<u8>) -> Vec<u8> {
        let messages = match serde_json::from_slice(&line) {
            Ok(Value::Array(messages)) if !messages.is_empty() => messages,
            Ok(message) => {
                self.note_cancellation(&message);
                return line;
            }
            Err(_) => return line,
        };
        let is_call = |message: &Value| message["jsonrpc"] == "2.0" && message["method"].is_string();
        let (calls, invalid): (Vec<Value>, Vec<Value>) = messages.into_iter().partition(is_call);
        let error = |_| json!({"jsonrpc": "2.0", "id": null, "error": {"code": -32600, "message": "Invalid Request"}});
        let open = calls.iter().filter_map(|call| call.get("id").cloned()).collect();
        self.0.push(Batch { open, responses: invalid.iter().map(error).collect() });
        calls.iter().for_each(|call| self.note_cancellation(call));
        calls.iter().flat_map(|call| format!("{call}\n").into_bytes()).collect()
    }

    /// Stops waiting for a request that the client cancels, because it gets no response.
    fn note_cancellation(&mut self, message: &Value) {
        if message["method"] == "notifications/cancelled" {
            self.0.iter_mut().for_each(|batch| batch.open.retain(|id| *id != message["params"]["requestId"]));
        }
    }

    /// Keeps a line of output if it is a response in a batch. Otherwise returns it.
    fn gather(&mut self, line: Vec<u8>) -> Vec<u8> {
        let parsed = (!self.0.is_empty()).then(|| serde_json::from_slice::<Value>(&line).ok());
        let Some(response) = parsed.flatten().filter(|message| message["method"].is_null()) else {
            return line;
        };
        let Some(batch) = self.0.iter_mut().find(|batch| batch.open.contains(&response["id"])) else {
            return line;
        };
        batch.open.retain(|id| *id != response["id"]);
        batch.responses.push(response);
        Vec::new()
    }

    /// Removes the complete batches, and returns their responses as lines.
    fn take_complete(&mut self) -> Vec<u8> {
        let complete = self.0.extract_if(.., |batch| batch.open.is_empty());
        let answered = complete.filter(|batch| !batch.responses.is_empty());
        answered.flat_map(|batch| format!("{}\n", Value::Array(batch.responses)).into_bytes()).collect()
    }
}

/// Returns the server's end of standard input and output, and a task that ends when all its output is written.
pub(super) fn stdio() -> (DuplexStream, JoinHandle<io::Result<()>>) {
    let (server, own) = tokio::io::duplex(BUFFER_BYTES);
    let (from_server, mut to_server) = tokio::io::split(own);
    let batches = Arc::new(Mutex::new(Batches::default()));
    let of_input = Arc::clone(&batches);
    tokio::spawn(async move {
        let (mut input, mut line) = (BufReader::new(tokio::io::stdin()), Vec::new());
        while input.read_until(b'\n', &mut line).await.is_ok_and(|bytes| bytes > 0) {
            let lines = lock(&of_input).split(std::mem::take(&mut line));
            print(&lock(&of_input).take_complete())?;
            to_server.write_all(&lines).await?;
        }
        to_server.shutdown().await
    });
    let output = tokio::spawn(async move {
        let (mut output, mut line) = (BufReader::new(from_server), Vec::new());
        while output.read_until(b'\n', &mut line).await? > 0 {
            let mut batches = lock(&batches);
            print(&[batches.gather(std::mem::take(&mut line)), batches.take_complete()].concat())?;
        }
        Ok(())
    });
    (server, output)
}

fn lock(batches: &Mutex<Batches>) -> MutexGuard<'_, Batches> {
    batches.lock().expect("nothing panics while it holds the lock")
}

fn print(lines: &[u8]) -> io::Result<()> {
    let mut out = io::stdout().lock();
    out.write_all(lines).and_then(|()| out.flush())
}
