// Each design of a run has a worker of its own, and the run stays the same.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { restart, traceOf } from "./controls.mjs";
import { launchBrowser, long, mainPath, openPage, runCommandLine, runToTheEnd, settings, withCores } from "./harness.mjs";

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

const press = (page, name) => page.getByRole("button", { name, exact: true }).click();

/** Opens two designs and crashes a node. Returns the two lanes too. */
async function crash() {
  const opened = await openPage(browser, { url: `${settings.url}#/s/video-views`, prepare: withCores(4) });
  const { page } = opened;
  await press(page, "Crash a node");
  await press(page, "Start the fault");
  const simulating = () => page.workers().filter((worker) => worker.url().includes("worker-boot.js"));
  while (simulating().length < 3) await page.waitForEvent("worker");
  const lanes = simulating().slice(1);
  // Lanes get an order for every frame.
  await lanes[1].evaluate(async () => {
    for (let order = 0; order < 20; order++) await new Promise((resolve) => addEventListener("message", resolve, { once: true }));
  });
  return { opened, lanes };
}

async function assertSameAsNative(opened) {
  const { page } = opened;
  await runToTheEnd(opened);
  await press(page, "Share");
  await page.waitForFunction(() => location.hash.startsWith("#1."));
  const native = JSON.parse(await runCommandLine("run", page.url(), "--json").catch((violated) => violated.stdout));
  assert.equal(await traceOf(page), native.trace_hash);
  await opened.close();
}

test("a run on two workers has the command line's trace hash", mainPath, async () => {
  const { opened } = await crash();
  await press(opened.page, "Cut the network");
  await press(opened.page, "Start the fault");
  await assertSameAsNative(opened);
  opened.assertNoProblems();
});

test("lanes end when the playground is left, and the next run gets new ones", long, async () => {
  const { opened, lanes } = await crash();
  const ended = Promise.all(lanes.map((lane) => new Promise((resolve) => lane.once("close", resolve))));
  await opened.page.getByRole("link", { name: "Scenarios", exact: true }).click();
  await ended;
  await opened.page.goBack();
  await press(opened.page, "Pause");
  await runToTheEnd(opened);
  assert.equal(opened.page.workers().filter((worker) => worker.url().includes("worker-boot.js")).length, 3);
  await restart(opened.page);
  await opened.page.locator('[role=slider][aria-valuetext^="0."]').waitFor();
  await assertSameAsNative(opened);
  opened.assertNoProblems();
});

test("the run outlives a worker that fails", long, async () => {
  const { opened, lanes } = await crash();
  const ended = new Promise((resolve) => lanes[0].once("close", resolve));
  await lanes[1].evaluate(() => setTimeout(() => reportError(new Error("out of memory")), 50));
  await ended;
  await assertSameAsNative(opened);
});

test("the run goes on in one worker if the others never start", long, async () => {
  const script = await (await fetch(`${settings.url}worker-boot.js`)).text();
  // Lanes wait for a module that never comes.
  const body = `self.Worker = class extends Worker { postMessage() {} };\n${script}`;
  const answers = { "worker-boot.js": (route) => route.fulfill({ body, contentType: "text/javascript" }) };
  const opened = await openPage(browser, { url: `${settings.url}#/s/video-views`, answers });
  await assertSameAsNative(opened);
  assert.match(opened.problems.join(), /The run goes on in one worker/);
});
