// Nobody's work is lost: not to a second tab, a progress file, a reload or another design.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { after, afterEach, before, test } from "node:test";

import { addParts, partIn, partNames } from "./controls.mjs";
import { launchBrowser, mainPath, openPage, settings } from "./harness.mjs";

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());
afterEach(async () => {
  for (const context of browser.contexts()) await context.close();
});

const screen = { viewport: { width: 1280, height: 720 } };
const button = (within, name) => within.getByRole("button", { name, exact: true });
const sample = async (name) => JSON.parse(await readFile(new URL(`../released/${name}`, import.meta.url), "utf8"));

/** Opens a page in a new browser whose storage has `entries` at first. */
function open(hash, entries = {}, options = {}) {
  const fill = (entries) => Object.entries(entries).forEach(([key, text]) => (localStorage[key] ??= text));
  return openPage(browser, { url: settings.url + hash, screen, prepare: (page) => page.addInitScript(fill, entries), ...options });
}

async function secondTab(opened, hash) {
  const page = await opened.page.context().newPage();
  await page.goto(settings.url + hash);
  return page;
}

/** Waits until a tab sees `words` in an entry. Tabs see each other's writes late. */
const isStored = (page, key, words) => page.waitForFunction(([key, words]) => localStorage[key]?.includes(words), [key, words]);

/** Gives any answer to the first exercise, and checks it. */
async function check(page) {
  const card = page.locator(".exercise-card").first();
  await button(card, "Check").waitFor();
  for (const field of await card.getByRole("textbox").all()) await field.fill("1");
  for (const option of await card.locator("input[type=radio], input[type=checkbox]").all()) await option.check();
  await button(card, "Check").click();
  await button(card, "Check").waitFor({ state: "detached" });
}

async function saveProgress(page) {
  const [download] = await Promise.all([page.waitForEvent("download"), button(page, "Save progress as a file").click()]);
  return download.path();
}

async function loadProgress(page, file) {
  const [chooser] = await Promise.all([page.waitForEvent("filechooser"), button(page, "Load saved progress").click()]);
  await Promise.all([page.waitForEvent("load"), chooser.setFiles(file)]);
}

test("two tabs keep each other's answers in a plan", async () => {
  const opened = await open("#/plan/exam-in-three-days/59");
  await opened.page.locator(".exercise-card").first().waitFor();
  const tabs = [opened.page, await secondTab(opened, "#/plan/exam-in-three-days/60")];
  await tabs[1].locator(".exercise-card").first().waitFor();
  for (const tab of tabs) {
    await check(tab);
    await isStored(tabs[1], "faultline-plan-exam-in-three-days", '"is_right"');
  }
  for (const tab of tabs) {
    await tab.reload();
    const card = tab.locator(".exercise-card").first();
    await card.waitFor();
    assert.equal(await button(card, "Check").count(), 0);
  }
  opened.assertNoProblems();
});

test("two tabs keep each other's written answers, also to the same question", mainPath, async () => {
  const opened = await open("#/learn/indexes");
  const [first, second] = [opened.page, await secondTab(opened, "#/learn/indexes")];
  const field = (page, place) => page.locator(".own-words textarea").nth(place);
  await field(second, 1).waitFor();
  await field(first, 0).fill("from the first tab");
  await isStored(second, "faultline-lesson-indexes", "from the first tab");
  await field(second, 1).fill("from the second tab");
  await isStored(first, "faultline-lesson-indexes", "from the second tab");
  await field(first, 1).fill("a rival answer");
  await first.reload();
  assert.deepEqual([await field(first, 0).inputValue(), await field(first, 1).inputValue()], ["from the first tab", "a rival answer"]);

  await first.getByText("1 other version of your work").click();
  await first.locator(".other-versions pre", { hasText: "from the second tab" }).scrollIntoViewIfNeeded();
  await opened.takeScreenshot("other-versions");
  assert.deepEqual(await opened.accessibilityViolations(), []);
  await Promise.all([first.waitForEvent("load"), button(first, "Use this version").click()]);
  assert.equal(await field(first, 1).inputValue(), "from the second tab");
  opened.assertNoProblems();
});

