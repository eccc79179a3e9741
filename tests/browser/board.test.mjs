// A design is built from nothing: parts are put on a board, answer, are loaded until they fail, and get what they lack.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { after, afterEach, before, test } from "node:test";
import { setTimeout as delay } from "node:timers/promises";

import { addParts, drag, fromDesignMenu, middle, partIn, showsCount } from "./controls.mjs";
import { launchBrowser, long, mainPath, openPage, screens, settings } from "./harness.mjs";

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());
// A board that a failed test leaves open would go on running beside the next ones.
afterEach(async () => {
  for (const context of browser.contexts()) await context.close();
});

const BUILD = `${settings.url}#/build`;

const palette = (opened) => opened.page.getByRole("toolbar", { name: "Parts to add" });
const part = (opened, name) => partIn(opened.page, name);
const side = (opened) => opened.page.locator(".board-part");
const button = (opened, name) => opened.page.getByRole("button", { name, exact: true });
/** What belongs to one of several designs. */
const design = (opened, name) => opened.page.getByRole("region", { name, exact: true });
const partOf = (opened, name, part) => partIn(design(opened, name), part);

async function openBoard(options = {}) {
  const opened = await openPage(browser, { url: BUILD, ...options });
  await palette(opened).waitFor();
  return opened;
}

const add = (opened, ...names) => addParts(opened.page, ...names);

/** Where something stands once it is drawn where it should be. */
async function settled(locator, isThere) {
  let at;
  for (const deadline = Date.now() + 10_000; Date.now() < deadline; await delay(50)) {
    at = await middle(locator);
    if (isThere(at)) return at;
  }
  return assert.fail(`it stands at ${at.x}, ${at.y}`);
}

