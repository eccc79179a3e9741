// The interview as a candidate meets it: a whole question by keyboard alone, and back from its link.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { after, before, test } from "node:test";

import { launchBrowser, long, openPage, screens, settings } from "./harness.mjs";

let browser;
before(async () => {
  browser = await launchBrowser();
});
after(async () => browser.close());

const question = async (name) =>
  JSON.parse(await readFile(new URL(`../../static/interviews/guided/${name}.json`, import.meta.url), "utf8"));

const open = (hash, options = {}) => openPage(browser, { url: `${settings.url}#/interview${hash}`, ...options });

/** What has the focus, in plain words. */
const focused = (page) =>
  page.evaluate(() => {
    const element = document.activeElement;
    return {
      tag: element.tagName,
      type: element.getAttribute("type"),
      name: element.getAttribute("name"),
      text: element.textContent.trim(),
      href: element.getAttribute("href"),
      isDisabled: element.getAttribute("aria-disabled") === "true",
      isOpen: element.parentElement?.open === true,
      isChecked: element.checked === true,
      isInStep: element.closest(".step") !== null,
    };
  });

/** The option of a decision that a strong candidate takes, by its place. */
function strongOptions(question) {
  const decisions = question.steps.flatMap((step) => step.parts.map((part) => part.decide)).filter(Boolean);
  const place = ({ options, strong }) => options.findIndex((option) => option.name === strong[0]);
  return new Map(decisions.map((decision) => [`decision-${decision.name}`, place(decision)]));
}

/** Goes through one step by Tab, Enter, Space and arrows, and on to the next one; false at the last. */
async function walkStep(page, strong) {
  const before = page.url();
  for (let pressed = 0; pressed < 400; pressed++) {
    await page.keyboard.press("Tab");
    const at = await focused(page);
    if (!at.isInStep) continue;
    if (at.tag === "SUMMARY" && !at.isOpen) {
      await page.keyboard.press("Enter");
    } else if (at.type === "radio" && !at.isChecked) {
      await page.keyboard.press("Space");
      for (let down = strong.get(at.name) ?? 0; down > 0; down--) await page.keyboard.press("ArrowDown");
    } else if (at.type === "text") {
      // It has a sense as a share, too.
      await page.keyboard.type("0,5");
    } else if (at.tag === "BUTTON" && /^Run/.test(at.text) && !at.isDisabled) {
      await page.keyboard.press("Enter");
      await page.waitForFunction(() => !/Running|runs to go/.test(document.querySelector(".step").innerText), null, {
        timeout: 120_000,
      });
    } else if (at.tag === "A" && at.text.startsWith("Next:")) {
      await page.keyboard.press("Enter");
      await page.waitForFunction((url) => location.href !== url, before);
      return true;
    } else if (at.text === "Copy the link") {
      return false;
    }
  }
  assert.fail(`no way on from ${before}`);
}

test("a whole question is walked by keyboard alone, and its link brings all of it back", long, async () => {
  const asked = await question("url-shortener");
  const strong = strongOptions(asked);
  const opened = await open("/url-shortener/clarify");
  const { page } = opened;
  await page.getByRole("heading", { name: "Clarify" }).waitFor();
  for (const step of asked.steps) {
    await page.getByRole("heading", { level: 1, name: step.title }).waitFor();
    const goesOn = await walkStep(page, strong);
    assert.equal(goesOn, step !== asked.steps.at(-1), step.name);
  }
  const sums = page.locator(".sums");
  const tested = asked.requirements.filter((one) => one.at_most || one.at_least).length;
  assert.match(await sums.innerText(), new RegExp(`^${tested} of ${tested} requirements are met`));
  const card = await page.locator(".scorecard").innerText();
  await opened.takeScreenshot("interview-scorecard", { fullPage: true });

  const link = page.url();
  const again = await openPage(browser, { url: link, colorScheme: "dark" });
  await again.page.locator(".sums").waitFor({ timeout: 120_000 });
  await again.page.waitForFunction(() => !document.querySelector(".step").innerText.includes("Running"), null, {
    timeout: 240_000,
  });
  assert.equal(await again.page.locator(".scorecard").innerText(), card);
  await again.takeScreenshot("interview-scorecard-dark", { fullPage: true });
  opened.assertNoProblems();
  again.assertNoProblems();
  await again.close();
  await opened.close();
});

const sizes = [
  ["desktop-light", { screen: { viewport: { width: 1280, height: 720 } } }],
  ["phone-dark", { screen: screens.phone, colorScheme: "dark" }],
];

