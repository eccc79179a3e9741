// The page's speed against the command line's, side by side in one run. `cargo xtask bench` starts this; docs/speed.md has the method.

import { writeFile } from "node:fs/promises";
import { availableParallelism } from "node:os";
import path from "node:path";

import { fromDesignMenu, restart } from "./controls.mjs";
import { SITE, serve } from "./host.mjs";

const { FAULTLINE_BEFORE: before, FAULTLINE_PROFILE: profile, FAULTLINE_ROUNDS: rounds = 5 } = process.env;
const site = await serve({ folder: SITE });
process.env.FAULTLINE_URL = process.env.FAULTLINE_DEEP_URL = site.url;
const { launchBrowser, openPage, runCommandLine, withCores } = await import("./harness.mjs");
const { benchTraces } = await import("./bench-trace.mjs");

const SHARE_OF_NATIVE_MIN = 0.7;

const browser = await launchBrowser();
const cores = availableParallelism();
const WAYS = [
  ...(before ? [{ way: "the site to compare with", url: (await serve({ folder: path.resolve(before) })).url }] : []),
  { way: "one worker", url: site.url, cores: 1 },
  { way: "a worker for each design", url: site.url, cores },
];
const median = (values) => values.toSorted((left, right) => left - right)[values.length >> 1];
const press = (page, name) => page.getByRole("button", { name, exact: true }).click();

console.log(`${cores} cores, Chromium ${browser.version()}, median of ${rounds} rounds`);
const share = await compare("video-views");
await compare("count-views");
await searches();
await benchTraces(browser, site.url);

await browser.close();
if (share < SHARE_OF_NATIVE_MIN) console.error(`video-views has to keep ${100 * SHARE_OF_NATIVE_MIN} % of native speed.`);
process.exit(share < SHARE_OF_NATIVE_MIN ? 1 : 0);

async function open(scenario, { url, cores }) {
  const prepare = cores && withCores(cores);
  const { page } = await openPage(browser, { url: `${url}#/s/${scenario}`, keepsFiles: true, reducedMotion: "no-preference", prepare });
  await press(page, "Pause");
  return page;
}

/** The time from a press on "Run to the end" until the page shows the last trace hash, in ms. */
async function run(page, hash) {
  await restart(page);
  await page.waitForTimeout(500);
  return page.getByRole("button", { name: "Run to the end", exact: true }).evaluate(async (button, hash) => {
    const began = performance.now();
    button.click();
    while (!document.querySelector(`.time[data-trace="${hash}"]`)) {
      if (performance.now() - began > 300_000) throw new Error("the page does not come to the command line's trace hash");
      await new Promise((resolve) => setTimeout(resolve, 10));
    }
    return performance.now() - began;
  }, hash);
}

/** Prints a table, and returns the page's speed, with a worker for each design, as a share of the command line's. */
async function compare(scenario) {
  const pages = [];
  for (const way of WAYS) pages.push(await open(scenario, way));
  const times = [[], ...WAYS.map(() => [])];
  let native;
  for (let round = 0; round < rounds; round++) {
    native = JSON.parse(await runCommandLine("run", scenario, "--json"));
    times[0].push((1_000 * native.events) / native.events_per_second);
    for (const [place, page] of pages.entries()) times[place + 1].push(await run(page, native.trace_hash));
  }
  const row = (each) => ({
    ms: Math.round(median(each)),
    "first round": Math.round(each[0]),
    "% of native": Math.round((100 * median(times[0])) / median(each)),
    [`times ${WAYS[0].way}`]: Number((median(times[1]) / median(each)).toFixed(2)),
  });
  console.log(`${scenario}: ${native.events} events`);
  console.table(Object.fromEntries(times.map((each, place) => [WAYS[place - 1]?.way ?? "command line", row(each)])));
  if (profile) {
    await browser.startTracing(pages.at(-2), { categories: ["devtools.timeline", "disabled-by-default-v8.cpu_profiler"] });
    await run(pages.at(-2), native.trace_hash);
    await writeFile(path.join(profile, `${scenario}.json`), await browser.stopTracing());
  }
  for (const page of pages) await page.context().close();
  return median(times[0]) / median(times.at(-1));
}

/** The time from the press that starts a search until its first worker is ready, and until its first run is over. */
async function searches() {
  const rows = {};
  for (const [opens, starts] of [["Break it", "Try to break it"], ["Right-size (find a cheaper design)", "Start"]]) {
    const page = await open("video-views", { url: site.url, cores });
    await (opens.startsWith("Right-size") ? fromDesignMenu(page, "Gossip ring", opens) : press(page, opens));
    const [ready, over] = await page.getByRole("button", { name: starts, exact: true }).evaluate((button) => new Promise((resolve) => {
      const began = performance.now();
      globalThis.Worker = class extends Worker {
        constructor(...given) {
          super(...given);
          const heard = [];
          this.addEventListener("message", () => heard.push(Math.round(performance.now() - began)) === 2 && resolve(heard));
        }
      };
      button.click();
    }));
    rows[opens] = { "ms until a worker is ready": ready, "ms until its first run is over": over };
    await page.context().close();
  }
  console.table(rows);
}
