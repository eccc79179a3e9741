// The playground as its users meet it: they open it, break things, watch the figures move, go back, share.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { after, before, test } from "node:test";

import { figureOf, fromMenu, traceOf } from "./controls.mjs";
import { launchBrowser, long, mainPath, openPage, playUntil, runCommandLine, runToTheEnd, screens, settings } from "./harness.mjs";

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

/** Opens the playground and waits until it runs. */
async function openPlayground(options = {}) {
  const opened = await openPage(browser, { reducedMotion: "no-preference", ...options });
  await button(opened, "Pause").waitFor();
  return opened;
}

const button = (opened, name) => opened.page.getByRole("button", { name, exact: true });
const scenario = (name) => `${settings.url}#/s/${name}`;

/** A figure of a cluster, as text. */
const figure = (opened, cluster, term) => figureOf(opened.page, term === "stale reads" ? "Is it right?" : "Does it answer?", cluster, term);

/** Failed and unknown operations of a cluster, added up. */
async function errors(opened, cluster) {
  const text = await figure(opened, cluster, "errors / unknown");
  return text.split("/").reduce((sum, part) => sum + Number(part.replace(/[^\d]/g, "")), 0);
}

/** The whole trace hash. */
const traceHash = (opened) => traceOf(opened.page);

/** Fills in nothing: the form's defaults are what most people take. */
async function breakSomething(opened, what) {
  await button(opened, what).click();
  await opened.page.getByRole("dialog").getByRole("button", { name: "Start the fault" }).click();
}

