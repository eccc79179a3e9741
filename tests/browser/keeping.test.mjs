// Whatever is on the board is kept, shared and saved, whether it runs or not.

import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";

import { addParts, fromDesignMenu, fromMenu, partIn, partNames, showsCount } from "./controls.mjs";
import { goToBoard } from "./enact.mjs";
import { launchBrowser, long, openPage, screens, settings } from "./harness.mjs";

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());
afterEach(async () => {
  for (const context of browser.contexts()) await context.close();
});

const LAPTOP = { viewport: { width: 1280, height: 720 } };

const open = (hash, screen = LAPTOP) => openPage(browser, { url: settings.url + hash, screen });
const press = (within, name) => within.getByRole("button", { name, exact: true }).click();
const isKept = (page, key, words) => page.waitForFunction(([key, words]) => localStorage[key]?.includes(words), [key, words]);

/** Adds a part without any wire. */
async function addAlone(page, name) {
  await page.keyboard.press("Escape");
  await addParts(page, name);
  await page.locator(".grip.blamed").waitFor();
}

/** Waits until the boards have these parts, and so many of them do not run. */
async function shows(page, parts, idle) {
  const seen = () =>
    page.evaluate(() => ({
      parts: [...document.querySelectorAll(".grip .hold")].map((hold) => hold.ariaLabel.split(",")[0]).sort(),
      idle: [...document.querySelectorAll(".stage text")].filter((text) => text.textContent === "not running yet").length,
    }));
  for (const deadline = Date.now() + 20_000; Date.now() < deadline; await delay(50)) {
    if (isDeepStrictEqual(await seen(), { parts, idle })) return;
  }
  assert.deepEqual(await seen(), { parts, idle });
}

async function saved(page, button) {
  const [download] = await Promise.all([page.waitForEvent("download"), button.click()]);
  return download.path();
}

test("a new note goes if nothing is typed, and an older one stays whatever it says", async () => {
  const { page } = await open("#/build");
  await addParts(page, "Users", "Database");
  const [notes, field] = [page.locator(".board-note"), page.locator("input[aria-label='Note 1']:focus")];
  const enter = async (text) => {
    await field.waitFor();
    if (text) await field.fill(text);
    await page.keyboard.press("Enter");
    await page.locator(".board-in-place").waitFor({ state: "detached" });
  };
  await fromDesignMenu(page, "My design", "Add a note");
  await enter();
  await notes.waitFor({ state: "detached" });

  await fromDesignMenu(page, "My design", "Add a note");
  await enter("Ask about backups");
  await notes.press("Enter");
  await enter("New note");
  await notes.filter({ hasText: "New note" }).waitFor();
  await isKept(page, "faultline-board", '"text":"New note"');
});

