// Transactions: the table of anomalies, two clients by hand, and ready-made requests on the board.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { addParts, partIn, showFaults } from "./controls.mjs";
import { launchBrowser, long, openPage, screens, settings } from "./harness.mjs";

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

/** A button that is repeated adds to its name what it acts on, as in "Write: Ada". */
const button = (within, name) => within.getByRole("button", { name: typeof name === "string" ? new RegExp(`^${name.replaceAll("?", "\\?")}(:|$)`) : name });
const cells = (page, engine, anomaly) => page.getByRole("table", { name: engine }).getByRole("row", { name: anomaly }).getByRole("link");

for (const [screen, options] of [["desktop", {}], ["phone", long]]) {
  test(`${screen}: a cell of the table of anomalies opens its script, which ends as the cell says`, options, async () => {
    const opened = await openPage(browser, { url: `${settings.url}#/isolation`, screen: screens[screen] });
    const { page } = opened;
    await cells(page, "MySQL", "Lost update").first().waitFor();
    assert.deepEqual(await cells(page, "MySQL", "Lost update").allInnerTexts(), ["happens", "happens", "happens", "prevented by a deadlock"]);
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), "the page scrolls sideways");
    assert.deepEqual(await opened.accessibilityViolations(), []);
    await cells(page, "PostgreSQL", "Lost update").nth(2).click();
    const hand = page.locator("figure.hand");
    const failure = hand.getByText(/This is a serialization failure/);
    for (let presses = 0; presses < 40 && !(await failure.count()); presses++) await button(hand, "Next").click();
    await failure.waitFor();
    opened.assertNoProblems();
    await opened.close();
  });
}

test("two clients lock the same row by hand, and the second waits until the first commits", long, async () => {
  const opened = await openPage(browser, { url: `${settings.url}#/isolation` });
  await cells(opened.page, "MySQL", "Lost update").nth(2).click();
  const hand = opened.page.locator("figure.hand");
  await button(opened.page, "Start over").click();
  const client = (name) => hand.getByRole("region", { name });
  const send = async (name, verb) => {
    await hand.and(opened.page.locator("[aria-busy=false]")).waitFor();
    if (!(await button(client(name), verb).isVisible())) await client(name).getByText("More").click();
    await button(client(name), verb).click();
    await hand.and(opened.page.locator("[aria-busy=false]")).waitFor();
    await button(hand, "Go to the end of this step").click({ force: true });
  };
  for (const name of ["Ada", "Bob"]) for (const verb of ["Begin", "Read for update"]) await send(name, verb);
  await hand.getByText(/Bob waits for a lock that Ada has/i).waitFor();
  await send("Ada", "Commit");
  await button(client("Bob"), "Commit").and(opened.page.locator(":enabled")).waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("one press makes requests take from stock, and the search mends their lost updates by the isolation level", long, async () => {
  const opened = await openPage(browser, { url: `${settings.url}#/build` });
  const { page } = opened;
  await addParts(page, "Users", "Service", "Database");
  await partIn(page, "Users").click();
  await button(page, "Take from stock").click();
  await page.getByRole("region", { name: "The SQL that the steps stand for" }).getByText("UPDATE stock SET v = :stock - 1").waitFor();
  await showFaults(page);
  await button(page, "Break it").click();
  for (const promise of [/No acknowledged write is lost/, /At least 95.*succeed$/]) await page.getByRole("checkbox", { name: promise }).uncheck();
  await page.getByRole("checkbox", { name: /serializable/i }).check();
  await button(page, "Try to break it").click();

  await page.getByRole("row", { name: /^Without any fault/ }).locator("summary").click({ timeout: 120_000 });
  await page.getByText(/lost update|weak isolation/).first().waitFor();
  await button(page.getByRole("dialog"), "Fix it").click({ timeout: 120_000 });
  await page.locator(".repair li", { hasText: "(serializable)" }).first().waitFor({ timeout: 240_000 });
  opened.assertNoProblems();
  await opened.close();
});
