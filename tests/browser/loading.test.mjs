// The page starts from its compressed WebAssembly, however a host sends it; and where it can't start, it says why.
// Its later parts are loaded when they are first needed, and not before.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import xz from "xz-decompress";

import { fromMenu } from "./controls.mjs";
import { launchBrowser, openPage, playUntil, settings } from "./harness.mjs";

const MODULE = "faultline-ui_bg.wasm.xz";
const LATER = "split_panels.wasm.xz";
/** What workers load in the background once a run is drawn. */
const EXTENSIONS = "split_extensions.wasm.xz";

let browser;
let compressed;
before(async () => {
  browser = await launchBrowser();
  compressed = Buffer.from(await (await fetch(settings.url + MODULE)).arrayBuffer());
});
after(() => browser.close());

const runs = (opened) => opened.page.getByRole("button", { name: "Pause", exact: true }).waitFor();

/** The names of all WebAssembly that was loaded so far. */
async function modules(opened) {
  const loaded = (await opened.transfers()).map(({ url }) => new URL(url).pathname.split("/").pop());
  return loaded.filter((name) => name.includes(".wasm"));
}

const keyboard = (opened) => opened.page.getByRole("dialog", { name: "Keyboard" });

/** What the page says when its module is answered like this. */
async function failure(answer) {
  const opened = await openPage(browser, { answers: { [MODULE]: answer } });
  const box = opened.page.getByRole("alert").filter({ hasText: "Faultline stopped" });
  await box.waitFor();
  const text = await box.innerText();
  await opened.close();
  assert.ok(text.includes("Reload"), text);
  return text;
}

test("the page starts from the compressed file alone; what is opened by a press is loaded then, and once", async () => {
  let release;
  const released = new Promise((resolve) => (release = resolve));
  const asked = [];
  const prepare = (page) =>
    page.context().route(/\/(split_|chunk_|small\.)/, (route) => {
      asked.push(new URL(route.request().url()).pathname.split("/").pop());
      return released.then(() => route.continue());
    });
  const opened = await openPage(browser, { url: `${settings.deepUrl}#/s/video-views`, prepare });
  await playUntil(opened, 0.5);
  assert.deepEqual(await modules(opened), [MODULE]);
  assert.deepEqual(asked.filter((name) => name.startsWith("split_")), [EXTENSIONS]);
  const extended = opened.page.context().waitForEvent("requestfinished", (request) => request.url().includes(EXTENSIONS));
  release();
  await extended;
  await opened.page.keyboard.press("?");
  await keyboard(opened).waitFor();
  const loaded = await modules(opened);
  assert.ok(loaded.includes(LATER), `${loaded}`);
  await opened.page.keyboard.press("Escape");
  await keyboard(opened).waitFor({ state: "detached" });
  await fromMenu(opened.page, "Real traffic");
  await opened.page.getByRole("dialog", { name: "Real traffic" }).waitFor();
  const parts = (names) => names.filter((name) => name.startsWith("split_"));
  assert.deepEqual(parts(await modules(opened)), parts(loaded));
  opened.assertNoProblems();
  await opened.close();
});

test("a later part that can't be fetched is said to be missing, and can be asked for again", async () => {
  let requests = 0;
  const answer = (route) => {
    requests += 1;
    return requests === 1 ? route.abort("connectionfailed") : route.continue();
  };
  const opened = await openPage(browser, { answers: { [LATER]: answer } });
  await runs(opened);
  await opened.page.keyboard.press("?");
  await opened.page.getByRole("alert").filter({ hasText: "could not be loaded. Is there a connection?" }).waitFor();
  await opened.page.getByRole("button", { name: "Try again" }).click();
  await keyboard(opened).waitFor();
  assert.equal(requests, 2);
  await opened.close();
});

test("where the simulation's own file does not come, the page names it", async () => {
  const opened = await openPage(browser, { answers: { "worker-boot.js": (route) => route.abort("connectionfailed") } });
  const box = opened.page.getByRole("alert").filter({ hasText: "worker-boot.js could not be loaded" });
  await box.waitFor();
  await opened.close();
});

