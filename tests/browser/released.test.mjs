// What people kept of release 2 (tests/released/2) opens on the page, whole. Trace hashes are held by
// tests/program/released.rs: these tests pass whether or not the simulator still behaves as it did.

import assert from "node:assert/strict";
import { readFile, readdir } from "node:fs/promises";
import { after, before, test } from "node:test";

import { fromMenu, partIn } from "./controls.mjs";
import { launchBrowser, openPage, settings } from "./harness.mjs";

const KEPT = new URL("../released/2/", import.meta.url);
const kept = async (name) => JSON.parse(await readFile(new URL(name, KEPT), "utf8"));

/** What each saved run showed when it was saved: the name of each part by its key, and the faults that acted. */
const SAVED_RUNS = {
  "bank-transfer.json": {
    names: { people: "Users", app: "Transfer service", db: "Accounts" },
    faults: ["Accounts, shard 2 crashed, from 11.591 s on"],
  },
  "photo-sharing.json": {
    names: {
      people: "Users",
      balancer: "API gateway",
      app: "Upload service",
      "app-2": "Feed service",
      memory: "Feed cache",
      db: "SQL",
      log: "Queue",
      workers: "Thumbnail workers",
      objects: "Object store",
    },
    faults: [],
  },
  "shop-db-crashed.json": {
    names: { people: "Users", balancer: "Load balancer", app: "Service", memory: "Cache", db: "Database" },
    faults: ["Database crashed, from 2.152 s on"],
  },
};
/** What the label of a fault says, by the button that began it. */
const LABELS = { "Crash a node": "crashed", "Cut the network": "cut from" };
const links = await kept("links.json");

let browser;
/** Links and saved runs share one page: starting it takes longer than opening them. */
let shared;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

const button = (page, name) => page.getByRole("button", { name, exact: true });
const designOf = (run) => run.scenario.clusters[0].design;

async function open(hash, options) {
  const opened = await openPage(browser, { url: settings.url + hash, ...options });
  // Seconds of a run are simulated before it stands at its time, on a machine that may be busy.
  opened.page.setDefaultTimeout(120_000);
  return opened;
}

/** The shared page, where it shows no run and says nothing of the one before. */
async function openGallery() {
  shared ??= await open("#/");
  await shared.page.goto(`${settings.url}#/`);
  await shared.page.getByRole("heading", { name: "What would you like to break?" }).waitFor();
  for (const dismiss of await shared.page.getByRole("alert").getByRole("button", { name: "Dismiss" }).all()) await dismiss.click();
  shared.problems.length = 0;
  return shared;
}

/** Presses a button that asks for a file, and gives it one with this content. */
async function choose(page, name, content) {
  const [chooser] = await Promise.all([page.waitForEvent("filechooser"), name === "Open a file" ? fromMenu(page, name) : button(page, name).click()]);
  await chooser.setFiles({ name: "kept.json", mimeType: "application/json", buffer: Buffer.from(content) });
}

/** A link plays its run from the start; with `@` and milliseconds behind it, it stands still at that time. */
async function goToTime(page, timeMs) {
  await page.goto(`${page.url()}@${timeMs}`);
  await page.locator(`[role=slider][aria-valuenow="${timeMs}"]`).waitFor();
  await button(page, "Play").waitFor();
}

/** The page may say that another version of the simulator made the run, and nothing else. */
async function assertNoRefusal(opened) {
  const alerts = opened.page.getByRole("alert").filter({ hasNotText: "version of the simulator made this run" });
  assert.deepEqual(await alerts.allInnerTexts(), [], "the page refuses something");
  opened.assertNoProblems();
}

/** Waits for the parts of these names, and fails if the board has others too. */
async function assertParts(page, names) {
  for (const name of names) await partIn(page, name).waitFor();
  assert.equal(await page.locator(".grip").count(), names.length, "the board has other parts");
}

/** The names of the parts on the board, in the order of their middles from the left (`"x"`) or from the top (`"y"`). */
async function partsAlong(page, axis) {
  await page.locator(".grip").first().waitFor();
  return page.locator(".grip").evaluateAll((grips, axis) => {
    const middle = (grip) => grip.getScreenCTM()[axis === "x" ? "e" : "f"];
    const name = (grip) => grip.querySelector("[role=button]").ariaLabel.split(",")[0];
    return grips.sort((one, other) => middle(one) - middle(other)).map(name);
  }, axis);
}

async function assertLessonIsDone(page) {
  await page.locator(".stop.done").locator('a[href="#/learn/quorums"]').waitFor();
  assert.equal(await page.locator(".stop.done").count(), 1, "other lessons are done too");
}

test("all five links and three saved runs are tested", async () => {
  assert.equal(links.length, 5);
  assert.deepEqual((await readdir(new URL("saved-runs", KEPT))).sort(), Object.keys(SAVED_RUNS));
});

