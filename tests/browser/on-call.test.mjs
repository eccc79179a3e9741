// A night on call: look, diagnose, mend, and read what happened.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { launchBrowser, mainPath, openPage, screens, settings } from "./harness.mjs";

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

test("a night is solved by keyboard, and leads to its run", mainPath, async () => {
  const opened = await openPage(browser, { url: `${settings.url}#/on-call/the-shop/1` });
  const { page } = opened;
  const press = (name) => page.getByRole("button", { name }).press("Enter");
  await page.getByText("I get an error").waitFor();
  for (const machine of ["service-3", "service-1", "service-3"]) await press(machine);
  await page.getByRole("group", { name: "service-3" }).getByRole("img", { name: "Readings are missing" }).first().waitFor();
  await page.getByText("6 minutes spent").waitFor();

  assert.ok(await page.getByRole("button", { name: "Give my diagnosis" }).isDisabled(), "nothing is answered yet");
  await page.getByLabel("Where?").selectOption("service-3");
  await page.getByLabel("What?").selectOption("crashed");
  await page.getByLabel("Nothing: all data was right").press("Space");
  await press("Give my diagnosis");
  await page.locator(":focus", { hasText: "2 of 3 answers are right" }).waitFor();
  // The command line draws the same from this seed (tests/program/on_call.rs).
  await page.getByText("service-3 was paused").waitFor();

  await press("Give each process eight cores");
  await page.getByText("The promise is still broken").waitFor();
  await press("Check the health");
  await page.getByText("The promise holds").waitFor();
  await press("Show what happened");
  await page.getByText("wrong answers were simulated too").waitFor();
  await page.getByRole("link", { name: "Open the run" }).press("Enter");
  await page.locator(".at-playground h1", { hasText: "The shop" }).waitFor();
  // It stands where the promise broke, and does not play from the start.
  await page.locator(".rail .explanations .headline").getByText(/requests failed/i).first().waitFor();
  await page.getByRole("button", { name: /^Play/ }).waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("on a phone, a wrong address leads to the list, and a night has its seed in the address", async () => {
  const url = `${settings.url}#/on-call/the-shop/soon`;
  const opened = await openPage(browser, { url, screen: screens.phone, colorScheme: "dark" });
  const { page } = opened;
  await page.getByText("This address names no incident").waitFor();
  await page.getByRole("link", { name: "Practise" }).click();
  await page.getByRole("link", { name: "Campaign" }).click();
  await page.getByRole("link", { name: "All incidents" }).click();
  await page.getByRole("link", { name: "The game" }).click();
  await page.getByRole("button", { name: "cache-1" }).click();
  await page.getByText("Rows in memory").waitFor();
  assert.match(page.url(), /#\/on-call\/the-game\/\d+$/);
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 390, "nothing is wider than the phone");
  opened.assertNoProblems();
  await opened.close();
});
