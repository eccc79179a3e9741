#![no_main]

use faultline_check::import::Format;
use faultline_check::linearizability::Object;
use faultline_check::linearizability::search::Limits;
use faultline_report::history_check::HistoryCheck;
use libfuzzer_sys::fuzz_target;

fuzz_target!(|text: &str| {
    for object in Object::ALL {
        let _ =
            HistoryCheck::of(text, Some(Format::JepsenLog), object, Limits { steps: 1_000, bytes: 1 << 20 });
    }
});
