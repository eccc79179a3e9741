// A real outage: watch it, prevent it, and compare with the team's fix.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { partIn } from "./controls.mjs";
import { launchBrowser, mainPath, openPage, runToTheEnd, settings } from "./harness.mjs";

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

const screen = { viewport: { width: 1280, height: 720 } };

test("a user sees an outage, prevents it, and only then sees the team's fix", mainPath, async () => {
  const opened = await openPage(browser, { url: `${settings.url}#/`, screen });
  const { page } = opened;
  await page.locator(".outages").getByRole("link", { name: "Monzo, 29 July 2019" }).click();
  const panel = page.getByRole("region", { name: "A real outage" });
  await panel.getByText("What happened").click();
  assert.match(await panel.getByRole("link").getAttribute("href"), /^https:\/\/monzo\.com\//);
  assert.deepEqual(await opened.accessibilityViolations(), []);
  await runToTheEnd(opened);
  await page.locator(".explanations").getByText("(no bootstrap)").first().waitFor();
  assert.equal(await page.getByText("The team's fix", { exact: true }).count(), 0);

  await panel.getByRole("button", { name: "Try to prevent it" }).click();
  await panel.getByText("Let both nodes join without a stale read").waitFor();
  await panel.getByText("Your design misses the goal.").waitFor();
  await partIn(page, "Cassandra").click();
  await page.locator(".board-part").getByRole("searchbox").fill("copy their rows");
  const bootstrap = page.getByLabel("New nodes copy their rows first");
  assert.equal(await bootstrap.isChecked(), false);
  await bootstrap.check();
  // The task and the result stay beside the open part.
  await panel.getByText("Your design meets the goal.").waitFor();
  await panel.getByText("Let both nodes join without a stale read").waitFor();
  await opened.takeScreenshot("outage-with-part");
  await page.keyboard.press("Escape");

  const later = await page.context().newPage();
  await later.goto(`${settings.url}#/outage/monzo-2019`);
  await later.getByText("You have prevented this outage.").waitFor();
  await later.getByRole("button", { name: "Open your design" }).click();
  await later.getByText("Your design meets the goal.").waitFor();
  await later.close();

  await panel.getByRole("button", { name: "Run the team's fix beside yours" }).click();
  await panel.getByText("Monzo corrected").waitFor();
  await page.waitForFunction(() => !location.hash.startsWith("#/"));
  await page.reload();
  await panel.getByText("Monzo corrected").waitFor();
  await runToTheEnd(opened);
  const endings = page.locator(".ending li");
  await endings.first().waitFor();
  assert.deepEqual(await endings.allTextContents(), ["Your design", "The team's fix"].map((name) => `${name}It answered every request, and lost nothing.`));
  opened.assertNoProblems();
  await opened.close();
});

test("a design does not meet the goal by lacking the nodes that fail", async () => {
  const scenario = await (await fetch(`${settings.url}static/scenarios/gitlab-2017.json`)).json();
  scenario.clusters[0] = { design: { name: "As it was", parts: { people: { users: {} }, db: { ring: {} } }, wires: [["people", "db"]] } };
  const answers = { "gitlab-2017.json": (route) => route.fulfill({ json: scenario }) };
  const opened = await openPage(browser, { url: `${settings.url}#/outage/gitlab-2017`, screen, answers });
  await opened.page.getByRole("button", { name: "Try to prevent it" }).click();
  await opened.page.getByText("Your design is not judged: it lacks a node").waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("the goal judges the run that is shown, and names a change that the task forbids", async () => {
  const opened = await openPage(browser, { url: `${settings.url}#/outage/discord-2023`, screen });
  const { page } = opened;
  await page.getByRole("button", { name: "Try to prevent it" }).click();
  // Until the next step is shown, a setting would change the design of the first one.
  await page.getByRole("button", { name: "Run the team's fix beside yours" }).waitFor();
  await page.getByRole("button", { name: "Settings" }).first().click();
  await page.getByRole("spinbutton", { name: "Load", exact: true }).fill("100");
  await page.keyboard.press("Enter");
  await page.getByText(/Your design does well in this run, but misses the goal: the outage had \S+ requests a second/).waitFor();
  await opened.takeScreenshot("outage-with-settings");
  opened.assertNoProblems();
  await opened.close();
});

test("a lesson links to the outages that illustrate it", async () => {
  const opened = await openPage(browser, { url: `${settings.url}#/learn/queues` });
  await opened.page.locator(".lesson-outages").getByRole("link", { name: /^Slack's job queue/ }).click();
  await opened.page.getByRole("button", { name: "Try to prevent it" }).waitFor();
  opened.assertNoProblems();
  await opened.close();
});
