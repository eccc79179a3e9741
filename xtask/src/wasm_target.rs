//! Finds or installs a Rust toolchain that compiles for `wasm32-unknown-unknown`.
//!
//! These options are tried in order, and anything installed is kept:
//!
//! 1. the toolchain that runs xtask, if rustup has added the target;
//! 2. Debian's newer Rust, if an earlier run has built a standard library for it;
//! 3. `rustup target add`, which is the ordinary way;
//! 4. on Debian, if rustup reaches no server: Debian's `rustc-web`, with a wasm32 standard library built from
//!    source.
//!
//! A toolchain is tested by compiling a two-line probe. That also catches a half-built standard library, and
//! one built for a compiler that Debian has since replaced.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use anyhow::{Context, Result, bail};

use crate::{checkout, consent, debian, process};

const TARGET: &str = "wasm32-unknown-unknown";

/// The time limit for `rustup target add`, which downloads about 20 MB and may hang without a network.
const RUSTUP_TIME_LIMIT: Duration = Duration::from_secs(60);

const BY_HAND: &str = "by hand: rustup target add wasm32-unknown-unknown";

/// The Debian packages for its Rust toolchain (installed beside rustup's), the library source, and a linker
/// of the same LLVM version.
const DEBIAN_PACKAGES: [&str; 4] = ["rustc-web", "cargo-web", "rust-web-src", "lld-22"];
const DEBIAN_PROGRAMS: &str = "/usr/bin";
const DEBIAN_LINKER: &str = "/usr/lib/llvm-22/bin/wasm-ld";
const DEBIAN_TARGET_LIBRARY: &str = "/usr/lib/rustlib/wasm32-unknown-unknown";

/// The name of the dummy package used to build the standard library. It must differ from that library's crate
/// names.
const SCRATCH_PACKAGE: &str = "standard_library_scratch";

/// The source of a small library that tests a WebAssembly toolchain. It allocates, so linking it requires the
/// standard library.
const PROBE: &str = "\
#[unsafe(no_mangle)]
pub extern \"C\" fn probe() {
    drop(vec![std::time::Duration::ZERO])
}
";

/// A Rust toolchain that compiles for WebAssembly.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WasmRust {
    /// The toolchain that runs xtask.
    Rustup,
    /// Debian's toolchain, in `/usr/bin`.
    Debian,
}

impl WasmRust {
    /// Returns the folder that must come first on PATH to select this toolchain's cargo and rustc.
    pub fn programs(self) -> Option<PathBuf> {
        match self {
            WasmRust::Rustup => None,
            WasmRust::Debian => Some(PathBuf::from(DEBIAN_PROGRAMS)),
        }
    }

    /// Returns the path of this toolchain's cargo.
    pub fn cargo(self) -> PathBuf {
        match self {
            WasmRust::Rustup => PathBuf::from(process::cargo().get_program()),
            WasmRust::Debian => Path::new(DEBIAN_PROGRAMS).join("cargo"),
        }
    }

    /// Sets up the environment of `command` to compile with this toolchain. The caller sets PATH.
    pub fn configure(self, command: &mut Command) {
        process::forget_outer_cargo(command);
        if self == WasmRust::Debian {
            command.env("CARGO_TARGET_WASM32_UNKNOWN_UNKNOWN_LINKER", DEBIAN_LINKER);
            // Set by `cargo run` to rustup's libraries, which are not this compiler's.
            command.env_remove("LD_LIBRARY_PATH");
            for rustup_only in ["RUSTC", "RUSTDOC", "RUSTUP_TOOLCHAIN"] {
                command.env_remove(rustup_only);
            }
        }
    }

    /// Returns whether this toolchain can compile and link a small test library for WebAssembly.
    fn works(self, scratch: &Path) -> bool {
        let compile = || -> Result<()> {
            fs::create_dir_all(scratch)?;
            let source = scratch.join("probe.rs");
            fs::write(&source, PROBE)?;
            let program =
                self.programs().map_or_else(|| PathBuf::from("rustc"), |folder| folder.join("rustc"));
            let mut command = Command::new(program);
            self.configure(&mut command);
            command.args(["--edition=2024", "--crate-type=cdylib", "--target", TARGET]);
            if self == WasmRust::Debian {
                command.arg(format!("-Clinker={DEBIAN_LINKER}"));
            }
            command.arg("--out-dir").arg(scratch).arg(&source).stdout(Stdio::null()).stderr(Stdio::null());
            process::run(&mut command)
        };
        compile().is_ok()
    }
}

