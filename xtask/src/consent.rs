//! Asks for consent before anything outside the checkout and the user's caches is changed.

use std::io::{self, BufRead, IsTerminal, Write};
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Result, bail};

static IS_GIVEN: AtomicBool = AtomicBool::new(false);

/// Grants consent to all system changes for the rest of this command.
pub fn give() {
    IS_GIVEN.store(true, Ordering::Relaxed);
}

/// Returns whether standard input is a terminal, so that a user could answer a prompt.
pub fn is_interactive() -> bool {
    io::stdin().is_terminal()
}

/// Fails unless the user agrees to `action`, which completes "Faultline needs to …".
pub fn ask(action: &str) -> Result<()> {
    if IS_GIVEN.load(Ordering::Relaxed) {
        return Ok(());
    }
    ask_on(action, io::stdin().lock(), io::stderr())
}

fn ask_on(action: &str, mut input: impl BufRead, mut output: impl Write) -> Result<()> {
    write!(output, "Faultline needs to {action}.\nDo that now? [y/N] ")?;
    output.flush()?;
    let mut answer = String::new();
    input.read_line(&mut answer)?;
    if !matches!(answer.trim().to_ascii_lowercase().as_str(), "y" | "yes") {
        bail!("nothing was changed; do it yourself, or run this command again with --yes");
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_yes_agrees() {
        for (answer, agrees) in
            [("y\n", true), (" Yes\r\n", true), ("\n", false), ("no\n", false), ("", false)]
        {
            let mut asked = Vec::new();
            assert_eq!(ask_on("run `x`", answer.as_bytes(), &mut asked).is_ok(), agrees, "{answer:?}");
            assert!(asked.starts_with(b"Faultline needs to run `x`."));
        }
    }
}
