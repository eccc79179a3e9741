// The tests that run in other engines than Chromium's: the first minute, a lesson, the board, the trace hash, and the
// saved picture. They press and type as people do. All else about the page is tested in Chromium alone.

import assert from "node:assert/strict";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import path from "node:path";
import { after, afterEach, before, describe, test } from "node:test";
import { fileURLToPath } from "node:url";

import { runCommandLine, screens } from "../harness.mjs";
import { serve } from "../host.mjs";
import { Visit } from "./visit.mjs";

/** A lesson of the tests' own, so that those of the site can be rewritten. */
const LESSON = fileURLToPath(new URL("../two-answers.md", import.meta.url));

/**
 * Declares all tests for one engine. They share a browser, which is slow to start.
 *
 * @param {string} engine
 * @param {import("./visit.mjs").Launch} launch
 */
export function testEngine(engine, launch) {
  describe(engine, () => {
    let folder;
    let driver;
    let visit;
    before(async () => {
      folder = await mkdtemp(path.join(tmpdir(), "faultline-engine-"));
      driver = await launch({ folder, viewport: screens.desktop.viewport });
      visit = new Visit(driver, { downloads: folder, name: engine.toLowerCase() });
    });
    // Also of a test that has failed.
    afterEach(({ name }) => visit?.keepPicture(name.slice(0, name.indexOf(":")).replaceAll(" ", "-")));
    after(async () => {
      await driver?.close();
      await rm(folder, { recursive: true, maxRetries: 5 });
    });

    const inBrowser = (name, steps) =>
      test(name, async (context) => {
        // Another port is another origin, whose storage is empty. No host is stopped, so no port comes twice.
        const { url } = await serve({ pages: { "/static/lessons/two-answers.md": await readFile(LESSON, "utf8") } });
        await steps(visit, url, folder).catch(async (error) => {
          context.diagnostic(`problems of the page: ${await visit.problems().catch(String)}`);
          throw error;
        });
        await visit.assertNoProblems();
      });
    inBrowser("first minute: a newcomer loses a row, keeps it twice, and stands in the playground", firstMinute);
    inBrowser("lesson: a prediction and a task are done, handed in, and graded by the command line", lesson);
    inBrowser("board: two parts answer, and are there after a reload", board);
    inBrowser("trace hash: the page's run is the command line's", traceHash);
    inBrowser("picture: the saved PNG has the nodes, the timeline, and the heading in its place", picture);
  });
}

async function firstMinute(visit, site) {
  await visit.open(site);
  for (const words of ["Save a video", "Crash the primary", "Look for your video"]) await visit.press("button", words);
  await visit.waitFor("h1", /^Your video is gone/);
  await visit.press("button", "Try again, waiting for the replica");
  await visit.press("button", "Try the same on a ring");
  await visit.press("button", "Type your own SQL in the playground");
  await visit.waitFor("[role=log] p", /This write is lost/);
}

async function lesson(visit, site, folder) {
  await visit.open(`${site}#/learn/two-answers`);
  await visit.press("label", "An old row");
  await visit.press("button", "That is what I expect");
  await visit.waitFor("[role=status]", /You said “An old row”/);
  await visit.fill(".expectation input[type=text]", undefined, "1200\n");
  // A figure runs only while it is seen.
  await visit.waitFor(".live", undefined, (figure) => (figure.scrollIntoView(), true));
  await visit.waitFor("[role=status]", /You were right\. ?You said “An old row”/);
  for (const quorum of ["R, read quorum", "W, write quorum"]) await visit.fill("[role=spinbutton]", quorum, "2\n");
  await visit.waitFor("p", /2 of 2 predictions were right, 1 of 1 tasks are reached/);

  await visit.fill("input[autocomplete=name]", undefined, "Ada Lovelace\n");
  const { name, content } = await visit.takeDownload(".json", isJson);
  assert.equal(name, "two-answers-ada-lovelace.json");
  const handIn = path.join(folder, "hand-in");
  await writeFile(handIn, content);
  assert.match(await runCommandLine("grade", "--lesson", LESSON, handIn), /Ada Lovelace +two-answers +3 of 3/);
}

function isJson(content) {
  try {
    return Boolean(JSON.parse(content));
  } catch {
    return false;
  }
}

async function board(visit, site) {
  await visit.open(`${site}#/build`);
  for (const part of ["Users", "Database"]) {
    await visit.press(".board-palette button", part);
    await visit.waitFor(".grip .hold", new RegExp(`^${part},`));
  }
  await visit.waitFor(".board-toast", /^It answers \d+\/s/);
  await visit.assertNoProblems();
  await visit.open(`${site}#/build`);
  await visit.waitFor(".grip .hold", /^Database,/);
}

async function traceHash(visit, site) {
  const native = JSON.parse(await runCommandLine("run", "video-views", "--json"));
  await visit.open(`${site}#/s/video-views`);
  await visit.press("button", "Run to the end");
  await visit.waitFor("button", "Play again from the start");
  assert.equal(await visit.waitFor(".time[data-trace]", undefined, (code) => code.dataset.trace), native.trace_hash);
}

async function picture(visit, site) {
  await visit.open(`${site}#/s/primary-crash`);
  await visit.press("button", "Pause");
  await visit.waitFor("button", "Play");
  await visit.press("button", "Menu");
  await visit.press("dialog button", "Save");
  await visit.press("dialog button", /PNG/);
  const { content } = await visit.takeDownload(".png", (png) => png.subarray(-8, -4).toString() === "IEND");
  await visit.keepPicture("saved", content);
  const isDrawn = await visit.evaluate(drawnIn, content.toString("base64"), {
    node: [".node .body", { left: 0, top: 0, width: 1, height: 1 }],
    timeline: [".bands", { left: 0.2, top: 0, width: 0.3, height: 1 }],
    topOfHeading: ["h1", { left: 0, top: 0, width: 1, height: 0.45 }],
  });
  assert.deepEqual(isDrawn, { node: true, timeline: true, topOfHeading: true });
}

/**
 * Says of each area whether a picture of the page has more than one colour there. An area is a selector, and a part of
 * that element in shares of its size. Runs in the page.
 */
async function drawnIn(base64, areas) {
  const image = new Image();
  image.src = `data:image/png;base64,${base64}`;
  await image.decode();
  const context = new OffscreenCanvas(image.width, image.height).getContext("2d");
  context.drawImage(image, 0, 0);
  const page = document.querySelector(".app").getBoundingClientRect();
  const scale = image.width / page.width;
  const isDrawn = ([selector, { left, top, width, height }]) => {
    const box = document.querySelector(selector).getBoundingClientRect();
    const area = [box.x - page.x + left * box.width, box.y - page.y + top * box.height, width * box.width, height * box.height];
    const { data } = context.getImageData(...area.map((length) => Math.round(length * scale)));
    return new Set(new Uint32Array(data.buffer)).size > 1;
  };
  return Object.fromEntries(Object.entries(areas).map(([name, area]) => [name, isDrawn(area)]));
}
