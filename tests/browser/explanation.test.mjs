// The explanation beside a run: its effect, causes and end for each design, and the request behind a cause.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { launchBrowser, long, mainPath, openPage, playUntil, runToTheEnd, screens, settings, withCores } from "./harness.mjs";

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

const LAPTOP = { viewport: { width: 1280, height: 720 } };

async function inject({ page }, fault) {
  await page.getByRole("button", { name: fault }).click();
  await page.getByRole("button", { name: "Start the fault" }).click();
}

function isInSight(element) {
  const [own, list] = [element, element.closest(".explanations")].map((box) => box.getBoundingClientRect());
  return own.top >= list.top - 1 && own.bottom <= Math.min(list.bottom, innerHeight) + 1;
}

test("a cut is explained for both designs, with the numbers of the four answers and a request behind each cause", mainPath, async () => {
  const opened = await openPage(browser, { url: `${settings.url}#/s/video-views`, screen: LAPTOP, prepare: withCores(8) });
  const { page } = opened;
  await page.getByRole("button", { name: /^Is it right/ }).waitFor();
  await playUntil(opened, 2.5);
  await inject(opened, "Cut the network");
  const [database, ring] = [0, 1].map((design) => page.locator(".explanation.effect").nth(design));
  const splitBrain = page.locator(".effect > .cause", { hasText: "a split brain" }).first();
  await splitBrain.waitFor({ timeout: 60_000 });
  await ring.getByText("Reads were stale").waitFor();
  await page.getByRole("button", { name: "Pause", exact: true }).click();
  await page.getByRole("button", { name: "Play", exact: true }).waitFor();
  await opened.takeScreenshot("explanation-cut");
  assert.match(await page.locator(".explanations h4").first().innerText(), /^Zone a was cut off from /);
  assert.ok(await page.locator(".explanations").evaluate((list) => list.scrollHeight <= list.clientHeight + 1), "it needs no scrolling");
  assert.doesNotMatch(await database.innerText(), /\d+ %|acknowledged writes are lost/, "the numbers stand above the picture");
  for (const design of [database, ring]) {
    assert.ok(await design.evaluate(isInSight), "each design's effect is in sight");
  }
  await database.locator("summary").click();
  const [lost] = (await database.innerText()).match(/[\d,]+(?= acknowledged writes are lost)/);
  assert.match(await page.getByRole("button", { name: /^Is it right/ }).innerText(), new RegExp(`\\b${lost} lost`));
  assert.doesNotMatch(await page.locator(".explanations").innerText(), /mysql-\d|ring-\d|\*\*/);

  await splitBrain.getByRole("button").click();
  await page.getByRole("heading", { name: "A write that was acknowledged and then lost" }).waitFor({ timeout: 30_000 });
  // The picture is laid out a frame after the text, once the browser has reported its size.
  await page.locator(".trace-path .number").nth(1).waitFor();
  await opened.takeScreenshot("explanation-request");
  await page.locator(".trace-path").scrollIntoViewIfNeeded();
  await opened.takeScreenshot("explanation-path");
  await page.keyboard.press("Escape");

  await page.getByRole("button", { name: /^All events/ }).click();
  await page.locator(".story li").nth(3).waitFor();
  await page.getByRole("button", { name: "Back to the explanation" }).click();
  await database.waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("the ending's table is whole, and the explanation credits the failover", async () => {
  const opened = await openPage(browser, { url: `${settings.url}#/s/primary-crash`, screen: LAPTOP, prepare: withCores(8) });
  const { page } = opened;
  await runToTheEnd(opened);
  await page.keyboard.press("Escape");
  await page.locator(".ending table").waitFor();
  await opened.takeScreenshot("explanation-ending");
  await page.locator(".explanation summary").first().click();
  assert.match(await page.locator(".explanation .end").first().innerText(), /^End: A failover: Shard 1, server 2 took over at 9\.\d\ss/);
  assert.ok(await page.locator(".rail .ending").evaluate((panel) => panel.querySelector("table").getBoundingClientRect().bottom <= panel.getBoundingClientRect().bottom));
  opened.assertNoProblems();
  await opened.close();
});

test("an overloaded ring is told as a ring, on a phone in the dark theme", long, async () => {
  const opened = await openPage(browser, { url: `${settings.url}#/s/video-views`, screen: screens.phone, colorScheme: "dark" });
  const { page } = opened;
  await playUntil(opened, 2);
  await page.getByRole("button", { name: "Spike the load" }).click();
  await page.getByRole("radio", { name: "×16" }).check();
  await page.getByRole("button", { name: "Start the fault" }).click();
  const cause = page.locator(".cause", { hasText: /^\d*Ring got more work/ });
  await cause.waitFor({ timeout: 40_000 });
  await page.locator(".explanation.effect", { hasText: "requests failed" }).first().waitFor({ timeout: 40_000 });
  await page.getByRole("button", { name: "Pause", exact: true }).click();
    const [narrator, time] = await Promise.all([".narrator", ".time"].map((part) => page.locator(part).first().boundingBox()));
  assert.ok(Math.abs(narrator.y - time.y - time.height) < 4, "the explanation follows the picture and its timeline");
  await page.locator(".narrator").scrollIntoViewIfNeeded();

  await opened.takeScreenshot("explanation-phone");
  assert.ok(await page.locator(".explanations").evaluate((list) => list.scrollWidth <= list.clientWidth));
  opened.assertNoProblems();
  await opened.close();
});
