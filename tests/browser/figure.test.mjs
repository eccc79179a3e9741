// A prediction is judged whatever the timing between its figure and the figure's worker.

import { after, before, test } from "node:test";

import { launchBrowser, openPage, settings } from "./harness.mjs";
import { holdMessagesToWorkers } from "./slow_workers.mjs";

/** Its run lasts `durationMs`, which takes 2.5 s to play. Below the figure is room to scroll it out of sight. */
const lesson = (durationMs) => `+++
title = "Quiet"
about = "Does anything happen?"
+++

\`\`\`predict
question = "Does anything fail?"
choices = [{ text = "Yes", when = "[Ring].operations.failed > 0" }, { text = "No" }]
right = "Nothing is broken."
wrong = "Nothing is broken."
\`\`\`

\`\`\`figure
id = "run"
scenario = "quorum-partition"
speed = ${durationMs / 2_500}
changes = { duration_ms = ${durationMs}, faults = [], "workload.rate_per_s" = 1, clusters = [{ gossip_ring = { name = "Ring" } }] }
assumes = "All is well."
\`\`\`

${"More words.\n\n".repeat(80)}
The last words.
`;

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

async function open(durationMs) {
  const answers = { "lessons/quiet.md": (route) => route.fulfill({ body: lesson(durationMs) }) };
  const opened = await openPage(browser, { url: `${settings.url}#/learn/quiet`, answers });
  await opened.page.getByRole("link", { name: "Open in Faultline" }).waitFor();
  await opened.page.getByRole("radio", { name: "No" }).check();
  return opened;
}

const predict = ({ page }) => page.getByRole("button", { name: "That is what I expect" }).click();

async function assertJudged(opened) {
  await opened.page.getByText("Nothing is broken.").waitFor();
  opened.assertNoProblems();
  await opened.close();
}

/** Waits until the page has heard that the figure is in sight, or out of it. */
const untilSeen = ({ page }, isSeen) =>
  page.locator("figure.live").evaluate((figure, isSeen) => new Promise((resolve) => {
    new IntersectionObserver((entries) => entries.at(-1).isIntersecting === isSeen && setTimeout(resolve)).observe(figure);
  }), isSeen);

test("a run that ends without an event since its last report is judged", async () => {
  const opened = await open(2.5);
  await predict(opened);
  await assertJudged(opened);
});

test("a figure that is scrolled away before it has begun plays when it is seen again", async () => {
  const opened = await open(2_500);
  const { page } = opened;
  // The worker is slow to hear.
  const deliver = await holdMessagesToWorkers(page);
  await predict(opened);
  await page.getByText("At the end of the run you see").waitFor();
  await untilSeen(opened, true);
  await page.getByText("The last words.").scrollIntoViewIfNeeded();
  await untilSeen(opened, false);
  await page.locator("figure.live").scrollIntoViewIfNeeded();
  await untilSeen(opened, true);
  await deliver();
  await assertJudged(opened);
});
