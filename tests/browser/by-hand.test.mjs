// Requests by hand: on their page, in lessons, beside a violation; and the search for the words of lectures.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { after, before, test } from "node:test";

import { launchBrowser, openPage, runCommandLine, runToTheEnd, screens, settings } from "./harness.mjs";

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

const button = (within, name) => within.getByRole("button", { name, exact: true });

/** Presses a button that changes the script, and waits for its scenes. */
async function press(hand, within, name) {
  await button(within, name).click();
  await hand.and(hand.page().locator("[aria-busy=false]")).waitFor();
}

const finish = (hand) => button(hand, "Go to the end of this step").click();
const client = (hand, name) => hand.getByRole("region", { name, exact: true });

async function open(hash, options = {}) {
  const opened = await openPage(browser, { url: settings.url + hash, ...options });
  return { opened, page: opened.page, hand: opened.page.locator("figure.hand").first() };
}

for (const screen of ["desktop", "phone"]) {
  test(`${screen}: a student writes 12, holds one message, reads 10, and the puzzle is solved`, async () => {
    const { opened, page, hand } = await open("#/learn/quorums", { screen: screens[screen] });
    await hand.scrollIntoViewIfNeeded();
    await button(hand, "Next").click();
    await hand.getByText("Ada asks A from now on.").waitFor();
    await client(hand, "Bob").getByRole("combobox").selectOption("C");
    await hand.getByText("Bob asks C from now on.").waitFor();
    await press(hand, client(hand, "Ada"), "Write");
    await button(hand, "Next").click();
    await press(hand, hand.getByRole("listitem").filter({ hasText: "12 from A to C" }), "Hold");
    await finish(hand);
    await hand.getByText("Ada is told “saved”, but C does not have this write.").waitFor();
    await press(hand, client(hand, "Bob"), "Read");
    assert.equal(await page.locator(".task.won").count(), 0, "the result is told before it is seen");
    await finish(hand);
    await client(hand, "Bob").getByText("10 (old)").waitFor();
    assert.match(await hand.getByRole("img").getAttribute("aria-label"), /A: price 12.* B: price 12.* C: price 10/);
    await page.locator(".task.won").waitFor();
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), "the page scrolls sideways");
    assert.deepEqual(opened.problems, []);
    await opened.close();
  });
}

test("what is done by hand can be undone, reloaded, compared, and played on the command line", async () => {
  const { opened, page, hand } = await open("#/s/first-minute");
  await button(page, "Send a request by hand").click();
  await press(hand, client(hand, "Ada"), "Write");
  await finish(hand);
  await press(hand, client(hand, "Bob"), "Read");
  await press(hand, page, "Undo");
  await client(hand, "Bob").getByRole("listitem").waitFor({ state: "detached" });
  await press(hand, client(hand, "Bob"), "Read");
  await finish(hand);
  const played = JSON.parse(await runCommandLine("script", page.url(), "--json"));
  const answers = played.clusters[0].answers.filter((answer) => Object.keys(answer).length > 0);
  assert.deepEqual(answers, [{ matched: 1 }, { value: 12 }]);

  await page.reload();
  await client(hand, "Bob").getByText("12", { exact: true }).first().waitFor();
  await page.getByText("Compare or add").click();
  await press(hand, page, "Show only the first design");
  await page.getByText("Compare or add").click();
  await press(hand, page, "Compare with a ring of three nodes");
  await hand.locator(".hand-design .name", { hasText: /^Ring/ }).waitFor();
  await client(hand, "Ada").getByRole("textbox").fill("twelve");
  await hand.getByRole("alert").getByText("Type a whole number").waitFor();
  assert.deepEqual(opened.problems, []);
  await opened.close();
});

test("a run with a script opens by hand", async () => {
  const report = JSON.parse(await runCommandLine("run", new URL("../released/3/script.json", import.meta.url).pathname, "--json"));
  const { opened, page, hand } = await open(report.address);
  await hand.getByText("At first, every copy of price holds 10.").waitFor();
  assert.match(page.url(), /#\/by-hand\/1\./);
  assert.deepEqual(opened.problems, []);
  await opened.close();
});

test("a lost write of a large run is followed step by step", async () => {
  const { opened, page, hand } = await open("#/s/primary-crash");
  await runToTheEnd(opened);
  await page.getByRole("listitem").filter({ hasText: /lost/ }).getByRole("button", { name: /^Why\?/ }).first().click();
  await button(hand, "Next").click();
  await hand.getByText(/asks .* to set \w+ to \d+/).waitFor();
  await finish(hand);
  assert.deepEqual(opened.problems, []);
  await opened.close();
});

test("each of a hundred terms of the usual courses leads to something that runs, or is said not to be covered", async () => {
  const terms = JSON.parse(await readFile(new URL("course-terms.json", import.meta.url), "utf8"));
  const topics = JSON.parse(await readFile(new URL("../../static/topics.json", import.meta.url), "utf8"));
  const { opened, page } = await open("#/learn");
  await button(page, "Search").click();
  const [field, first] = [page.getByRole("combobox"), page.getByRole("option").first()];
  await field.fill("PACELC");
  await first.waitFor();
  const found = [];
  for (const [term] of terms) {
    await field.fill(term);
    const [title, kind] = await first.evaluate((option) => [option.children[0].textContent, option.children[1].textContent]);
    found.push([term, kind === "Not covered" ? "not covered" : topics.find((topic) => topic.title === title)?.to]);
  }
  assert.equal(found.length, 100);
  assert.deepEqual(found, terms);
  await field.fill("CAP");
  await field.press("Enter");
  await page.getByRole("heading", { name: "CAP and PACELC" }).waitFor();
  await opened.close();
});
