// A lesson in somebody else's course: in a frame of a page, and as a SCORM package. scorm-again plays the learning management system.

import assert from "node:assert/strict";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import path from "node:path";
import { after, before, test } from "node:test";
import { fileURLToPath } from "node:url";
import { deflateSync, inflateRawSync } from "node:zlib";

import { finishedCourse } from "./finished-course.mjs";
import { launchBrowser, long, openPage, runCommandLine, settings } from "./harness.mjs";
import { SITE, serve } from "./host.mjs";
import { installMoodle } from "./moodle.mjs";
import { predict, seeImage, writeOwnLesson } from "./own-lesson.mjs";

const SCORM_AGAIN = fileURLToPath(new URL("node_modules/scorm-again/dist/scorm12.min.js", import.meta.url));
const ADA = { core: { student_id: "1815", student_name: "Lovelace, Ada" } };

let browser, folder, files, zip, names, host;
before(async () => {
  browser = await launchBrowser();
  folder = await mkdtemp(path.join(tmpdir(), "faultline-course-"));
  files = await writeOwnLesson(folder);
  await runCommandLine("lesson", "pack", files[0], "--scorm", "--site", SITE, "--out", path.join(folder, "package.zip"));
  zip = await readFile(path.join(folder, "package.zip"));
  names = await unzip(zip, path.join(folder, "content"));
  host = await serve({ folder, pages: { "/lms": '<!doctype html><title>A course</title><link rel="icon" href="data:,"><body>' } });
});
after(async () => {
  await browser.close();
  await host.stop();
  await rm(folder, { recursive: true });
});

/** Unpacks by the header before each file, and returns their names. */
async function unzip(bytes, into) {
  const names = [];
  for (let at = 0; bytes.readUInt32LE(at) === 0x04034b50; ) {
    const [method, nameBytes, extraBytes] = [8, 26, 28].map((field) => bytes.readUInt16LE(at + field));
    names.push(bytes.toString("utf8", at + 30, at + 30 + nameBytes));
    const begin = at + 30 + nameBytes + extraBytes;
    at = begin + bytes.readUInt32LE(at + 18);
    const file = path.join(into, names.at(-1));
    await mkdir(path.dirname(file), { recursive: true });
    await writeFile(file, method === 0 ? bytes.subarray(begin, at) : inflateRawSync(bytes.subarray(begin, at)));
  }
  return names;
}

async function openLms() {
  const opened = await openPage(browser, { url: `${host.url}lms`, keepsFiles: true });
  await opened.page.addScriptTag({ path: SCORM_AGAIN });
  return opened;
}

/** Launches what the manifest names, for a student of whom the LMS knows `cmi`. What the LMS objects to goes to the console. */
async function launch(page, cmi) {
  const { title, listed } = await page.evaluate(async (cmi) => {
    const manifest = new DOMParser().parseFromString(await (await fetch("content/imsmanifest.xml")).text(), "text/xml");
    window.API = cmi && new Scorm12API({ logLevel: 4 });
    window.API?.loadFromJSON({ cmi });
    document.body.innerHTML = `<iframe width="100%" height="860" src="content/${manifest.querySelector("resource").getAttribute("href")}"></iframe>`;
    const listed = [...manifest.querySelectorAll("file")].map((file) => file.getAttribute("href"));
    return { title: manifest.querySelector("item title").textContent, listed };
  }, cmi);
  assert.deepEqual(listed, names.filter((name) => name !== "imsmanifest.xml"));
  const frame = page.frameLocator("iframe");
  await frame.getByRole("heading", { name: title, level: 1 }).waitFor();
  return frame;
}

/** Closes the lesson once the LMS has heard of this progress, and returns all that it has. */
async function leave(page, progress) {
  await page.waitForFunction((progress) => API.cmi.core.lesson_location === progress, progress);
  await page.evaluate(() => (document.querySelector("iframe").src = "about:blank"));
  await page.waitForFunction(() => API.isTerminated());
  return page.evaluate(() => API.renderCMIToJSONObject().cmi);
}

