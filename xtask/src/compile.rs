//! Compiling the page for the browser: a release build or a development build.

use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context, Result};

use crate::wasm_target::{self, WasmRust};
use crate::{checkout, process};

/// The program that is the page and its worker.
pub const PROGRAM: &str = "faultline-ui";
pub const TARGET: &str = "wasm32-unknown-unknown";

/// Settings of the profile `site` for a page that comes from the user's own disk: its size does not matter.
const INSTALLED: [(&str, &str); 2] =
    [("CARGO_PROFILE_SITE_LTO", "false"), ("CARGO_PROFILE_SITE_CODEGEN_UNITS", "8")];

/// Who the page is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum For {
    /// Everybody who opens it from a host: small and fast.
    Hosts,
    /// Whoever builds it, on this machine.
    ThisMachine,
    /// Whoever installs the program by cargo, and may have nothing but Rust.
    Installing,
}

impl For {
    /// In `Cargo.toml`.
    fn profile(self) -> &'static str {
        if self == For::ThisMachine { "site-quick" } else { "site" }
    }

    /// Where the compiled module stands.
    pub fn module(self) -> PathBuf {
        target_folder().join(TARGET).join(self.profile()).join(format!("{PROGRAM}.wasm"))
    }
}

/// All that it takes to compile the page.
pub struct Compiling {
    rust: WasmRust,
    pub page_is_for: For,
}

impl Compiling {
    /// Finds or sets up what is needed.
    pub fn set_up(page_is_for: For) -> Result<Compiling> {
        if page_is_for == For::Installing {
            // `build.rs` has found the target. Installing one program is no permission to install others.
            return Ok(Compiling { rust: WasmRust::Rustup, page_is_for });
        }
        process::run(process::cargo().current_dir(checkout::root()).args(["fetch", "--quiet"]))
            .context("the crates that Faultline depends on could not be fetched; is there a network?")?;
        Ok(Compiling { rust: wasm_target::set_up()?, page_is_for })
    }

    /// Whether the Rust that runs us, and so its linter, compiles for the browser.
    pub fn is_by_our_rust(&self) -> bool {
        self.rust == WasmRust::Rustup
    }

    /// Compiles the page, and returns its module.
    pub fn run(&self) -> Result<PathBuf> {
        let mut cargo = Command::new(self.rust.cargo());
        self.rust.configure(&mut cargo);
        cargo.env("PATH", process::path_with_first(self.rust.programs().as_slice())?);
        cargo.env("CARGO_TARGET_DIR", target_folder());
        if self.page_is_for == For::Installing {
            cargo.envs(INSTALLED);
        }
        cargo.current_dir(checkout::root()).args(["build", "--package", "faultline", "--bin", PROGRAM]);
        cargo.args(["--features", "split", "--target", TARGET, "--profile", self.page_is_for.profile()]);
        process::run(&mut cargo).context("the site could not be built")?;
        Ok(self.page_is_for.module())
    }
}

/// A folder of its own: the Rust that compiles for the browser may not be the one that compiles for this machine, and each
/// would compile everything anew after the other.
fn target_folder() -> PathBuf {
    checkout::target().join("wasm")
}
