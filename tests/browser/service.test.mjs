// Counting views end to end, as the page shows it.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { figureOf, partIn, traceOf } from "./controls.mjs";
import { launchBrowser, long, openPage, runCommandLine, runToTheEnd, screens, settings } from "./harness.mjs";

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

const button = (opened, name) => opened.page.getByRole("button", { name, exact: true });
const number = (text) => Number(text.replace(/[^\d]/g, ""));

async function open(name, options = {}) {
  const opened = await openPage(browser, { url: `${settings.url}#/s/${name}`, ...options });
  await button(opened, "Pause").waitFor();
  return opened;
}

const figure = (opened, cluster, term) => figureOf(opened.page, term === "readable p99" ? "Is it fast?" : "Is it right?", cluster, term);

async function until(what, condition, timeoutMs = 60_000) {
  const deadline = Date.now() + timeoutMs;
  while (!(await condition())) {
    assert.ok(Date.now() < deadline, `not in time: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

/** The widest fill of a bar of the partitions. */
const fullest = (opened) =>
  opened.page.locator(".partitions .load").evaluateAll((bars) => Math.max(...bars.map((bar) => Number(bar.getAttribute("width")))));

test("in an outage of the database the partitions fill, and drain when it is over", long, async () => {
  // A run that ends in the middle of the outage, which lasts from second 15 to second 45.
  const cutShort = async (route) => route.fulfill({ json: { ...(await (await route.fetch()).json()), duration_ms: 30_000 } });
  const during = await open("database-down", { answers: { "database-down.json": cutShort } });
  await during.page.locator(".partitions .room").first().waitFor({ state: "attached" });
  assert.equal(await during.page.locator(".partitions .room").count(), 8);
  await runToTheEnd(during);
  await until("views wait in the log", async () => (await fullest(during)) > 25);
  await during.page.getByText("it fetches nothing more").first().waitFor();
  await during.close();

  const opened = await open("database-down");
  await runToTheEnd(opened);
  await until("the log is drained", async () => (await fullest(opened)) < 10);
  await opened.takeScreenshot("database-down");
  opened.assertNoProblems();
  await opened.close();
});

test("a worker is killed, and others get its partitions", long, async () => {
  const opened = await open("count-views");
  const time = opened.page.getByRole("slider", { name: "Time" });
  // By then every partition has been put aside.
  await until("some seconds have passed", async () => Number.parseFloat(await time.getAttribute("aria-valuetext")) > 5);
  await button(opened, "Other faults").click();
  await button(opened, "Kill a worker").click();
  await opened.page.getByRole("dialog").getByRole("button", { name: "Start the fault" }).click();
  await button(opened, "Workers, node 1 down").first().waitFor();
  await opened.page.getByText("has been silent for too long").first().waitFor();
  await opened.page.getByText("from its checkpoint").first().waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("what was counted at the end is what the command line says", long, async () => {
  const report = JSON.parse(await runCommandLine("run", "service-reliable", "--json"));
  const opened = await open("service-reliable");
  await runToTheEnd(opened);
  for (const cluster of report.clusters) {
    const { views, shown_after_ms: shown } = cluster.service;
    assert.equal(number(await figure(opened, cluster.name, "not counted")), views.missing, cluster.name);
    assert.equal(number(await figure(opened, cluster.name, "counted twice")), views.counted_twice, cluster.name);
    const readable = await figure(opened, cluster.name, "readable p99");
    assert.equal(readable, `${(shown.p99 / 1_000).toFixed(2)} s`, cluster.name);
  }
  const hash = await traceOf(opened.page);
  assert.equal(hash, report.trace_hash);
  await opened.takeScreenshot("service-reliable");
  opened.assertNoProblems();
  await opened.close();
});

test("settings of the service stand at its parts, and one that is changed runs at once", long, async () => {
  const opened = await open("service-reliable");
  await button(opened, "Settings").click();
  await partIn(opened.page, "Workers").click();
  const workers = opened.page.getByRole("region", { name: "Settings of Workers" });
  await workers.getByLabel("Delivery", { exact: true }).selectOption({ label: "effectively once" });
  await button(opened, "Settings 1 changed").waitFor();
  // What its parts have in common stands with the whole scenario.
  await workers.getByRole("button", { name: "Close" }).click();
  const scenario = opened.page.getByRole("region", { name: "The whole scenario" });
  await scenario.getByLabel("Search the settings").fill("data model");
  await scenario.getByLabel("Data model", { exact: true }).waitFor();
  opened.assertNoProblems();
  await opened.close();
});

for (const [name, screen] of Object.entries(screens)) {
  test(`the path fits its screen: ${name}`, long, async () => {
    const opened = await open("a-page-and-a-rename", { screen });
    const wide = await opened.page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
    assert.ok(wide <= 0, `${wide} pixels too wide`);
    await opened.takeScreenshot(`path-${name}`);
    opened.assertNoProblems();
    await opened.close();
  });
}