test("a package reports progress, score and time, and each student goes on with their own work", long, async () => {
  const opened = await openLms();
  const { page } = opened;
  let frame = await launch(page, ADA);
  await seeImage(frame);
  await opened.takeScreenshot("course");
  assert.equal(await frame.getByRole("textbox", { name: "Your name" }).inputValue(), "Ada Lovelace");
  await predict(frame);
  const first = await leave(page, "2/3");
  assert.deepEqual([first.core.lesson_status, first.core.score.raw, first.core.exit], ["incomplete", "75", "suspend"]);
  assert.match(first.core.session_time, /^00:(?!00:00)\d\d:\d\d$/);
  assert.deepEqual(await page.evaluate(() => Object.keys(localStorage)), ["faultline-visited"], "the LMS alone has the work");

  // She goes on, and writes more than SCORM promises room for. This LMS takes it.
  frame = await launch(page, { ...ADA, suspend_data: first.suspend_data });
  const essay = Array.from({ length: 1_900 }, (_, place) => String.fromCharCode(0x4e00 + (place ** 3 % 20_011))).join("");
  await frame.getByRole("textbox", { name: "Why?" }).fill(essay);
  await frame.locator(".own-words").getByRole("button").click();
  const second = await leave(page, "3/3");
  assert.deepEqual([second.core.lesson_status, second.core.score.raw], ["completed", "75"]);
  assert.ok(second.suspend_data.length > 4_096);

  frame = await launch(page, { core: { student_id: "1912", student_name: "Turing, Alan" } });
  assert.equal(await frame.getByRole("textbox", { name: "Why?" }).inputValue(), "");
  assert.equal((await leave(page, "0/3")).core.score.raw, "", "the next student at this computer begins with nothing");

  await page.evaluate(() => localStorage.clear());
  frame = await launch(page, { ...ADA, suspend_data: second.suspend_data, student_data: { mastery_score: "80" } });
  await frame.getByText(essay).waitFor();
  await page.waitForFunction(() => API.cmi.core.lesson_status === "failed");
  opened.assertNoProblems();

  await page.evaluate(() => {
    API.LMSCommit = () => "false";
    frames[0].dispatchEvent(new Event("online"));
  });
  await frame.getByRole("alert").filter({ hasText: "did not accept your latest answers" }).waitFor();
  await opened.close();
});

test("a grade that Moodle lost in an outage arrives afterwards, and the student is told meanwhile", long, async () => {
  const opened = await openPage(browser, { url: `${host.url}lms`, keepsFiles: true });
  const { page } = opened;
  const open = async () => {
    await page.evaluate(() => moodle.enter());
    await page.evaluate(() => (document.body.innerHTML = '<iframe width="100%" height="860" src="content/lesson.html"></iframe>'));
    await page.frameLocator("iframe").getByText("Your course keeps your answers").waitFor();
    return page.frameLocator("iframe");
  };
  const stored = (name) => page.evaluate((name) => moodle.stored[name], name);
  await page.evaluate(installMoodle, {});
  let frame = await open();

  await page.waitForFunction(() => moodle.stored["cmi.core.lesson_status"] === "incomplete");

  // The server alone is away, so nothing in the browser shows it.
  await page.evaluate(() => (moodle.isDown = true));
  await predict(frame);
  await page.waitForFunction(() => API.LMSGetValue("cmi.core.lesson_location") === "2/3");
  assert.notEqual(await stored("cmi.core.score.raw"), "75");
  await page.evaluate(() => ((moodle.isDown = false), (document.querySelector("iframe").src = "about:blank")));
  await page.waitForFunction(() => moodle.stored["cmi.core.score.raw"] === "75");

  frame = await open();
  const isProbe = (url) => url.pathname.endsWith("/worker-boot.js") && !url.search;
  await page.route(isProbe, (route) => route.abort());
  await page.evaluate(() => (moodle.isDown = true));
  await frame.getByRole("textbox", { name: "Why?" }).fill("Every node is up.");
  await frame.locator(".own-words").getByRole("button").click();
  await frame.getByRole("alert").filter({ hasText: "did not accept your latest answers" }).waitFor();
  await page.waitForFunction(() => API.LMSGetValue("cmi.core.lesson_status") === "completed");
  assert.equal(await stored("cmi.core.lesson_status"), "incomplete");

  await page.unroute(isProbe);
  await page.evaluate(() => ((moodle.isDown = false), frames[0].dispatchEvent(new Event("online"))));
  await frame.getByText("Your course keeps your answers").waitFor();
  const names = ["cmi.core.lesson_status", "cmi.core.score.raw", "cmi.core.lesson_location"];
  assert.deepEqual(await Promise.all(names.map(stored)), ["completed", "75", "3/3"]);
  assert.equal(await stored("cmi.suspend_data"), await page.evaluate(() => API.LMSGetValue("cmi.suspend_data")));
  await opened.close();
});