async function until(what, condition, timeoutMs = 30_000) {
  const deadline = Date.now() + timeoutMs;
  while (!(await condition())) {
    assert.ok(Date.now() < deadline, `not in time: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

test("it plays at once, and a cut, a crash and a spike move the figures", mainPath, async () => {
  // On a busy machine the steps take longer than the scenario's 30 s.
  const longer = async (route) => route.fulfill({ json: { ...(await (await route.fetch()).json()), duration_ms: 180_000 } });
  const opened = await openPlayground({ answers: { "video-views.json": longer } });
  await until("operations succeed", async () => !(await figure(opened, "Sharded SQL", "successful requests")).startsWith("0"));
  assert.equal(await errors(opened, "Sharded SQL"), 0);

  await breakSomething(opened, "Cut the network");
  await until("the cut makes operations fail", async () => (await errors(opened, "Sharded SQL")) > 0);
  await until("the ring answers with old data", async () => {
    return Number((await figure(opened, "Gossip ring", "stale reads")).replace(/\D/g, "")) > 0;
  });
  await opened.takeScreenshot("playground-cut");
  await opened.page.getByRole("button", { name: /^End it/ }).click();
  await opened.page.getByRole("button", { name: /^All events/ }).click();
  await opened.page.getByText("The fault is over (zone a cut").first().waitFor();

  await breakSomething(opened, "Crash a node");
  await opened.page.getByRole("button", { name: /down/ }).first().waitFor();
  const calm = await figure(opened, "Gossip ring", "successful requests");
  await breakSomething(opened, "Spike the load");
  const rate = (text) => Number(text.replace(/[^\d]/g, ""));
  await until("the spike raises the ring's goodput", async () => {
    return rate(await figure(opened, "Gossip ring", "successful requests")) > 2 * rate(calm);
  });
  await opened.takeScreenshot("playground-crash-and-spike");
  opened.assertNoProblems();
  await opened.close();
});

test("a node opens its menu, and the inspector says what it is and believes", long, async () => {
  const opened = await openPlayground();
  await opened.page.getByRole("button", { name: /^Node 3,/ }).click();
  await opened.page.getByRole("dialog").getByRole("button", { name: "Inspect" }).click();
  const rail = opened.page.getByRole("complementary");
  await rail.getByText("Believes dead").waitFor();
  await rail.getByText("What is modelled, and what it costs").click();
  await rail.getByText("Dynamo-style").first().waitFor();
  await opened.takeScreenshot("inspector");
  opened.assertNoProblems();
  await opened.close();
});

test("going back and running on gives the same run", long, async () => {
  const opened = await openPlayground({ url: scenario("zone-partition") });
  await runToTheEnd(opened);
  const first = await traceHash(opened);
  const slider = opened.page.getByRole("slider", { name: "Time" });
  await slider.focus();
  await opened.page.keyboard.press("Home");
  await until("it is back at the start", async () => (await slider.getAttribute("aria-valuetext")).startsWith("0.0"));
  await runToTheEnd(opened);
  assert.equal(await traceHash(opened), first);
  opened.assertNoProblems();
  await opened.close();
});

test("a shared link opens the same run", async () => {
  const opened = await openPlayground();
  await breakSomething(opened, "Crash a node");
  await runToTheEnd(opened);
  const hash = await traceHash(opened);
  await button(opened, "Share").click();
  await opened.page.waitForFunction(() => location.hash.startsWith("#1."));
  const link = opened.page.url();
  opened.assertNoProblems();
  await opened.close();

  const again = await openPage(browser, { url: link });
  await button(again, "Pause").waitFor();
  await again.page.goto(`${link}@16000`);
  await again.page.locator('[role=slider][aria-valuenow="16000"]').waitFor();
  await button(again, "Play").waitFor();
  await runToTheEnd(again);
  assert.equal(await traceHash(again), hash);
  again.assertNoProblems();
  await again.close();
});

test("a link of release 1 opens, and says that the simulator was another one", async () => {
  const links = JSON.parse(await readFile(new URL("../released/1/links.json", import.meta.url), "utf8"));
  const opened = await openPlayground({ url: `${settings.url}#${links[0].link}` });
  const notice = opened.page.getByRole("alert").filter({ hasText: "An earlier version of the simulator made this run." });
  await notice.waitFor();
  await notice.getByRole("button", { name: "Dismiss" }).click();
  await notice.waitFor({ state: "detached" });
  opened.assertNoProblems();
  await opened.close();
});

test("a broken link gives a message and the gallery", long, async () => {
  for (const link of ["#1.nonsense", "#9.abc", `#1.${"A".repeat(100_000)}`, "#1.%%%"]) {
    const opened = await openPage(browser, { url: settings.url + link });
    await opened.page.getByRole("alert").filter({ hasText: "link" }).waitFor();
    await opened.page.getByRole("heading", { name: "What would you like to break?" }).waitFor();
    opened.assertNoProblems();
    await opened.close();
  }
});

for (const name of ["video-views", "primary-crash", "zone-partition"]) {
  test(`the page's run of ${name} is the command line's`, long, async () => {
    const native = JSON.parse(await runCommandLine("run", name, "--json"));
    const opened = await openPlayground({ url: scenario(name) });
    await runToTheEnd(opened);
    assert.equal(await traceHash(opened), native.trace_hash);
    for (const cluster of native.clusters) {
      const { failed, unknown } = cluster.operations;
      assert.equal(await errors(opened, cluster.name), failed + unknown, `errors of ${cluster.name}`);
      const stale = Number((await figure(opened, cluster.name, "stale reads")).replace(/\D/g, ""));
      assert.equal(stale, cluster.stale_reads, `stale reads of ${cluster.name}`);
    }
    opened.assertNoProblems();
    await opened.close();
  });
}

test("everything is done by keyboard alone", long, async () => {
  const opened = await openPlayground();
  const { keyboard } = opened.page;
  const focused = () =>
    opened.page.evaluate(() => {
      const element = document.activeElement;
      if (element === null || element === document.body) return "";
      return element.getAttribute("aria-label") ?? element.textContent;
    });
  const tabTo = async (name) => {
    for (let presses = 0; presses < 80; presses += 1) {
      if ((await focused()).includes(name)) return;
      await keyboard.press("Tab");
    }
    assert.fail(`Tab never reaches ${name}`);
  };
  await keyboard.press("Space");
  await button(opened, "Play").waitFor();
  await tabTo("clients, zone a");
  await keyboard.press("ArrowRight");
  await keyboard.press("Enter");
  await opened.page.getByRole("dialog").waitFor();
  await keyboard.press("Escape");
  await opened.page.getByRole("dialog").waitFor({ state: "detached" });
  await tabTo("Cut the network");
  await keyboard.press("Enter");
  await opened.page.getByRole("dialog").waitFor();
  await tabTo("Start the fault");
  await keyboard.press("Enter");
  await opened.page.getByRole("button", { name: "End it" }).waitFor();
  await opened.page.getByRole("slider", { name: "Time" }).focus();
  await keyboard.press("Home");
  await keyboard.press("?");
  await opened.page.getByRole("dialog", { name: "Keyboard" }).waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("recorded traffic is replayed, and odd lines are counted", long, async () => {
  const opened = await openPlayground();
  const lines = ["time_ms, operation, key, bytes", "not a line"];
  for (let line = 0; line < 2_000; line += 1) lines.push(`${line * 2}, ${line % 4 ? "get" : "put"}, /watch/${line % 50}, 300`);
  await fromMenu(opened.page, "Real traffic");
  await opened.page.locator("input[type=file]").setInputFiles({
    name: "traffic.csv",
    mimeType: "text/csv",
    buffer: Buffer.from(lines.join("\n")),
  });
  await opened.page.getByText("2,000").first().waitFor();
  await opened.page.getByText("line 2").first().waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("axe finds nothing serious", async () => {
  const opened = await openPlayground();
  await breakSomething(opened, "Cut the network");
  await button(opened, "Pause").click();
  assert.deepEqual(await opened.accessibilityViolations(), []);
  await button(opened, "Crash a node").click();
  await opened.page.getByRole("dialog").waitFor();
  assert.deepEqual(await opened.accessibilityViolations(), []);
  await opened.page.goto(`${settings.url}#/`);
  await opened.page.getByRole("heading", { name: "What would you like to break?" }).waitFor();
  assert.deepEqual(await opened.accessibilityViolations(), []);
  await opened.takeScreenshot("gallery");
  await opened.close();
});

test("it fits a phone", long, async () => {
  const opened = await openPlayground({ screen: screens.phone, url: scenario("zone-partition") });
  await playUntil(opened, 1);
  for (const width of [390, 360]) {
    await opened.page.setViewportSize({ width, height: 844 });
    const overflow = await opened.page.evaluate(() => document.documentElement.scrollWidth - window.innerWidth);
    assert.ok(overflow <= 0, `${overflow} px wider than a screen of ${width} px`);
  }
  await opened.takeScreenshot("phone", { fullPage: true });
  opened.assertNoProblems();
  await opened.close();
});

test("a run that has far to go says how far it is, and nothing moves aside for that", long, async () => {
  const opened = await openPlayground({ url: scenario("count-views"), screen: { viewport: { width: 1280, height: 720 } } });
  const bar = opened.page.getByRole("region", { name: "Transport" });
  const { height } = await bar.boundingBox();
  await button(opened, "Run to the end").click();
  await bar.getByText(/^to 60 s: \d+ %$/).waitFor();
  assert.equal((await bar.boundingBox()).height, height);
  await button(opened, "Pause").click();
  await bar.getByText("to 60 s:").waitFor({ state: "detached" });
  opened.assertNoProblems();
  await opened.close();
});

test("Back works", async () => {
  const opened = await openPlayground();
  await opened.page.getByRole("link", { name: "Scenarios", exact: true }).click();
  await opened.page.getByRole("heading", { name: "What would you like to break?" }).waitFor();
  await opened.page.goBack();
  await button(opened, "Run to the end").waitFor();
  opened.assertNoProblems();
  await opened.close();
});
