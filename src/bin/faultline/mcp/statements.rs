//! The tool that runs statements on a simulated cluster.

use super::call::{CallContext, Outcome};
use super::tools::Tool;
use crate::command_line::sql;
use faultline_console::Printed;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::json;

/// The number of rows that an answer shows.
const ROWS_MAX: usize = 200;

/// Runs SQL or CQL on a simulated cluster that starts empty.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RunSql {
    /// Statements that end in `;`, and commands such as `\crash NODE`; `\help` lists them.
    script: String,
    #[serde(default)]
    store: sql::Store,
    /// 1 if left out.
    shards: Option<u32>,
}

impl Tool for RunSql {
    fn call(self, work: &mut CallContext) -> Outcome {
        let (mut answers, mut events) = (Vec::new(), Vec::new());
        sql::run_script(&mut sql::open(self.store, self.shards, None)?, &self.script, |printed| {
            for printed in printed {
                match printed {
                    Printed::Answer(mut answered) => {
                        let left_out = answered
                            .result
                            .as_mut()
                            .map_or(0, |output| output.rows.drain(ROWS_MAX.min(output.rows.len())..).len());
                        let mut answer = answered.as_json();
                        if left_out > 0 {
                            answer["rows_left_out"] = left_out.into();
                        }
                        answers.push(answer);
                    }
                    Printed::Note(note) => events.push(note),
                }
            }
            Ok(())
        })?;
        work.answer(json!({"answers": answers, "events": events}))
    }
}
