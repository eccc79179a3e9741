//! The page's worker once more, compiled for speed. `static/fast.js` fetches it when the first page runs.

#[cfg(target_arch = "wasm32")]
mod worker;

fn main() {
    #[cfg(target_arch = "wasm32")]
    worker::start();
}