/// Finds or installs a toolchain that compiles for WebAssembly.
pub fn set_up() -> Result<WasmRust> {
    let scratch = checkout::target().join("wasm-rust");
    let probe = scratch.join("probe");
    if let Some(found) = [WasmRust::Rustup, WasmRust::Debian].into_iter().find(|rust| rust.works(&probe)) {
        return Ok(found);
    }
    consent::ask(&format!("run `rustup target add {TARGET}`, so that Rust compiles for the browser"))?;
    println!("Adding the {TARGET} target to Rust (under a minute) ...");
    let mut rustup = Command::new("rustup");
    rustup.args(["target", "add", TARGET]).stdin(Stdio::null());
    let refusal = match process::run_within(&mut rustup, RUSTUP_TIME_LIMIT) {
        Ok(()) if WasmRust::Rustup.works(&probe) => return Ok(WasmRust::Rustup),
        Ok(()) => anyhow::anyhow!("rustup added the target, yet `rustc` compiles nothing for it"),
        Err(error) => error,
    };
    if !debian::is_debian() {
        return Err(refusal.context(format!("Rust can't compile for the browser; {BY_HAND}")));
    }
    println!("rustup could not ({refusal:#}). Taking Debian's own Rust for the browser's part instead.");
    let result = set_up_debian(&scratch);
    // Another checkout may have set it up concurrently.
    if WasmRust::Debian.works(&probe) {
        return Ok(WasmRust::Debian);
    }
    result.with_context(|| format!("Debian's Rust could not be set up either; {BY_HAND}"))?;
    bail!("Debian's Rust was set up, yet compiles nothing for {TARGET}; {BY_HAND}")
}

fn set_up_debian(scratch: &Path) -> Result<()> {
    consent::ask(&format!("put a standard library for the browser into {DEBIAN_TARGET_LIBRARY}, as root"))?;
    debian::install(&DEBIAN_PACKAGES, "compiling for the browser")?;
    println!("Building the wasm32 standard library (one to two minutes) ...");
    let libraries = build_standard_library(&scratch.join("standard-library"))?;
    install_standard_library(&libraries)
}

/// Builds the wasm32 standard library from Debian's source package, and returns its `.rlib` files.
fn build_standard_library(scratch: &Path) -> Result<Vec<PathBuf>> {
    if scratch.exists() {
        fs::remove_dir_all(scratch)?;
    }
    fs::create_dir_all(scratch.join("src"))?;
    fs::write(scratch.join("src/lib.rs"), "")?;
    let manifest = format!("[package]\nname = \"{SCRATCH_PACKAGE}\"\nedition = \"2024\"\n\n[workspace]\n");
    fs::write(scratch.join("Cargo.toml"), manifest)?;

    let mut build = Command::new(Path::new(DEBIAN_PROGRAMS).join("cargo"));
    WasmRust::Debian.configure(&mut build);
    build.current_dir(scratch).env("PATH", process::path_with_first(&[DEBIAN_PROGRAMS.into()])?);
    // Building the standard library is an unstable feature, which this permits on a stable compiler. Without
    // bitcode in the libraries, link-time optimisation of what uses them fails.
    build.env("RUSTC_BOOTSTRAP", "1").env("RUSTFLAGS", "-Cembed-bitcode=yes");
    build.args([
        "build",
        "--release",
        "--target",
        TARGET,
        "-Zbuild-std=std,panic_abort",
        "--target-dir",
        "target",
    ]);
    process::run(&mut build)?;

    let built = scratch.join("target").join(TARGET).join("release").join("deps");
    let own = format!("lib{SCRATCH_PACKAGE}-");
    let mut libraries = Vec::new();
    for entry in fs::read_dir(&built).with_context(|| format!("reading {}", built.display()))? {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        if name.ends_with(".rlib") && !name.starts_with(&own) {
            libraries.push(path);
        }
    }
    Ok(libraries)
}

/// Installs the standard library where Debian's compiler looks for it, completely or not at all.
fn install_standard_library(libraries: &[PathBuf]) -> Result<()> {
    let unfinished = format!("{DEBIAN_TARGET_LIBRARY}.unfinished-{}", std::process::id());
    process::run(debian::as_root("rm")?.args(["-rf", &unfinished]))?;
    process::run(debian::as_root("mkdir")?.args(["-p", &format!("{unfinished}/lib")]))?;
    let copied = debian::as_root("cp")?.args(libraries).arg(format!("{unfinished}/lib/")).status()?;
    if !copied.success() {
        bail!("copying the standard library to {unfinished} failed; is the disk full?");
    }
    process::run(debian::as_root("rm")?.args(["-rf", DEBIAN_TARGET_LIBRARY]))?;
    process::run(debian::as_root("mv")?.args(["--no-target-directory", &unfinished, DEBIAN_TARGET_LIBRARY]))
}
