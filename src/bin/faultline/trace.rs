//! `faultline trace`: follows example requests, or one given request, through a run.

use super::error::CommandError;
use super::{DURATION_MS_MAX, WhichRun, input, otlp, output, trace_text};
use clap::{Args, ValueEnum};
use faultline_engine::SimTime;
use faultline_session::Session;
use faultline_session::layout::layout;
use faultline_session::tracing::{self};
use faultline_trace::Request;
use faultline_words::trace_words::Example;
use faultline_words::trace_words::{Traced, request_name};
use serde_json::{Value, json};
use std::path::PathBuf;
use std::process::ExitCode;

#[derive(Args)]
#[command(after_help = "\
Shows a request's critical path: everything that its answer waited for, on the network, in queues, on cores, on
locks, on disks and at replicas. Messages that the answer did not wait for follow. Without --example or --request,
it shows one request of each kind of example that the run has.")]
pub struct TraceOptions {
    #[command(flatten)]
    run: WhichRun,
    /// Only these examples.
    #[arg(long, value_name = "KIND", value_delimiter = ',')]
    example: Vec<Wanted>,
    /// This request, as `trace`, `explain` and `ledger` name it: 2#711 is operation 711 of client 2.
    #[arg(long, value_name = "CLIENT#NUMBER", conflicts_with = "example", value_parser = request_number)]
    request: Option<String>,
    /// Chooses among the requests that end from this time on, in simulated ms.
    #[arg(long, value_name = "MS", default_value_t = 0)]
    from_ms: u64,
    /// Chooses among the requests that end up to this time.
    #[arg(long, value_name = "MS")]
    to_ms: Option<u64>,
    /// Also writes the traces as OpenTelemetry's OTLP JSON, which Jaeger opens; - for standard output.
    #[arg(long, value_name = "FILE")]
    otlp: Option<PathBuf>,
    /// Prints one JSON object with `traces`.
    #[arg(long)]
    json: bool,
}

#[derive(Clone, Copy, PartialEq, ValueEnum)]
enum Wanted {
    /// The read and the write with the median latency.
    Typical,
    /// The read and the write at the 99th percentile.
    P99,
    /// A request with the most frequent error.
    Failed,
    /// A read that missed an acknowledged write.
    OldRead,
    /// The last write to that row before the stale read.
    EarlierWrite,
    /// An acknowledged write that was lost.
    LostWrite,
    /// The typical read and write before the first fault.
    BeforeFault,
}

impl Wanted {
    fn of(example: Example) -> Wanted {
        match example {
            Example::Slow => Wanted::P99,
            Example::Failed => Wanted::Failed,
            Example::OldRead => Wanted::OldRead,
            Example::EarlierWrite => Wanted::EarlierWrite,
            Example::LostWrite => Wanted::LostWrite,
            Example::Healthy => Wanted::BeforeFault,
            _ => Wanted::Typical,
        }
    }

    fn name(self) -> String {
        self.to_possible_value().map(|value| value.get_name().to_string()).unwrap_or_default()
    }
}

fn request_number(text: &str) -> Result<String, String> {
    let numbers = text
        .split_once('#')
        .and_then(|(client, number)| Some((client.parse::<u32>().ok()?, number.parse::<u64>().ok()?)));
    let (client, number) =
        numbers.ok_or("a request is named by its client and its number, such as '2#711'")?;
    Ok(format!("{client}#{number}"))
}

pub fn trace(options: &TraceOptions) -> Result<ExitCode, CommandError> {
    output::check_out(options.otlp.as_deref(), options.json)?;
    let (mut session, only) = input::opened_run(&options.run)?;
    let time = |ms: u64| SimTime::from_ms(ms.min(DURATION_MS_MAX)).min(session.end());
    let (from, to) = (time(options.from_ms), time(options.to_ms.unwrap_or(u64::MAX)));
    session.run_until(session.end());
    let (layout, mut traces) = (layout(&session), Vec::new());
    for cluster in (0..session.clusters().len()).filter(|cluster| only.is_none_or(|only| only == *cluster)) {
        for (example, request) in chosen(options, &session, cluster, (from, to)) {
            let (run, layout) = (&session.clusters()[cluster], &layout.clusters[cluster]);
            let is_read = |last: &&Traced| {
                (last.example, example) == (Some(Example::OldRead), Some(Example::EarlierWrite))
            };
            let read = traces.last().filter(is_read).map(|last| last.trace.clone());
            match tracing::trace(&session, cluster, &request) {
                Some(trace) => traces.push(Traced { run, layout, example, trace, read }),
                None => eprintln!(
                    "warning: too much happens during the request {} to trace it",
                    request_name(&request)
                ),
            }
        }
    }
    if let Some(path) = &options.otlp {
        output::check_not_input(path)?;
        output::write(path, output::json_text(&otlp::export(&traces)))?;
    }
    let as_json = |traced: &Traced| {
        trace_text::as_json(traced, traced.example.map(|example| Wanted::of(example).name()))
    };
    match (options.json, traces.is_empty()) {
        (true, _) => output::print_json(&json!({"traces": Value::from_iter(traces.iter().map(as_json))}))?,
        (false, true) => output::print_beside(options.otlp.as_deref(), &nothing(options, (from, to)))?,
        (false, false) => output::print_beside(
            options.otlp.as_deref(),
            &Vec::from_iter(traces.iter().map(trace_text::as_text)).join("\n"),
        )?,
    }
    Ok(ExitCode::SUCCESS)
}

fn chosen(
    options: &TraceOptions,
    session: &Session,
    cluster: usize,
    (from, to): (SimTime, SimTime),
) -> Vec<(Option<Example>, Request)> {
    let (requests, is_cut_short) = tracing::requests(session, cluster, from, to);
    if let Some(last) = requests.last().filter(|_| is_cut_short) {
        let ms = last.completed.as_ms_f64().floor();
        eprintln!(
            "warning: only the first {} requests are considered; --from-ms {ms} has the next",
            requests.len()
        );
    }
    if let Some(name) = &options.request {
        return Vec::from_iter(
            requests.iter().find(|request| request_name(request) == *name).map(|request| (None, *request)),
        );
    }
    let is_wanted =
        |example: Example| options.example.is_empty() || options.example.contains(&Wanted::of(example));
    let examples = tracing::examples(session, cluster, &requests).into_iter();
    examples
        .filter(|(example, _)| is_wanted(*example))
        .map(|(example, request)| (Some(example), request))
        .collect()
}

fn nothing(options: &TraceOptions, (from, to): (SimTime, SimTime)) -> String {
    let what = match &options.request {
        Some(name) => format!("No request {name}"),
        None if options.example.is_empty() => "No request".to_string(),
        None => format!(
            "No request of the kind {}",
            Vec::from_iter(options.example.iter().map(|kind| kind.name())).join(" or ")
        ),
    };
    format!("{what} ends between {} ms and {} ms.\n", from.as_ms_f64(), to.as_ms_f64())
}
