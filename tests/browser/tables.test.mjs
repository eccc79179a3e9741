// Tables: typing tables and statements, their plans and figures, and cures.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { addParts, fromDesignMenu, partIn } from "./controls.mjs";
import { launchBrowser, long, mainPath, openPage, screens, settings } from "./harness.mjs";

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

const LAPTOP = { viewport: { width: 1280, height: 720 } };

const press = (page, name) => page.getByRole("dialog").getByRole("button", { name, exact: true }).click();
const cell = (page, request, design) => page.locator(".tables-compared tbody tr", { has: page.getByRole("rowheader", { name: request, exact: true }) }).getByRole("button").nth(design);
const shows = (locator, text) => locator.filter({ hasText: text }).waitFor({ timeout: 30_000 });

async function openTables(scenario, design, options = {}) {
  const opened = await openPage(browser, { url: `${settings.url}#/s/${scenario}`, screen: LAPTOP, ...options });
  await opened.page.getByRole("button", { name: "Picture", exact: true }).click();
  await fromDesignMenu(opened.page, design, "Tables and queries");
  await opened.page.locator(".tables-compared").waitFor();
  return opened;
}

test("a scan is marked, and its index opens beside the original with its figures", mainPath, async () => {
  const opened = await openTables("shop-indexes", "Shop");
  const { page } = opened;
  await cell(page, "sales", 0).click();
  await shows(cell(page, "sales", 0), /All 4 shards.*examines 100,000 rows/);
  assert.equal(await page.locator(".tables-way .asked").count(), 4);
  await press(page, "Add an index on orders (product_id)");
  await shows(cell(page, "sales", 1), /examines 20 rows/);
  await shows(cell(page, "product", 1), /1 of 4 shards.*p99/);
  await opened.takeScreenshot("tables-cure");
  assert.deepEqual(await opened.accessibilityViolations(), []);

  await page.locator("#tables-statements").fill("SELECT totl FROM orders");
  await shows(page.getByRole("alert"), /column totl/);
  await page.locator("#tables-statements").fill("SELECT total FROM orders WHERE customer_id = ?");
  await shows(cell(page, "sales", 1), /1 of 4 shards/);
  await shows(cell(page, "sales", 0), /All 4 shards/);
  await opened.takeScreenshot("tables-differ");
  await press(page, "Use these in all designs");
  await shows(cell(page, "sales", 0), /1 of 4 shards/);
  opened.assertNoProblems();
  await opened.close();
});

test("a wrong rule is refused, and the search shows the statements that break a right one", mainPath, async () => {
  const opened = await openTables("seat-sold-twice", "Check, then insert");
  const { page } = opened;
  const rule = await page.locator("#tables-rules").inputValue();
  await page.locator("#tables-rules").fill("SELECT nope FROM tickets");
  await shows(page.locator(".tables-rules").getByRole("alert"), /nope/);
  await opened.takeScreenshot("tables-rule-refused");
  await page.locator("#tables-rules").fill(rule);
  await shows(cell(page, "book", 0), /p99/);
  await opened.takeScreenshot("tables-rule");
  assert.deepEqual(await opened.accessibilityViolations(), []);
  await press(page, "Close");
  await page.getByText("Rule broken").first().waitFor({ timeout: 30_000 });
  await opened.takeScreenshot("tables-rule-headline");
  await page.getByRole("button", { name: "Break it" }).first().click();
  await press(page, "Try to break it");
  await press(page, "Find the smallest break");
  await shows(page.getByRole("dialog").getByText(/Request B: INSERT INTO tickets/).first(), /1 row written/);
  await opened.takeScreenshot("tables-rule-broken");
  opened.assertNoProblems();
  await opened.close();
});

test("a new request runs in every design, and its error is in view", long, async () => {
  const opened = await openTables("chat-shard-key", "By message");
  const { page } = opened;
  for (let count = 0; count < 5; count++) await press(page, "Add a request");
  await page.locator("#tables-statements").fill("SELECT nope FROM messages");
  const error = page.locator(".tables-request").getByRole("alert");
  await shows(error, /nope/);
  const { y, height } = await error.boundingBox();
  assert.ok(y + height <= LAPTOP.viewport.height, `${y}`);
  await page.locator("#tables-statements").fill("SELECT id FROM messages WHERE sender_id = ?");
  await shows(cell(page, "query-5", 1), /All 4 shards/);
  opened.assertNoProblems();
  await opened.close();
});

