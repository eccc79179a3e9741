// The first page plays without cold code (src/cold/), and whatever needs that code waits for it, or says that it did not come.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { NOTHING_BEHIND, launchBrowser, openPage, runCommandLine, runToTheEnd, settings } from "./harness.mjs";

const COLD = "cold.wasm.xz";
const PLUG = "Pull the plug on the database";

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

const button = ({ page }, name) => page.getByRole("button", { name, exact: true });
const traceHash = ({ page }) => page.locator("code[data-trace]").getAttribute("data-trace");
const nativeHash = async (run) => JSON.parse(await runCommandLine("run", run, "--json").catch(({ stdout }) => stdout)).trace_hash;

/** Opens a page whose cold code comes only after `release`. */
async function openWithoutColdCode(options) {
  let release;
  const released = new Promise((resolve) => (release = resolve));
  const answers = { ...NOTHING_BEHIND, [COLD]: (route) => released.then(() => route.continue()) };
  return { opened: await openPage(browser, { ...options, answers }), release };
}

for (const name of ["video-views", "first-minute"]) {
  test(`${name} comes to the command line's trace hash without cold code, and goes back once that is there`, async () => {
    const { opened, release } = await openWithoutColdCode({ url: `${settings.url}#/s/${name}` });
    await button(opened, "Pause").click();
    await button(opened, "Play").click();
    // A run that reaches cold code stops, and the problem names the line.
    await runToTheEnd(opened, 60_000).catch(() => {});
    opened.assertNoProblems();
    const hash = await nativeHash(name);
    assert.equal(await traceHash(opened), hash);
    await opened.page.getByRole("slider", { name: "Time" }).press("Home");
    release();
    await opened.page.locator('[role=slider][aria-valuetext^="0."]').waitFor();
    await runToTheEnd(opened);
    assert.equal(await traceHash(opened), hash);
    await opened.page.locator(".picture .node").first().waitFor();
    opened.assertNoProblems();
    await opened.close();
  });
}

test("a board and a crash that are asked for before cold code is there come with it, in the command line's run", async () => {
  const { opened, release } = await openWithoutColdCode();
  await button(opened, "Pause").waitFor();
  await opened.page.keyboard.press("d");
  await button(opened, "Crash a node").click();
  await opened.page.getByRole("status").filter({ hasText: "Loading" }).first().waitFor();
  release();
  await button(opened, "Break it").click();
  await opened.page.locator(".picture .part").first().waitFor();
  await runToTheEnd(opened);
  await button(opened, "Share").click();
  await opened.page.waitForFunction(() => location.hash.startsWith("#1."));
  assert.equal(await traceHash(opened), await nativeHash(opened.page.url()));
  opened.assertNoProblems();
  await opened.close();
});

test("the playground's worker keeps checkpoints before the fast module is there: it loads cold code without a press", async () => {
  let workerAsks;
  const asked = new Promise((resolve) => (workerAsks = resolve));
  let requests = 0;
  // The page asks first, and nothing is cached here.
  const answers = { "faultline-fast_bg.wasm.xz": () => {}, [COLD]: (route) => route.continue().then(() => ++requests === 2 && workerAsks()) };
  const opened = await openPage(browser, { answers });
  await Promise.race([asked, opened.page.waitForTimeout(30_000).catch(() => {})]);
  assert.equal(requests, 2);
  await opened.close();
});

test("two presses in the first minute before cold code is there pull the plug once", async () => {
  const { opened, release } = await openWithoutColdCode({ isNewcomer: true });
  await button(opened, PLUG).dblclick();
  await opened.page.getByText("Loading …").waitFor();
  release();
  await opened.page.getByRole("heading", { name: /^[1-9]\d* comments are gone/ }).waitFor();
  opened.assertNoProblems();
  await opened.close();
});

for (const [where, isNewcomer, press, done] of [
  ["the playground", false, "Share", (page) => page.waitForFunction(() => location.hash.startsWith("#1."))],
  ["the first minute", true, PLUG, (page) => page.getByRole("heading", { name: /^The power is gone/ }).waitFor()],
]) {
  test(`${where} says that cold code did not come, and the next press asks again`, async () => {
    let isConnected = false;
    const answers = { ...NOTHING_BEHIND, [COLD]: (route) => (isConnected ? route.continue() : route.abort("connectionfailed")) };
    const opened = await openPage(browser, { isNewcomer, answers });
    await button(opened, press).click();
    await opened.page.getByRole("alert").filter({ hasText: "could not be loaded. Is there a connection?" }).waitFor();
    await opened.takeScreenshot(`cold-missing-${where.replaceAll(" ", "-")}`);
    isConnected = true;
    await button(opened, press).click();
    await done(opened.page);
    await opened.close();
  });
}

test("a default scenario that was changed on the host is checked like any other", async () => {
  const text = await (await fetch(`${settings.url}static/scenarios/video-views.json`)).text();
  const changed = (route) => route.fulfill({ body: text.replace('"reads": 0.9', '"reads": 9.0') });
  const opened = await openPage(browser, { answers: { ...NOTHING_BEHIND, "video-views.json": changed } });
  await opened.page.getByRole("alert").filter({ hasText: "workload.reads" }).waitFor();
  await opened.close();
});
