// The page of a run is calm, shows trouble in its picture, and can be used by everybody.

import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";

import { addParts, ask, partIn } from "./controls.mjs";
import { launchBrowser, long, openPage, screens, settings } from "./harness.mjs";

const LAPTOP = { viewport: { width: 1280, height: 720 } };
const CONTROLS_MAX = 30;
const TABS_MAX = 19;

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());
afterEach(async () => {
  for (const context of browser.contexts()) await context.close();
});

const open = (hash, screen = LAPTOP) => openPage(browser, { url: settings.url + hash, screen });
const press = (within, name) => within.getByRole("button", { name, exact: true }).click();

/** The controls outside the pictures, and the share of the window that the pictures have. Runs in the page. */
function measure() {
  const all = [...document.querySelectorAll("a[href], button, input, select, textarea, summary, [role=slider], [role=button]")];
  const controls = all.filter((control) => !control.closest(".viewport") && control.checkVisibility({ opacityProperty: true }));
  // With the names of their designs, and without the tools below them.
  const pictures = document.querySelector(".pictures");
  return {
    controls: controls.map((control) => control.ariaLabel ?? control.textContent),
    share: (pictures.clientWidth * pictures.clientHeight) / (innerWidth * innerHeight),
    designs: pictures.querySelectorAll(":scope > .cluster").length,
    below: document.documentElement.scrollHeight - innerHeight,
  };
}

async function assertCalm(names) {
  const opened = await open("#/");
  const { page } = opened;
  const found = [];
  for (const name of names) {
    await page.goto(`${settings.url}#/s/${name}`);
    await page.locator(".picture > svg").first().waitFor();
    await press(page, "Pause");
    // As it opens: each sentence of the story may bring a *Why?*.
    await page.getByRole("slider", { name: "Time" }).press("Home");
    await page.locator('[role=slider][aria-valuenow="0"]').waitFor();
    await page.locator(".why, .looks button").first().waitFor({ state: "detached" });
    const { controls, share, designs, below } = await page.evaluate(measure);
    // Each further design adds its menu, and a row of 12 px text to the header.
    const further = Math.max(0, designs - 2);
    if (controls.length > CONTROLS_MAX + further) found.push(`${name} has ${controls.length} controls: ${controls.join("; ")}`);
    if (share < 0.5 - 0.02 * further) found.push(`the pictures of ${name} have ${(100 * share).toFixed(1)} % of the screen`);
    if (below > 0) found.push(`${name} goes on ${below} px below the window`);
    await page.goto(`${settings.url}#/`);
    await page.locator(".stage").waitFor({ state: "detached" });
  }
  assert.deepEqual(found, []);
  opened.assertNoProblems();
}

test("a scenario opens with few controls, and its picture has half of the screen", () => assertCalm(["video-views", "with-a-cache", "primary-crash"]));

test("so does every scenario of the site", long, async () => {
  const index = await (await fetch(`${settings.url}static/scenarios/index.json`)).json();
  await assertCalm(index.map(({ name }) => name));
});

