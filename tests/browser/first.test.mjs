// The first minute of somebody who has never been here: they save a row, crash the primary, and see why the row is gone.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { after, before, test } from "node:test";

import { launchBrowser, long, openPage, screens, settings } from "./harness.mjs";

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

const LAPTOP = { viewport: { width: 1280, height: 720 } };

/** Each button, and the heading and the states of the new row once its step has played. */
const STEPS = [
  ["Save a video", /^Your video is saved/, ["just written", "on its way"]],
  ["Crash the primary", /^The replica is the primary now/, ["lost", "never arrived"]],
  ["Look for your video", /^Your video is gone/, ["lost", "never arrived"]],
  ["Try again, waiting for the replica", /still there\. The price: every write/, ["", ""]],
  ["Try the same on a ring", /still there, on the other two/, ["missing", "", ""]],
];

for (const [name, screen, colorScheme] of [["laptop", LAPTOP, "light"], ["phone", screens.phone, "dark"]]) {
  test(`a newcomer loses a row, keeps it twice, and stands in the playground: ${name}`, name === "phone" ? long : {}, async () => {
    const opened = await openPage(browser, { isNewcomer: true, screen, colorScheme });
    const { page } = opened;
    const button = (words) => page.getByRole("button", { name: words, exact: true });
    await button(STEPS[0][0]).waitFor();
    await page.locator("#plain").waitFor({ state: "detached" });
    await opened.takeScreenshot(`first-${name}-0`);
    assert.deepEqual(await opened.accessibilityViolations(), []);
    // The button keeps the focus from step to step.
    await button(STEPS[0][0]).focus();
    for (const [index, [words, heading, states]] of STEPS.entries()) {
      const { y, height } = await button(words).boundingBox();
      assert.ok(y + height <= screen.viewport.height, `${words} is out of sight`);
      await page.keyboard.press("Enter");
      await page.getByRole("heading", { name: heading, level: 1 }).waitFor();
      await page.locator('.act button[aria-disabled="false"]').waitFor();
      await opened.takeScreenshot(`first-${name}-${index + 1}`);
      assert.deepEqual(await page.locator("tr", { hasText: "901" }).locator(".rows-state").allInnerTexts(), states);
      assert.ok((await page.evaluate(() => document.documentElement.scrollWidth - innerWidth)) <= 0);
    }
    assert.deepEqual(await opened.accessibilityViolations(), []);
    await page.keyboard.press("Enter");
    await page.getByRole("log", { name: "Answers for Ada" }).getByText("This write is lost.").waitFor();
    await opened.takeScreenshot(`first-${name}-playground`);
    opened.assertNoProblems();
    await opened.close();
  });
}

test("an edited introduction is run again in place of the site's recording, and a mistake in it is named", async () => {
  const original = await readFile(new URL("../../static/first-minute.json", import.meta.url), "utf8");
  let body = original.replace("Keyboard nap", "Piano nap");
  const opened = await openPage(browser, { url: `${settings.url}#/first`, answers: { "first-minute.json": (route) => route.fulfill({ body }) } });
  const { page } = opened;
  await page.locator("#plain").waitFor({ state: "detached" });
  await page.getByRole("button", { name: "Save a video" }).click();
  await page.getByRole("cell", { name: "Piano nap" }).waitFor();
  body = original.replace("Quorum ring", "Ring");
  await page.reload();
  await page.getByText("static/first-minute.json: step 6: the scenario has no design `Ring`").waitFor();
  await opened.close();
});

test("who has been here starts in the playground, and finds the first minute again", long, async () => {
  const opened = await openPage(browser, { isNewcomer: true });
  const { page } = opened;
  await page.getByRole("link", { name: "I know this. Open the playground" }).click();
  await page.getByRole("button", { name: "Pause", exact: true }).waitFor();
  await page.goto(settings.url);
  await page.getByRole("button", { name: "Pause", exact: true }).waitFor();
  await page.goto(`${settings.url}#/`);
  await page.getByRole("link", { name: "The first minute" }).click();
  await page.getByRole("button", { name: "Save a video" }).waitFor();
  opened.assertNoProblems();
  await opened.close();
});
