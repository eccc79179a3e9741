// The campaign: a level is lost as it begins, won on the board, and its design goes on to the next.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { partIn, showsCount } from "./controls.mjs";
import { launchBrowser, long, mainPath, openPage, screens, settings } from "./harness.mjs";

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

const button = (within, name) => within.getByRole("button", { name, exact: true });
const open = (path, options = {}) => openPage(browser, { url: `${settings.url}#/${path}`, ...options });

async function winTheFirstLevel(page) {
  await page.locator(".level-bubble").waitFor();
  await partIn(page, "Service").click();
  await button(page.locator(".board-part"), "More").click();
  await page.getByText("This run meets the goals.").waitFor();
  await button(page, "Test my design").click();
  await page.locator(".level-won").getByRole("img", { name: "3 of 3 stars" }).waitFor();
}

test("the first level is won, and the second begins with that design", mainPath, async () => {
  const opened = await open("practise");
  const { page } = opened;
  await page.getByRole("link", { name: "Campaign" }).click();
  await page.getByRole("link", { name: /^Play level 1/ }).click();
  await page.getByText("A user clicks on a video, and waits too long.").waitFor();
  assert.deepEqual(await opened.accessibilityViolations(), []);
  await button(page, "Test my design").click();
  await page.getByText("Not yet.", { exact: true }).waitFor();
  await winTheFirstLevel(page);
  await page.getByText("Another good answer: A larger machine").waitFor();

  // A third process is what no reference design has.
  await button(page.locator(".board-part"), "More").click();
  await page.getByText("This run meets the goals.").waitFor();
  await button(page, "Test my design").click();
  await page.locator(".level-won").getByRole("img", { name: "2 of 3 stars" }).waitFor();
  await page.getByRole("link", { name: /^Next level/ }).click();
  await page.getByRole("heading", { name: /^2\. / }).waitFor();
  await partIn(page, "Service").click();
  await showsCount(page, 3);
  await button(page, "Begin from our design").click();
  await showsCount(page, 2);

  await page.getByRole("link", { name: "All levels" }).click();
  await page.locator(".levels > li").first().getByRole("img", { name: "3 of 3 stars" }).waitFor();
  await page.getByRole("link", { name: /^Play level 2/ }).waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("a level offers what it has revealed, its hints end at the lesson, and the other answer runs beside the win", long, async () => {
  const opened = await open("campaign/the-first-upload");
  const { page } = opened;
  await button(page, "Add a part").click();
  assert.deepEqual(await page.locator(".board-palette button").allTextContents(), ["Service", "Database"]);
  await page.locator(".board-seek").fill("cache");
  await button(page.locator(".board-palette"), "Cache").waitFor();
  await button(page, "Add a part").click();

  await button(page, "A hint").click();
  assert.equal(await page.getByRole("link", { name: /^The lesson/ }).count(), 0);
  await button(page, "Another hint").click();
  await page.getByRole("link", { name: /^The lesson/ }).waitFor();

  await winTheFirstLevel(page);
  await button(page, "Run it beside mine").click();
  await page.locator(".stage.clusters-2").waitFor();
  await page.locator(".level-won").waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("a level is won on a phone, and an unknown one leads to the list", long, async () => {
  const opened = await open("campaign/the-first-upload", { screen: screens.phone });
  await winTheFirstLevel(opened.page);
  assert.deepEqual(await opened.accessibilityViolations(), []);
  await opened.page.goto(`${settings.url}#/campaign/no-such-level`);
  await opened.page.getByText("There is no level called no-such-level here.").waitFor();
  await opened.page.getByRole("link", { name: /^Play level 2/ }).waitFor();
  await opened.close();
});

test("an edit during a test gets the verdict of the new design", async () => {
  const opened = await open("campaign/the-first-upload");
  const { page } = opened;
  await partIn(page, "Service").click();
  const side = page.locator(".board-part");
  await button(side, "More").click();
  await button(page, "Test my design").click();
  await button(side, "More").click();
  await page.locator(".level-goals").getByText("$348").waitFor();
  opened.assertNoProblems();
  await opened.close();
});