test("a progress file adds its exercises and its further interview to those of another browser", async () => {
  const key = "faultline-interview-url-shortener";
  const interview = (await sample("6/browser-storage.json"))[key];
  const home = await open("#/interview", { [key]: interview });
  await button(home.page, "Save progress as a file").waitFor();
  await home.page.goto(`${settings.url}#/exercise/littles-law/1/1`);
  await check(home.page);
  await home.page.goto(`${settings.url}#/learn`);
  const file = await saveProgress(home.page);

  const begun = JSON.stringify({ question: "url-shortener", edition: 4, phase: "ask" });
  const opened = await open("#/exercise/littles-law/1/2", { [key]: begun });
  const { page } = opened;
  await check(page);
  await page.goto(`${settings.url}#/interview`);
  await loadProgress(page, file);
  await page.locator(".sat", { hasText: "Say why" }).waitFor();
  await page.goto(`${settings.url}#/exercise`);
  await page.locator(".state", { hasText: "of 2" }).waitFor();
  opened.assertNoProblems();
});

test("an answer in an interview survives a reload and a repair, whose parts are then listed", async () => {
  const question = await sample("question-with-data-model.json");
  const drawn = structuredClone(question.candidates.strong);
  drawn.parts.db.database = { hash_shards: 2, redo_log_sync: { every_ms: 1000 }, binlog_sync: { every_ms: 1000 } };
  const begun = JSON.stringify({ question: "newsletter", edition: 1, phase: "defend", drawn });
  const answers = { "newsletter.json": (route) => route.fulfill({ json: question }) };
  const opened = await open("#/interview/newsletter", { "faultline-interview-newsletter": begun }, { answers });
  const { page } = opened;
  await page.getByRole("radio").first().check();
  await button(page, "That is my answer").click();
  const field = page.locator(".dive textarea");
  await field.fill("half a thought");
  await page.reload();
  assert.equal(await field.inputValue(), "half a thought");

  await button(page, "Repair my design").click();
  await partIn(page, "Provider").waitFor();
  await addParts(page, "Cache");
  await partIn(page, "Cache").click();
  await page.keyboard.press("Delete");
  await partIn(page, "Cache").waitFor({ state: "detached" });
  await partIn(page, "Service").first().click();
  await addParts(page, "Cache");
  await isStored(page, "faultline-interview-newsletter", '"cache"');
  await button(page, "Submit the design").click();
  assert.equal(await field.inputValue(), "half a thought");
  await page.locator(".told-notes li", { hasText: "Cache" }).waitFor();
  opened.assertNoProblems();
});

test("text that is no number or no table yet survives a reload", async () => {
  const begun = JSON.stringify({ question: "url-shortener", edition: 4, phase: "estimate" });
  const opened = await open("#/interview/url-shortener", { "faultline-interview-url-shortener": begun });
  const { page } = opened;
  const estimate = page.locator(".estimate input").first();
  await estimate.fill("about 3 to");
  await page.reload();
  assert.equal(await estimate.inputValue(), "about 3 to");

  await page.goto(`${settings.url}#/exercise/littles-law/1/1`);
  await page.locator(".exercise-card").getByRole("textbox").first().fill("125 or so");
  await page.reload();
  await page.waitForFunction(() => document.querySelector(".exercise-card input")?.value === "125 or so");

  await page.goto(`${settings.url}#/build`);
  await addParts(page, "Users", "Database");
  await partIn(page, "Database").dblclick();
  await page.keyboard.type("Orders store");
  await isStored(page, "faultline-board", "Orders store");
  await page.keyboard.press("Escape");
  await partIn(page, "Database").waitFor();
  const tables = page.locator("textarea[lang=en]").first();
  const openTables = async () => {
    await partIn(page, "Database").click();
    await button(page.locator(".board-part"), "Tables").click();
  };
  await openTables();
  await tables.fill("CREATE TABLE t (id INT");
  await page.reload();
  await openTables();
  assert.equal(await tables.inputValue(), "CREATE TABLE t (id INT");
  opened.assertNoProblems();
});

