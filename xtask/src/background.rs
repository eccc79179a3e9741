//! A step that runs in the background. Its output is captured, and printed when the step is awaited.

use std::fs::{self, File};
use std::path::PathBuf;
use std::process::{Child, Command};
use std::time::Instant;

use anyhow::{Context, Result, bail};

use crate::checkout;
use crate::steps::Steps;

/// A child process that runs beside other steps. It is killed if dropped before it finishes.
pub struct BackgroundStep {
    name: &'static str,
    child: Child,
    printed: PathBuf,
    started: Instant,
}

impl BackgroundStep {
    /// Starts `command` in the background, with its output redirected to a log file.
    pub fn start(name: &'static str, command: &mut Command) -> Result<BackgroundStep> {
        println!("\n==> {name}: begins now, goes on beside what follows");
        let printed = checkout::target().join(format!("{}.log", name.replace(' ', "-")));
        let file = File::create(&printed).with_context(|| format!("creating {}", printed.display()))?;
        let child = command.stdout(file.try_clone()?).stderr(file).spawn();
        let child = child.with_context(|| format!("could not start step \"{name}\""))?;
        Ok(BackgroundStep { name, child, printed, started: Instant::now() })
    }

    /// Waits for the background step to exit, and prints its output.
    pub fn finish(mut self, steps: &mut Steps) -> Result<()> {
        steps.announce(self.name);
        let waited_from = Instant::now();
        let status = self.child.wait()?;
        print!("{}", fs::read_to_string(&self.printed).unwrap_or_default());
        println!("({} s in all, most of them beside other steps)", self.started.elapsed().as_secs());
        // Record only the time spent waiting, so that the table's total is the wall time.
        steps.note(self.name, waited_from.elapsed(), status.success());
        if !status.success() {
            bail!("step \"{}\" failed ({status})", self.name);
        }
        Ok(())
    }
}

impl Drop for BackgroundStep {
    fn drop(&mut self) {
        // Killing a process that has already exited is harmless.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
