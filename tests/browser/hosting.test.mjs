// The first seconds on a slow connection, and what is there for those who can't run it.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { launchBrowser, long, mainPath, openPage, settings } from "./harness.mjs";
import { serve } from "./host.mjs";

/** 1.6 Mbit/s down, 750 kbit/s up, 150 ms there and back: what browsers' tools call a slow phone. */
const SLOW = { offline: false, latency: 150, downloadThroughput: 1_600_000 / 8, uploadThroughput: 750_000 / 8 };
const READABLE_MS_MAX = 2_000;
const BREAKABLE_MS_MAX = 10_000;
/** The SQL engine doubles the download. */
const WITH_TABLES_MS_MAX = 30_000;

let browser;
let host;
before(async () => {
  browser = await launchBrowser();
  host = await serve({ compresses: true });
});
after(async () => {
  await browser.close();
  await host.stop();
});

/** Opens `hash` over a slow connection, and says how many ms passed until `isThere` has settled. */
async function timed(hash, isThere, options = {}) {
  let began;
  const prepare = async (page) => {
    const tools = await page.context().newCDPSession(page);
    await tools.send("Network.enable");
    await tools.send("Network.emulateNetworkConditions", SLOW);
    began = performance.now();
    page.there = isThere(page).then(() => performance.now() - began);
  };
  const opened = await openPage(browser, { url: host.url + hash, prepare, reducedMotion: "no-preference", ...options });
  const ms = await opened.page.there;
  opened.assertNoProblems();
  return { opened, ms };
}

test("on a slow connection the gallery can be read within 2 s, and stays readable", long, async (context) => {
  const card = (page) => page.getByRole("heading", { name: "A zone is cut off" });
  const { opened, ms } = await timed("#/", (page) => card(page).waitFor());
  context.diagnostic(`gallery readable after ${Math.round(ms)} ms`);
  await opened.takeScreenshot("gallery-first-words");
  assert.ok(ms <= READABLE_MS_MAX, `${ms} ms`);
  // Until the cards are there.
  const sketch = opened.page.locator(".card svg").first();
  while (!(await sketch.isVisible())) {
    assert.ok(await card(opened.page).isVisible());
  }
  await opened.close();
});

for (const [name, heading] of [["", "A video site keeps"], ["learn/quorums.html", "Quorums"]]) {
  test(`on a slow connection the plain page "${name}" can be read within 2 s`, long, async (context) => {
    const isPainted = async (page) => {
      await page.locator("#plain").getByRole("heading", { name: heading, level: 1 }).waitFor();
      await page.waitForFunction(() => performance.getEntriesByName("first-contentful-paint").length > 0);
    };
    const { opened, ms } = await timed(name, isPainted, { isNewcomer: true, keepsFiles: true });
    context.diagnostic(`"${name}" readable after ${Math.round(ms)} ms`);
    assert.ok(ms <= READABLE_MS_MAX, `${ms} ms`);
    await opened.close();
  });
}

test("on a slow connection a newcomer crashes the primary within 2 s", long, async (context) => {
  const hasCrashed = async (page) => {
    for (const name of ["Save a video", /^Crash/]) await page.getByRole("button", { name }).click();
    await page.locator(".rows-node.hurt:visible").waitFor();
  };
  const { opened, ms } = await timed("", hasCrashed, { isNewcomer: true, keepsFiles: true });
  context.diagnostic(`the first minute: after ${Math.round(ms)} ms`);
  assert.ok(ms <= READABLE_MS_MAX, `${ms} ms`);
  await opened.close();
});

/**
 * Runs in the page at every frame. Returns the ms since navigation once the design is drawn and the button would take a press.
 * Playwright's own waits look only every 500 ms by then, and add that to the page's time.
 */
function timeWhenPressable(name) {
  const button = [...document.querySelectorAll("#app button:enabled")].find((button) => button.textContent.includes(name));
  const part = document.querySelector("#app :is(.picture :is(.node, .part), .rows-node)");
  if (!button || !part?.checkVisibility({ visibilityProperty: true, opacityProperty: true })) return false;
  const { x, y, width, height } = button.getBoundingClientRect();
  return button.contains(document.elementFromPoint(x + width / 2, y + height / 2)) && performance.now();
}

for (const [where, hash, msMax] of [
  ["a scenario without tables", "#/s/video-views", BREAKABLE_MS_MAX],
  ["a scenario's address", "#/s/with-a-cache", BREAKABLE_MS_MAX],
  ["a scenario with tables", "#/s/videos", WITH_TABLES_MS_MAX],
]) {
  test(`on a slow connection a fault can be pressed within ${msMax / 1000} s in ${where}`, long, async (context) => {
    const press = "Crash a node";
    let ms;
    const canBreak = async (page) => {
      ms = await (await page.waitForFunction(timeWhenPressable, press)).jsonValue();
      await page.getByRole("button", { name: press }).click({ trial: true });
    };
    const { opened, ms: confirmedMs } = await timed(hash, canBreak, { isNewcomer: false, keepsFiles: true });

    const bytes = (await opened.transfers()).reduce((sum, { gzipBytes }) => sum + gzipBytes, 0);
    context.diagnostic(`${where}: after ${Math.round(ms)} ms (${Math.round(confirmedMs)} ms for Playwright) and ${bytes} bytes`);
    assert.ok(ms <= msMax, `${ms} ms`);
    await opened.close();
  });
}

test("the first minute needs no worker of its own, and no SQL engine", mainPath, async () => {
  const prepare = (page) =>
    page.addInitScript(() => {
      const { compile } = WebAssembly;
      WebAssembly.compile = (bytes) => ((window.lateWorkers ??= 0), compile(bytes));
      window.Worker = class extends Worker {
        constructor(...given) {
          super(...given);
          if ("lateWorkers" in window) window.lateWorkers += 1;
        }
      };
    });
  const opened = await openPage(browser, { prepare, isNewcomer: true });
  await opened.page.waitForFunction(timeWhenPressable, "Save a video");
  assert.equal(await opened.page.evaluate(() => window.lateWorkers), 0);
  opened.assertNoProblems();
  await opened.close();
});

test("without JavaScript the page says what it needs, and the gallery can be read", async () => {
  const context = await browser.newContext({ javaScriptEnabled: false });
  const page = await context.newPage();
  await page.goto(settings.url);
  // Playwright looks for no text in there.
  await page.locator("noscript b").waitFor();
  await page.locator("noscript a").click();
  await page.getByRole("heading", { name: "A zone is cut off" }).waitFor();
  await context.close();
});

test("without WebAssembly the page says so", async () => {
  const prepare = (page) => page.addInitScript(() => delete window.WebAssembly);
  const opened = await openPage(browser, { prepare });
  await opened.page.getByRole("alert").filter({ hasText: "This browser has no WebAssembly" }).waitFor();
  opened.assertNoProblems();
  await opened.close();
});
