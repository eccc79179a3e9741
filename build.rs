//! Builds the site for a program that is being installed, and tells the linker what the page's module needs.

use std::process::Command;
use std::{env, path::Path};

/// `yes` builds the site into the program, `no` leaves it out. Without it, only `cargo install --git` builds it.
const WITH_PAGE: &str = "FAULTLINE_WITH_PAGE";
const BROWSER: &str = "wasm32-unknown-unknown";

fn main() {
    if env::var_os("CARGO_FEATURE_SPLIT").is_some() && told("TARGET") == BROWSER {
        // By its relocations the module is cut into parts.
        println!("cargo::rustc-link-arg-bins=--emit-relocs");
    }
    println!("cargo::rerun-if-env-changed={WITH_PAGE}");
    // Cargo leaves this file in what it has fetched. In a developer's checkout, every changed line would cost minutes.
    let is_wanted =
        env::var(WITH_PAGE).map_or_else(|_| Path::new(".cargo-ok").exists(), |said| said == "yes");
    if is_wanted && told("TARGET") != BROWSER {
        build_site();
    }
}

fn told(name: &str) -> String {
    env::var(name).unwrap_or_else(|_| panic!("cargo sets {name}"))
}

/// Has xtask write the site as a zip, which `src/bin/faultline/site.rs` includes.
fn build_site() {
    let library =
        Command::new(told("RUSTC")).args(["--print", "target-libdir", "--target", BROWSER]).output();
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
    let folder = Path::new(&told("OUT_DIR")).join("site");
    let mut cargo = Command::new(told("CARGO"));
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