for (const [name, options] of sizes) {
  test(`an answer that somebody asked for stays open until they close it: ${name}`, long, async () => {
    const opened = await open("/shopping-cart/clarify", options);
    const answers = opened.page.locator(".inquiries details");
    for (const number of [0, 1]) {
      await answers.nth(number).locator("summary").click();
      await answers.nth(number).getByText("Good question.").waitFor();
    }
    // Whatever the page does about it is done by then.
    await opened.page.getByText("Fixed so far").waitFor();
    await opened.page.waitForTimeout(300);
    assert.deepEqual(await answers.evaluateAll((all) => all.map((one) => one.open).slice(0, 3)), [true, true, false]);
    await opened.takeScreenshot(`interview-answers-${name}`);
    await answers.first().locator("summary").click();
    await opened.page.waitForTimeout(300);
    assert.equal(await answers.first().evaluate((one) => one.open), false);
    opened.assertNoProblems();
    await opened.close();
  });

  test(`the shopping cart can be built on either store: ${name}`, long, async () => {
    const opened = await open("/shopping-cart/clarify", options);
    const { page } = opened;
    const next = (title) => page.getByRole("link", { name: `Next: ${title}` }).click();
    await page.getByRole("heading", { name: "Clarify" }).waitFor();
    assert.equal(await page.getByRole("alert").count(), 0);
    await next("The simplest design that works");
    await next("Which store");
    await page.getByRole("radio", { name: "Sharded SQL: one primary takes writes" }).check();
    await next("Who stands in");
    await page.getByRole("radio", { name: "No: a primary that hears from nobody stops by itself" }).check();
    await next("Two carts that are one");
    await page.getByRole("heading", { name: "Two carts that are one" }).waitFor();
    for (const group of await page.locator("fieldset.prediction").all()) await group.locator("label").first().click();
    await page.getByRole("button", { name: "Run it" }).click();
    await page.getByText("things that the old primary had confirmed were gone").waitFor({ timeout: 120_000 });
    assert.equal(await page.getByText("Running …").count(), 0);
    await opened.takeScreenshot(`interview-cart-sql-${name}`, { fullPage: true });
    assert.deepEqual(await opened.accessibilityViolations(), []);
    opened.assertNoProblems();
    await opened.close();
  });
}

test("a run that fails says so, and can be tried again; one that takes too long is stopped", long, async () => {
  let isBroken = true;
  const boot = (route) => (isBroken ? route.fulfill({ contentType: "text/javascript", body: "throw new Error('no room');" }) : route.continue());
  const { page, ...opened } = await open("/shopping-cart/simplest-design", { answers: { "worker-boot.js": boot } });
  await page.getByRole("textbox").fill("30 %");
  await page.getByText("30 %", { exact: true }).waitFor();
  await page.getByRole("textbox").press("Tab");
  await page.getByRole("button", { name: "Run it" }).click();
  await page.getByRole("alert").filter({ hasText: "The run did not finish" }).waitFor();
  isBroken = false;
  await page.getByRole("button", { name: "Try again" }).click();
  await page.getByRole("button", { name: "Stop it" }).click();
  await page.getByRole("alert").filter({ hasText: "you stopped it" }).waitFor();
  await page.getByRole("button", { name: "Try again" }).click();
  await page.getByText("Two thirds of the customers").waitFor({ timeout: 120_000 });
  assert.equal(await page.getByRole("alert").filter({ hasText: "did not finish" }).count(), 0);
  await page.context().close();
});

test("an estimate is judged as it was meant", async () => {
  const opened = await open("/shopping-cart/clarify");
  const { page } = opened;
  const storage = page.getByRole("textbox", { name: "All open carts, in megabytes" });
  await storage.fill("1,000");
  await storage.press("Tab");
  await page.getByText("“1,000” can be read in more than one way.").waitFor();
  assert.equal(await page.getByText("Right: 1 GB").count(), 0, "nothing is judged before it is answered");
  await page.getByRole("button", { name: "1000 MB", exact: true }).click();
  await page.getByText("Right: 1 GB").waitFor();
  await storage.fill("0,9 TB");
  await page.getByText(/^900.000 MB$/).waitFor();
  await storage.press("Tab");
  await page.getByText("It is 1 GB").waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("every step opens its design in the playground", async () => {
  const opened = await open("/url-shortener/simplest-design");
  await opened.page.getByRole("link", { name: "Open this design in the playground" }).click();
  await opened.page.getByRole("heading", { name: "A URL shortener" }).waitFor();
  await opened.page.getByRole("button", { name: "Pause", exact: true }).waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("Back leads to the step before and keeps what was answered since", async () => {
  const { page, ...opened } = await open("/shopping-cart/clarify");
  await page.getByRole("link", { name: "Next: The simplest design that works" }).click();
  await page.getByRole("heading", { name: "The simplest design that works" }).waitFor();
  await page.getByRole("textbox").fill("0.3");
  await page.getByRole("textbox").press("Tab");
  await page.goBack();
  await page.getByRole("heading", { name: "Clarify" }).waitFor();
  await page.goForward();
  await page.getByRole("heading", { name: "The simplest design that works" }).waitFor();
  assert.equal(await page.getByRole("textbox").inputValue(), "0.3");
  await page.reload();
  await page.getByRole("heading", { name: "The simplest design that works" }).waitFor();
  assert.equal(await page.getByRole("textbox").inputValue(), "0.3");
  await page.context().close();
});

for (const [name, screen] of Object.entries(screens)) {
  test(`steps are accessible and fit their screen: ${name}`, long, async () => {
    for (const step of ["clarify", "which-store", "what-to-store"]) {
      const opened = await open(`/count-video-views/${step}`, { screen });
      await opened.page.locator(".step h1").waitFor();
      assert.deepEqual(await opened.accessibilityViolations(), [], step);
      for (const size of ["100%", "200%"]) {
        const overflow = await opened.page.evaluate((size) => {
          document.documentElement.style.fontSize = size;
          return document.documentElement.scrollWidth - document.documentElement.clientWidth;
        }, size);
        assert.ok(overflow <= 0, `${step} is ${overflow} pixels too wide with text at ${size}`);
        if (size === "100%") await opened.takeScreenshot(`interview-${step}-${name}`, { fullPage: true });
      }
      opened.assertNoProblems();
      await opened.close();
    }
  });
}
