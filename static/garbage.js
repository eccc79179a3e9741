// Keeps Chromium's heap of its own objects small, in the page and in workers that live long.
//
// Layouts and messages leave about half a megabyte of garbage a second there. Chromium collects it ever more rarely, and
// keeps the pages. It does collect when the memory of buffers has grown, and a buffer that is never written to takes no
// memory. docs/speed.md has the figures.

const EVERY_MS = 20_000;
const BUFFER_BYTES = 64 << 20;

if (navigator.userAgent.includes("Chrome/")) setInterval(hasten, EVERY_MS);

/** @type {() => void} */
function hasten() {
  try {
    if (!globalThis.document?.hidden) void new ArrayBuffer(BUFFER_BYTES);
  } catch {
    // Without room for it, the browser has just collected all that it can.
  }
}