test("a newcomer comes to an empty board, and two presses later it answers", mainPath, async () => {
  const opened = await openPage(browser, { isNewcomer: true });
  await opened.page.getByRole("link", { name: "Build" }).click();
  await add(opened, "Users", "Database");
  await opened.page.getByText(/^It answers \d+\/s/).waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("what users cannot reach says so at its place, and stays drawn", async () => {
  const opened = await openBoard();
  await add(opened, "Users");
  const why = opened.page.getByRole("alert");
  await why.waitFor();
  assert.match(await why.innerText(), /^Users reach nothing/);
  await add(opened, "Cache");
  await why.filter({ hasText: /^Users cannot ask a cache themselves/ }).waitFor();
  await part(opened, "Cache").press("Delete");
  await part(opened, "Cache").waitFor({ state: "detached" });
  opened.assertNoProblems();
  await opened.close();
});

test("a number that cannot be run is said beside its field, whatever is done next", async () => {
  const opened = await openBoard();
  await add(opened, "Users", "Database");
  await part(opened, "Users").press("Space");
  const users = opened.page.getByRole("region", { name: "Settings of Users" });
  await users.getByLabel("Client time-out").fill("0");
  await users.getByLabel("Client time-out").press("Enter");
  const why = users.getByRole("alert").filter({ hasText: "must be" });
  await why.waitFor();
  await add(opened, "Service");
  await why.waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("parts are dragged onto the board, moved, and wired by hand", long, async () => {
  const opened = await openBoard();
  const layer = await opened.page.locator(".board-layer").boundingBox();
  const at = (x, y) => ({ x: layer.x + layer.width * x, y: layer.y + layer.height * y });
  const offered = (name) => middle(palette(opened).getByRole("button", { name, exact: true }));
  await drag(opened.page, await offered("Users"), at(0.2, 0.5));
  await drag(opened.page, await offered("Ring"), at(0.7, 0.3));
  const handle = opened.page.locator(".grip", { has: part(opened, "Users") }).locator(".wire-handle");
  await part(opened, "Users").hover();
  await drag(opened.page, await middle(handle), await middle(part(opened, "Ring")));
  await opened.page.getByText(/^It answers/).waitFor();
  const before = await middle(part(opened, "Ring"));
  await drag(opened.page, before, at(0.5, 0.5));
  const after = await settled(part(opened, "Ring"), ({ x }) => x < before.x - 40);
  // Onto another part: it is joined to that.
  await drag(opened.page, await offered("Service"), after);
  await part(opened, "Service").waitFor();
  await button(opened, "Remove the wire to Ring").waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("a change says what it did, and is taken back and done again", async () => {
  const opened = await openBoard();
  await add(opened, "Users", "Database");
  await opened.page.getByText(/^It answers/).waitFor();
  await part(opened, "Database").click();
  await side(opened).getByRole("button", { name: "More", exact: true }).click();
  await opened.page.getByText(/^Database has a replica, but only a person can make it the primary \(see Configuration service\): 99 of 100 answers within .* → .*, \+ \$[\d,.]+ a month$/).waitFor();
  await button(opened, "Undo this").click();
  await showsCount(opened.page, 0);
  await opened.page.keyboard.press("Control+Shift+Z");
  await showsCount(opened.page, 1);
  opened.assertNoProblems();
  await opened.close();
});

test("a change is still named where the run has too few requests to compare with", async () => {
  const opened = await openBoard();
  await add(opened, "Users", "Database");
  await opened.page.getByText(/^It answers/).waitFor();
  await button(opened, "Pause").click();
  await opened.page.getByRole("slider", { name: "Time" }).press("Home");
  await opened.page.locator('[role=slider][aria-valuetext^="0.000"]').waitFor();
  // While a run is taken to a moment, it counts as playing: its figures come later, and a press on Play pauses it.
  await button(opened, "Play").waitFor();
  await part(opened, "Database").click();
  await side(opened).getByRole("button", { name: "More", exact: true }).click();
  const running = opened.page.locator('[role=slider][aria-label=Time]:not([aria-valuetext^="0.000"])');
  do await button(opened, "Play").click();
  while (!(await running.waitFor({ timeout: 10_000 }).then(() => true, () => false)));
  const said = opened.page.getByText(/It answers \d+\/s/);
  assert.match(await said.innerText(), /^Database has a replica, but only a person can make it the primary \(see Configuration service\)\. It answers/);
  opened.assertNoProblems();
  await opened.close();
});

test("a copy of a design is changed beside it, and each change is taken back where it was made", long, async () => {
  const opened = await openBoard();
  await add(opened, "Users", "Database");
  await opened.page.getByText(/^It answers/).waitFor();
  await fromDesignMenu(opened.page, "My design", "Duplicate the design");
  await opened.page.getByText("Parts go to My design 2").waitFor();
  // One change in each.
  await partOf(opened, "My design 2", "Database").click();
  await side(opened).getByRole("button", { name: "More", exact: true }).click();
  // The copy's run may not have caught up yet, and then there is nothing to compare with.
  await opened.page.locator("#board-message").getByText(/^Database has a replica, but only a person .*\)(: 99 of 100 answers|\. It answers)/).waitFor();
  await partOf(opened, "My design", "Database").click();
  await showsCount(opened.page, 0);
  await palette(opened).getByRole("button", { name: "Service", exact: true }).click();
  await partOf(opened, "My design", "Service").waitFor();
  assert.equal(await partOf(opened, "My design 2", "Service").count(), 0, "the copy has it, too");
  // There is one history.
  await button(opened, "Undo").click();
  await partOf(opened, "My design", "Service").waitFor({ state: "detached" });
  await partOf(opened, "My design 2", "Database").click();
  await showsCount(opened.page, 1);
  await button(opened, "Undo").click();
  await showsCount(opened.page, 0);
  await button(opened, "Redo").click();
  await showsCount(opened.page, 1);
  for (let tries = 0; tries < 20 && (await opened.page.evaluate(misplaced)).length > 0; tries += 1) await delay(150);
  assert.deepEqual(await opened.page.evaluate(misplaced), []);
  // A name of its own, and away.
  await button(opened, "More for My design 2").click();
  await opened.page.getByLabel("Name of the design").fill("With a copy");
  // The run goes on meanwhile, and takes nothing from whoever types.
  await delay(500);
  await opened.page.keyboard.press("Enter");
  await button(opened, "Remove With a copy").click();
  await design(opened, "With a copy").waitFor({ state: "detached" });
  await button(opened, "Undo").click();
  await partOf(opened, "With a copy", "Database").waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("parts are moved on a phone, too", async () => {
  const opened = await openBoard({ screen: screens.phone });
  await add(opened, "Users", "Database");
  const before = await middle(part(opened, "Users"));
  await drag(opened.page, before, { x: before.x - 90, y: before.y });
  await settled(part(opened, "Users"), ({ x }) => x < before.x - 40);
  opened.assertNoProblems();
  await opened.close();
});

test("a part stays on the board while the worker answers an earlier edit", async () => {
  let release;
  const released = new Promise((resolve) => (release = resolve));
  const opened = await openBoard({ answers: { "split_extensions.wasm.xz": (route) => released.then(() => route.continue()) } });
  await add(opened, "Users", "Database");
  const id = await part(opened, "Database").getAttribute("id");
  await opened.page.evaluate((id) => {
    window.wasGone = false;
    new MutationObserver(() => (window.wasGone ||= !document.getElementById(id))).observe(document.body, { childList: true, subtree: true });
  }, id);
  release();
  await opened.page.getByText(/^It answers/).waitFor();
  assert.equal(await opened.page.evaluate(() => window.wasGone), false);
  await opened.close();
});

test("a board is built by keyboard alone", async () => {
  const opened = await openBoard();
  const { keyboard } = opened.page;
  for (const name of ["Users", "Service", "Database"]) {
    await palette(opened).getByRole("button", { name, exact: true }).focus();
    await keyboard.press("Enter");
    await part(opened, name).waitFor();
  }
  await opened.page.getByText(/^It answers/).waitFor();
  await part(opened, "Service").focus();
  await keyboard.press("+");
  await keyboard.press("Space");
  await showsCount(opened.page, 2);
  await side(opened).getByLabel("Wire to …").waitFor({ state: "detached" });
  opened.assertNoProblems();
  await opened.close();
});

test("the browser keeps what was built, and its link and file have it", async () => {
  const opened = await openBoard();
  await add(opened, "Users", "Ring");
  await opened.page.getByText(/^It answers/).waitFor();
  await opened.page.reload();
  await part(opened, "Ring").waitFor();
  await button(opened, "Share").click();
  await opened.page.waitForFunction(() => location.hash.startsWith("#1."));
  const again = await openPage(browser, { url: opened.page.url() });
  await part(again, "Ring").waitFor();
  const downloading = opened.page.waitForEvent("download");
  await fromDesignMenu(opened.page, "My design", "Save the drawing (SVG)");
  const svg = await readFile(await (await downloading).path(), "utf8");
  assert.match(svg, /^<svg [^>]*viewBox=(?=.*>Users<)(?=.*>Ring<)/s);
  opened.assertNoProblems();
  again.assertNoProblems();
  await opened.close();
  await again.close();
});

test("settings that matter first are few, and all others are found", async () => {
  const opened = await openBoard();
  await add(opened, "Users", "Database");
  assert.ok((await side(opened).locator(".board-settings > .setting").count()) <= 5);
  await side(opened).getByLabel("Search the settings").fill("buffer pool");
  await side(opened).getByRole("switch", { name: "Buffer pool" }).check();
  await opened.page.getByText(/^Setting changed/).waitFor();
  opened.assertNoProblems();
  await opened.close();
});

/** Outlines of parts that lie elsewhere than the parts themselves. Runs in the page. */
function misplaced() {
  const rectangles = (root, selector) => [...root.querySelectorAll(selector)].map((element) => element.getBoundingClientRect());
  const isSame = (one, other) => ["left", "right", "top", "bottom"].every((side) => Math.abs(one[side] - other[side]) < 7);
  return [...document.querySelectorAll(".of-board .board")].flatMap((board) => {
    const boxes = rectangles(board, ".part .body");
    const lost = rectangles(board, ".grip .outline").filter((outline) => !boxes.some((box) => isSame(box, outline)));
    return lost.map(({ left, top }) => `the outline at ${left}, ${top} has no part`);
  });
}

/** Boxes that lie on each other, or leave their picture, and parts to add that are cut off. Runs in the page. */
function overlaps() {
  const found = [];
  for (const layer of [...document.querySelectorAll(".board-layer")].filter((one) => one.checkVisibility())) {
    const frame = layer.getBoundingClientRect();
    const boxes = [...layer.closest(".board").querySelectorAll(".part .body")].map((box) => box.getBoundingClientRect());
    if (boxes.length === 0) found.push("a board is empty");
    for (const [at, one] of boxes.entries()) {
      if (one.left < frame.left - 1 || one.right > frame.right + 1 || one.top < frame.top - 1 || one.bottom > frame.bottom + 1) {
        found.push(`box ${at} leaves the picture`);
      }
      for (const other of boxes.slice(0, at)) {
        const across = Math.min(one.right, other.right) - Math.max(one.left, other.left);
        const down = Math.min(one.bottom, other.bottom) - Math.max(one.top, other.top);
        if (across > 1 && down > 1) found.push(`boxes share ${across} × ${down} px`);
      }
    }
  }
  found.push(...misplaced());
  const { scrollHeight, clientHeight } = document.querySelector(".board-palette");
  if (scrollHeight > clientHeight + 1) found.push(`${scrollHeight - clientHeight} px of the parts to add are cut off`);
  return found;
}

/** Everything is in its place, and axe finds nothing. */
async function assertFits(opened, name) {
  // A part is drawn at once, and gets its nodes when the worker has answered.
  let found;
  for (let tries = 0; tries < 20 && found?.length !== 0; tries += 1) {
    await opened.page.waitForTimeout(150);
    found = await opened.page.evaluate(`(() => { ${misplaced}; return (${overlaps})(); })()`);
  }
  assert.deepEqual(found, []);
  const excess = await opened.page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
  assert.ok(excess <= 0, `the page is ${excess} px too wide`);
  await opened.takeScreenshot(name, { fullPage: true });
  assert.deepEqual(await opened.accessibilityViolations(), []);
}

test("a line says what a request does, and bookings are lost until they are written if unchanged", long, async () => {
  const opened = await openBoard();
  await add(opened, "Users", "Service", "Database");
  await opened.page.getByText(/^It answers/).waitFor();
  await button(opened, "Settings").click();
  await opened.page.getByText("What a request does").click();
  const requests = opened.page.getByRole("textbox", { name: "What a request does" });
  const write = async (text) => {
    await requests.fill(text);
    await requests.blur();
  };
  await write("look: reed seats");
  const why = opened.page.getByRole("alert").filter({ hasText: "Nobody can do these requests yet" });
  await why.filter({ hasText: 'is "reed seats"; it must begin with one of read' }).waitFor();
  assert.equal(await requests.inputValue(), "look: reed seats", "what was typed is there to be mended");
  await write("look: read seats\nbook: read seats, write if unchanged seats, append payments");
  await opened.page.getByText("Requests changed").waitFor();
  assert.equal(await requests.inputValue(), "book: read seats, write if unchanged seats, append payments\nlook: read seats");
  await button(opened, "Undo").click();
  await button(opened, "Undo").click();
  // With nothing in it, it is folded again.
  await requests.waitFor({ state: "hidden" });
  await opened.page.getByText("What a request does").click();
  assert.equal(await requests.inputValue(), "");
  opened.assertNoProblems();
  await opened.close();
});

for (const [name, screen] of Object.entries({ ...screens, laptop: { viewport: { width: 1280, height: 720 } } })) {
  test(`one board and two fit their screen, and axe finds nothing: ${name}`, long, async () => {
    const opened = await openBoard({ screen });
    await button(opened, "An interview diagram").click();
    await part(opened, "Database").click();
    await side(opened).getByRole("button", { name: "Hide its nodes" }).waitFor();
    await assertFits(opened, `board-${name}`);
    await fromDesignMenu(opened.page, "My design", "Duplicate the design");
    await partOf(opened, "My design 2", "Database").waitFor();
    await assertFits(opened, `boards-${name}`);
    opened.assertNoProblems();
    await opened.close();
  });
}

test("one press gives a part the defaults of a real system, and a shortened time-out says how much shorter it is", long, async () => {
  const opened = await openBoard();
  await add(opened, "Users", "Service", "Event log", "Workers", "Database");
  await opened.page.getByText(/^It answers/).waitFor();
  await part(opened, "Event log").click();
  await side(opened).locator(".setting-group").evaluateAll((groups) => groups.forEach((group) => (group.open = true)));
  const shorter = side(opened).getByText("This is 15 times shorter than the default of Kafka.");
  await shorter.waitFor();
  await side(opened).getByText("Real systems of this kind").click();
  await side(opened).getByText("How Faultline differs from Kafka 4").click();
  await side(opened).getByText(/^Transactions between topics/).waitFor();
  await side(opened).getByText("In-sync replicas (Kafka): off → on").waitFor();
  await button(opened, "Use the defaults of Kafka 4").click();
  await button(opened, "It has the defaults of Kafka 4").waitFor();
  assert.ok(await side(opened).getByRole("switch", { name: "In-sync replicas (Kafka)" }).isChecked(), "it replicates as Kafka does");
  assert.equal(await shorter.count(), 0, "its session is Kafka's");
  await button(opened, "Undo").click();
  await shorter.waitFor();
  opened.assertNoProblems();
  await opened.close();
});