test("the page starts where the host has declared the compression, and the browser undone it", async () => {
  const stream = new xz.XzReadableStream(new Blob([compressed]).stream());
  const body = Buffer.from(await new Response(stream).arrayBuffer());
  const opened = await openPage(browser, { answers: { [MODULE]: (route) => route.fulfill({ body }) } });
  await runs(opened);
  opened.assertNoProblems();
  await opened.close();
});

for (const [name, length] of [
  ["in the middle", () => compressed.length / 2],
  ["within its first bytes", () => 20],
  ["before its last byte", () => compressed.length - 1],
]) {
  test(`a file that ends ${name} is said to be incomplete`, async () => {
    const body = () => compressed.subarray(0, length());
    const text = await failure((route) => route.fulfill({ body: body() }));
    assert.match(text, /arrived incomplete or damaged from http:.*\/faultline-ui_bg\.wasm\.xz\./);
  });
}

test("a file with a wrong bit is said to be damaged", async () => {
  const body = Buffer.from(compressed);
  body[Math.floor(body.length / 2)] ^= 1;
  const text = await failure((route) => route.fulfill({ body }));
  assert.match(text, /damaged/);
});

test("a missing file is named, with what the host answered", async () => {
  const text = await failure((route) => route.fulfill({ status: 404, body: "there is no such file" }));
  assert.match(text, /the host answered 404 for http:.*\/faultline-ui_bg\.wasm\.xz\./);
});

test("another file in its place is said to be something else", async () => {
  const text = await failure((route) => route.fulfill({ contentType: "text/html", body: "<!doctype html>" }));
  assert.match(text, /faultline-ui_bg\.wasm\.xz is something else\./);
  assert.match(text, /3c 21 64 6f 63 74/);
  assert.match(await failure((route) => route.fulfill({ body: "" })), /its first bytes are none/);
});

test("a connection that fails is asked about", async () => {
  const text = await failure((route) => route.abort("connectionfailed"));
  assert.match(text, /could not be fetched from http:.*\/faultline-ui_bg\.wasm\.xz\. Is there a connection\?/);
});

test("a fault strikes before the code that explains it has arrived, and the next one asks for that again", async () => {
  let isConnected = false;
  const answers = { [EXTENSIONS]: (route) => (isConnected ? route.continue() : route.abort("connectionfailed")) };
  const opened = await openPage(browser, { answers });
  const { page } = opened;
  const inject = async (fault) => {
    await page.getByRole("button", { name: fault, exact: true }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Start the fault" }).click();
  };
  await runs(opened);
  await inject("Crash a node");
  await page.getByRole("button", { name: /down/ }).first().waitFor();
  await page.getByRole("alert").filter({ hasText: "could not be loaded. Is there a connection?" }).waitFor();
  assert.equal(await page.locator(".explanation").count(), 0);
  isConnected = true;
  await inject("Cut the network");
  await page.locator(".explanation.effect").first().waitFor();
  await opened.close();
});

test("where reports can't be fetched, the worker says so, and the next press asks again", async () => {
  let isConnected = false;
  const answers = { "split_reports.wasm.xz": (route) => (isConnected ? route.continue() : route.abort("connectionfailed")) };
  const opened = await openPage(browser, { answers });
  const save = async () => {
    await fromMenu(opened.page, "Save");
    await opened.page.getByRole("button", { name: /^This run/ }).click();
  };
  await runs(opened);
  await save();
  await opened.page.getByRole("alert").filter({ hasText: "could not be loaded. Is there a connection?" }).waitFor();
  isConnected = true;
  await opened.page.keyboard.press("Escape");
  await Promise.all([opened.page.waitForEvent("download"), save()]);
  await opened.close();
});

test("a default scenario that was changed on the host is checked like any other", async () => {
  const text = await (await fetch(`${settings.url}static/scenarios/video-views.json`)).text();
  const changed = (route) => route.fulfill({ body: text.replace('"reads": 0.9', '"reads": 9.0') });
  const opened = await openPage(browser, { answers: { "video-views.json": changed } });
  await opened.page.getByRole("alert").filter({ hasText: "workload.reads" }).waitFor();
  await opened.close();
});
