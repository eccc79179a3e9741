// On a slow device, each key meets the page as the key before it has left it: see xtask/src/scheduler.rs.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { after, before, test } from "node:test";

import { launchBrowser, openPage, settings } from "./harness.mjs";

const LESSON = await readFile(new URL("weights.md", import.meta.url), "utf8");

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

async function openLesson() {
  const answers = { "lessons/weights.md": (route) => route.fulfill({ body: LESSON }) };
  const opened = await openPage(browser, { url: `${settings.url}#/learn/weights`, answers });
  await opened.page.getByRole("link", { name: "Open in Faultline" }).waitFor();
  return opened;
}

/** From now on all work seems to take long, and timers wait behind the keys until `catchUp` is called. */
const slowDown = ({ page }) =>
  page.evaluate(() => {
    const [now, later, cancel, held] = [Date.now, setTimeout, clearTimeout, new Map()];
    let [isSlow, lostMs] = [true, 0];
    Date.now = () => now() + (lostMs += 20);
    globalThis.setTimeout = (work, ms) => {
      const timer = later(() => (isSlow ? held.set(timer, work) : work()), ms);
      return timer;
    };
    globalThis.clearTimeout = (timer) => (held.delete(timer), cancel(timer));
    globalThis.catchUp = () => {
      [isSlow, Date.now] = [false, now];
      held.forEach((work) => work());
    };
  });
const catchUp = ({ page }) => page.evaluate(() => globalThis.catchUp());

for (const [what, before, last] of [["is not lost", "", "250"], ["locks the number with its last digits", "2", "50"]]) {
  test(`Enter right after typing ${what}`, async () => {
    const opened = await openLesson();
    const { page } = opened;
    await page.getByRole("textbox", { name: "Your number" }).fill(before);
    await slowDown(opened);
    await page.keyboard.type(last);
    await page.keyboard.press("Enter");
    await catchUp(opened);
    assert.match(await page.locator("#prediction-2-outcome").textContent(), /\b250\sms/);
    opened.assertNoProblems();
    await opened.close();
  });
}

test("the keyboard goes to an outcome at once, and is not taken from the next field later", async () => {
  const opened = await openLesson();
  const { page } = opened;
  const focused = () => page.evaluate(() => document.activeElement.id);
  await page.getByRole("radio", { name: "No" }).check();
  await page.getByRole("button", { name: "That is what I expect" }).first().focus();
  await slowDown(opened);
  await page.keyboard.press("Enter");
  assert.equal(await focused(), "prediction-1-outcome");
  await page.keyboard.press("Tab");
  await catchUp(opened);
  assert.equal(await focused(), "prediction-2-number");
  opened.assertNoProblems();
  await opened.close();
});
