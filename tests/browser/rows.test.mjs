// Rows and the console: typed statements, what the cards show of them, and links that keep them.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { after, before, test } from "node:test";

import { addParts, fromMenu, partIn } from "./controls.mjs";
import { launchBrowser, long, mainPath, openPage, screens, settings, withCores } from "./harness.mjs";

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

const LAPTOP = { viewport: { width: 1280, height: 720 } };

const log = (page, client = "Ada") => page.getByRole("log", { name: `Answers for ${client}` });
const editor = (page, client = "Ada") => page.getByRole("group", { name: `Console of ${client}` }).locator(".cm-content");
const answer = (page, text, client) => log(page, client).getByRole("listitem").last().filter({ hasText: text }).waitFor();
const state = (page, node, id, text) =>
  page.getByRole("group", { name: node, exact: true }).getByRole("row").filter({ has: page.getByRole("button", { name: `History of ${id}`, exact: true }), hasText: text }).waitFor();

async function send(page, text, client) {
  await editor(page, client).click();
  await page.getByRole("button", { name: "Play", exact: true }).waitFor();
  await page.keyboard.press("ControlOrMeta+a");
  await page.keyboard.press("Delete");
  await page.keyboard.insertText(text);
  await page.keyboard.press("Enter");
}

async function open(scenario, options = {}) {
  const opened = await openPage(browser, { url: `${settings.url}#/s/${scenario}`, screen: LAPTOP, ...options });
  await opened.page.getByText("primary", { exact: true }).first().waitFor();
  return opened;
}

