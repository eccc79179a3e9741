// Keeps Chromium's heap for layout small while the page stays open for hours.
//
// Drawing leaves about half a megabyte of garbage a second there. Chromium collects it ever more rarely, at last only
// at 100 MB, and keeps the pages. It does collect when the memory of buffers has grown, and a buffer that is never
// written to takes no memory. docs/speed.md has the figures.

const EVERY_MS = 20_000;
const BUFFER_BYTES = 64 << 20;

// Only Chromium has this.
if ("memory" in performance) setInterval(hasten, EVERY_MS);

/** @type {() => void} */
function hasten() {
  try {
    if (!document.hidden) void new ArrayBuffer(BUFFER_BYTES);
  } catch {
    // Without room for it, the browser has just collected all that it can.
  }
}
