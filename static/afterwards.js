// Loads what a running page does not need, once the page is up: the first download stays small.

/** How long the first run is left undisturbed, in ms. */
const CALM = 2_000;

const wait = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
// The page replaces what index.html says while it loads.
while (document.querySelector("#app .waiting")) await wait(500);
await wait(CALM);
for (const name of ["offline.js", "changes.js", "garbage.js"]) {
  import(new URL(name + new URL(import.meta.url).search, import.meta.url)).catch(() => {});
}
