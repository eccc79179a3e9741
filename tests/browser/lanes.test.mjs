// A run that began in the small module goes on in the fast one, with a worker for each design, and stays the same run.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { launchBrowser, openPage, runCommandLine, runToTheEnd, settings, withCores } from "./harness.mjs";

const FAST = "faultline-fast_bg.wasm.xz";

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

const press = (page, name) => page.getByRole("button", { name, exact: true }).click();

/** Crashes a node while the fast module is on its way, then lets `answer` say what comes of it. Returns the two lanes too. */
async function crashAndHandOver(answer) {
  let release;
  const crashed = new Promise((resolve) => (release = resolve));
  const answers = { [FAST]: (route) => crashed.then(() => answer(route)) };
  const opened = await openPage(browser, { url: `${settings.url}#/s/video-views`, prepare: withCores(4), answers });
  const { page } = opened;
  await press(page, "Crash a node");
  await press(page, "Break it");
  release();
  const simulating = () => page.workers().filter((worker) => worker.url().includes("worker-boot.js"));
  while (simulating().length < 3) await page.waitForEvent("worker");
  const lanes = simulating().slice(1);
  // Lanes that have taken over get an order for every frame.
  await lanes[1].evaluate(async () => {
    for (let order = 0; order < 20; order++) await new Promise((resolve) => addEventListener("message", resolve, { once: true }));
  });
  return { opened, lanes, programs: await Promise.all(lanes.map((lane) => lane.evaluate(() => self.name))) };
}

async function assertSameAsNative(opened) {
  const { page } = opened;
  await runToTheEnd(opened);
  await press(page, "Share");
  await page.waitForFunction(() => location.hash.startsWith("#1."));
  const native = JSON.parse(await runCommandLine("run", page.url(), "--json").catch((violated) => violated.stdout));
  assert.equal(await page.locator("code[data-trace]").getAttribute("data-trace"), native.trace_hash);
  await opened.close();
}

test("two fast workers take over a run that was broken before they came", async () => {
  const { opened, programs } = await crashAndHandOver((route) => route.continue());
  assert.deepEqual(programs, ["faultline-fast", "faultline-fast"]);
  await press(opened.page, "Cut the network");
  await press(opened.page, "Break it");
  await assertSameAsNative(opened);
  opened.assertNoProblems();
});

test("lanes end when the playground is left, and the next run gets new ones", async () => {
  const { opened, lanes } = await crashAndHandOver((route) => route.continue());
  const ended = Promise.all(lanes.map((lane) => new Promise((resolve) => lane.once("close", resolve))));
  await opened.page.getByRole("link", { name: "Scenarios", exact: true }).click();
  await ended;
  await opened.page.goBack();
  await press(opened.page, "Pause");
  await runToTheEnd(opened);
  assert.equal(opened.page.workers().filter((worker) => worker.url().includes("worker-boot.js")).length, 3);
  await press(opened.page, "Restart");
  await opened.page.locator('[role=slider][aria-valuetext^="0."]').waitFor();
  await assertSameAsNative(opened);
  opened.assertNoProblems();
});

test("without the fast module designs still get a worker each, and the run outlives one that fails", async () => {
  const { opened, lanes, programs } = await crashAndHandOver((route) => route.abort("connectionfailed"));
  assert.deepEqual(programs, ["", ""]);
  const ended = new Promise((resolve) => lanes[0].once("close", resolve));
  await lanes[1].evaluate(() => setTimeout(() => reportError(new Error("out of memory")), 50));
  await ended;
  await assertSameAsNative(opened);
});
