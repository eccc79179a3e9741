//! Compiling the page for the browser: small for those who download it, or soon for whoever sits here.

use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context, Result};

use crate::wasm_target::{self, WasmRust};
use crate::{checkout, process};

/// The program that is the page and its worker.
pub const PROGRAM: &str = "faultline-ui";
/// The worker alone, compiled for speed.
pub const FAST: &str = "faultline-fast";
/// Vector instructions copy 16 bytes at once. Without the higher limits, moving a message would be `memory.copy`, for which
/// browsers leave WebAssembly.
const FAST_FLAGS: &str = "-Ctarget-feature=+simd128 -Cllvm-args=-max-store-memcpy=32 -Cllvm-args=-max-store-memmove=16 \
                          -Cllvm-args=-max-store-memset=32";
pub const TARGET: &str = "wasm32-unknown-unknown";
/// In `Cargo.toml`.
const PROFILE: &str = "site";

/// Settings of [`PROFILE`] for a page that is played where it is built: it need not be small, and the next one, after a
/// changed line, should come soon.
const SOON: [(&str, &str); 5] = [
    ("CARGO_PROFILE_SITE_OPT_LEVEL", "1"),
    ("CARGO_PROFILE_SITE_LTO", "off"),
    ("CARGO_PROFILE_SITE_CODEGEN_UNITS", "256"),
    ("CARGO_PROFILE_SITE_INCREMENTAL", "true"),
    ("CARGO_PROFILE_SITE_STRIP", "debuginfo"),
];

/// Settings of [`PROFILE`] for a page that comes from the user's own disk: its speed matters more than its size.
const INSTALLED: [(&str, &str); 3] = [
    ("CARGO_PROFILE_SITE_OPT_LEVEL", "2"),
    ("CARGO_PROFILE_SITE_LTO", "false"),
    ("CARGO_PROFILE_SITE_CODEGEN_UNITS", "8"),
];

/// Who the page is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum For {
    /// Everybody who opens it from a host: as small as it gets.
    Hosts,
    /// Whoever builds it, on this machine.
    ThisMachine,
    /// Whoever installs the program by cargo, and may have nothing but Rust.
    Installing,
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
        // Trunk works offline: what the browser's part depends on is fetched here.
        process::run(process::cargo().current_dir(checkout::root()).args(["fetch", "--quiet"]))
            .context("the crates that Faultline depends on could not be fetched; is there a network?")?;
        Ok(Compiling { rust: wasm_target::set_up()?, page_is_for })
    }

    /// Lets `command` compile the page, itself or by what it starts, which it also finds in `folders`.
    pub fn configure(&self, command: &mut Command, folders: &[PathBuf]) -> Result<()> {
        self.rust.configure(command);
        let first: Vec<PathBuf> = folders.iter().cloned().chain(self.rust.programs()).collect();
        command.env("PATH", process::path_with_first(&first)?);
        command.env("CARGO_TARGET_DIR", target_folder());
        // By these the module is cut into parts.
        command.env("CARGO_TARGET_WASM32_UNKNOWN_UNKNOWN_RUSTFLAGS", "-Clink-arg=--emit-relocs");
        let settings: &[_] = match self.page_is_for {
            For::Hosts => &[],
            For::ThisMachine => &SOON,
            For::Installing => &INSTALLED,
        };
        command.envs(settings.iter().copied());
        Ok(())
    }

    /// Whether the Rust that runs us, and so its linter, compiles for the browser.
    pub fn is_by_our_rust(&self) -> bool {
        self.rust == WasmRust::Rustup
    }

    /// Compiles the page: see [`module`].
    pub fn run(&self) -> Result<()> {
        process::run(&mut self.cargo(PROGRAM, "page")?).context("the site could not be built")
    }

    /// Compiles [`FAST`], and returns its module.
    pub fn run_fast(&self) -> Result<PathBuf> {
        let mut cargo = self.cargo(FAST, "fast")?;
        // Under the page's profile, so that macros and build scripts are compiled once for both.
        cargo
            .env("CARGO_PROFILE_SITE_OPT_LEVEL", "3")
            .env("CARGO_TARGET_WASM32_UNKNOWN_UNKNOWN_RUSTFLAGS", FAST_FLAGS);
        process::run(&mut cargo).context("the fast simulation could not be built")?;
        Ok(module().with_file_name(format!("{FAST}.wasm")))
    }

    fn cargo(&self, program: &str, feature: &str) -> Result<Command> {
        let mut cargo = Command::new(self.rust.cargo());
        self.configure(&mut cargo, &[])?;
        cargo.current_dir(checkout::root()).args(["build", "--bin", program, "--features", feature]);
        cargo.args(["--target", TARGET, "--profile", PROFILE]);
        Ok(cargo)
    }
}

/// Where the compiled module stands, whoever had it compiled.
pub fn module() -> PathBuf {
    target_folder().join(TARGET).join(PROFILE).join(format!("{PROGRAM}.wasm"))
}

/// A folder of its own: the Rust that compiles for the browser may not be the one that compiles for this machine, and each
/// would compile everything anew after the other.
fn target_folder() -> PathBuf {
    checkout::target().join("wasm")
}
