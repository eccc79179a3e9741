// Cards in lanes can be read in a real browser, whose fonts the layout only estimates.

import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";

import { launchBrowser, long, openPage, settings } from "./harness.mjs";

const LAPTOP = { viewport: { width: 1280, height: 720 } };

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());
afterEach(async () => {
  for (const context of browser.contexts()) await context.close();
});

const open = (name, locale) => openPage(browser, { url: `${settings.url}#/s/${name}`, screen: LAPTOP, locale });

/** The texts of cards that are too small, or reach out of their card. Runs in the page. */
function unreadable() {
  return [...document.querySelectorAll(".node.named text")].flatMap((text) => {
    const [own, card] = [text, text.closest(".node").querySelector(".body")].map((element) => element.getBoundingClientRect());
    const size = parseFloat(getComputedStyle(text).fontSize) * text.getScreenCTM().a;
    if (size < 11.99) return [`"${text.textContent}" has ${size} px`];
    return own.right > card.right || own.bottom > card.bottom ? [`"${text.textContent}" leaves its card`] : [];
  });
}

test("a cut between regions is a line across all designs, and the story stays short", async () => {
  const opened = await open("three-regions", "en");
  const { page } = opened;
  await page.locator(".node.named", { hasText: "all fail" }).first().waitFor({ timeout: 60_000 });
  await page.getByRole("button", { name: /^All \d+ events/ }).waitFor();
  await page.getByRole("button", { name: "Pause", exact: true }).click();
  assert.equal(await page.locator(".cut .border").count(), 3);
  assert.deepEqual(await page.getByRole("region", { name: "Raft", exact: true }).locator(".lane text").allTextContents(), ["East", "West", "South"]);
  assert.deepEqual(await page.evaluate(unreadable), []);

  assert.equal(await page.locator(".story li").count(), 5);
  await page.getByRole("button", { name: /^All \d+ events/ }).click();
  await page.locator(".story li").nth(5).waitFor();
  opened.assertNoProblems();
});

for (const locale of ["en", "de"]) {
  test(`the cards of every scenario can be read in the language ${locale}`, long, async () => {
    const index = await (await fetch(`${settings.url}static/scenarios/index.json`)).json();
    const found = [];
    let withCards = 0;
    for (const { name } of index) {
      const opened = await open(name, locale);
      await opened.page.locator(".picture > svg").first().waitFor();
      if ((await opened.page.locator(".node.named").count()) > 0) {
        withCards += 1;
        await opened.page.locator(".card-state").first().waitFor();
        found.push(...(await opened.page.evaluate(unreadable)).map((problem) => `${name}: ${problem}`));
      }
      await opened.page.context().close();
    }
    assert.deepEqual(found, []);
    assert.ok(withCards > 30, `${withCards} scenarios have cards`);
  });
}