test("a plan is one package, whose lessons and exercises give one score", long, async () => {
  const lesson = path.basename(files[0], ".md");
  const items = [{ lesson }, { exercise: "linearizability", level: 1, count: 4 }];
  const plan = path.join(path.dirname(files[0]), "plan.json");
  await writeFile(plan, JSON.stringify({ faultline_plan: 1, name: "term", title: "A term", homework: true, sections: [{ items }] }));
  await runCommandLine("plan", "pack", plan, "--scorm", "--site", SITE, "--out", path.join(folder, "plan.zip"));
  await unzip(await readFile(path.join(folder, "plan.zip")), path.join(folder, "plan"));
  const opened = await openLms();
  const { page } = opened;
  const frame = page.frameLocator("iframe");
  const launchPlan = (cmi) =>
    page.evaluate((cmi) => {
      window.API = new Scorm12API({ logLevel: 4 });
      window.API.loadFromJSON({ cmi });
      document.body.innerHTML = '<iframe width="100%" height="860" src="plan/lesson.html"></iframe>';
    }, cmi);
  await launchPlan(ADA);
  await frame.getByRole("link", { name: "Start this plan" }).click();
  await predict(frame);
  await frame.getByRole("link", { name: /^Next in your plan/ }).click();
  await frame.getByRole("button", { name: "Show my exercises" }).click();
  await frame.getByRole("radio").first().check();
  await frame.getByRole("button", { name: "Check" }).first().click();
  const isRight = (await frame.locator(".verdict").textContent()).startsWith("Right");
  const left = await leave(page, "3/7");
  assert.equal(left.core.score.raw, isRight ? "50" : "37.5");

  await launchPlan({ ...ADA, suspend_data: left.suspend_data });
  await frame.getByText(`Begun: ${isRight ? 1 : 0} of 1 right`).waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("the page computes the same score from a whole course and from what 4,096 characters keep of it", long, async () => {
  const { file, entries } = await finishedCourse(folder);
  await runCommandLine("plan", "pack", file, "--scorm", "--site", SITE, "--out", path.join(folder, "course.zip"));
  await unzip(await readFile(path.join(folder, "course.zip")), path.join(folder, "course"));
  const opened = await openPage(browser, { url: `${host.url}lms`, keepsFiles: true });
  const { page } = opened;
  const suspended = deflateSync(JSON.stringify(Object.entries(entries))).toString("base64");
  await page.evaluate(installMoodle, { isStandard: true, stored: { "cmi.suspend_data": suspended } });
  const sitAtNewComputer = async () => {
    await page.evaluate(() => {
      localStorage.clear();
      // Else the second sitting would be a review.
      moodle.stored["cmi.core.lesson_status"] = "incomplete";
      moodle.enter();
      document.body.innerHTML = '<iframe width="100%" height="860" src="course/lesson.html"></iframe>';
    });
    const root = page.frameLocator("iframe").locator("html[data-progress]");
    await root.getByRole("alert").filter({ hasText: "no room for all that you wrote" }).waitFor();
    const progress = JSON.parse(await root.getAttribute("data-progress"));
    await page.evaluate(() => (document.querySelector("iframe").src = "about:blank"));
    await page.waitForFunction(() => frames[0].location.href === "about:blank");
    return progress;
  };
  const whole = await sitAtNewComputer();
  assert.ok(whole.is_complete && !Number.isInteger(whole.points), "all is done, with part marks");
  assert.ok((await page.evaluate(() => moodle.stored["cmi.suspend_data"])).length <= 4_096);
  assert.deepEqual(await sitAtNewComputer(), whole);
  await opened.close();
});

test("a package can carry a pass mark", async () => {
  const file = path.join(folder, "with-mark.zip");
  await runCommandLine("lesson", "pack", files[0], "--scorm", "--pass-mark", "60", "--site", SITE, "--out", file);
  await unzip(await readFile(file), path.join(folder, "with-mark"));
  const manifest = (name) => readFile(path.join(folder, name, "imsmanifest.xml"), "utf8");
  assert.match(await manifest("with-mark"), /<\/title>\s*<adlcp:masteryscore>60<\/adlcp:masteryscore>\s*<\/item>/);
  assert.doesNotMatch(await manifest("content"), /masteryscore/);
});

test("a package says when nobody hears the score", async () => {
  const opened = await openLms();
  await (await launch(opened.page, undefined)).getByText("has not found your course").waitFor();
  await (await launch(opened.page, { core: { ...ADA.core, lesson_mode: "review" } })).getByText("keeps nothing that you do now").waitFor();
  assert.equal(await opened.page.evaluate(() => API.cmi.suspend_data), "");
  await opened.close();
});

test("a lesson in the frame that the manual shows tells its height and its progress", long, async () => {
  const manual = await readFile(new URL("../../docs/hosting.md", import.meta.url), "utf8");
  const html = manual.match(/```html([^`]*)/)[1].replace(/https:[^"]*/, `${host.url}content/embed.html#/learn/week-3`);
  const around = await serve({ pages: { "/course": `<!doctype html>${html}` } });
  const opened = await openPage(browser, { url: `${around.url}course`, keepsFiles: true });
  const { page } = opened;
  const frame = page.frameLocator("iframe");
  await page.locator('iframe[data-done="0"]').waitFor();
  await predict(frame);
  await page.locator('iframe[data-done="2"]').waitFor();
  await page.frames()[1].waitForFunction(() => innerHeight > 1_000 && Math.abs(document.documentElement.offsetHeight - innerHeight) <= 1);
  const [tab] = await Promise.all([page.context().waitForEvent("page"), frame.getByRole("link", { name: "the whole run" }).click()]);
  await tab.getByRole("button", { name: "Pause", exact: true }).waitFor();
  await opened.close();
  await around.stop();
});

test("the teacher's page saves the same package as the command line, and names a file that is missing", long, async () => {
  const opened = await openPage(browser, { url: `${settings.url}#/learn/for-teachers`, keepsFiles: true });
  const { page } = opened;
  const own = page.locator(".reviews");
  const pack = () => own.getByRole("button", { name: "Save as SCORM" }).click();
  await page.getByLabel("Choose files").setInputFiles(files.slice(0, 2));
  await pack();
  await own.getByText("No package was made: the lesson needs the file sketch.png").waitFor();
  await page.getByLabel("Choose files").setInputFiles(files[2]);
  await own.locator(".verdict.right").waitFor();
  const [saved] = await Promise.all([page.waitForEvent("download"), pack()]);
  assert.equal(saved.suggestedFilename(), "week-3-scorm.zip");
  assert.ok(zip.equals(await readFile(await saved.path())));
  await opened.takeScreenshot("teach-packed");
  await own.getByRole("link").click();
  await seeImage(page);
  await opened.close();
});
