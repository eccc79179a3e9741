// Pictures and the page around them can be read in a real browser, whose fonts the layout only estimates.

import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";

import { launchBrowser, long, openPage, playUntil, screens, settings } from "./harness.mjs";
import { illegible } from "./legibility.mjs";

const LAPTOP = { viewport: { width: 1280, height: 720 } };

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());
afterEach(async () => {
  for (const context of browser.contexts()) await context.close();
});

const open = (name, locale, screen = LAPTOP) => openPage(browser, { url: `${settings.url}#/s/${name}`, screen, locale });

/** Plays quickly to a moment during the scenario's first fault, and stops there. */
async function goToFault({ page }, name) {
  const scenario = await (await fetch(`${settings.url}static/scenarios/${name}.json`)).json();
  const fault = scenario.faults?.[0] ?? { at_ms: 0 };
  const ms = fault.at_ms + Math.min(3_000, 0.7 * (fault.for_ms ?? Infinity));
  await page.locator(".to-playback").click();
  const reach = (ms) => page.waitForFunction((ms) => document.querySelector(".slider[role=slider]").ariaValueNow >= ms, ms, { timeout: 120_000 });
  // The slider's value is a power of ten. One scenario's fault comes after two hours.
  if (ms > 60_000) {
    await page.locator(".speed input").fill("2");
    await reach(ms - 60_000);
  }
  // Slowly enough that a short fault is not over by the time of the click.
  for (const [power, until] of [["1.3", ms - 4_000], ["0.5", ms]]) {
    await page.locator(".speed input").fill(power);
    await reach(until);
  }
  await page.keyboard.press("Escape");
  await page.locator(".transport .play").click();
}

async function assertLegible(names, locale, screen) {
  const found = [];
  for (const name of names) {
    const opened = await open(name, locale, screen);
    await goToFault(opened, name);
    found.push(...(await illegible(opened.page)).map((problem) => `${name}: ${problem}`));
    await opened.close();
  }
  assert.deepEqual(found, []);
}

test("a cut between regions is a line across all designs, and the story stays short", async () => {
  const opened = await open("three-regions", "en");
  const { page } = opened;
  await page.locator(".node.named", { hasText: "all fail" }).first().waitFor({ timeout: 60_000 });
  // From then on, the explanation has its greatest length.
  await playUntil(opened, 10);
  await page.getByRole("button", { name: "Pause", exact: true }).click();
  assert.equal(await page.locator(".cut .border").count(), 3);
  assert.deepEqual(await page.getByRole("region", { name: "Raft", exact: true }).locator(".lane text").allTextContents(), ["East", "West", "South"]);
  assert.deepEqual(await illegible(page), []);

  const effects = page.locator(".of-fault").first().locator(".effect");
  assert.equal(await effects.count(), 3);
  assert.ok(await effects.last().evaluate((last) => last.getBoundingClientRect().bottom <= last.closest(".explanations").getBoundingClientRect().bottom), "all are in sight");
  await page.getByRole("button", { name: /^All events/ }).click();
  await page.locator(".story li").nth(5).waitFor();
  opened.assertNoProblems();
});

test("a drawing in German, and a ring on a phone, have no small, covered or clipped text", async () => {
  await assertLegible(["with-a-cache"], "de", LAPTOP);
  await assertLegible(["clock-skew"], "en", screens.phone);
});

test("the dialog of a cut shows what stands in each zone, and the cut turns a drawing into lanes", async () => {
  const opened = await open("with-a-cache", "en");
  const { page } = opened;
  await page.getByRole("button", { name: "Cut the network" }).click();
  assert.match(await page.locator(".zone-lane").first().innerText(), /Zone a[^]*Users/);
  assert.equal(await page.locator(".lane").count(), 0);
  await page.locator(".fault-form [type=submit]").click();
  await page.locator(".cut .border").first().waitFor();
  await page.getByRole("button", { name: "Show drawing" }).first().click();
  await page.locator(".cut .cross").first().waitFor();
  assert.equal(await page.locator(".lane").count(), 0);
  opened.assertNoProblems();
});

test("a design with regions is cut between them, and only the wires that carry nothing have a cross", async () => {
  // On a slow machine, the scenario's own cut would begin during the test and add its crosses.
  const scenario = await (await fetch(`${settings.url}static/scenarios/two-region-shop.json`)).json();
  const answers = { "two-region-shop.json": (route) => route.fulfill({ json: { ...scenario, faults: [] } }) };
  const opened = await openPage(browser, { url: `${settings.url}#/s/two-region-shop`, screen: LAPTOP, answers });
  const { page } = opened;
  await page.getByRole("button", { name: "Cut the network" }).click();
  assert.match(await page.locator(".zone-lane").first().innerText(), /Region east[^]*East shop/);
  await page.locator(".fault-form [type=submit]").click();
  await page.locator(".cut .border").first().waitFor();
  await page.getByRole("button", { name: "Show drawing" }).first().click();
  await page.locator(".lane").first().waitFor({ state: "detached" });
  await page.locator(".cut .cross").first().waitFor();
  assert.equal(await page.locator(".cut .cross").count(), 2);
  opened.assertNoProblems();
});

for (const [locale, screen] of [["en", LAPTOP], ["de", LAPTOP], ["de", screens.phone]]) {
  test(`every scenario can be read during its fault, in ${locale} at ${screen.viewport.width} px`, long, async () => {
    const index = await (await fetch(`${settings.url}static/scenarios/index.json`)).json();
    await assertLegible(index.map(({ name }) => name), locale, screen);
  });
}
