// The usual answer of the books to each interview question can be drawn with the page's own controls, and is right.

import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import path from "node:path";
import { after, before, test } from "node:test";

import { enact, goToBoard, questionFile } from "./enact.mjs";
import { launchBrowser, long, openPage, runCommandLine, settings } from "./harness.mjs";

let browser, folder;
before(async () => ([browser, folder] = await Promise.all([launchBrowser(), mkdtemp(path.join(tmpdir(), "faultline-"))])));
after(() => Promise.all([browser.close(), rm(folder, { recursive: true })]));

for (const { name } of await questionFile("index")) {
  test(`the book answer to ${name} is drawn, handed in and right`, long, async (context) => {
    const screen = { viewport: { width: 1280, height: 720 } };
    const opened = await openPage(browser, { url: `${settings.url}#/interview/${name}`, screen });
    context.after(async () => {
      await opened.takeScreenshot(`book-${name}`);
      await opened.close();
    });
    const { page } = opened;
    const press = (name) => page.getByRole("button", { name, exact: true }).click();
    for (const button of ["Start a mock interview", "Go on to the estimates"]) await press(button);
    await goToBoard(page, name);
    await enact(page, (await questionFile(name)).candidates.strong);
    await press("Submit the design");
    await page.getByRole("heading", { name: ": Say why" }).waitFor();

    const file = path.join(folder, `${name}.json`);
    await writeFile(file, await page.evaluate((name) => JSON.stringify(JSON.parse(localStorage[`faultline-interview-${name}`]).drawn), name));
    const { grade, requirements } = JSON.parse(await runCommandLine("interview", "try", name, file, "--json").catch((error) => error.stdout));
    assert.deepEqual(requirements.filter((one) => one.grade !== "right"), []);
    assert.equal(grade, "right");
    opened.assertNoProblems();
  });
}
