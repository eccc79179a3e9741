//! Patches Yew's scheduler, so that the page renders each event before it handles the next.
//!
//! After 16 ms of work, Yew 0.23 sets a timer, and handles no message until it fires. Browsers deliver key
//! events before timers. On a slow device a key then reaches a stale page: Enter finds its button still
//! disabled, or locks a number without its last digits. Yew has no setting for this, so its timer is replaced
//! by a microtask.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, ensure};

/// The JavaScript call that wasm-bindgen generates for both Yew's and gloo's timers. Only Yew's is replaced,
/// since gloo's are the page's own timers.
const TIMER: &str = "setTimeout(arg0, arg1)";
/// The wrapper that marks gloo's timer call, because only gloo catches exceptions.
const CATCHING: &str = "handleError(";
/// The name prefix of every wasm-bindgen import.
const IMPORT: &str = "__wbg_";
/// The replacement for Yew's timer call. Yew ignores the returned timer id.
const MICROTASK: &str = "(queueMicrotask(arg0), 0)";

/// Replaces Yew's timer with a microtask in the script that wasm-bindgen generated.
pub fn keep_order(script: &Path) -> Result<()> {
    let text = fs::read_to_string(script).with_context(|| format!("reading {}", script.display()))?;
    Ok(fs::write(script, without_timer(&text)?)?)
}

fn without_timer(script: &str) -> Result<String> {
    let is_yews = |at: &usize| {
        let before = &script[..*at];
        before.ends_with(' ')
            && before.rsplit_once(IMPORT).is_some_and(|(_, import)| !import.contains(CATCHING))
    };
    let found: Vec<usize> = script.match_indices(TIMER).map(|(at, _)| at).filter(is_yews).collect();
    ensure!(
        found.len() == 1,
        "{} of the page's imports look like Yew's timer, not one; after an update of Yew or wasm-bindgen, see {}",
        found.len(),
        file!()
    );
    Ok([&script[..found[0]], MICROTASK, &script[found[0] + TIMER.len()..]].concat())
}

#[cfg(test)]
mod tests {
    use super::*;

    const OF_GLOO: &str = "__wbg_setTimeout_1: function() { return handleError(function (arg0, arg1) {
        const ret = setTimeout(arg0, arg1);
        return ret;
    }, arguments); },\n";

    fn of_yew(call: &str) -> String {
        format!("__wbg_setTimeout_2: function(arg0, arg1) {{\n const ret = {call};\n return ret;\n }},\n")
    }

    #[test]
    fn only_the_timer_of_yew_is_replaced() {
        let script = |call| [OF_GLOO, &of_yew(call), OF_GLOO].concat();
        assert_eq!(without_timer(&script(TIMER)).expect("it has one"), script(MICROTASK));
    }

    #[test]
    fn none_or_two_are_an_error() {
        assert!(without_timer(OF_GLOO).is_err());
        assert!(without_timer(&of_yew(TIMER).repeat(2)).is_err());
    }
}