test("the board quotes the columns in the error of one design's statement, and offers no parts", long, async () => {
  const opened = await openTables("videos-and-channels", "Normalised SQL");
  const { page } = opened;
  await cell(page, "watch", 1).click();
  await page.locator("#tables-statements").fill("SELECT nope FROM videos WHERE id = ?");
  await press(page, "Close");
  await page.getByText(/The request “watch” cannot run: .*channel_id/).waitFor();
  assert.equal(await page.getByRole("button", { name: /^Add: / }).count(), 0);
  await opened.takeScreenshot("tables-refused-on-board");
  await opened.close();
});

test("a new drawing gets tables by text and by form, and keeps running", long, async () => {
  const opened = await openPage(browser, { url: `${settings.url}#/build`, screen: LAPTOP, colorScheme: "dark" });
  const { page } = opened;
  await addParts(page, "Users", "Database");
  await partIn(page, "Database").click();
  await page.getByRole("button", { name: "Tables", exact: true }).click();
  await opened.takeScreenshot("tables-empty");
  await press(page, "Start with an example");
  await page.getByRole("textbox", { name: "shards" }).fill("4");
  await press(page, "Add a request");
  await page.locator("#tables-statements").fill("BEGIN; UPDATE posts SET body = ? WHERE user_id = ?; COMMIT");
  await shows(page.getByRole("dialog").getByRole("status"), /A service now stands before/);
  await press(page, "Form");
  await page.getByRole("region", { name: "posts", exact: true }).getByRole("button", { name: "Add an index" }).click();
  await shows(cell(page, "query-1", 0), /writes 100 rows.*p99/);
  await opened.takeScreenshot("tables-form");
  assert.deepEqual(await opened.accessibilityViolations(), []);
  await press(page, "Text");
  assert.match(await page.locator("#tables-text").inputValue(), /CREATE INDEX posts_index_1 ON posts \(user_id\)/);
  opened.assertNoProblems();
  await opened.close();
});

test("the engine is chosen beside the tables, and the form says why it cannot edit some", long, async () => {
  const opened = await openTables("shop-indexes", "Shop");
  const { page } = opened;
  const text = page.locator("#tables-text");
  await page.getByRole("combobox", { name: "Engine" }).selectOption("PostgreSQL");
  await text.fill(`${await text.inputValue()}\nCREATE TABLE notes (id SERIAL PRIMARY KEY, tags TEXT[] NOT NULL); -- 5 rows`);
  await press(page, "Form");
  await shows(page.locator(".tables-notice"), /Edit these tables as text/);
  assert.equal(await page.getByRole("combobox", { name: "Engine" }).inputValue(), "PostgreSQL");
  assert.equal(await page.getByText(/text skipped/).count(), 0);
  assert.ok(await page.locator(".tables-placement").evaluate((own) => own.scrollWidth <= own.clientWidth && own.clientHeight < 80));
  await opened.takeScreenshot("tables-engine");
  opened.assertNoProblems();
  await opened.close();
});

test("the tables of two designs fit a phone", long, async () => {
  const opened = await openTables("videos-and-channels", "Normalised SQL", { screen: screens.phone });
  const { page } = opened;
  await page.locator(".tables-compared").scrollIntoViewIfNeeded();
  assert.ok(await page.locator(".tables-compared").evaluate((own) => own.scrollWidth <= own.clientWidth));
  await opened.takeScreenshot("tables-phone");
  await cell(page, "rename", 1).click();
  await page.locator(".tables-way").scrollIntoViewIfNeeded();
  assert.ok(await page.getByRole("dialog").evaluate((dialog) => dialog.scrollWidth <= dialog.clientWidth));
  await opened.takeScreenshot("tables-phone-way");
  opened.assertNoProblems();
  await opened.close();
});

test("a fault on a shard offers every shard of the design", async () => {
  const scenario = await (await fetch(`${settings.url}static/scenarios/shop-indexes.json`)).json();
  const databases = scenario.clusters.flatMap(({ design }) => Object.values(design.parts).flatMap((part) => part.database ?? []));
  for (const database of databases) database.hash_shards = 8;
  const answers = { "shop-indexes.json": (route) => route.fulfill({ json: scenario }) };
  const opened = await openPage(browser, { url: `${settings.url}#/s/shop-indexes`, screen: LAPTOP, answers });
  const { page } = opened;
  await page.getByRole("button", { name: "Other faults", exact: true }).click();
  await page.getByRole("button", { name: /^Change a schema/ }).click();
  const shards = page.getByRole("dialog").getByRole("group", { name: "Which shard?" }).locator("label");
  await shards.first().waitFor();
  assert.deepEqual(await shards.allTextContents(), [..."12345678"]);
  opened.assertNoProblems();
  await opened.close();
});
