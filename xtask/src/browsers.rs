//! The browsers that the page is tested in.

use std::env;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};

use crate::debian;

/// The environment variable that overrides the choice of Chromium.
const CHOSEN: &str = "FAULTLINE_CHROMIUM";

/// The path of Debian's headless Chromium, with which the tests take three quarters of the time.
const WINDOWLESS: &str = "/usr/bin/chromium-headless-shell";

/// Where the platforms' packages put Chromium, Chrome and Edge.
const USUAL_PLACES: &[&str] = &[
    WINDOWLESS,
    "/usr/bin/chromium",
    "/usr/bin/chromium-browser",
    "/usr/bin/google-chrome",
    "/usr/bin/google-chrome-stable",
    "/usr/bin/microsoft-edge",
    "/Applications/Google Chrome.app/Contents/MacOS/Google Chrome",
    "/Applications/Chromium.app/Contents/MacOS/Chromium",
    "/Applications/Microsoft Edge.app/Contents/MacOS/Microsoft Edge",
    r"C:\Program Files\Google\Chrome\Application\chrome.exe",
    r"C:\Program Files (x86)\Google\Chrome\Application\chrome.exe",
    r"C:\Program Files (x86)\Microsoft\Edge\Application\msedge.exe",
    r"C:\Program Files\Microsoft\Edge\Application\msedge.exe",
];

const WITHOUT: &str = "or run `cargo xtask test --no-browser`, which leaves out the tests that need it";

/// Finds a Chromium, and on Debian installs one where there is none.
pub fn chromium() -> Result<PathBuf> {
    if let Some(chosen) = env::var_os(CHOSEN) {
        let chosen = PathBuf::from(chosen);
        if !chosen.is_file() {
            bail!(
                "{CHOSEN} is {}, which is no file; name a Chromium or Chrome there, or unset it",
                chosen.display()
            );
        }
        return Ok(chosen);
    }
    if debian::is_debian() && !Path::new(WINDOWLESS).is_file() {
        // Install a font too: without one, text renders as boxes of the wrong width.
        let installed =
            debian::install(&["chromium-headless-shell", "fonts-dejavu-core"], "the browser's tests");
        match (installed, find()) {
            (Err(error), Some(found)) => println!("Going on with {} ({error:#}).", found.display()),
            (installed, _) => installed.context(WITHOUT)?,
        }
    }
    find().with_context(|| {
        format!("there is no Chromium: install Chromium, Chrome or Edge, or name one in {CHOSEN}; {WITHOUT}")
    })
}

fn find() -> Option<PathBuf> {
    USUAL_PLACES.iter().map(PathBuf::from).find(|place| place.is_file())
}

/// Returns the path of Firefox, or `None` if it is missing and cannot be installed.
pub fn firefox() -> Result<Option<PathBuf>> {
    let places = [
        "/usr/bin/firefox-esr",
        "/usr/bin/firefox",
        "/Applications/Firefox.app/Contents/MacOS/firefox",
        r"C:\Program Files\Mozilla Firefox\firefox.exe",
    ];
    find_or_install("FAULTLINE_FIREFOX", &places, &["firefox-esr"], "the tests in Firefox")
}

/// Returns the path of WebKit's WebDriver, or `None` if it is missing and cannot be installed.
pub fn webkit_driver() -> Result<Option<PathBuf>> {
    let packages = ["webkit2gtk-driver", "xvfb", "xauth"];
    find_or_install(
        "FAULTLINE_WEBKIT_DRIVER",
        &["/usr/bin/WebKitWebDriver"],
        &packages,
        "the tests in WebKit",
    )
}

fn find_or_install(
    variable: &str,
    places: &[&str],
    packages: &[&str],
    purpose: &str,
) -> Result<Option<PathBuf>> {
    let find = || places.iter().map(PathBuf::from).find(|place| place.is_file());
    let found = env::var_os(variable).map(PathBuf::from).or_else(find);
    if found.is_some() || !debian::is_debian() {
        return Ok(found);
    }
    debian::install(packages, purpose)?;
    Ok(find())
}