test("a saved design stays as it is while its copy is changed, and drawing goes on after a reload", async () => {
  const opened = await open("#/build");
  const { page } = opened;
  const rename = async (name) => {
    await button(page, "My designs").click();
    await page.getByLabel("Name of the design").fill(name);
    await page.keyboard.press("Enter");
    await isStored(page, "faultline-board", `"${name}"`);
  };
  await addParts(page, "Users", "Service", "Database");
  await rename("v1");
  await button(page, "Keep a copy").click();
  await page.getByText("It is one of your designs now.").waitFor();
  await button(page, "New").click();
  await page.locator(".board-start").waitFor();
  await button(page, "My designs").click();
  await button(page, "Open v1").click();
  await partIn(page, "Database").waitFor();

  await page.reload();
  await partIn(page, "Database").waitFor();
  await addParts(page, "Cache");
  await page.waitForFunction(() => JSON.parse(localStorage["faultline-board"]).clusters[0].design.wires.length === 3);
  await rename("v2");
  await button(page, "New").click();
  await page.locator(".board-start").waitFor();
  await button(page, "My designs").click();
  await button(page, "Open v2").waitFor();
  assert.deepEqual(await page.locator(".shelved b").allTextContents(), ["v2", "v1"]);
  await opened.takeScreenshot("designs-with-copies");
  await button(page, "Open v1").click();
  await partIn(page, "Database").waitFor();
  assert.deepEqual(await partNames(page), ["Database", "Service", "Users"]);
  opened.assertNoProblems();
});

test("a solved incident is there in a new tab, and marked in the list", async () => {
  const opened = await open("#/on-call/the-shop/1");
  const { page } = opened;
  await page.getByLabel("Where?").selectOption("service-3");
  await page.getByLabel("What?").selectOption("was paused for a while");
  await page.getByLabel("Nothing: all data was right").press("Space");
  await button(page, "Give my diagnosis").click();
  await page.getByText("3 of 3 answers are right").waitFor();
  const later = await secondTab(opened, "#/on-call/the-shop/1");
  await later.getByText("3 of 3 answers are right").waitFor();
  await page.goto(`${settings.url}#/on-call`);
  await page.locator("li", { hasText: "The shop" }).getByText("Solved").waitFor();
  await opened.takeScreenshot("incident-solved");
  opened.assertNoProblems();
});

test("stored incidents, outages, typed text, other versions and counts of exercises still open", async () => {
  const opened = await open("#/on-call/the-shop/1", await sample("browser-storage-with-kept-work.json"));
  const { page } = opened;
  await page.getByText("3 of 3 answers are right").waitFor();
  await page.goto(`${settings.url}#/outage/monzo-2019`);
  await button(page, "Open your design").click();
  await page.getByText("Your design meets the goal.").waitFor();
  await page.goto(`${settings.url}#/exercise/littles-law/1/2`);
  await page.waitForFunction(() => document.querySelector(".exercise-card input")?.value === "125 or so");
  await page.goto(`${settings.url}#/exercise`);
  await page.locator(".state", { hasText: "of 1" }).waitFor();
  await page.goto(`${settings.url}#/learn/indexes`);
  await page.getByText("1 other version of your work").click();
  await page.locator(".other-versions pre", { hasText: "from the second tab" }).waitFor();
  opened.assertNoProblems();
});

test("stored wins of levels still count, and the next level begins with their design", async () => {
  const opened = await open("#/campaign", await sample("browser-storage-with-levels.json"));
  const { page } = opened;
  await page.locator(".levels > li").nth(1).getByRole("img", { name: "2 of 3 stars" }).waitFor();
  await page.getByRole("link", { name: /^Play level 3/ }).click();
  await button(page, "Start over").waitFor();
  opened.assertNoProblems();
});
