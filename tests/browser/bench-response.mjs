// How the page answers a person: a large design that plays, the first run of a visit, and steps by hand.
// `cargo xtask bench` starts this; docs/speed.md has the method.

import { readFile } from "node:fs/promises";

import { restart } from "./controls.mjs";
import { SITE, serve } from "./host.mjs";

const rounds = Number(process.env.FAULTLINE_ROUNDS ?? 5);
const site = await serve({ folder: SITE });
process.env.FAULTLINE_URL = process.env.FAULTLINE_DEEP_URL = site.url;
const { launchBrowser, openPage, runCommandLine, withCores } = await import("./harness.mjs");

/** The speed that is asked for, as the slider's power of ten, and the time that the design is watched. */
const SPEED_POWER = "0.7";
const WATCH_MS = 8_000;

/** @type {(values: number[]) => number} */
const median = (values) => values.toSorted((left, right) => left - right)[values.length >> 1];
/** @type {(within: import("playwright-core").Page | import("playwright-core").Locator, name: string | RegExp) => import("playwright-core").Locator} */
const button = (within, name) => within.getByRole("button", { name, exact: true });

for (const measure of [largeDesign, firstRun, stepsByHand, stepsUnderLoad]) {
  const rows = [];
  for (let round = 0; round < rounds; round++) {
    // A new browser has compiled nothing.
    const browser = await launchBrowser();
    rows.push(await measure(browser));
    await browser.close();
  }
  console.table(Object.fromEntries(Object.keys(rows[0]).map((name) => {
    const values = rows.map((row) => Number(row[name].toPrecision(3)));
    return [name, { least: Math.min(...values), median: median(values), most: Math.max(...values) }];
  })));
}
process.exit(0);

/** @type {(browser: import("playwright-core").Browser) => Promise<Record<string, number>>} */
async function largeDesign(browser) {
  const json = JSON.parse(await readFile(new URL("../../static/scenarios/photo-sharing.json", import.meta.url), "utf8"));
  Object.assign(json, { duration_ms: 120_000, workload: { ...json.workload, rate_per_s: 5_000 }, faults: [] });
  const answers = { "photo-sharing.json": (route) => route.fulfill({ json }) };
  const { page } = await openPage(browser, { url: `${site.url}#/s/photo-sharing`, answers, reducedMotion: "no-preference" });
  await button(page, "Pause").waitFor();
  await button(page, /^Speed /).click();
  await page.getByRole("dialog").getByRole("slider").fill(SPEED_POWER);
  await page.keyboard.press("Escape");
  await page.waitForTimeout(1_000);
  const { factor, frames } = await page.getByRole("slider", { name: "Time" }).evaluate(async (slider, watchMs) => {
    const clock = () => Number(slider.ariaValueText.match(/[\d.]+/g)[0]);
    if (!slider.ariaValueText.includes("120")) throw new Error(`another scenario is open: ${slider.ariaValueText}`);
    const times = [await new Promise(requestAnimationFrame)];
    const from = clock();
    while (times.at(-1) - times[0] < watchMs) times.push(await new Promise(requestAnimationFrame));
    return { factor: (1_000 * (clock() - from)) / (times.at(-1) - times[0]), frames: times.slice(1).map((time, place) => time - times[place]) };
  }, WATCH_MS);
  return {
    "photo-sharing at 5,000 a second, asked for 5 times real time: reaches": factor,
    "its median frame, ms": median(frames),
    "its longest frame, ms": Math.max(...frames),
  };
}

