// What a teacher changes on an ordinary host reaches students who come back, whatever their browsers have kept.

import assert from "node:assert/strict";
import { cp, mkdtemp, readFile, readdir, rm, utimes, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import path from "node:path";
import { after, before, test } from "node:test";

import { launchBrowser, long, openPage } from "./harness.mjs";
import { SITE, serve } from "./host.mjs";
import { predict, seeImage, writeOwnLesson } from "./own-lesson.mjs";

const YEAR_S = 365 * 24 * 3_600;
/** A file that is a year old is kept for a month by browsers that are told nothing else. */
const HOSTS = { "says how long files hold": { "Cache-Control": `max-age=${YEAR_S}` }, "says only when files were changed": {} };
const CHANGED = [
  ["lessons/quorums.md", "#/learn/quorums", "Quorums: N, R and W"],
  ["scenarios/primary-crash.json", "#/s/primary-crash", "The primary crashes"],
];

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

const title = (page, words) => page.getByRole("heading", { name: words, level: 1 });

/** A copy of the site that was put on its host a year ago. */
async function oldSite() {
  const folder = await mkdtemp(path.join(tmpdir(), "faultline-site-"));
  await cp(SITE, folder, { recursive: true });
  const then = Date.now() / 1_000 - YEAR_S;
  const files = (await readdir(folder, { recursive: true, withFileTypes: true })).filter((entry) => entry.isFile());
  await Promise.all(files.map((file) => utimes(path.join(file.parentPath, file.name), then, then)));
  return folder;
}

for (const [how, dated] of Object.entries(HOSTS)) {
  for (const keepsSite of [false, true]) {
    const worker = keepsSite ? "with a service worker" : "without a service worker";
    test(`a changed lesson and scenario are seen, from a host that ${how}, ${worker}`, long, async () => {
      const folder = await oldSite();
      const host = await serve({ folder, dated });
      // A download that is under way when the page closes is not kept.
      const received = new Set();
      const prepare = (page) => page.context().on("requestfinished", (request) => received.add(new URL(request.url()).pathname.slice(1)));
      const opened = await openPage(browser, { url: `${host.url}#/s/zone-partition`, keepsSite, keepsFiles: true, prepare });
      const context = opened.page.context();
      await opened.page.getByRole("button", { name: "Pause", exact: true }).waitFor();
      if (keepsSite) {
        await opened.page.waitForFunction(() => navigator.serviceWorker.controller !== null);
      }
      for (const [, hash, words] of CHANGED) {
        await opened.page.goto(host.url + hash);
        await title(opened.page, words).waitFor();
      }
      for (const [name, , words] of CHANGED) {
        const file = path.join(folder, "static", name);
        await writeFile(file, (await readFile(file, "utf8")).replace(words, `Changed: ${words}`));
      }

      // The next day, in the same browser.
      // An answer begins with its status, which is another one on the second day.
      const nameOf = (answer) => answer.slice("200 ".length);
      const known = new Set(received);
      assert.ok([...known].some((name) => name.includes(".wasm")), `the program was received: ${[...known]}`);
      host.answers.length = 0;
      await opened.page.close();
      const page = await context.newPage();
      for (const [, hash, words] of CHANGED) {
        await page.goto(`${host.url}?next${hash}`);
        await title(page, `Changed: ${words}`).waitFor();
      }
      assert.ok(host.answers.includes("304 static/lessons/index.json"), `an unchanged file is not sent again: ${host.answers}`);
      // What is loaded late may not have been there on the first day.
      const programs = host.answers.filter((answer) => /\.wasm|faultline-ui\.js/.test(answer) && known.has(nameOf(answer)));
      assert.deepEqual(programs, [], "what has a version in its address is not asked for again");

      opened.assertNoProblems();

      // Without a host, what was kept is shown.
      await host.stop();
      for (const [, hash, words] of CHANGED) {
        // A browser keeps the page itself only with a service worker.
        await page.goto(`${host.url}${keepsSite ? "" : "?next"}${hash}`);
        await title(page, `Changed: ${words}`).waitFor();
      }
      await opened.close();
      await rm(folder, { recursive: true });
    });
  }
}

test("a teacher's own lesson is there offline without having been opened, and a change is offered in the middle of it", long, async () => {
  const folder = await oldSite();
  const lessons = path.join(folder, "static/lessons");
  // The site is kept although the teacher has removed files of it.
  await Promise.all([rm(path.join(lessons, "cost.md")), rm(path.join(folder, "serve.py"))]);
  const host = await serve({ folder, dated: {} });
  const opened = await openPage(browser, { url: `${host.url}#/learn`, keepsSite: true });
  const { page } = opened;
  await page.waitForFunction(() => navigator.serviceWorker.controller !== null);

  const [lesson] = await writeOwnLesson(lessons, path.join(folder, "static/scenarios"));
  await utimes(lesson, 1, 1);
  await writeFile(path.join(lessons, "index.json"), JSON.stringify([{ file: "week-3.md", title: "Week 3", about: "Ours.", minutes: 1 }]));
  await page.reload();
  const missing = await page.evaluate(async (names) => {
    for (let tries = 0; names.length > 0 && tries < 300; tries += 1) {
      if (await caches.match(`static/${names[0]}`)) names.shift();
      else await new Promise((resolve) => setTimeout(resolve, 100));
    }
    return names;
  }, ["lessons/week-3.md", "lessons/sketch.png", "scenarios/our-shop.json"]);
  assert.deepEqual(missing, [], "these are not kept");

  await page.getByRole("link", { name: "Week 3" }).click();
  await predict(page);
  await writeFile(lesson, (await readFile(lesson, "utf8")).replace("Week 3", "Corrected"));
  await page.evaluate(() => document.dispatchEvent(new Event("visibilitychange")));
  await page.getByText("This lesson was changed").waitFor();
  assert.ok(await title(page, "Week 3").isVisible(), "nobody is forced");
  await opened.takeScreenshot("lesson-changed");

  await host.stop();
  await page.getByRole("button", { name: "Load the new version" }).click();
  await title(page, "Corrected").waitFor();
  await seeImage(page);
  await page.getByText("Right predictions: 1 of 2.").waitFor();
  await opened.close();
  await rm(folder, { recursive: true });
});
