// How long the page takes for the weak spots and the fixes of a design with 13 parts, on two workers.

import { readFile } from "node:fs/promises";

import { openPage, withCores } from "./harness.mjs";

const DESIGN = new URL("../inputs/advice/retail-store.json", import.meta.url);

/** Prints the seconds from each press until its results. */
export async function benchHardening(browser, url) {
  const saved = await readFile(DESIGN, "utf8");
  const prepare = async (page) => {
    await withCores(2)(page);
    await page.addInitScript((text) => (localStorage["faultline-board"] ??= text), JSON.stringify(JSON.parse(saved).scenario));
  };
  const opened = await openPage(browser, { url: `${url}#/build`, keepsFiles: true, prepare });
  const { page } = opened;
  const seconds = {};
  const time = async (press, results) => {
    await page.getByRole("button", { name: press, exact: true }).last().click();
    const began = performance.now();
    for (const [name, shown] of Object.entries(results)) {
      await shown.first().waitFor({ timeout: 600_000 });
      seconds[name] = Math.round((performance.now() - began) / 100) / 10;
    }
  };
  await time("Break it", {});
  await time("Try to break it", { "first row": page.locator(".spots tbody tr"), table: page.locator(".weak-spots h3") });
  await time("Fix it", {
    fixes: page.locator(".repair li"),
    prices: page.locator(".repair .total"),
    confirmed: page.locator(".repair h3", { hasText: "full search" }),
  });
  console.table({ "retail-store, seconds": seconds });
  await opened.close();
}