test("a typed row is lost with its primary, its history says why, and a link keeps all of it", mainPath, async () => {
  const opened = await open("videos", { prepare: withCores(4) });
  const { page } = opened;
  await send(page, "INSERT INTO videos (id, channel, title, views) VALUES (901, 'cats', 'Keyboard nap', 0)");
  await answer(page, "OK, 1 row.");
  await state(page, "Server 1", 901, "just written");
  await state(page, "Server 2", 901, "on its way");
  await opened.takeScreenshot("rows-written");
  await page.getByRole("button", { name: "Crash a node" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Start the fault" }).click();
  await page.getByRole("button", { name: "Play", exact: true }).click();
  await state(page, "Server 2", 901, "never arrived");
  await page.getByRole("button", { name: "Pause", exact: true }).click();
  await send(page, "SELECT title FROM videos WHERE id = 901");
  await answer(page, "No rows.");
  await opened.takeScreenshot("rows-lost");
  await page.getByRole("button", { name: "History of 901" }).last().click();
  await page.getByRole("group", { name: /^History of/ }).getByText("The old primary had answered OK before").waitFor();
  await opened.takeScreenshot("rows-history");
  assert.deepEqual(await opened.accessibilityViolations(), []);
  await page.getByRole("combobox", { name: "Design" }).selectOption("Synchronous replication");
  await answer(page, "Keyboard nap");
  await page.getByRole("combobox", { name: "Design" }).selectOption("Quorum ring");
  await page.getByRole("group", { name: "Node 3" }).waitFor();
  await opened.takeScreenshot("rows-ring");
  await answer(page, /coordinated by Node|timed out/);
  // Each design has a worker of its own, and the figures of all are still there.
  await page.getByText("1 lost").first().waitFor();

  await page.reload();
  await answer(page, "No rows.");
  opened.assertNoProblems();
  await opened.close();
});

test("a second client waits for the first one's lock, and an error stands at its place", async () => {
  const opened = await open("videos", { colorScheme: "dark" });
  const { page } = opened;
  await page.getByRole("button", { name: "Add a second client" }).click();
  await send(page, "BEGIN; UPDATE videos SET views = views + 1 WHERE id = 12");
  await state(page, "Server 1", 12, "uncommitted, by Ada");
  await send(page, "DELETE FROM videos WHERE id = 12", "Bob");
  await answer(page, "Waits for a lock that Ada holds on Server 1.", "Bob");
  await send(page, "SELECT titel FROM videos");
  await answer(page, "titel");
  assert.equal(await log(page).locator("mark").innerText(), "titel");
  await opened.takeScreenshot("rows-two-clients");
  assert.deepEqual(await opened.accessibilityViolations(), []);
  await send(page, "COMMIT");
  await answer(page, "OK, 1 row.", "Bob");
  await state(page, "Server 1", 12, "deleted");

  await editor(page).press("ArrowUp");
  assert.equal(await editor(page).innerText(), "COMMIT");
  await page.keyboard.press("ControlOrMeta+a");
  await page.keyboard.press("Delete");
  await page.keyboard.type("SELECT * FROM vid");
  await page.getByRole("listbox").getByRole("option", { name: "videos" }).waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("a statement gets its answer however far the worker has got with the one before", long, async () => {
  // Holds back the page's messages to its worker, except the first `passing`.
  const holdBack = () => {
    const post = Worker.prototype.postMessage;
    Object.assign(globalThis, { held: [], passing: Infinity });
    Worker.prototype.postMessage = function (...message) {
      if (globalThis.passing-- > 0) post.apply(this, message);
      else globalThis.held.push(() => post.apply(this, message));
    };
  };
  const opened = await open("videos", { prepare: (page) => page.addInitScript(holdBack) });
  const { page } = opened;
  await editor(page).click();
  for (const passing of [1, 2, 3, 4, 5, 6, 7]) {
    await page.waitForTimeout(1000);
    await page.evaluate((count) => (globalThis.passing = count), passing);
    await send(page, "SELECT title FROM videos WHERE id = 12");
    await page.waitForTimeout(1500);
    await send(page, `SELECT views AS try_${passing} FROM videos WHERE id = 12`);
    await page.evaluate(() => {
      globalThis.passing = Infinity;
      globalThis.held.splice(0).forEach((post) => post());
    });
    await answer(page, new RegExp(`try_${passing}.*1 row`, "s"));
  }
  opened.assertNoProblems();
  await opened.close();
});

for (const [name, screen] of [["laptop", LAPTOP], ["phone", screens.phone]]) {
  test(`an example runs on a sharded database without typing: ${name}`, long, async () => {
    const opened = await open("videos-and-channels", { screen });
    const { page } = opened;
    await page.getByRole("combobox", { name: "Examples" }).selectOption({ index: 1 });
    await page.getByRole("button", { name: "Send", exact: true }).click();
    await answer(page, /shard/);
    await opened.takeScreenshot(`rows-shards-${name}`, { fullPage: true });
    assert.ok((await page.evaluate(() => document.documentElement.scrollWidth - innerWidth)) <= 0);
    await page.getByRole("button", { name: "Tables and queries" }).click();
    await page.locator(".tables-compared").waitFor();
    await page.keyboard.press("Escape");
    await page.getByRole("button", { name: "Picture", exact: true }).click();
    await page.locator(".picture svg").first().waitFor();
    opened.assertNoProblems();
    await opened.close();
  });
}

test("the board keeps its statements through a reload, and their film shows rows", long, async () => {
  const opened = await openPage(browser, { url: `${settings.url}#/build`, screen: LAPTOP });
  const { page } = opened;
  const press = (name) => page.getByRole("button", { name, exact: true }).click();
  await addParts(page, "Users", "Database");
  await partIn(page, "Database").click();
  await press("Tables");
  await press("Start with an example");
  await page.getByRole("textbox", { name: "shards" }).waitFor();
  await page.getByRole("dialog").getByRole("button", { name: "Close" }).click();
  await press("Rows");
  await send(page, "SELECT 41 + 1 FROM posts LIMIT 1");
  await answer(page, "42");
  await page.reload();
  await answer(page, "42");

  await fromMenu(page, /^Save/);
  await press("A film of the fault (GIF)");
  await page.getByRole("textbox", { name: "To second" }).fill("1");
  const [download] = await Promise.all([page.waitForEvent("download"), press("Save the GIF")]);
  // A heading, a name, one row of cards and two statements. A picture is higher.
  assert.equal((await readFile(await download.path())).readUInt16LE(8), 246);
  opened.assertNoProblems();
  await opened.close();
});

test("what Ada has typed stays hers when Bob joins", long, async () => {
  const opened = await open("videos");
  const { page } = opened;
  await editor(page).click();
  await page.keyboard.insertText("SELECT 1");
  await page.getByRole("button", { name: "Add a second client" }).click();
  await page.getByRole("textbox", { name: "Statement of Bob" }).waitFor();
  assert.equal(await page.getByRole("textbox", { name: "Statement of Ada" }).innerText(), "SELECT 1");
  assert.doesNotMatch(await editor(page, "Bob").innerText(), /SELECT/);
  opened.assertNoProblems();
  await opened.close();
});

test("a lesson's task is solved by typing SQL", long, async () => {
  const opened = await openPage(browser, { url: `${settings.url}#/learn/choosing-a-shard-key`, screen: LAPTOP });
  const { page } = opened;
  const task = page.getByRole("region", { name: /^Select the orders of the customers 3 to 5/ });
  const finish = () => page.getByRole("button", { name: "Play", exact: true }).first().click();
  await send(page, "SELECT * FROM orders WHERE customer_id BETWEEN 3 AND 5 ORDER BY id");
  await answer(page, "all 4 shards");
  await finish();
  await task.locator("li.missing", { hasText: "It asks fewer than 4 shards" }).waitFor();
  await page.getByRole("button", { name: /^Go back to/ }).click();
  await send(page, "SELECT * FROM orders WHERE customer_id IN (3, 4, 5) ORDER BY id");
  await answer(page, /7 rows.*shards \d/s);
  await opened.takeScreenshot("rows-task");
  await finish();
  await task.getByText("A hash does not keep neighbouring values together").waitFor();
  opened.assertNoProblems();
  await opened.close();
});
