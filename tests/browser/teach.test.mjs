// The teacher's page grades and checks as the command line does.

import assert from "node:assert/strict";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import path from "node:path";
import { after, before, test } from "node:test";
import { fileURLToPath } from "node:url";

import { englishOnly, launchBrowser, long, mainPath, openPage, runCommandLine, settings } from "./harness.mjs";

const LESSON = await readFile(new URL("weights.md", import.meta.url), "utf8");

let browser, scratch;
before(async () => ([browser, scratch] = await Promise.all([launchBrowser(), mkdtemp(path.join(tmpdir(), "faultline-teach-"))])));
after(() => Promise.all([browser.close(), rm(scratch, { recursive: true })]));

async function write(name, text) {
  const file = path.join(scratch, name);
  await mkdir(path.dirname(file), { recursive: true });
  await writeFile(file, text);
  return file;
}

/** Drops real files or folders. A script in the page cannot make the entries of a folder. */
async function drop(page, ...files) {
  const session = await page.context().newCDPSession(page);
  for (const type of ["dragEnter", "dragOver", "drop"]) {
    await session.send("Input.dispatchDragEvent", { type, x: 5, y: 200, data: { items: [], files, dragOperationsMask: 1 } });
  }
}

async function saved(page, name) {
  const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name }).click()]);
  return readFile(await download.path(), "utf8");
}

test("what students hand in is graded from a dropped folder, with the tables of the command line", long, async () => {
  const opened = await openPage(browser, { url: `${settings.url}#/learn`, locale: "de-DE", answers: englishOnly });
  const { page } = opened;
  const role = (kind, name) => page.getByRole(kind, { name });
  await role("link", "For teachers").waitFor();
  await drop(page, await write("weights.md", LESSON));
  await role("textbox", "Why does nothing fail?").fill("Keine Ahnung.");
  await role("button", "Start this lesson over").click();
  await role("button", "Delete it and start over").click();
  await role("textbox", "Why does nothing fail?").fill("Alle Knoten laufen; größtenteils.");
  assert.equal(await page.getByText("Every node is up.").count(), 0, "the model answer waits");
  await page.reload();
  await role("button", "That is my answer").click();
  await page.getByText("Every node is up.").waitFor();
  await role("radio", "No").check();
  await role("button", "That is what I expect").first().click();
  await role("textbox", "Your number").fill("25,5");
  await page.keyboard.press("Enter");
  await page.getByText("You have 0.5 of 4.5 points.").waitFor();
  const handIn = async (name, id) => {
    await role("textbox", "Your name").fill(name);
    await role("textbox", "Student number").fill(id);
    return saved(page, "Save my submission");
  };
  const first = await handIn("李雷", "1");
  await page.getByRole("spinbutton").fill("500");
  await page.keyboard.press("Tab");
  await page.getByText("You have 3.5 of 4.5 points.").waitFor();
  await write("course/a/it.json", first);
  await write("course/b/it.json", await handIn("Jörg Müller", "2"));
  await write("course/c/it.json", first.replace("李雷", "Eve").replace('"1"', '"3"'));
  await write("course/d/essay.pdf", "%PDF-1.4");
  const corrected = await write("course/lessons/monday.md", LESSON.replace("teh", "the"));
  await write("course/lessons/weights.md", LESSON.replace("> 60", "> 70"));

  await drop(page, path.join(scratch, "course"));
  await page.getByText("2 of 3 submissions graded, from 3 students.").waitFor();
  await page.getByText("course/d/essay.pdf is not a submission").waitFor();
  await role("row", /Jörg.*attempt 2 at the lesson.*first saved under the name 李雷/).waitFor();
  await role("row", /Eve.*Not graded.*changed after it was exported/).waitFor();
  for (const [button, option] of [["Save CSV by student", "--students-csv"], ["Save CSV by file", "--csv"]]) {
    const asked = ["grade", path.join(scratch, "course"), "--lesson", corrected, option, "-", "--csv-style", "semicolon"];
    const native = await runCommandLine(...asked).catch((failed) => failed.stdout);
    assert.match(native, /Jörg Müller;.*;3,5;4,5;/);
    assert.equal(await saved(page, button), native.replaceAll(`${scratch}/`, ""));
  }

  // Points for a written answer.
  await page.locator("summary", { hasText: "Why does nothing fail?" }).click();
  const points = role("textbox", /^Points for Jörg Müller/);
  const [field, answer] = await Promise.all([points, page.getByText("Alle Knoten laufen").last()].map((each) => each.boundingBox()));
  assert.ok(Math.abs(field.y - answer.y) < 200, "the field stands at its answer");
  await points.fill("99");
  await points.press("Enter");
  await role("alert").filter({ hasText: /^Enter a number from 0 to/ }).waitFor();
  await points.fill("0,5");
  await points.press("Enter");
  await role("row", /Jörg.*0\.5 of \d.* 4 of /).waitFor();
  assert.match(await saved(page, "Save CSV by student"), /;all_percent\s[^]*Jörg Müller;.*;0,5;[\d,]+;0;4;/);
  await opened.takeScreenshot("teach-marks", { fullPage: true });
  assert.deepEqual(await opened.accessibilityViolations(), []);
  await role("button", "3.5 of 4.5").click();
  await role("dialog", "Submission of Jörg Müller").getByText("Alle Knoten laufen; größtenteils.").waitFor();
  await role("link", "Open the run").click();
  await page.locator(".time[data-trace]").waitFor({ state: "attached" });
  await page.goBack();
  await role("row", /Jörg.*0\.5 of \d.* 4 of /).waitFor();
  await page.getByRole("listitem").filter({ hasText: "This file graded 2 submissions." }).getByRole("button", { name: "Remove" }).click();
  await page.getByText("The lesson is missing for 2 submissions.").waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("a lesson from a chosen folder is checked with its own scenario, and its mended text holds", mainPath, async () => {
  const opened = await openPage(browser, { url: `${settings.url}#/learn` });
  const { page } = opened;
  await page.getByRole("link", { name: "For teachers" }).click();
  const right = LESSON.replace("quorum-partition", "own");
  await write("site/scenarios/own.json", await (await fetch(`${settings.url}static/scenarios/quorum-partition.json`)).text());
  const file = await write("site/lessons/draft.md", right.replace("[300]", "[900]"));
  const choose = () => page.getByLabel("Choose a folder").setInputFiles(path.join(scratch, "site"));
  await choose();
  const native = await runCommandLine("lesson", "check", file).catch((failed) => failed.stdout);
  assert.equal(`${file}: ${await page.locator(".mistakes li").textContent()}\n`, native);
  assert.equal(await saved(page, "Save the fixed lesson"), right);
  await writeFile(file, right);
  await choose();
  await page.getByText("The lesson passes all checks.").waitFor();
  await page.getByRole("link", { name: "Open", exact: true }).first().click();
  await page.getByRole("heading", { name: "Weights", level: 1 }).waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("the formulas of a question are typeset for the teacher", async () => {
  const opened = await openPage(browser, { url: `${settings.url}#/learn/for-teachers` });
  const { page } = opened;
  await page.locator("main input[multiple]").waitFor({ state: "attached" });
  await drop(page, fileURLToPath(new URL("../released/6/hand-ins/choosing-a-shard-key-student-15.json", import.meta.url)));
  await page.locator("summary", { hasText: "Staff(id, name, salary)" }).locator("math").first().waitFor();
  assert.doesNotMatch(await page.locator("main").innerText(), /\\sigma/);
  opened.assertNoProblems();
  await opened.close();
});
