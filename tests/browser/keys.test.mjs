// One key is followed through the shards and the ring, and a stretch of the run is saved as a film.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { after, before, test } from "node:test";

import { fromMenu } from "./controls.mjs";
import { launchBrowser, long, openPage, playUntil, settings, withCores } from "./harness.mjs";
import { illegible } from "./legibility.mjs";

const LAPTOP = { viewport: { width: 1280, height: 720 } };

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

const press = (page, name) => page.getByRole("button", { name, exact: true }).click();

test("a key has a value on each replica, a typed one only a home, and a partition is saved as a film", async () => {
  const opened = await openPage(browser, { url: `${settings.url}#/s/video-views`, screen: LAPTOP, prepare: withCores(8) });
  const { page } = opened;
  const [sql, ring] = ["Sharded SQL", "Gossip ring"].map((name) => page.getByRole("region", { name, exact: true }));
  await ring.locator(".stores-key .card-value", { hasText: / = \d+/ }).nth(2).waitFor();
  assert.deepEqual([await sql.locator(".stores-key").count(), await ring.locator(".stores-key").count()], [2, 3]);
  assert.deepEqual(await sql.locator(".shard text").allTextContents(), ["Shard 1: A–M", "Shard 2: N–Z"]);

  await playUntil(opened, 1);
  await press(page, "Cut the network");
  await press(page, "Start the fault");
  await ring.locator(".card-value", { hasText: "stale" }).first().waitFor({ timeout: 60_000 });
  await press(page, "Pause");
  await page.getByRole("button", { name: "Play", exact: true }).waitFor();
  assert.deepEqual(await illegible(page), []);

  const trace = await page.locator(".time").getAttribute("data-trace");
  await page.getByRole("textbox", { name: "Follow the key" }).fill("<zebras>");
  await sql.locator(".key-why", { hasText: "“<zebras>” sorts into N–Z, so shard 2" }).waitFor();
  assert.equal(await page.locator(".card-value", { hasText: "=" }).count(), 0);
  assert.equal(await page.locator(".time").getAttribute("data-trace"), trace);

  await fromMenu(page, /^Save/);
  await press(page, "A film of the fault (GIF)");
  const [from, to] = ["From second", "To second"].map((name) => page.getByRole("textbox", { name }));
  await from.fill("40");
  await press(page, "Save the GIF");
  await page.getByRole("alert").getByText("between 0 and 30.0 s").waitFor();
  await from.fill("0,5");
  await to.fill("1.1");
  const [download] = await Promise.all([page.waitForEvent("download"), press(page, "Save the GIF")]);
  const gif = await readFile(await download.path());
  assert.deepEqual([download.suggestedFilename(), gif.toString("latin1", 0, 6), gif.readUInt16LE(6)], ["video-views.gif", "GIF89a", 960]);
  assert.ok(gif.length > 20_000, "the frames are not empty");

  await page.reload();
  await sql.locator(".key-why", { hasText: "“<zebras>” sorts into N–Z, so shard 2 stores it. Sorting begins" }).waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("the ring names the node that it suspects, and a film can be of the latest fault", long, async () => {
  const opened = await openPage(browser, { url: `${settings.url}#/s/video-views`, screen: LAPTOP });
  const { page } = opened;
  await playUntil(opened, 1);
  await press(page, "Spike the load");
  await page.getByRole("dialog").getByRole("button", { name: "Start the fault" }).click();
  await playUntil(opened, 6);
  await press(page, "Crash a node");
  await page.getByRole("dialog").getByRole("button", { name: "Start the fault" }).click();
  await page.getByText("Node 1 down?").first().waitFor({ timeout: 40_000 });
  await opened.takeScreenshot("suspects");
  await press(page, "Pause");
  await fromMenu(page, /^Save/);
  await press(page, "A film of the fault (GIF)");
  const from = async () => Number(await page.getByRole("textbox", { name: "From second" }).inputValue());
  const first = await from();
  await press(page, "The latest fault");
  await page.getByRole("button", { name: "The latest fault", pressed: true }).waitFor();
  assert.ok((await from()) > first && (await from()) >= 4);
  opened.assertNoProblems();
  await opened.close();
});
