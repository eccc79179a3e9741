// An interview from the first question to the verdict, with reloads on the way.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { after, before, test } from "node:test";

import { partIn } from "./controls.mjs";
import { choose, goToBoard, questionFile } from "./enact.mjs";
import { launchBrowser, long, mainPath, openPage, screens, settings } from "./harness.mjs";

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

async function begin(mode, options = {}, question = "url-shortener") {
  const opened = await openPage(browser, { url: `${settings.url}#/interview/${question}`, ...options });
  const { page } = opened;
  const press = (name) => page.getByRole("button", { name, exact: true }).click();
  const ask = async (typed, answer) => {
    await page.getByLabel("Your question").fill(typed);
    await page.keyboard.press("Enter");
    await page.getByRole("log").getByText(answer).waitFor();
  };
  await press(mode);
  return { opened, page, press, ask };
}

test("a mock interview shows no judgement until its verdict, and goes on after reloads", long, async () => {
  const { opened, page, press, ask } = await begin("Start a mock interview");
  const isSilent = async () => assert.equal(await page.locator(".judgements, .side-by-side").count(), 0);
  await ask("how many requests per secnod", "clicks and");
  await ask("and the other thing?", "What do you mean?");
  await ask("which programming language", "cost you a minute");
  assert.match(await page.getByRole("timer").innerText(), /^1:/);
  await press("Go on to the estimates");
  await page.getByLabel("Storage for all links").fill("1,5 TB");
  await press("Go on to the API and the data");
  await page.locator("textarea").first().fill("POST /links");
  assert.equal(await page.getByRole("radio").count(), 0);
  await press("That is my API and data");
  await press("Go on to the board");
  await page.getByText("Choose an answer first").waitFor();
  await choose(page, "url-shortener");

  // A second press, before the board is there, hands nothing in.
  await page.getByRole("button", { name: "Go on to the board" }).evaluate((button) => (button.click(), button.click()));
  await page.locator(".board-start").waitFor();
  await press("Submit the design");
  await page.getByText("A design needs users").waitFor();
  for (const part of ["Users", "Service", "Database"]) await page.locator(".board-palette").getByRole("button", { name: part, exact: true }).click();
  await page.waitForFunction(() => localStorage["faultline-interview-url-shortener"].includes('"database"'));
  await page.goto(`${settings.url}#/interview`);
  await page.reload();
  await page.getByRole("listitem").filter({ hasText: "Continue: Draw" }).getByRole("link").first().click();
  await partIn(page, "Database").waitFor();
  await press("Submit the design");

  await page.locator("textarea:not(.sql)").first().fill("One server is enough for me.");
  await page.reload();
  await press("Go on to the follow-ups");
  await page.getByText(/I crash Database .* wipe the disk/).waitFor({ timeout: 90_000 });
  while ((await page.locator("fieldset").count()) > 0) {
    for (const probe of await page.locator("fieldset").all()) await probe.getByRole("radio").last().check();
    await press("That is my answer");
  }
  await isSilent();
  const next = page.getByRole("button", { name: /^(That is my answer|Accept the consequence|I do not know: move on|Go on)$/ }).or(page.locator(".dive-options button")).first();
  for (let pressed; pressed !== "Go on"; await next.click()) pressed = await next.innerText({ timeout: 90_000 });
  await press("Submit the design");

  await page.getByText("that you never asked about").waitFor({ timeout: 240_000 });
  await page.locator("summary", { hasText: "Estimating" }).click();
  await page.locator('[data-grade="ok"]', { hasText: "You said 1.5 TB" }).waitFor();
  assert.deepEqual(await opened.accessibilityViolations(), []);
  const [saved] = await Promise.all([page.waitForEvent("download"), press("Save as Markdown")]);
  const exported = await readFile(await saved.path(), "utf8");
  assert.match(exported, /> POST \\?\/links[^]*> One server is enough for me/);
  await page.locator("summary", { hasText: "Designing" }).click();
  await page.getByRole("link", { name: "Open the run" }).first().click();
  await page.locator(".cluster").waitFor();
  await page.evaluate(() => localStorage.clear());
  await page.goto(exported.match(/\((http[^)]*)\)/)[1]);
  await page.getByText("One server is enough for me.").waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("practice helps on a phone, and tells no number that was not asked for", mainPath, async () => {
  const { opened, page, press, ask } = await begin("Practise", { screen: screens.phone });
  await press("I need help: show me questions");
  await press("How many clicks and new links are there?");
  await ask("any spikes?", "times the average");
  assert.deepEqual(await opened.accessibilityViolations(), []);
  await press("Go on to the estimates");
  await page.getByLabel("Clicks a second").fill("7k");
  await press("Submit and compare");
  await page.locator('[data-grade="ok"]', { hasText: "You said 7,000/s" }).waitFor();
  await page.getByText("You have not asked for").first().waitFor();
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), "the page is too wide");
  opened.assertNoProblems();
  await opened.close();
});

