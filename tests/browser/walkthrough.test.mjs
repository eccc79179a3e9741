// Walkthroughs, and what an interview shows beside its verdict.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { after, before, test } from "node:test";

import { questionFile } from "./enact.mjs";
import { launchBrowser, long, mainPath, openPage, screens, settings } from "./harness.mjs";
import { illegible } from "./legibility.mjs";

const laptop = { viewport: { width: 1280, height: 720 } };
const own = async (path) => readFile(new URL(`../../${path}`, import.meta.url), "utf8");
const names = JSON.parse(await own("static/walkthroughs/index.json")).map(({ file }) => file.replace(".md", ""));

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

const open = (hash, options = {}) => openPage(browser, { url: `${settings.url}#${hash}`, screen: laptop, ...options });
const link = (page, name) => page.getByRole("link", { name, exact: true });

/** Opens an interview that stands in a phase with a design. */
async function interview(question, sitting, answers = {}) {
  const { edition } = await questionFile(question);
  const kept = { question, edition, has_model: true, ...sitting };
  const prepare = (page) => page.addInitScript((kept) => (localStorage[`faultline-interview-${kept.question}`] ??= JSON.stringify(kept)), kept);
  return open(`/interview/${question}`, { prepare, answers });
}

test("a step shows its stated results at once, runs each alternative, and opens on the board", mainPath, async () => {
  const answers = { "walkthroughs/guest-book.md": async (route) => route.fulfill({ body: await own("tests/released/4/walkthrough.md") }) };
  const opened = await open("/walkthrough/guest-book", { answers });
  const { page } = opened;
  const four = page.locator(".walk-answers");
  await page.getByRole("heading", { name: "The database crashes" }).waitFor();
  assert.match(await four.innerText(), /91 %[^]*Nothing lost[^]*\$344/);
  await page.locator(".walk-text .claim").click();
  await page.getByText("Counted in the run “One server”").waitFor();
  await link(page, "Show that run").click();
  await four.getByText("14 %").waitFor();
  await page.locator(".live svg .part").first().waitFor();
  assert.deepEqual(await opened.accessibilityViolations(), []);
  await link(page, "Change it").click();
  await page.getByRole("heading", { name: "One server" }).waitFor();
  await page.goBack();
  await link(page, "Next").click();
  await page.getByRole("heading", { name: "Summary" }).waitFor();
  assert.match(page.url(), /guest-book\/summary$/);
  opened.assertNoProblems();
  await opened.close();
});

test("the search, the list and a question lead to a walkthrough, and a wrong name leads to the list", async () => {
  const opened = await open("/interview/chat");
  const { page } = opened;
  await page.getByRole("link", { name: /Read the walkthrough/ }).click();
  await link(page, "Walkthroughs").click();
  await page.locator(".card").nth(names.length - 1).waitFor();
  await page.keyboard.press("/");
  await page.getByRole("combobox").fill("count video views");
  await page.getByRole("option").filter({ hasText: "walkthrough" }).click();
  await page.getByText("Count video views · step 1").waitFor();
  await page.goto(`${settings.url}#/walkthrough/No_such`);
  await page.getByRole("alert").getByText("There is no walkthrough").waitFor();
  opened.assertNoProblems();
  await opened.close();
});

/** Goes through all steps, and returns what cannot be read. */
async function walk(name, screen) {
  const opened = await open(`/walkthrough/${name}`, { screen });
  const { page } = opened;
  const steps = page.locator(".walk-steps a");
  await steps.first().waitFor();
  const found = [];
  for (const step of await steps.all()) {
    await step.click();
    const title = await step.getAttribute("title");
    await page.getByRole("heading", { name: title, exact: true, level: 1 }).waitFor();
    if (await page.locator(".walk-answers").count()) {
      // A figure starts when it comes into sight.
      await page.locator(".live").scrollIntoViewIfNeeded();
      await page.locator(".live svg .named").first().waitFor();
    }
    // The picture is laid out again a few frames after the tables above it have arrived.
    if ((await illegible(page)).length > 0) await page.waitForTimeout(500);
    found.push(...(await illegible(page)).map((problem) => `${name}, ${title}: ${problem}`));
    const { y, height } = await page.locator(".walk-ways .primary").boundingBox();
    if (y + height > screen.viewport.height) found.push(`${name}, ${title}: Next is out of sight`);
  }
  opened.assertNoProblems();
  await opened.close();
  return found;
}

test("every step of every walkthrough can be read on a laptop and on a phone", long, async () => {
  const found = [];
  for (const name of names) for (const screen of [laptop, screens.phone]) found.push(...(await walk(name, screen)));
  assert.deepEqual(found, []);
});

test("the summary of every walkthrough prints on one page", long, async () => {
  for (const name of names) {
    const opened = await open(`/walkthrough/${name}/print`);
    await opened.page.locator(".paper-bar button:enabled").waitFor({ timeout: 90_000 });
    for (const format of ["A4", "Letter"]) {
      const pdf = (await opened.page.pdf({ format })).toString("latin1");
      assert.equal(pdf.match(/\/Type \/Page\b/g).length, 1, `${name} on ${format}`);
    }
    opened.assertNoProblems();
    await opened.close();
  }
});

test("the interviewer asks why not a ring, runs it, and the verdict shows the model answer and the step of each miss", async () => {
  const drawn = {
    parts: { people: { users: {} }, app: { service: {} }, db: { database: {} } },
    wires: [["people", "app"], ["app", "db"]],
    choices: { key: "concert", book: "conditional" },
    requests: { book: { steps: ["read seats", "write_if_unchanged seats", "append tickets"] }, look: { steps: ["read seats"] } },
  };
  // Short runs, one search and no deep dives keep this test quick.
  const file = await questionFile("booking-seats");
  const light = (one) => (one.name === "available" ? { name: one.name, label: one.label, value: 0, at_least: "it.answered" } : one);
  const json = { ...file, requirements: file.requirements.map(light), world: { ...file.world, duration_ms: 2000 }, deep_dives: [] };
  const opened = await interview("booking-seats", { phase: "defend", drawn }, { "booking-seats.json": (route) => route.fulfill({ json }) });
  const { page } = opened;
  const press = (name) => page.getByRole("button", { name, exact: true }).click();
  await page.locator("fieldset").first().waitFor({ timeout: 90_000 });
  while ((await page.locator("fieldset").count()) > 0) {
    for (const probe of await page.locator("fieldset").all()) await probe.getByRole("radio").last().check();
    await press("That is my answer");
  }
  await page.getByText("such as MySQL, and not a ring").waitFor({ timeout: 90_000 });
  await page.getByLabel("Your answer").fill("I need transactions.");
  await press("That is my reason");
  await page.getByRole("columnheader", { name: /With a ring/ }).waitFor({ timeout: 90_000 });
  await press("Go on");
  await page.locator("svg .part").first().waitFor();
  await press("Submit the design");
  await page.getByRole("heading", { name: "The model answer", exact: true }).waitFor({ timeout: 90_000 });
  await page.getByText("I need transactions.").waitFor();
  await page.locator("summary", { hasText: "Designing" }).click();
  assert.doesNotMatch(await page.locator("main").innerText(), /db-mysql/);
  await page.locator(".differences").getByRole("row", { name: "Load balancer none present" }).waitFor();
  await page.locator(".differences").getByRole("row", { name: /^Database: Replicas.* 0 .*2/ }).waitFor();
  const [step] = await Promise.all([page.waitForEvent("popup"), link(page, "See this in the walkthrough").first().click()]);
  await step.locator(".walk-answers").waitFor();
  opened.assertNoProblems();
  await opened.close();
});
