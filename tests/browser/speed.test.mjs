// How fast the page is: alone on the machine, for two browsers on two cores would measure each other.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { launchBrowser, openPage, runToTheEnd, settings } from "./harness.mjs";

const LONG_TASK_WATCH_MS = 10_000;

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

const button = (opened, name) => opened.page.getByRole("button", { name, exact: true });

async function open(name) {
  const opened = await openPage(browser, { url: `${settings.url}#/s/${name}`, reducedMotion: "no-preference" });
  await button(opened, "Pause").waitFor();
  return opened;
}

/** Runs all of it without regard to the clock, and returns how many seconds that took. */
async function secondsToTheEnd(opened) {
  await button(opened, "Pause").click();
  await button(opened, "Restart").click();
  const began = performance.now();
  await runToTheEnd(opened);
  return (performance.now() - began) / 1_000;
}

test("no task of the main thread is long while the default scenario plays at 1×", async () => {
  const opened = await open("video-views");
  // A machine that does something else makes any task long now and then: one of ours is long each time.
  const each = [];
  while (each.length < 3 && each.every((long) => long.length > 0)) {
    const began = await opened.page.evaluate(() => performance.now());
    await opened.page.waitForTimeout(LONG_TASK_WATCH_MS);
    each.push((await opened.longTasks()).filter((task) => task.startMs >= began));
  }
  assert.deepEqual(each.at(-1), [], JSON.stringify(each));
  opened.assertNoProblems();
  await opened.close();
});

test("a measurement: the default path in Chromium's worker against real time", async (context) => {
  const opened = await open("count-views");
  const factor = 60 / (await secondsToTheEnd(opened));
  context.diagnostic(`9,000 views a second through two clusters: ${factor.toFixed(1)} times real time in Chromium`);
  // A loaded machine is no stopwatch: far below real time is a defect all the same.
  assert.ok(factor > 0.5, `${factor}`);
  await opened.close();
});
