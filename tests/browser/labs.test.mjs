// Labs: the editor, the search in workers, a run by hand, links, and grading on the teacher's page.

import assert from "node:assert/strict";
import { mkdtemp, readFile, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { fileURLToPath } from "node:url";

import { launchBrowser, mainPath, openPage, runCommandLine, screens, settings } from "./harness.mjs";

const laptop = { viewport: { width: 1280, height: 720 } };
const released = (file) => fileURLToPath(new URL(`../released/5/${file}`, import.meta.url));

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

const open = (hash, options = {}) => openPage(browser, { url: `${settings.url}#${hash}`, screen: laptop, ...options });
const button = (page, name) => page.getByRole("button", { name, exact: true });
const program = (page) => page.locator("lab-editor").evaluate((editor) => editor.value);

async function write(page, source) {
  await page.locator(".cm-content").click();
  await page.keyboard.press("ControlOrMeta+a");
  await page.keyboard.insertText(source);
}

async function check(page, heading) {
  await button(page, "Try to break it").click();
  await page.locator(".lab-verdict").getByRole("heading", { name: heading }).waitFor({ timeout: 60_000 });
}

test("a program is broken, repaired, kept and passed", mainPath, async () => {
  const opened = await open("/lab/ids");
  const { page } = opened;
  await check(page, "Broken by schedule 1");
  await page.getByRole("button", { name: /→ c2\s+generate/ }).first().click();
  await button(page, "Show line 3").click();
  assert.match(await page.locator(".cm-activeLine").innerText(), /node\.on\("generate"/);
  assert.deepEqual(await opened.accessibilityViolations(), []);
  await check(page, "Broken by the schedule of an earlier failure");

  const repaired = 'let next = 0; node.on("generate", () => ({ id: [node.id, next++] }));';
  await write(page, repaired);
  await button(page, "Start over").click();
  await button(page, "Undo").click();
  await check(page, "It held");
  await page.reload();
  await page.getByRole("link", { name: "No faults Passed" }).waitFor();
  await page.locator(".cm-content").waitFor();
  assert.equal(await program(page), repaired);
  await opened.close();
});

test("the browser and the command line find the same run, with the same trace hash", async () => {
  const source = `let count = 0;
    const odd = () => [Math.sin, Math.exp, Math.log, Math.cbrt].map((f) => f(Math.random())).join() + Math.random() ** 0.3;
    node.on("odd", ({ text }) => disk.set("odd", text));
    node.on("generate", () => (node.send("n1", { type: "odd", text: odd() + new Date() }), { id: [node.id, count++] }));`;
  const file = join(await mkdtemp(join(tmpdir(), "faultline-lab-")), "ids.js");
  await writeFile(file, source);
  const native = JSON.parse(await runCommandLine("lab", "check", "ids", file, "--step", "crashes", "--json").catch(({ stdout }) => stdout));
  const opened = await open("/lab/ids/crashes");
  await opened.page.locator(".lab-tools input").setInputFiles(file);
  await opened.page.getByText("The program was replaced.").waitFor();
  await check(opened.page, `Broken by schedule ${native.schedules}`);
  await opened.page.getByText(`Trace hash: ${native.failure.trace_hash}`).waitFor();
  await opened.close();
});

test("mistakes show at their lines, and a recursion without an end is a verdict", async () => {
  const opened = await open("/lab/ids", { colorScheme: "dark" });
  const { page } = opened;
  await write(page, "let a = 1;\nlet b = ;");
  await check(page, "Broken");
  assert.equal(await page.locator(".cm-lintRange-error").first().evaluate((mark) => mark.closest(".cm-line").textContent), "let b = ;");
  await write(page, "const f = () => f() + 1; try { f(); } catch {}");
  await check(page, "Broken");
  await page.getByText(/nested too deeply/).first().waitFor();
  await write(page, "");
  await page.keyboard.press("Backspace");
  await page.keyboard.type("disk.sy");
  await page.getByRole("option", { name: "sync()" }).waitFor();
  await opened.close();
});

test("a message that is dropped by hand breaks a broadcast, on a phone", async () => {
  const opened = await open("/lab/reliable-broadcast", { screen: screens.phone });
  const { page } = opened;
  await write(page, `const seen = []; node.on("read", () => ({ messages: seen })); node.on("copy", ({ message }) => void seen.push(message));
    node.on("broadcast", ({ message }) => node.ids.forEach((id) => node.send(id, { type: "copy", message })));`);
  await button(page, "By hand").click();
  await button(page, "Next event").click();
  await button(page, "Next event").click();
  await button(page, "Drop").first().click();
  await page.getByText("a node lacks a message that was acknowledged").waitFor();
  assert.deepEqual(await opened.accessibilityViolations(), []);
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
  await button(page, "Take back").click();
  await page.getByText("Nothing went wrong in this run.").waitFor();
  await opened.close();
});

test("a shared program is only shown, and replaces the reader's own on request", async () => {
  const prepare = (page) => page.addInitScript(() => (localStorage["faultline-lab-ids"] ??= '{"programs":{"no-faults":"// mine"}}'));
  const opened = await open((await readFile(released("program-link.txt"), "utf8")).trim().slice(1), { prepare });
  const { page } = opened;
  await write(page, "typed");
  assert.match(await program(page), /\[node\.id, \+\+count\]/);
  assert.deepEqual(page.workers().filter((worker) => worker.url().includes("lab-worker")), []);
  await button(page, "Replace mine with it").click();
  await button(page, "Undo").click();
  assert.equal(await program(page), "// mine");
  await opened.close();
});

test("a site without the interpreter says so", async () => {
  const answers = { "faultline-lab.js": (route) => route.fulfill({ contentType: "text/javascript", body: "" }) };
  const opened = await open("/lab/ids", { answers });
  await check(opened.page, "No verdict");
  await opened.page.getByText("The interpreter that runs programs could not be loaded.").waitFor();
  await opened.close();
});

test("the teacher's page runs a submitted program again", async () => {
  const opened = await open("/learn/for-teachers");
  const { page } = opened;
  await page.locator("main input[multiple]").setInputFiles(released("tickets.md"));
  await page.getByText("tickets.md").first().waitFor();
  await page.locator("main input[multiple]").setInputFiles(released("submission-with-lab.json"));
  await page.getByRole("row", { name: /Ada.*1 of 3/ }).first().waitFor({ timeout: 60_000 });
  await opened.close();
});
