// The worker that runs the programs of labs (crates/page/src/lab/runner.rs). Its first message has the translation, and each
// further one a task.

import { compile } from "./web-assembly.js";

/** @typedef {{speak: (texts: string) => void, work: (order: string) => string}} Interpreter */

/** @param {string} texts @returns {Promise<Interpreter>} */
async function load(texts) {
  const address = new URL(`faultline-lab.js${new URL(import.meta.url).search}`, import.meta.url);
  const [interpreter, module] = await Promise.all([import(address.href), compile("faultline-lab_bg.wasm.xz", "The interpreter")]);
  await interpreter.default({ module_or_path: module });
  interpreter.speak(texts);
  return interpreter;
}

/** @type {Promise<Interpreter | undefined> | undefined} */
let loading;

self.addEventListener("message", async (event) => {
  const { data } = /** @type {MessageEvent<string>} */ (event);
  if (!loading) {
    loading = load(data).catch(() => undefined);
    return;
  }
  const interpreter = await loading;
  try {
    self.postMessage(interpreter ? ["outcome", interpreter.work(data)] : ["missing"]);
  } catch (error) {
    // The browser's own stack or memory has run out. The page replaces this worker.
    self.postMessage(["trap", String(error)]);
  }
});
