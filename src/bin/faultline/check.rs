//! `faultline check`: reads a history and says whether it is linearizable, or keeps an isolation level.

use super::error::CommandError;
use super::input;
use super::{HistoryOptions, UNKNOWN, VIOLATED, print};
use clap::ValueEnum;
use faultline_check::assumptions::Assumptions;
use faultline_check::dependencies::Level;
use faultline_check::elle::{IsolationCheck, Workload};
use faultline_check::import::{self, Format};
use faultline_check::linearizability::search::Limits;
use faultline_check::linearizability::{HistoryVerdict, Object};
use faultline_report::history_check::{CheckError, HistoryCheck, text};
use std::process::ExitCode;

/// The data model against which a history is checked.
#[derive(Clone, Copy, ValueEnum)]
pub enum Model {
    Register,
    CasRegister,
    Counter,
    Set,
    Kv,
    #[value(alias = "list_append")]
    ListAppend,
    #[value(alias = "rw_register")]
    RwRegister,
}

/// The file format of a history.
#[derive(Clone, Copy, ValueEnum)]
pub enum FileFormat {
    /// Detects the format from the start of the file.
    Auto,
    Jsonl,
    Edn,
    JepsenLog,
}

pub fn check(options: &HistoryOptions) -> Result<ExitCode, CommandError> {
    let format = match options.format {
        FileFormat::Auto => None,
        FileFormat::Jsonl => Some(Format::Jsonl),
        FileFormat::Edn => Some(Format::Edn),
        FileFormat::JepsenLog => Some(Format::JepsenLog),
    };
    let object = match options.model {
        Model::Register => Object::Register,
        Model::CasRegister => Object::CasRegister,
        Model::Counter => Object::Counter,
        Model::Set => Object::Set,
        Model::Kv => Object::Text,
        Model::ListAppend => return check_isolation(options, Workload::ListAppend, format),
        Model::RwRegister => return check_isolation(options, Workload::RwRegister, format),
    };
    if options.isolation.is_some() {
        return Err(CommandError::IsolationWithoutTransactions);
    }
    let (calls, format) = input::history(&options.file, format)?;
    let limits = Limits { steps: options.steps, ..Limits::DEFAULT };
    let check = || {
        let initial = import::value(&options.initial).map_err(CheckError::Initial)?;
        let assumed = Assumptions { initial, failed_cas_compared: options.failed_cas_compared };
        HistoryCheck::new(&calls, format, (object, limits), &assumed)
    };
    let (checked, ..) =
        check().map_err(|error| CommandError::History { path: options.file.clone(), error })?;
    if options.json {
        print(&format!("{}\n", checked.to_json()))?;
    } else {
        print(&text(&checked))?;
    }
    Ok(exit_code(checked.verdict))
}

fn check_isolation(
    options: &HistoryOptions,
    workload: Workload,
    format: Option<Format>,
) -> Result<ExitCode, CommandError> {
    if options.initial != "nil" || options.failed_cas_compared {
        return Err(CommandError::AssumptionWithTransactions);
    }
    let history = input::history_text(&options.file)?;
    let level = options.isolation.unwrap_or(Level::Serializable);
    let checked = IsolationCheck::new(&history, format, workload, level)
        .map_err(|error| CommandError::History { path: options.file.clone(), error: error.into() })?;
    if options.json {
        print(&format!("{}\n", checked.to_json()))?;
    } else {
        print(&checked.to_string())?;
    }
    Ok(exit_code(checked.verdict))
}

fn exit_code(verdict: HistoryVerdict) -> ExitCode {
    match verdict {
        HistoryVerdict::Ok => ExitCode::SUCCESS,
        HistoryVerdict::Violated => ExitCode::from(VIOLATED),
        HistoryVerdict::Unknown => ExitCode::from(UNKNOWN),
    }
}