test("the interviewer speaks up when a phase runs over, and ends at 45 minutes", async () => {
  const { opened, page } = await begin("Start a mock interview");
  const spend = (seconds) =>
    page.evaluate((seconds) => {
      const key = "faultline-interview-url-shortener";
      localStorage[key] = JSON.stringify({ ...JSON.parse(localStorage[key]), seconds: [seconds, 0, 0, 0, 0, 0] });
    }, seconds);
  await page.getByRole("timer").waitFor();
  await spend(7 * 60);
  await page.getByText("We have 38 minutes left").waitFor();
  await spend(45 * 60 - 1);
  await page.getByText("The 45 minutes ended in the phase “Ask”").waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("a candidate makes a write conditional on the board, and may change no other traffic", long, async () => {
  // Its first edition has no choice for that.
  const answers = { "booking-seats.json": async (route) => route.fulfill({ json: await questionFile("former/booking-seats-1") }) };
  const { opened, page, press, ask } = await begin("Practise", { answers }, "booking-seats");
  await ask("may a seat be sold twice?", "No seat may be sold twice");
  for (const name of ["Go on to the estimates", "Submit and compare", "Go on to the board", "Users", "Service", "Database"]) await press(name);
  await partIn(page, "Users").click();
  const steps = page.getByRole("textbox", { name: "What a request does" });
  const written = await steps.inputValue();
  const write = async (step, kept) => {
    await steps.fill(written.replace("write seats", step));
    await steps.blur();
    await page.waitForFunction((kept) => localStorage["faultline-interview-booking-seats"].includes(kept), kept);
  };
  await write("read tickets", "read tickets");
  await press("Submit the design");
  await page.getByText("The requests follow from the question").waitFor();
  await write("write if unchanged seats", "write_if_unchanged");
  await press("Check it");
  await page.locator('.room [data-grade="ok"]').waitFor();
  await partIn(page, "Database").click();
  const settings = await page.locator(".board-part").boundingBox();
  assert.ok(settings.y < 400, `the settings begin at ${settings.y} px`);
  await press("Submit the design");
  await page.getByRole("heading", { name: "Booking seats: Say why" }).waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("views are counted with the parts of the books, and the first setting of the workers is what they do", long, async () => {
  const { opened, page, press } = await begin("Start a mock interview", {}, "count-video-views");
  await press("Go on to the estimates");
  await goToBoard(page, "count-video-views");
  for (const name of ["Users", "Load balancer", "Service", "Event log", "Workers", "Database"]) await press(name);
  await partIn(page, "Workers").click();
  await page.getByLabel("What they do", { exact: true }).selectOption({ label: "add events up" });
  await page.waitForFunction(() => localStorage["faultline-interview-count-video-views"].includes('"add_up"'));
  await page.getByLabel("Window", { exact: true }).first().waitFor();
  await press("Submit the design");
  await page.getByRole("heading", { name: "Count video views: Say why" }).waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("an interview that was begun on an earlier edition goes on with it, and the next one has the latest", async () => {
  const begun = { question: "payment", is_mock: true, exchanges: [{ typed: "a bank?", topics: ["bank"] }] };
  const prepare = (page) => page.addInitScript((begun) => (localStorage["faultline-interview-payment"] ??= JSON.stringify(begun)), begun);
  const opened = await openPage(browser, { url: `${settings.url}#/interview/payment`, prepare });
  const { page } = opened;
  const press = (name) => page.getByRole("button", { name, exact: true }).click();
  const steps = () => page.getByRole("list", { name: "Steps of the interview" }).innerText();
  await page.getByRole("log").getByText("Do not draw it").waitFor();
  assert.doesNotMatch(await steps(), /API and data/);
  for (const name of ["Restart the interview", "Practise"]) await press(name);
  await page.getByLabel("Your question").fill("Do we talk to the bank ourselves?");
  await page.keyboard.press("Enter");
  await page.getByRole("log").getByText("provider").first().waitFor();
  assert.doesNotMatch(await page.getByRole("log").innerText(), /Do not draw it/);
  assert.match(await steps(), /API and data/);
  opened.assertNoProblems();
  await opened.close();
});

test("a shard key is chosen before the board, acts on its run, and can be changed there", long, async () => {
  const { opened, page, press } = await begin("Practise");
  const { options } = (await questionFile("url-shortener")).choices.find(({ name }) => name === "key");
  const shared = options.find(({ world }) => world?.workload.shard_key);
  const runsWithKey = (wanted) =>
    page.waitForFunction((wanted) => {
      const { board } = JSON.parse(localStorage["faultline-interview-url-shortener"]);
      return board?.workload && "db" in board.clusters[0].design.parts && "shard_key" in board.workload === wanted;
    }, wanted);
  await press("Go on to the estimates");
  await goToBoard(page, "url-shortener", { key: shared.name });
  for (const name of ["Users", "Service", "Database"]) await press(name);
  await runsWithKey(true);
  await page.keyboard.press("Escape");
  await page.locator("summary", { hasText: "Your API and data model" }).click();
  await choose(page, "url-shortener");
  await runsWithKey(false);
  assert.deepEqual(await opened.accessibilityViolations(), []);
  opened.assertNoProblems();
  await opened.close();
});

test("a ring that is put on the board fits a question that counts", long, async () => {
  const { opened, page, press } = await begin("Start a mock interview", {}, "shopping-cart");
  await press("Go on to the estimates");
  await goToBoard(page, "shopping-cart");
  for (const name of ["Users", "Load balancer", "Service", "Ring"]) await press(name);
  await page.waitForFunction(() => localStorage["faultline-interview-shopping-cart"].includes("pn_counter"));
  await press("Submit the design");
  await page.getByRole("heading", { name: ": Say why" }).waitFor();
  opened.assertNoProblems();
  await opened.close();
});
