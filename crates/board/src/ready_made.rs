//! Request templates that one click adds to a scenario, together with the rows that they need.

use super::requests::{requests_of, write_requests};
use faultline_texts::text;
use serde_json::Value;
use strum::VariantArray as _;

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum_macros::VariantArray)]
pub enum ReadyMade {
    Transfer,
    BookASeat,
    TakeFromStock,
    StayOnCall,
    Pay,
    UnderALock,
}

impl ReadyMade {
    pub const ALL: [ReadyMade; ReadyMade::VARIANTS.len()] = *ReadyMade::VARIANTS.first_chunk().unwrap();

    pub fn title(self) -> &'static str {
        match self {
            ReadyMade::Transfer => text!("board.ready.transfer"),
            ReadyMade::BookASeat => text!("board.ready.seat"),
            ReadyMade::TakeFromStock => text!("board.ready.stock"),
            ReadyMade::StayOnCall => text!("board.ready.on-call"),
            ReadyMade::Pay => text!("board.ready.pay"),
            ReadyMade::UnderALock => text!("board.ready.lock"),
        }
    }

    /// Returns a request template's editor text, the data category that it uses, and that category's initial
    /// row value. The stock and on-call templates read without a lock, as most programs do, so they are
    /// correct only at some isolation levels.
    fn parts(self) -> (&'static [&'static str], &'static str, i32) {
        match self {
            ReadyMade::Transfer => (
                &[
                    "transfer: begin, read accounts[from] and accounts[to] for update, require accounts[from] >= 10, subtract 10 from accounts[from], add 10 to accounts[to], commit",
                ],
                "accounts",
                1_000,
            ),
            ReadyMade::BookASeat => (
                &[
                    "book: begin, read seats for update, require seats = 0, write seats = 1, commit",
                    "cancel: write seats = 0",
                ],
                "seats",
                0,
            ),
            ReadyMade::TakeFromStock => (
                &[
                    "take: begin, read stock, require stock >= 1, write stock = stock - 1, commit",
                    "restock: add 1 to stock",
                ],
                "stock",
                20,
            ),
            ReadyMade::StayOnCall => (
                &[
                    "go-home: begin, read doctors, read doctors[partner], require doctors + doctors[partner] >= 2, write doctors = 0, commit",
                    "come-back: write doctors = 1",
                ],
                "doctors",
                1,
            ),
            ReadyMade::Pay => (
                &["pay: begin, insert payments[new], subtract 10 from wallets, commit"],
                "wallets",
                1_000_000,
            ),
            ReadyMade::UnderALock => (
                &[
                    "job: lock totals in locks for 200 ms, read totals with token, wait 5 ms, write totals = totals + 1 with token, unlock totals",
                ],
                "totals",
                0,
            ),
        }
    }

    /// Adds the template's requests to a scenario, skipping those that the scenario already has.
    pub fn add_to(self, scenario: &mut Value) {
        let (lines, data, initial) = self.parts();
        let is_new = |line: &&&str| {
            line.split_once(':').is_some_and(|(name, _)| scenario["workload"]["requests"][name].is_null())
        };
        let written =
            lines.iter().filter(is_new).fold(requests_of(scenario), |written, line| written + "\n" + line);
        write_requests(scenario, &written);
        let Some(Value::Object(kind)) = scenario.pointer_mut(&format!("/workload/data/{data}")) else {
            return;
        };
        kind.entry("initial").or_insert(initial.into());
        if self == ReadyMade::Transfer {
            kind.insert("keeps_total".to_string(), true.into());
        }
    }
}
