// Fetches the simulation that is compiled for speed, once the first page runs. Workers that begin from then on take it
// (src/ui/worker_link.rs), and the playground's worker hands its run over to such workers (src/session/lanes).
//
// This file is its own worker as well: decompressing would hold up the page.

/** The build empties this name where it makes no such program. */
const PROGRAM = "faultline-fast";

/** `playing` is the playground's worker, and `small` the module that the page began with. */
export async function speedUp(playing, small, loadColdCode) {
  // The first press needs this, and must not wait behind a download that is ten times as large.
  await loadColdCode();
  // Without the fast module, designs still run side by side. A browser that lacks vector instructions ends up here, too.
  const fast = PROGRAM && !navigator.connection?.saveData && (await fetchInWorker());
  if (fast) globalThis.faultline_fast = fast;
  playing.postMessage([fast || small, fast ? PROGRAM : "", navigator.hardwareConcurrency || 1]);
  document.documentElement.dataset.engine = fast ? "fast" : "small";
}

function fetchInWorker() {
  const worker = new Worker(import.meta.url, { type: "module" });
  return new Promise((resolve) => {
    worker.onmessage = worker.onmessageerror = worker.onerror = ({ data }) => {
      worker.terminate();
      resolve(data);
    };
  });
}

if (!globalThis.document) {
  const beside = (name) => import(new URL(name + new URL(import.meta.url).search, import.meta.url));
  // Its script is tried here, where a failure costs nothing.
  Promise.all([beside("web-assembly.js"), beside(`${PROGRAM}.js`)])
    .then(([{ compile }]) => compile(`${PROGRAM}_bg.wasm.xz`, "The fast simulation"))
    .then((module) => postMessage(module))
    .catch(() => postMessage(null));
}
