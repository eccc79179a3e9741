// A page that is used for long stays small. `cargo xtask test --long hour` plays for an hour, or for FAULTLINE_MINUTES.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";

import { launchBrowser, openPage, runToTheEnd, settings } from "./harness.mjs";

const MEGABYTES_MAX = 400;
/** A later peak may be so much higher than that of the first hour: garbage is collected at other moments. */
const GROWTH_MAX = 1.05;
const MINUTES = Number(process.env.FAULTLINE_MINUTES ?? (process.env.FAULTLINE_LONG ? 60 : 0));
/** A run has room for sixteen. */
const FUTURES = MINUTES > 0 ? 16 : 5;
const SCENARIOS = ["video-views", "count-views", "zone-partition", "failover-replication"];

/** The private memory of the tab's process, workers included, as Chromium's task manager counts it. */
async function megabytes(tools) {
  const { processInfo } = await tools.send("SystemInfo.getProcessInfo");
  const each = processInfo.filter(({ type }) => type === "renderer").map(async ({ id }) => {
    const status = await readFile(`/proc/${id}/status`, "utf8");
    return [...status.matchAll(/(?:RssAnon|VmSwap):\s+(\d+)/g)].reduce((sum, [, size]) => sum + (size * 1_024) / 1e6, 0);
  });
  return Math.round(Math.max(...(await Promise.all(each))));
}

async function playFutures(opened, name) {
  const { page } = opened;
  const press = (name) => page.getByRole("button", { name, exact: true }).click();
  const slider = page.getByRole("slider", { name: "Time" });
  await page.goto(`${settings.url}#/s/${name}`);
  await page.getByRole("button", { name: "Pause", exact: true }).waitFor();
  if (MINUTES > 0) await page.waitForTimeout(30_000);
  else await runToTheEnd(opened);
  for (let future = 2; future <= FUTURES; future++) {
    await slider.press("Home");
    await page.locator('[role=slider][aria-valuetext^="0."]').waitFor();
    await press("Crash a node");
    await press("Start the fault");
    await page.getByRole("button", { name: `${future} futures` }).waitFor();
    if (MINUTES > 0) {
      await press(/^(Play|Pause)$/);
      await page.waitForTimeout(10_000);
    }
    await runToTheEnd(opened);
  }
}

async function readLesson({ page }, { file, topic }) {
  await page.goto(`${settings.url}#/learn/${file.replace(".md", "")}`);
  await page.getByRole("heading", { name: topic, level: 1 }).waitFor();
  for (const figure of await page.locator("figure").all()) {
    await figure.scrollIntoViewIfNeeded();
    await page.waitForTimeout(MINUTES > 0 ? 8_000 : 500);
  }
}

test(`a page with futures and lessons stays under ${MEGABYTES_MAX} MB`, { skip: process.platform !== "linux" }, async (context) => {
  const lessons = await (await fetch(`${settings.url}static/lessons/index.json`)).json();
  const browser = await launchBrowser();
  const tools = await browser.newBrowserCDPSession();
  const opened = await openPage(browser, { keepsFiles: true });
  const samples = [];
  const sampling = setInterval(async () => samples.push(await megabytes(tools)), 1_000);
  context.after(() => (clearInterval(sampling), browser.close()));
  const began = Date.now();
  for (let round = 0; round === 0 || Date.now() - began < MINUTES * 60_000; round++) {
    const [scenario, from] = [SCENARIOS[round % SCENARIOS.length], samples.length];
    await playFutures(opened, scenario);
    await readLesson(opened, lessons[round % lessons.length]);
    console.log(`minute ${Math.round((Date.now() - began) / 60_000)}, ${scenario}: at most ${Math.max(...samples.slice(from))} MB, then ${samples.at(-1)}`);
  }
  const most = Math.max(...samples);
  assert.ok(most > 20 && most < MEGABYTES_MAX, `${most} MB`);
  if (MINUTES >= 120) {
    const first = Math.max(...samples.slice(0, 3_600));
    assert.ok(most <= first * GROWTH_MAX, `${first} MB in the first hour, and ${most} MB later`);
  }
  opened.assertNoProblems();
});