test("a question opens its figures and draws its chart, and an answer says what it was before a fault", async () => {
  const opened = await open("#/build");
  const { page } = opened;
  await addParts(page, "Users", "Service", "Database");
  await page.getByText(/^It answers/).waitFor();
  for (const [question, figure, chart] of [
    ["Is it right?", "lost writes", "so far"],
    ["Is it fast?", "read p99", "Time for 99 of 100 answers"],
    ["What does it cost?", "a month", "Cost of a month"],
    ["Does it answer?", "successful requests", "Share of requests"],
  ]) {
    await ask(page, question);
    await page.locator(".figure-rows dt", { hasText: figure }).waitFor();
    await page.locator(".time-chart", { hasText: chart }).waitFor();
  }
  await partIn(page, "Database").press("Enter");
  await press(page, "Crash its machine");
  await page.locator(".asks", { hasText: "Does it answer?" }).locator(".reply.bad", { hasText: "was 100 %" }).waitFor();
  // The cause is marked for the eye and for the ear, and the story's number stands there.
  await page.locator(".part.down.cause", { hasText: "Database" }).waitFor();
  await partIn(page, "Database").and(page.locator('[aria-label*="down"][aria-label$="the cause of the trouble"]')).waitFor();
  await page.locator(".picture .number", { hasText: "1" }).waitFor();
  assert.doesNotMatch(await page.locator(".app").innerText(), /db-mysql|app-service|`/);
  assert.deepEqual(await opened.accessibilityViolations(), []);
  await opened.takeScreenshot("stage-trouble");
  opened.assertNoProblems();
});

test("a design is built and crashed with few Tabs, and the focus never falls to the body", long, async () => {
  const opened = await open("#/build");
  const { page } = opened;
  await page.locator(".board-palette").waitFor();
  let tabs = 0;
  const focused = () => page.evaluate(() => (document.activeElement === document.body ? null : (document.activeElement.ariaLabel ?? document.activeElement.textContent)));
  const key = async (name) => {
    tabs += name === "Tab";
    await page.keyboard.press(name);
    await page.waitForFunction(() => document.activeElement !== document.body, null, { timeout: 5_000 });
  };
  const goTo = async (name, by) => {
    for (let presses = 0; !(await focused())?.startsWith(name); presses += 1) {
      assert.ok(presses < 30, `${by} never reaches ${name}`);
      await key(by);
    }
  };
  await goTo("Skip to the content", "Tab");
  await key("Enter");
  for (const name of ["Users", "Service", "Database"]) {
    await goTo(name, "ArrowDown");
    await key("Enter");
    await partIn(page, name).waitFor();
  }
  await page.getByText(/^It answers/).waitFor();
  await goTo("Database,", "Tab");
  await key("Enter");
  await page.getByRole("dialog").waitFor();
  await goTo("Crash its machine", "ArrowDown");
  await key("Enter");
  await page.locator(".part.down").waitFor();
  assert.ok(tabs <= TABS_MAX, `${tabs} Tabs`);
  await page.getByRole("button", { name: /^End it/ }).focus();
  await key("Enter");
  await partIn(page, "Service").press("Space");
  // Each of these takes away the control that has the focus.
  for (const control of [page.locator(".board-part").getByRole("button", { name: "Remove", exact: true }), page.getByRole("link", { name: "Practise" }), page.getByRole("link", { name: "Challenges" })]) {
    await control.focus();
    await key("Enter");
    await page.waitForTimeout(300);
    assert.notEqual(await focused(), null);
  }
  opened.assertNoProblems();
});

test("every page has the same navigation, and axe finds nothing on it", long, async () => {
  const opened = await open("#/");
  const { page } = opened;
  for (const hash of ["#/", "#/first", "#/learn", "#/learn/quorums", "#/practise", "#/challenges", "#/challenge/one-is-too-small", "#/on-call", "#/interview", "#/build", "#/s/one-server"]) {
    await page.goto(settings.url + hash);
    await page.reload();
    await page.locator("#plain").waitFor({ state: "detached" });
    await page.locator(".app h1").first().waitFor();
    const ways = await page.getByRole("banner").locator("nav a, .header-tools button").allInnerTexts();
    assert.deepEqual(ways, ["Learn", "Scenarios", "Build", "Practise", "Search", "Share", "Menu"], hash);
    assert.deepEqual(await opened.accessibilityViolations(), [], hash);
  }
});

test("on a phone the answers, the picture and the faults are on the first screen", async () => {
  const opened = await open("#/s/zone-partition", screens.phone);
  const { page } = opened;
  await page.getByRole("region", { name: "Sharded SQL", exact: true }).locator(".node").first().waitFor();
  for (const [part, screensMax] of [[page.locator(".palette .tiles"), 1], [page.getByRole("region", { name: "Try this" }), 1.35]]) {
    const { y, height } = await part.boundingBox();
    assert.ok(y + height < screensMax * screens.phone.viewport.height, `it ends at ${y + height} px`);
  }
  await press(page, "Gossip ring");
  await page.getByRole("region", { name: "Gossip ring", exact: true }).locator(".node").first().waitFor();
  assert.equal(await page.evaluate(() => scrollY), 0);
  assert.deepEqual(await opened.accessibilityViolations(), []);
  await press(page, "Crash a node");
  await press(page, "Start the fault");
  await page.getByRole("button", { name: "Undo", exact: true }).waitFor();
  const tops = await page.locator(".tools > button:visible").evaluateAll((buttons) => buttons.map((button) => button.offsetTop));
  assert.equal(new Set(tops).size, 1, "the tools keep to one row after a fault");
  opened.assertNoProblems();
});