test("an unfinished drawing comes back after a reload, from its link and from its files", long, async () => {
  const opened = await open("#/build");
  const { page } = opened;
  await addParts(page, "Users", "Database");
  await addAlone(page, "Service");
  await press(page.locator(".board-part"), "More");
  await page.getByLabel("Name of the part").fill("Checkout");
  await page.keyboard.press("Enter");
  await partIn(page, "Checkout").press("ArrowDown");
  await fromDesignMenu(page, "My design", "Add a note");
  await page.locator("input[aria-label='Note 1']:focus").waitFor();
  await page.keyboard.type("to be wired");
  await isKept(page, "faultline-board", '"text":"to be wired"');
  const place = (page) => page.locator(".grip", { has: partIn(page, "Checkout") }).getAttribute("transform");
  // Without the palette, as after a reload.
  const narrow = await place(page);
  await press(page, "Add a part");
  while ((await place(page)) === narrow) await delay(50);
  const where = await place(page);
  const isTheSame = async (page) => {
    await shows(page, ["Checkout", "Database", "Users"], 1);
    await page.getByRole("alert").filter({ hasText: "Checkout has nowhere to keep data" }).waitFor();
    assert.equal(await page.locator(".board-note").count(), 1);
  };

  await page.reload();
  await isTheSame(page);
  assert.equal(await place(page), where);
  await opened.takeScreenshot("keeping-laptop");
  await press(page, "Settings");
  const files = [await saved(page, page.getByRole("button", { name: "Save as a file" }))];
  await fromMenu(page, "Save");
  files.push(await saved(page, page.getByRole("button", { name: /^This run/ })));
  await page.keyboard.press("Escape");
  await press(page, "Share");
  await page.waitForFunction(() => location.hash.startsWith("#1."));

  const other = await open(new URL(page.url()).hash, screens.phone);
  await isTheSame(other.page);
  await other.takeScreenshot("keeping-phone");
  assert.equal(await other.page.getByText("were changed since it was opened").count(), 0);
  await press(other.page, "Undo");
  await shows(other.page, ["Database", "Users"], 0);
  other.assertNoProblems();
  await other.close();

  for (const file of files) {
    await page.goto(`${settings.url}#/`);
    const [chooser] = await Promise.all([page.waitForEvent("filechooser"), fromMenu(page, "Open a file")]);
    await chooser.setFiles(file);
    await isTheSame(page);
  }
  // It is finished where it was opened, and the address follows.
  const link = page.url();
  await partIn(page, "Checkout").press("Space");
  await showsCount(page, 2);
  await page.getByLabel("Wire to …").selectOption("db");
  await page.waitForURL((url) => url.href !== link);
  await page.reload();
  await shows(page, ["Checkout", "Database", "Users"], 0);
  opened.assertNoProblems();
});

