// "Break it": the page finds what the command line finds, and tasks are graded by it.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { launchBrowser, long, openPage, runCommandLine, settings } from "./harness.mjs";
import { holdMessagesToWorkers } from "./slow_workers.mjs";

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

/** The page calls the nodes of the first minute as its picture does. */
const titled = (text) => text.replaceAll("**", "").replaceAll("db-mysql-1-1", "Database").replaceAll("db-mysql-1-2", "Replica");

test("three workers find the faults and the run that the command line finds, also after a stop", long, async () => {
  const printed = await runCommandLine("break", "first-minute", "--json").catch((broken) => broken.stdout);
  const { broken } = JSON.parse(printed).designs[0];
  const opened = await openPage(browser, { url: `${settings.url}#/s/first-minute` });
  const { page } = opened;
  const press = (name) => page.getByRole("button", { name, exact: true }).click();
  await page.evaluate(() => Object.defineProperty(navigator, "hardwareConcurrency", { value: 4 }));
  await press("Break it");
  await page.getByText("What the search leaves out").click();
  await page.getByText("Nobody promotes a replica by hand").waitFor();
  // The search is short: its workers hear nothing until it is stopped.
  const deliver = await holdMessagesToWorkers(page);
  await press("Try to break it");
  await press("Stop");
  await deliver();
  await page.keyboard.press("Escape");
  await press("Break it");
  await press("Continue");
  await page.getByRole("button", { name: "Find the smallest break" }).click({ timeout: 90_000 });
  await page.getByText(titled(broken.sentence)).waitFor({ timeout: 90_000 });

  await press("Open the run at that moment");
  await page.locator(".evidence-sentence", { hasText: titled(broken.evidence.sentence) }).waitFor();
  // The address holds the faults, the moment, and the trace hash there.
  assert.equal(new URL(page.url()).hash, broken.address);

  await page.keyboard.press("Escape");
    await press("Break it");
  await page.getByRole("dialog").getByText(titled(broken.sentence)).waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("a task is lost while the search breaks the design, and reached when it does not", long, async () => {
  const opened = await openPage(browser, { url: `${settings.url}#/learn/finding-what-breaks-it` });
  const { page } = opened;
  await page.getByLabel("No: the replica has all of them").check();
  await page.locator(".expectation button.primary").click();
  const [figure, task] = [page.locator("figure").first(), page.locator(".task")];
  await figure.scrollIntoViewIfNeeded();
  await figure.getByRole("button", { name: /the end/ }).click();
  await task.getByText(/acknowledged writes? (is|are) lost: /).waitFor({ timeout: 60_000 });
  assert.equal(await page.locator(".task.won").count(), 0);
  await figure.getByLabel("A commit waits for").selectOption({ label: "all replicas" });
  await page.locator(".task.won").getByText(/held against \d+ schedules.*tried alone on every part/).waitFor({ timeout: 60_000 });
  opened.assertNoProblems();
  await opened.close();
});
