// The board has the habits of a drawing tool.

import assert from "node:assert/strict";
import { copyFile, readFile } from "node:fs/promises";
import path from "node:path";
import { after, afterEach, before, test } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";

import { addParts, drag, fromDesignMenu, middle, partIn, partNames } from "./controls.mjs";
import { launchBrowser, long, openPage, settings } from "./harness.mjs";

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());
afterEach(async () => {
  for (const context of browser.contexts()) await context.close();
});

const press = (within, name) => within.getByRole("button", { name, exact: true }).click();
const selected = (page) => page.locator(".grip.selected").count();

async function openShop() {
  const opened = await openPage(browser, { url: `${settings.url}#/build`, screen: { viewport: { width: 1280, height: 720 } } });
  await addParts(opened.page, "Users", "Service", "Database");
  await opened.page.getByText(/^It answers/).waitFor();
  return opened;
}

/** Waits until `look` gives `expected` twice in a row. One look can mix the page before a change with the page after it. */
async function comesTo(look, expected) {
  let seen = [];
  for (let tries = 0; tries < 200 && !isDeepStrictEqual(seen, [expected, expected]); tries += 1) {
    if (tries > 0) await delay(50);
    seen = [await look(), await look()];
  }
  assert.deepEqual(seen, [expected, expected]);
}

test("several parts are selected, moved, copied and removed together, and a box cuts nothing", long, async () => {
  const opened = await openShop();
  const { page } = opened;
  const at = (name) => middle(partIn(page, name));
  const [users, service, database] = [await at("Users"), await at("Service"), await at("Database")];
  await drag(page, { x: service.x - 90, y: service.y + 90 }, { x: database.x, y: database.y - 60 });
  await comesTo(() => selected(page), 2);
  assert.equal(await page.locator(".fault-list li").count(), 0);
  await drag(page, service, { x: service.x, y: service.y - 120 });
  const risen = async (name, from) => Math.round((from.y - (await at(name)).y) / 10) * 10 || 0;
  await comesTo(async () => [await risen("Users", users), await risen("Service", service), await risen("Database", database)], [0, 120, 120]);

  await page.keyboard.press("Control+c");
  await page.keyboard.press("Control+v");
  await comesTo(() => partNames(page), ["Database", "Database 2", "Service", "Service 2", "Users"]);
  await comesTo(() => page.locator(".wire").count(), 3);
  await partIn(page, "Users").click({ modifiers: ["Shift"] });
  await comesTo(() => selected(page), 3);
  await partIn(page, "Users").click({ modifiers: ["Shift"] });
  await page.keyboard.press("Escape");
  await page.keyboard.press("Control+a");
  await comesTo(() => selected(page), 5);
  await page.keyboard.press("Delete");
  await comesTo(() => partNames(page), []);
  await page.keyboard.press("Control+z");
  await comesTo(async () => (await partNames(page)).length, 5);
  opened.assertNoProblems();
});