test("one's own board is the same one after sharing, and in a second tab", long, async () => {
  const opened = await open("#/build");
  const { page } = opened;
  await addParts(page, "Users", "Database");
  await press(page, "Share");
  await page.waitForFunction(() => location.hash.startsWith("#1."));
  await page.reload();
  await shows(page, ["Database", "Users"], 0);
  await addAlone(page, "Service");
  await page.waitForURL(/#\/build$/);

  const second = await page.context().newPage();
  await second.goto(`${settings.url}#/build`);
  await shows(second, ["Database", "Service", "Users"], 1);
  await partIn(second, "Service").press("Delete");
  await shows(page, ["Database", "Users"], 0);
  await page.getByText(/^Changed in another tab/).waitFor();
  await fromDesignMenu(page, "My design", "Duplicate the design");
  await partIn(page.getByRole("region", { name: "My design 2", exact: true }), "Users").waitFor();
  await addAlone(page, "Service");
  const both = ["Database", "Database", "Service", "Users", "Users"];
  await shows(second, both, 1);
  await second.reload();
  await shows(second, both, 1);
  await shows(page, both, 1);
  opened.assertNoProblems();
});

test("a board on which nothing runs is kept, and undo brings back an unfinished design", long, async () => {
  const opened = await open("#/build");
  const { page } = opened;
  await addAlone(page, "Users");
  await page.reload();
  await page.getByRole("alert").filter({ hasText: "Users reach nothing" }).waitFor();
  await partIn(page, "Users").press("Space");
  await addParts(page, "Database");
  await fromDesignMenu(page, "My design", "Duplicate the design");
  await partIn(page.getByRole("region", { name: "My design 2", exact: true }), "Users").waitFor();
  await addAlone(page, "Service");
  await fromDesignMenu(page, "My design 2", "Remove My design 2");
  await shows(page, ["Database", "Users"], 0);
  await press(page, "Undo");
  const both = ["Database", "Database", "Service", "Users", "Users"];
  await shows(page, both, 1);
  await isKept(page, "faultline-board", '"draft"');
  await page.reload();
  await shows(page, both, 1);
  opened.assertNoProblems();
});

test("a bundled scenario keeps a setting that it cannot run with", long, async () => {
  const opened = await open("#/s/video-views");
  const { page } = opened;
  await page.locator(".cluster").first().waitFor();
  await page.keyboard.press("d");
  const reads = page.getByRole("spinbutton", { name: "Share of reads" });
  await reads.fill("7");
  await page.keyboard.press("Enter");
  await page.waitForFunction(() => location.hash.startsWith("#1."));
  await page.reload();
  await page.locator(".board-part").getByRole("alert").filter({ hasText: "must be" }).waitFor();
  assert.equal(await reads.inputValue(), "7");
  opened.assertNoProblems();
});

test("a challenge keeps an unfinished drawing, does not judge it, and can be started over", long, async () => {
  const opened = await open("#/challenge/one-is-too-small");
  const { page } = opened;
  await partIn(page, "Service").waitFor();
  const first = await partNames(page);
  await addAlone(page, "Service");
  await page.reload();
  // Beside a second unnamed service, the challenge's own is called by its key.
  await shows(page, [...first, "Shop"].sort(), 1);
  assert.ok(await page.getByRole("button", { name: "Judge my design" }).isDisabled());
  await opened.takeScreenshot("keeping-challenge");
  await press(page, "Start over");
  await shows(page, first, 0);
  opened.assertNoProblems();
});

test("an interview keeps an unfinished drawing, also when an answer changes its load", long, async () => {
  const opened = await open("#/interview/url-shortener");
  const { page } = opened;
  for (const name of ["Start a mock interview", "Go on to the estimates"]) await press(page, name);
  await goToBoard(page, "url-shortener");
  await addParts(page, "Users", "Service", "Database");
  await addAlone(page, "Load balancer");
  await page.keyboard.press("Escape");
  await page.locator("details", { has: page.getByLabel("Your question") }).locator("> summary").click();
  await page.getByLabel("Your question").fill("how many requests per second");
  await page.keyboard.press("Enter");
  await page.getByRole("log").getByText("clicks and").waitFor();
  const parts = ["Database", "Load balancer", "Service", "Users"];
  await shows(page, parts, 1);
  // Sharing does not end the interview.
  await press(page, "Share");
  await page.waitForFunction(() => location.hash.startsWith("#1."));
  await page.reload();
  await shows(page, parts, 1);
  const second = await page.context().newPage();
  await second.goto(`${settings.url}#/interview/url-shortener`);
  await shows(second, parts, 1);
  await addAlone(second, "Workers");
  await shows(page, [...parts, "Workers"].sort(), 2);
  await second.close();
  await press(page, "Submit the design");
  await page.getByText("Your last change cannot run").waitFor();
  await opened.takeScreenshot("keeping-interview");
  opened.assertNoProblems();
});

test("the clock of an interview does not write over what another tab has drawn", long, async () => {
  const opened = await open("#/interview/url-shortener");
  const { page } = opened;
  for (const name of ["Start a mock interview", "Go on to the estimates"]) await press(page, name);
  await goToBoard(page, "url-shortener");
  await addParts(page, "Users", "Service", "Database");
  const parts = ["Database", "Service", "Users"];
  const key = "faultline-interview-url-shortener";
  await isKept(page, key, '"database"');
  const second = await page.context().newPage();
  await second.goto(`${settings.url}#/interview/url-shortener`);
  await shows(second, parts, 0);
  // A tab learns late of what another one has stored. This one learns nothing until it is told to.
  await page.evaluate((key) => {
    const { getItem, setItem } = Storage.prototype;
    const known = { [key]: localStorage[key] };
    window.writes = 0;
    Storage.prototype.getItem = (key) => known[key] ?? null;
    Storage.prototype.setItem = function (key, value) {
      [known[key], window.writes] = [value, window.writes + 1];
      setItem.call(this, key, value);
    };
    window.catchUp = () => Object.assign(Storage.prototype, { getItem, setItem });
  }, key);
  await addAlone(second, "Workers");
  const writes = await page.evaluate(() => window.writes);
  await page.waitForFunction((writes) => window.writes > writes + 1, writes);
  await page.evaluate(() => void window.catchUp());
  for (const tab of [page, second]) await shows(tab, [...parts, "Workers"].sort(), 1);
  opened.assertNoProblems();
});
