// The table of weak spots, and "Fix it": the fixes, their prices, and what using them does to the board.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { addParts, partIn, showFaults } from "./controls.mjs";
import { launchBrowser, long, mainPath, openPage, screens, settings, withCores } from "./harness.mjs";

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

const LAPTOP = { viewport: { width: 1280, height: 720 } };
const SLOW = { timeout: 240_000 };

const button = (page, name) => page.getByRole("button", { name, exact: true });
const stored = (page) => page.evaluate(() => JSON.parse(localStorage["faultline-board"]));

/** Opens the board with a design in which a cache is the store, and a part that is not wired yet. */
async function openBoard(options) {
  const board = {
    version: 1, name: "board", title: "My design", duration_ms: 30_000, workload: { rate_per_s: 40, reads: 0.5, clients: 4 },
    clusters: [{ design: {
      name: "Carts",
      parts: { people: { users: {} }, app: { service: {} }, memory: { cache: { name: "Redis" } } },
      wires: [["people", "app"], ["app", "memory"]],
      board: { places: { people: [100, 150], app: [520, 250], memory: [800, 120] } },
    } }],
  };
  const prepare = async (page) => {
    await withCores(2)(page);
    await page.addInitScript((text) => (localStorage["faultline-board"] ??= text), JSON.stringify(board));
  };
  const opened = await openPage(browser, { url: `${settings.url}#/build`, prepare, ...options });
  await partIn(opened.page, "Redis").waitFor();
  await button(opened.page, "Break it").click();
  await button(opened.page, "Try to break it").waitFor();
  return opened;
}

test("weak spots are listed and marked, and a fix is priced, used and undone", mainPath, async () => {
  const opened = await openBoard({ screen: LAPTOP });
  const { page } = opened;
  const availability = page.getByRole("checkbox", { name: /At least 95.*succeed$/ });
  assert.ok(await availability.isChecked());
  await availability.uncheck();
  await button(page, "Try to break it").click();
  await page.getByText("One fault can break this design in 1 place.").waitFor(SLOW);
  const redis = page.getByRole("row", { name: /^Redis/ });
  await redis.locator("summary", { hasText: "acknowledged writes are lost" }).click();
  await redis.getByText(/unsynced writes/).waitFor();
  assert.equal(await page.locator(".picture .weak-spot").count(), 1);

  await button(page.getByRole("dialog"), "Fix it").click();
  const fix = page.locator(".repair li", { hasText: "Redis: Save every write to an append-only file" });
  await fix.getByText(/no extra cost, writes \+/).waitFor(SLOW);
  await fix.getByRole("checkbox").uncheck();
  await fix.getByText(/^Without this one: Redis crashed.*lost/).waitFor();
  assert.ok(await button(page, "Use these fixes").isDisabled());
  await fix.getByRole("checkbox").check();
  const { places } = (await stored(page)).clusters[0].design.board;
  await button(page, "Use this fix").click();
  await page.getByText("1 fix made, which one Undo takes back").waitFor();
  const persistence = (wanted) =>
    page.waitForFunction((wanted) => (JSON.parse(localStorage["faultline-board"]).clusters[0].design.parts.memory.cache.persistence ?? null) === wanted, wanted);
  await persistence("every_write");
  assert.deepEqual((await stored(page)).clusters[0].design.board.places, places);
  assert.equal(await page.locator(".picture .weak-spot").count(), 0);
  await page.locator(".tools").getByRole("button", { name: /^Undo/ }).click();
  await persistence(null);
  opened.assertNoProblems();
  await opened.close();
});

for (const [name, options] of Object.entries({ laptop: { screen: LAPTOP }, phone: { screen: screens.phone, colorScheme: "dark" } })) {
  test(`both promises are kept, and the result stands beside the original: ${name}`, long, async () => {
    const opened = await openBoard(options);
    const { page } = opened;
    await opened.takeScreenshot(`harden-form-${name}`);
    await button(page, "Try to break it").click();
    await button(page.getByRole("dialog"), "Fix it").waitFor(SLOW);
    await opened.takeScreenshot(`harden-table-${name}`);
    assert.deepEqual(await opened.accessibilityViolations(), []);
    await page.keyboard.press("Escape");
    await page.locator(".picture .weak-spot").first().scrollIntoViewIfNeeded();
    await opened.takeScreenshot(`harden-marks-${name}`);
    await button(page, "Break it").click();
    await button(page.getByRole("dialog"), "Fix it").click();
    await button(page, "Stop").click();
    await button(page, "Continue").click();
    await page.getByText(/^Without faults: It costs/).waitFor(SLOW);
    await opened.takeScreenshot(`harden-fixes-${name}`);
    assert.deepEqual(await opened.accessibilityViolations(), []);
    assert.ok(await page.locator(".breaking-body").evaluate((body) => body.scrollWidth <= body.clientWidth));
    await button(page, "Compare side by side").click();
    await page.getByText("Carts, with fixes").first().waitFor({ state: "attached" });
    await page.locator(".explanation.effect").nth(1).waitFor(SLOW);
        await opened.takeScreenshot(`harden-compare-${name}`);
    assert.doesNotMatch(await page.locator(".explanations").innerText(), /does not have/);
    await page.goBack();
    await page.waitForURL(/#\/build$/);
    await partIn(page, "Redis").waitFor();
    await page.waitForFunction(() => document.querySelectorAll(".stage .picture").length === 1);
    await button(page, "Break it").click();
    await button(page, "Use these fixes").click();
    await page.waitForFunction(() => localStorage["faultline-board"].includes("load_balancer"));

    opened.assertNoProblems();
    await opened.close();
  });
}

test("a part that is not wired yet stays on the board when fixes are used", long, async () => {
  const opened = await openBoard({ screen: LAPTOP });
  const { page } = opened;
  await page.keyboard.press("Escape");
  await addParts(page, "Workers");
  await showFaults(page);
  await button(page, "Break it").click();
  await page.getByRole("checkbox", { name: /At least 95.*succeed$/ }).uncheck();
  await button(page, "Try to break it").click();
  await button(page.getByRole("dialog"), "Fix it").click(SLOW);
  await button(page, "Use this fix").click(SLOW);
  await page.waitForFunction(() => localStorage["faultline-board"].includes("every_write"));
  await partIn(page, "Workers").waitFor();
  opened.assertNoProblems();
  await opened.close();
});