test("a part is renamed where it stands, a note is typed and dragged, and the saved drawing has all of it", long, async () => {
  const opened = await openShop();
  const { page } = opened;
  const name = "Photos of all people who signed up";
  await partIn(page, "Database").dblclick();
  await page.locator(".board-in-place:focus").waitFor();
  await page.keyboard.type(name);
  await page.keyboard.press("Enter");
  await partIn(page, name).and(page.locator(":focus")).waitFor();
  await partIn(page, "Service").click({ button: "right" });
  await press(page.getByRole("dialog"), "Rename");
  await page.locator(".board-in-place:focus").waitFor();
  await page.keyboard.type("never mind");
  await page.keyboard.press("Escape");

  await page.mouse.dblclick(400, 560);
  await page.locator(".board-in-place:focus").waitFor();
  await page.keyboard.type("<b>slow</b> on Mondays");
  await page.keyboard.press("Enter");
  const note = page.getByRole("button", { name: "Note: <b>slow</b> on Mondays" });
  const before = await middle(note);
  await drag(page, before, { x: before.x + 200, y: before.y - 50 });
  await comesTo(async () => Math.round(((await middle(note)).x - before.x) / 10), 20);
  assert.deepEqual(await partNames(page), [name, "Service", "Users"]);

  const saved = async (entry) => (await Promise.all([page.waitForEvent("download"), fromDesignMenu(page, "My design", entry)]))[0];
  const svg = await saved("Save the drawing (SVG)");
  assert.equal(svg.suggestedFilename(), "My design.svg");
  const words = await page.evaluate(
    (text) => [...new DOMParser().parseFromString(text.replaceAll(/ style="[^"]*"/g, ""), "image/svg+xml").querySelectorAll("text")].map((line) => line.textContent).join(" "),
    await readFile(await svg.path(), "utf8"),
  );
  for (const expected of ["My design", name, "<b>slow</b> on Mondays"]) assert.ok(words.includes(expected), `${expected} is not in: ${words}`);
  await copyFile(await (await saved("Save the drawing (PNG)")).path(), path.join(settings.screenshots, "drawing.png"));
  opened.assertNoProblems();
});

test("the view is zoomed and moved, and parts are still held where they are seen", async () => {
  const opened = await openShop();
  const { page } = opened;
  const box = () => partIn(page, "Service").boundingBox();
  const first = await box();
  await partIn(page, "Service").hover();
  await page.keyboard.down("Control");
  await page.mouse.wheel(0, -100);
  await page.keyboard.up("Control");
  await comesTo(async () => (await box()).width > 1.2 * first.width, true);
  const zoomed = await box();
  await page.mouse.wheel(0, 50);
  await comesTo(async () => Math.round(zoomed.y - (await box()).y), 50);
  const held = await middle(partIn(page, "Service"));
  await drag(page, held, { x: held.x, y: held.y + 100 });
  await comesTo(async () => Math.round(((await middle(partIn(page, "Service"))).y - held.y) / 10), 10);
  await press(page, "Fit");
  await comesTo(async () => Math.round((await box()).width), Math.round(first.width));
  opened.assertNoProblems();
});

test("a wire is pressed to edit it, a refusal offers its fix, and load is typed in words", async () => {
  const opened = await openShop();
  const { page } = opened;
  const [service, database] = [await middle(partIn(page, "Service")), await middle(partIn(page, "Database"))];
  await page.mouse.click((service.x + database.x) / 2, service.y);
  await press(page.getByRole("region", { name: "Wire from Service to Database" }), "Remove the wire");
  const refusal = page.locator(".board-toast.refusal");
  await partIn(page.locator(".board-layer:has(.blamed)"), "Service").waitFor();
  await opened.takeScreenshot("drawing-refusal");
  await press(refusal, "Wire Service to Database");
  await refusal.waitFor({ state: "detached" });

  await partIn(page, "Users").click();
  const load = page.getByRole("textbox", { name: "Load" });
  await load.fill("many reads");
  await load.press("Enter");
  await refusal.getByText("“many” is not a number of reads, writes or requests.").waitFor();
  await load.fill("1,000 reads and 250 writes a second");
  await load.press("Enter");
  await page.getByRole("group", { name: "Requests a second" }).getByRole("button", { name: "More" }).click();
  await comesTo(() => load.inputValue(), "2,000 reads and 500 writes a second");
  opened.assertNoProblems();
});

test("edits and faults have one history, which survives a reload", async () => {
  const opened = await openShop();
  const { page } = opened;
  const state = async () => [await page.locator(".fault-list li").count(), (await partNames(page)).length];
  await partIn(page, "Database").press("Enter");
  await press(page, "Crash its machine");
  await partIn(page, "Service").click();
  // The worst moment for a reload: the board has just been stored, and nothing is stored after it.
  await page.evaluate(() => {
    const { setItem } = Storage.prototype;
    Storage.prototype.setItem = function (key, text) {
      if (!window.isClosing) setItem.call(this, key, text);
      window.isClosing ||= key === "faultline-board" && Object.keys(JSON.parse(text).clusters[0].design.parts).length === 4;
    };
  });
  await addParts(page, "Cache");
  await page.waitForFunction(() => window.isClosing);

  await page.reload();
  await comesTo(state, [1, 4]);
  for (const [key, expected] of [["Control+z", [1, 3]], ["Control+z", [0, 3]], ["Control+z", [0, 2]], ["Control+y", [0, 3]], ["Control+y", [1, 3]]]) {
    await page.keyboard.press(key);
    await comesTo(state, expected);
  }
  opened.assertNoProblems();
});

test("a design that right-sizing has made is taken back", long, async () => {
  const opened = await openShop();
  const { page } = opened;
  await fromDesignMenu(page, "My design", "Right-size (find a cheaper design)");
  await page.getByLabel("Runs at most").fill("8");
  await press(page, "Start");
  await page.getByRole("status").filter({ hasText: /^Done/ }).waitFor({ timeout: 180_000 });
  await page.locator(".sizing-table tbody tr").first().getByRole("link").click();
  await partIn(page, "Database").waitFor();
  for (let presses = 0; presses < 2; presses += 1) await press(page, "Undo");
  await comesTo(() => partNames(page), ["Service", "Users"]);
  opened.assertNoProblems();
});

test("several designs are kept, opened again and deleted", long, async () => {
  const opened = await openShop();
  const { page } = opened;
  await press(page, "My designs");
  await page.getByLabel("Name of the design").fill("Shop");
  await page.keyboard.press("Enter");
  await page.waitForFunction(() => localStorage["faultline-board"].includes('"Shop"'));
  await press(page, "New");
  await page.locator(".board-start").waitFor();
  await addParts(page, "Users", "Ring");
  await page.getByText(/^It answers/).waitFor();
  await page.reload();
  await press(page, "My designs");
  assert.equal(await page.getByRole("button", { name: "Open Shop" }).locator("svg rect").count(), 3);
  assert.deepEqual(await opened.accessibilityViolations(), []);
  await opened.takeScreenshot("drawing-designs");
  await press(page, "Open Shop");
  await comesTo(() => partNames(page), ["Database", "Service", "Users"]);
  await press(page, "My designs");
  await press(page, "Delete My design");
  await press(page, "Delete My design permanently?");
  await comesTo(() => page.locator(".shelved b").allTextContents(), ["Shop"]);
  opened.assertNoProblems();
});

test("a design that release 3 has kept opens, with the names of its nodes", async () => {
  const entries = JSON.parse(await readFile(new URL("../released/3/my-designs.json", import.meta.url), "utf8"));
  const prepare = (page) => page.addInitScript((kept) => Object.assign(localStorage, kept), entries);
  const opened = await openPage(browser, { url: `${settings.url}#/build`, prepare });
  await press(opened.page, "My designs");
  await press(opened.page, "Open Orders");
  await opened.page.getByRole("button", { name: /^Spare, / }).waitFor();
  assert.deepEqual(await partNames(opened.page), ["Orders", "Users"]);
  opened.assertNoProblems();
});

test("two fingers zoom the picture", async () => {
  const screen = { viewport: { width: 1280, height: 720 }, hasTouch: true };
  const opened = await openPage(browser, { url: `${settings.url}#/build`, screen });
  const { page } = opened;
  await addParts(page, "Users", "Service", "Database");
  const box = () => partIn(page, "Service").boundingBox();
  const first = await box();
  const device = await page.context().newCDPSession(page);
  const [x, y] = [first.x + first.width / 2, first.y + first.height + 60];
  const touch = (type, apart) => device.send("Input.dispatchTouchEvent", { type, touchPoints: apart ? [{ x: x - apart, y }, { x: x + apart, y }] : [] });
  await touch("touchStart", 40);
  for (const apart of [50, 60, 70, 80]) await touch("touchMove", apart);
  await touch("touchEnd");
  await comesTo(async () => (await box()).width > 1.5 * first.width, true);
  opened.assertNoProblems();
});
