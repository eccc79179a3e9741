// How long the page takes to open the trace of a request in the default scenario.

import { openPage, runToTheEnd, withCores } from "./harness.mjs";

/** The time that a reader takes to find the button in an opened question, in ms. */
const READING_MS = 1_000;

/** Prints the ms from each press until its waterfall. */
export async function benchTraces(browser, url) {
  const opened = await openPage(browser, { url: `${url}#/s/video-views`, keepsFiles: true, prepare: withCores(2) });
  const { page } = opened;
  await runToTheEnd(opened);
  await page.keyboard.press("Escape");
  const rows = {};
  for (const question of ["Is it fast", "Does it answer"]) {
    await page.getByRole("button", { name: new RegExp(`^${question}`) }).click();
    await page.waitForTimeout(READING_MS);
    rows[question] = {};
    for (const [place, design] of ["database, ms", "ring, ms"].entries()) {
      rows[question][design] = await page.getByRole("button", { name: "Follow a request" }).nth(place).evaluate(async (button) => {
        const began = performance.now();
        button.click();
        while (!document.querySelector(".trace")) {
          if (performance.now() - began > 30_000) throw new Error("no trace opens");
          await new Promise((resolve) => setTimeout(resolve, 5));
        }
        return Math.round(performance.now() - began);
      });
      await page.keyboard.press("Escape");
    }
  }
  console.table(rows);
  await opened.close();
}
