//! The WebAssembly entry point, which starts the page in a window, or the simulation in a worker.
//!
//! This crate is optimised for speed, because its profile decides how the whole module is linked. Keep it
//! small: code here is not optimised for size.

#[cfg(target_arch = "wasm32")]
fn main() {
    use wasm_bindgen::JsCast;
    if js_sys::global().has_type::<web_sys::DedicatedWorkerGlobalScope>() {
        faultline_page::worker::start();
    } else {
        faultline_page::start();
    }
}

#[cfg(not(target_arch = "wasm32"))]
fn main() {
    eprintln!("This program is the page, and runs in a browser: `cargo xtask play` builds and opens it.");
}
