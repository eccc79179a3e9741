// The defence of a design: the question for a duration, deep dives, and what the verdict makes of them.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { after, before, test } from "node:test";

import { partIn } from "./controls.mjs";
import { launchBrowser, mainPath, openPage, settings } from "./harness.mjs";

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

const question = JSON.parse(await readFile(new URL("../released/5/question-with-deep-dives.json", import.meta.url), "utf8"));

test("a candidate names a duration, accepts a consequence, and marks their own answers", mainPath, async () => {
  // The cache keeps rows for a minute, and the service calls the provider itself.
  const drawn = {
    parts: { people: { users: {} }, app: { service: {} }, db: { database: {} }, memory: { cache: {} }, mail: { third_party: {} } },
    wires: [["people", "app"], ["app", "db"], { from: "app", to: "memory", cache: "expire" }, ["app", "mail"]],
  };
  const begun = { question: "newsletter", edition: 1, is_mock: true, phase: "defend", drawn };
  const prepare = (page) => page.addInitScript((begun) => (localStorage["faultline-interview-newsletter"] ??= JSON.stringify(begun)), begun);
  const answers = { "newsletter.json": (route) => route.fulfill({ json: question }) };
  const opened = await openPage(browser, { url: `${settings.url}#/interview/newsletter`, prepare, answers });
  const { page } = opened;
  const press = (name) => page.getByRole("button", { name, exact: true }).click();
  const name = async (time, said) => {
    await page.getByLabel("Time to live").fill(time);
    await press("Run it with that");
    await page.getByText(said).waitFor();
  };
  const answer = async (asked, words) => {
    await page.getByText(asked).waitFor();
    await page.getByLabel("Your answer").fill(words);
    await press("That is my answer");
  };

  await page.getByRole("radio").first().check();
  await press("That is my answer");
  await name("", "Give a time for");
  await name("20 s", /= 20 s\): Missed/);
  await name("1 s", /= 1 s\): (Met|Only just met)/);
  await press("Keep that, and move on");

  await page.getByText("Who notices?").waitFor();
  assert.equal(await page.getByText("I pause the provider").count(), 0);
  await answer("Who notices?", "banana");
  await press("Change my design");
  await partIn(page, "Provider").waitFor();
  await page.reload();
  await partIn(page, "Provider").waitFor();
  await press("Submit the design");
  await page.getByText("The run of your changed design").waitFor();
  await press("Accept the consequence");
  await answer("whose sign-up failed", "They try again.");
  await answer("A mail comes back", "I mark the address.");
  assert.equal(await page.locator(".levels").count(), 0);
  assert.deepEqual(await opened.accessibilityViolations(), []);
  await press("Go on");
  await partIn(page, "Provider").waitFor();
  await press("Submit the design");

  // After the twist, a second is too long.
  await page.getByLabel("Time to live (now 1 s)").waitFor();
  await press("I do not know: move on");
  const skill = (title) => page.locator(".skill", { has: page.locator(`b:text-is("${title}")`) }).first();
  assert.match(await skill("Designing").innerText(), /strong/);
  assert.match(await skill("Reacting").innerText(), /mixed/);
  await page.getByRole("row", { name: /Service → Provider/ }).waitFor();
  const rated = await skill("Hard cases").innerText();
  await page.getByLabel("The address is marked.").check();
  await skill("Your words").getByText("1 of 2 mid-level").waitFor();
  assert.equal(await skill("Hard cases").innerText(), rated);
  assert.deepEqual(await opened.accessibilityViolations(), []);
  opened.assertNoProblems();
  await opened.close();
});

test("the interviews lead to their plan, and the plans to its other forms", async () => {
  for (const [address, plan, day] of [["interview", "follow a plan", "Day 7"], ["plan", "You know the books", "Day 3"]]) {
    const opened = await openPage(browser, { url: `${settings.url}#/${address}` });
    await opened.page.getByRole("link", { name: plan }).click();
    await opened.page.getByText(day).first().waitFor();
    opened.assertNoProblems();
    await opened.close();
  }
});