for (const { scenario, link, figures: [clock], broke } of links) {
  test(`a link plays, and opens at ${clock} with what was broken: ${scenario}`, async () => {
    const opened = await openGallery();
    const { page } = opened;
    await page.goto(settings.url + link);
    await button(page, "Pause").waitFor();
    await assertNoRefusal(opened);
    await goToTime(page, Math.round(parseFloat(clock) * 1_000));
    assert.equal(`${await page.locator(".clock b").innerText()} s`, clock);
    if (broke) await page.locator(".fault-list .active", { hasText: LABELS[broke] }).first().waitFor();
    await assertNoRefusal(opened);
  });
}

for (const [file, { names, faults }] of Object.entries(SAVED_RUNS)) {
  test(`a saved run opens with its parts, names, wires, layout and faults: ${file}`, async () => {
    const content = await readFile(new URL(`saved-runs/${file}`, KEPT));
    const run = JSON.parse(content);
    const { parts, wires, board } = designOf(run);
    assert.deepEqual(Object.keys(names).sort(), Object.keys(parts).sort(), "the test names every part of the file");
    const opened = await openGallery();
    const { page } = opened;
    await choose(page, "Open a file", content);
    await assertParts(page, Object.values(names));

    // Just behind the last fault: the seconds from there to where it was saved would only take time.
    await goToTime(page, Math.ceil((run.commands?.at(-1).at ?? 0) / 1e6) + 1);
    await assertParts(page, Object.values(names));
    assert.deepEqual(await page.locator(".band.active title").allTextContents(), faults);
    const openParts = (board?.open ?? []).map((key) => names[key]);
    assert.deepEqual(await page.locator(".part.open .card-title").allTextContents(), openParts, "parts that show their nodes");
    // No part of these runs was moved by hand. The tidy layout puts each part that users reach behind its caller.
    const fromLeft = await partsAlong(page, "x");
    for (const [from, to] of wires.map((wire) => (Array.isArray(wire) ? wire : [wire.from, wire.to]))) {
      const isInOrder = fromLeft.indexOf(names[from]) < fromLeft.indexOf(names[to]);
      assert.ok(isInOrder || from === "workers", `${names[to]} stands before ${names[from]}: ${fromLeft}`);
    }

    await fromMenu(page, "Save");
    const entry = page.getByRole("dialog").getByRole("button", { name: /open it again/ });
    const [download] = await Promise.all([page.waitForEvent("download"), entry.click()]);
    const again = JSON.parse(await readFile(await download.path(), "utf8"));
    assert.deepEqual([designOf(again).wires, again.commands], [wires, run.commands], "wires and faults are saved again");
    if (await page.getByRole("dialog").isVisible()) await page.keyboard.press("Escape");
    await assertNoRefusal(opened);
  });
}

test("parts of a saved run stand at the places that it gives them", async () => {
  // No kept run has places, so one gets them here, as release 2 writes them: against the order of its wires.
  const run = await kept("saved-runs/bank-transfer.json");
  designOf(run).board.places = { db: [150, 260], app: [450, 440], people: [750, 80] };
  const opened = await openGallery();
  await choose(opened.page, "Open a file", JSON.stringify(run));
  await assertParts(opened.page, ["Accounts", "Transfer service", "Users"]);
  await goToTime(opened.page, 1);
  assert.deepEqual(await partsAlong(opened.page, "x"), ["Accounts", "Transfer service", "Users"]);
  assert.deepEqual(await partsAlong(opened.page, "y"), ["Users", "Accounts", "Transfer service"]);
  await assertNoRefusal(opened);
});

test("a browser's storage has the board, the lesson that is done, and the interview after one question", async () => {
  const entries = await kept("browser-storage.json");
  const prepare = async (page) => {
    // A file of the site that is not the page, so that the page finds all of it at its first start.
    await page.goto(`${settings.url}icon.svg`);
    await page.evaluate((entries) => Object.assign(localStorage, entries), entries);
  };
  const opened = await open("#/build", { prepare });
  const { page } = opened;
  await assertParts(page, ["Users", "Load balancer", "Service", "Cache", "Database"]);

  await page.goto(`${settings.url}#/learn`);
  await assertLessonIsDone(page);

  await page.goto(`${settings.url}#/interview`);
  await page.getByRole("listitem").filter({ hasText: "Continue: Ask" }).getByRole("link").first().click();
  const log = page.getByRole("log");
  await log.getByText("200 million clicks").waitFor();
  assert.deepEqual((await log.textContent()).match(/You:/g), ["You:"], "one question was asked");
  await log.getByText("how many users?").waitFor();
  await page.getByLabel("Your question").fill("which programming language");
  await page.keyboard.press("Enter");
  await log.getByText("which programming language").waitFor();
  await assertNoRefusal(opened);
  await opened.close();
});

test("a progress file is loaded, and its lesson is done", async () => {
  const opened = await open("#/learn");
  const { page } = opened;
  await page.getByRole("link", { name: "Begin with the first" }).waitFor();
  await choose(page, "Load saved progress", await readFile(new URL("progress.json", KEPT)));
  await assertLessonIsDone(page);
  await assertNoRefusal(opened);
  await opened.close();
});
