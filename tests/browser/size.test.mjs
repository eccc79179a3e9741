// Size and changes: a year of growth, an operator's statement, and skipping the time that it needs.

import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import path from "node:path";
import { after, before, test } from "node:test";

import { launchBrowser, openPage, runCommandLine } from "./harness.mjs";

const tables = "CREATE TABLE orders ( -- 5M rows\n  id BIGINT PRIMARY KEY, customer BIGINT, note TEXT\n);";
const shop = {
  version: 1, name: "shop", title: "Shop", duration_ms: 3000,
  workload: { rate_per_s: 50, keys: 1, requests: { place: { steps: ["INSERT INTO orders VALUES (?, ?, ?)"] } } },
  clusters: [{ design: { name: "Mine", parts: { people: { users: {} }, db: { database: { tables } } }, wires: [["people", "db"]] } }],
};

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

const button = (within, name) => within.getByRole("button", { name, exact: true });

function open(scenario) {
  const answer = (route) => route.fulfill({ contentType: "application/json", body: JSON.stringify(scenario) });
  return openPage(browser, { screen: { viewport: { width: 1280, height: 720 } }, answers: { "video-views.json": answer } });
}

test("a year of inserts fills the disk in the same runs as on the command line, and a day opens its run", async (context) => {
  const folder = await mkdtemp(path.join(tmpdir(), "faultline-year-"));
  context.after(() => rm(folder, { recursive: true }));
  await writeFile(path.join(folder, "shop.json"), JSON.stringify(shop));
  const failed = await runCommandLine("year", path.join(folder, "shop.json"), "--json").catch((error) => error);
  assert.equal(failed.code, 1);
  const { points } = JSON.parse(failed.stdout);

  const opened = await open(shop);
  const { page } = opened;
  await button(page, "In a year").click();
  await page.getByText("A disk of Database is full.").waitFor({ timeout: 120_000 });
  const rows = page.locator(".sizing-table tbody tr");
  assert.deepEqual(await rows.evaluateAll((all) => all.map((row) => row.dataset.trace)), points.map((point) => point.trace_hash));
  await opened.takeScreenshot("in-a-year");
  assert.deepEqual(await opened.accessibilityViolations(), []);
  await page.getByRole("link", { name: "365", exact: true }).click();
  await page.getByText(/disk is full/).first().waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("a typed migration says how long it needs, and skipping ahead ends it", async () => {
  const opened = await open({ ...shop, duration_ms: 300_000 });
  const { page } = opened;
  await button(page, "Other faults").click();
  await page.getByRole("button", { name: /^Run a statement/ }).click();
  const form = page.getByRole("dialog");
  await form.getByLabel("Which statement?").fill("ALTER TABLE orders MODIFY customer DECIMAL(20)");
  await opened.takeScreenshot("statement-form");
  await button(form, "Start the fault").click();
  await page.getByText(/about .* min to go/).first().waitFor();
  await opened.takeScreenshot("statement-running");
  await button(page, "Skip ahead").click();
  await button(page, "Skip ahead").waitFor({ state: "hidden" });
  await page.getByRole("button", { name: /^All events/ }).click();
  await page.getByText(/The statement is done after/).first().waitFor();
  opened.assertNoProblems();
  await opened.close();
});