/** @type {(browser: import("playwright-core").Browser) => Promise<Record<string, number>>} */
async function firstRun(browser) {
  const native = JSON.parse(await runCommandLine("run", "video-views", "--json"));
  const url = `${site.url}#/s/video-views`;
  const { page } = await openPage(browser, { url, keepsFiles: true, reducedMotion: "no-preference", prepare: withCores(2) });
  await button(page, "Pause").click();
  await restart(page);
  const ms = await button(page, "Run to the end").evaluate(async (start, hash) => {
    const began = performance.now();
    start.click();
    while (!document.querySelector(`.time[data-trace="${hash}"]`)) {
      if (performance.now() - began > 60_000) throw new Error("the page does not come to the command line's trace hash");
      await new Promise((resolve) => setTimeout(resolve, 10));
    }
    return performance.now() - began;
  }, native.trace_hash);
  return { "the first run of video-views in a visit, % of native": (100_000 * native.events) / native.events_per_second / ms };
}

/** @type {(browser: import("playwright-core").Browser) => Promise<Record<string, number>>} */
async function stepsByHand(browser) {
  const rows = {};
  for (const [lesson, presses] of [["quorums", ["Next", "Write: Ada", "Next", "Next"]], ["electing-a-leader", [/^Let the timer of C/, "Next", "Next"]]]) {
    const { page } = await openPage(browser, { url: `${site.url}#/learn/${lesson}`, keepsFiles: true, reducedMotion: "no-preference" });
    const hand = page.locator("figure.hand").first();
    await hand.scrollIntoViewIfNeeded();
    await hand.locator(".hand-pictures").waitFor();
    const times = [];
    for (const name of presses) {
      await page.waitForTimeout(1_500);
      times.push(await button(hand, name).first().evaluate(untilPainted));
    }
    rows[`${lesson}: the slowest Next, ms`] = Math.max(...times.filter((_, place) => presses[place] === "Next"));
    rows[`${lesson}: the first step of the reader's own, ms`] = times[presses.findIndex((name) => name !== "Next")];
    await page.context().close();
  }
  return rows;
}

/** @type {(browser: import("playwright-core").Browser) => Promise<Record<string, number>>} */
async function stepsUnderLoad(browser) {
  const rows = {};
  for (const [scenario, write] of [["shards-under-load", "Write"], ["count-views", "Add"]]) {
    const json = JSON.parse(await readFile(new URL(`../../static/scenarios/${scenario}.json`, import.meta.url), "utf8"));
    Object.assign(json, { clusters: json.clusters.slice(-1), workload: { ...json.workload, rate_per_s: 20_000 } });
    const answers = { [`${scenario}.json`]: (route) => route.fulfill({ json }) };
    const { page } = await openPage(browser, { url: `${site.url}#/s/${scenario}`, answers, reducedMotion: "no-preference" });
    await button(page, "Pause").waitFor();
    await page.waitForTimeout(3_000);
    await button(page, "Send a request by hand").click();
    const hand = page.locator("figure.hand");
    for (const traffic of ["alone", "beside other traffic"]) {
      if (traffic !== "alone") await page.getByRole("switch", { name: "Other traffic goes on" }).click();
      const times = [];
      for (const name of [`${write}: Ada`, "Read: Bob", `${write}: Ada`]) {
        await page.locator('figure.hand:not([aria-busy="true"]) .hand-pictures').waitFor({ timeout: 120_000 });
        await button(hand, "Go to the end of this step").dispatchEvent("click");
        await page.waitForTimeout(500);
        times.push(await button(hand, name).evaluate(untilPainted));
      }
      rows[`${scenario} at 20,000 a second: the slowest step ${traffic}, ms`] = Math.max(...times);
    }
    await page.context().close();
  }
  return rows;
}

/**
 * Presses a button of a figure, and gives the ms until other words are painted there and nothing is awaited.
 * @type {(pressed: HTMLElement) => Promise<number>}
 */
async function untilPainted(pressed) {
  const hand = pressed.closest("figure.hand");
  const [before, began] = [hand.textContent, performance.now()];
  pressed.click();
  do {
    if (performance.now() - began > 10_000) throw new Error("the press has changed nothing");
    await new Promise(requestAnimationFrame);
  } while (hand.textContent === before || hand.ariaBusy === "true");
  await new Promise((resolve) => setTimeout(resolve));
  return performance.now() - began;
}
