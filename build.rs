//! Builds the site during `cargo install`, and passes the linker flags that the page's module needs.

use std::process::Command;
use std::{env, path::Path};

/// The variable that controls embedding: `yes` builds the site into the program, and `no` leaves it out. By
/// default only `cargo install --git` embeds it.
const WITH_PAGE: &str = "FAULTLINE_WITH_PAGE";
const BROWSER: &str = "wasm32-unknown-unknown";

fn main() {
    if env::var_os("CARGO_FEATURE_SPLIT").is_some() && cargo_variable("TARGET") == BROWSER {
        // Splitting the module into parts needs its relocations.
        println!("cargo::rustc-link-arg-bins=--emit-relocs");
    }
    println!("cargo::rerun-if-env-changed={WITH_PAGE}");
    // Cargo leaves `.cargo-ok` in sources that it fetched. In a developer's checkout, every changed line
    // would cost minutes.
    let is_wanted =
        env::var(WITH_PAGE).map_or_else(|_| Path::new(".cargo-ok").exists(), |said| said == "yes");
    if is_wanted && cargo_variable("TARGET") != BROWSER {
        build_site();
    }
}

fn cargo_variable(name: &str) -> String {
    env::var(name).unwrap_or_else(|_| panic!("cargo sets {name}"))
}

/// Runs xtask to build the site as a zip, which `src/bin/faultline/site.rs` embeds.
fn build_site() {
    let library = Command::new(cargo_variable("RUSTC"))
        .args(["--print", "target-libdir", "--target", BROWSER])
        .output();
    let library =
        library.map(|said| String::from_utf8_lossy(&said.stdout).trim().to_owned()).unwrap_or_default();
    for source in ["src", "crates", "static", "index.html", "xtask/src", &library] {
        println!("cargo::rerun-if-changed={source}");
    }
    if !Path::new(&library).is_dir() {
        let why = format!(
            "Rust could not compile for the browser. Run `rustup target add {BROWSER}`, then install again with --force"
        );
        println!("cargo::warning=the page is left out: {why}");
        println!("cargo::rustc-env=FAULTLINE_NO_PAGE={why}");
        return;
    }
    let folder = Path::new(&cargo_variable("OUT_DIR")).join("site");
    let mut cargo = Command::new(cargo_variable("CARGO"));
    cargo
        .args(["xtask", "build", "--to-install"])
        .env("CARGO_TARGET_DIR", &folder)
        .env("FAULTLINE_BUILD_IN", &folder);
    // These are meant for the program, not for the page.
    for name in ["CARGO_ENCODED_RUSTFLAGS", "RUSTFLAGS", "CARGO_BUILD_TARGET", "RUSTC_WORKSPACE_WRAPPER"] {
        cargo.env_remove(name);
    }
    let is_built = cargo.stdout(std::io::stderr()).status().is_ok_and(|status| status.success());
    assert!(
        is_built,
        "the page could not be built, see above; {WITH_PAGE}=no installs the program without it"
    );
    println!("cargo::rustc-cfg=site_inside");
    println!("cargo::rustc-env=FAULTLINE_SITE_ZIP={}", folder.join("site.zip").display());
}
