// A design with two databases on the page: a fault on a shard can name its database.

import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { after, before, test } from "node:test";

import { launchBrowser, openPage, runCommandLine, screens, settings } from "./harness.mjs";

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

const sharded = { database: { shards: [{ from: "A", to: "Z" }], query_proxies: 1, config_nodes: 1, spare_shards: 1 } };
const design = {
  parts: { people: { users: {} }, app: { service: {} }, orders: sharded, stock: sharded },
  wires: [["people", "app"], { from: "app", to: "orders", data: ["a"] }, { from: "app", to: "stock", data: ["b"] }],
};
const workload = { rate_per_s: 20, reads: 0.5, keys: 200, data: { a: {}, b: {} } };
const scenario = { version: 1, name: "two", title: "Two databases", duration_ms: 60_000, workload, clusters: [{ design }] };

const views = [
  ["laptop", { viewport: { width: 1280, height: 720 } }, "light"],
  ["phone", screens.phone, "dark"],
];

for (const [name, screen, colorScheme] of views) {
  test(`a split acts on the database that the form names, on a ${name}`, async () => {
    const file = join(settings.screenshots, "two-databases.json");
    await writeFile(file, JSON.stringify(scenario));
    const { address } = JSON.parse(await runCommandLine("run", file, "--json"));
    const opened = await openPage(browser, { url: settings.url + address, screen, colorScheme, reducedMotion: "no-preference" });
    const { page } = opened;
    await page.getByRole("button", { name: "Other faults", exact: true }).click();
    await page.getByRole("button", { name: /^Split a shard/ }).click();
    const form = page.getByRole("dialog");
    const choices = form.getByRole("group", { name: "Which database?" }).locator("label");
    assert.deepEqual(await choices.allTextContents(), ["Orders", "Stock"]);
    await choices.nth(1).click();
    await opened.takeScreenshot(`two-databases-form-${name}`);
    await form.getByRole("button", { name: "Start the fault" }).click();
    const moved = page.getByText(/belongs to shard 2 of/).first();
    await moved.waitFor({ state: "attached" });
    await opened.takeScreenshot(`two-databases-split-${name}`);
    assert.match(await moved.textContent(), /shard 2 of Stock/);
    assert.equal(await page.getByText(/shard 2 of orders/i).count(), 0);
    await opened.close();
  });
}
