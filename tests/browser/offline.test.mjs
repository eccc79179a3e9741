// After one visit the site works without its host, and a new version of it is offered, never forced.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { cp, mkdtemp, readFile, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import path from "node:path";
import { after, before, test } from "node:test";

import { fromMenu } from "./controls.mjs";
import { launchBrowser, long, mainPath, openPage } from "./harness.mjs";
import { SITE, serve } from "./host.mjs";

const DEEP = "/courses/2026/databases/faultline/";

/** Chromium may wait with a new service worker until the old one has been idle for half a minute. */
const IDLE_MS = 90_000;

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

const plays = (opened) => opened.page.getByRole("button", { name: "Pause", exact: true }).waitFor();

/** Waits until the whole site is kept. */
const isKept = (opened) =>
  opened.page.evaluate(async () => {
    await navigator.serviceWorker.ready;
    while (!navigator.serviceWorker.controller) await new Promise((resolve) => setTimeout(resolve, 100));
  });

/** What the service worker was told to keep. */
async function listed() {
  const [first] = (await readFile(path.join(SITE, "service-worker.js"), "utf8")).split("\n");
  return JSON.parse(first.replace(/^const SITE=|;$/g, ""));
}

test("the service worker lists all of the site, with the hash of each file", async () => {
  const { files, version } = await listed();
  for (const [name, hash] of files) {
    const content = await readFile(path.join(SITE, name));
    // The worker knows a page by the version in it: the plain pages are added to index.html later.
    if (name.endsWith(".html")) assert.ok(content.includes(`?v=${version}`), name);
    else assert.ok(createHash("sha256").update(content).digest("hex").startsWith(hash), name);
  }
  const generated = JSON.parse(await readFile(path.join(SITE, "static/pages.json"), "utf8")).filter((name) => name !== "index.html");
  const there = (await readdir(SITE, { recursive: true, withFileTypes: true })).filter((entry) => entry.isFile());
  assert.equal(files.length + generated.length + 3, there.length, "all but the plain pages, service-worker.js, version.txt and .nojekyll");
});

test("an earlier edition of a question is kept only for an interview that was begun on it", long, async () => {
  const host = await serve();
  const prepare = (page) => page.addInitScript(() => (localStorage["faultline-interview-chat"] = '{"question":"chat"}'));
  const opened = await openPage(browser, { url: `${host.url}#/interview`, keepsSite: true, prepare });
  const former = () =>
    opened.page.evaluate(async () => {
      const requests = await (await caches.open((await caches.keys())[0])).keys();
      return requests.flatMap(({ url }) => url.match(/former\/.*/) ?? []);
    });
  await isKept(opened);
  for (let tries = 0; tries < 100 && (await former()).length === 0; tries++) await opened.page.waitForTimeout(100);
  assert.deepEqual(await former(), ["former/chat-1.json"]);
  await opened.close();
  await host.stop();
});

test("a host that isolates its pages has workers that start once the site is kept, too", long, async () => {
  const isolated = { "Cross-Origin-Opener-Policy": "same-origin", "Cross-Origin-Embedder-Policy": "require-corp" };
  const host = await serve({ dated: isolated });
  const opened = await openPage(browser, { url: host.url, keepsSite: true });
  await plays(opened);
  await isKept(opened);
  // The playground keeps its worker: a lesson's figure begins another.
  await opened.page.evaluate(() => (location.hash = "#/learn/latency-and-queues"));
  await opened.page.locator(".lesson .picture svg").first().waitFor();
  opened.assertNoProblems();
  await opened.close();
  await host.stop();
});

test("after one visit all of it works from a deep path with its server stopped", mainPath, async () => {
  const host = await serve({ at: DEEP });
  const opened = await openPage(browser, { url: host.url, keepsSite: true });
  await plays(opened);
  await isKept(opened);
  opened.assertNoProblems();
  await host.stop();

  await opened.page.goto(host.url);
  await plays(opened);
  await opened.page.goto(`${host.url}#/s/retry-storm`);
  await plays(opened);
  await opened.page.goto(`${host.url}#/`);
  await opened.page.getByRole("button", { name: /^Show all/ }).click();
  await opened.page.getByRole("link", { name: "Clock" }).first().waitFor();
  await opened.page.goto(`${host.url}embed.html#/s/primary-crash`);
  await opened.page.getByRole("button", { name: "Play", exact: true }).waitFor();
  await opened.page.goto(`${host.url}learn/quorums.html`);
  await opened.page.locator("#app main.lesson").waitFor();
  await opened.page.goto(`${host.url}manual/studying.html`);
  await opened.page.getByRole("heading", { name: "Studying" }).waitFor();
  await opened.page.goto(`${host.url}kept.html`);
  await opened.page.getByRole("listitem").filter({ hasText: "without a network" }).waitFor();
  // The host is asked whether it is there, and is not.
  const others = opened.problems.filter((problem) => !/version\.txt|ERR_|service-worker\.js/.test(problem));
  assert.deepEqual(others, []);
  await opened.close();
});

test("a new version is offered, and the run is there again after it", long, async () => {
  const folder = await mkdtemp(path.join(tmpdir(), "faultline-site-"));
  await cp(SITE, folder, { recursive: true });
  const host = await serve({ folder });
  const opened = await openPage(browser, { url: host.url, keepsSite: true });
  await plays(opened);
  await isKept(opened);
  const versionOfPage = () => opened.page.evaluate(() => document.getElementById("boot").src.split("?v=")[1]);
  const { version } = await listed();
  const next = "ffffffffffff";
  for (const name of await readdir(folder)) {
    if (!/\.html$|^service-worker\.js$|^version\.txt$/.test(name)) continue;
    const file = path.join(folder, name);
    await writeFile(file, (await readFile(file, "utf8")).replaceAll(version, next));
  }

  await opened.page.reload();
  await plays(opened);
  await opened.page.getByRole("button", { name: "Crash a node" }).click();
  await opened.page.getByRole("dialog").getByRole("button", { name: "Start the fault" }).click();
  await opened.page.getByRole("button", { name: /^End it/ }).waitFor();
  const offer = opened.page.getByRole("status").filter({ hasText: "A new version" });
  await offer.waitFor({ timeout: IDLE_MS });
  assert.equal(await versionOfPage(), version, "nobody is forced");
  await offer.getByRole("button", { name: "Reload" }).click();
  await opened.page.waitForFunction((next) => document.getElementById("boot")?.src.endsWith(next), next);
  assert.match(opened.page.url(), /\/#1\./, "the version stays out of the address");
  await plays(opened);
  await opened.page.getByRole("img", { name: /^Faults: .* crashed from/ }).waitFor();
  opened.assertNoProblems();
  await opened.close();
  await host.stop();
  await rm(folder, { recursive: true });
});

test("a half-copied site is not kept", long, async () => {
  const folder = await mkdtemp(path.join(tmpdir(), "faultline-site-"));
  await cp(SITE, folder, { recursive: true });
  // Not needed by the page that is open.
  await writeFile(path.join(folder, "kept.js"), "// of last year");
  const host = await serve({ folder });
  const opened = await openPage(browser, { url: host.url, keepsSite: true });
  await plays(opened);
  const isKept = await opened.page.evaluate(async () => {
    const wait = () => new Promise((resolve) => setTimeout(resolve, 100));
    while ((await caches.keys()).length === 0) await wait();
    while ((await navigator.serviceWorker.getRegistration())?.installing) await wait();
    return Boolean((await navigator.serviceWorker.getRegistration())?.active);
  });
  assert.equal(isKept, false);
  await opened.close();
  await host.stop();
  await rm(folder, { recursive: true });
});

test("a browser without service workers misses nothing", long, async () => {
  const prepare = (page) =>
    page.addInitScript(() => Object.defineProperty(Navigator.prototype, "serviceWorker", { get: () => undefined }));
  const opened = await openPage(browser, { prepare, keepsSite: true });
  await plays(opened);
  await opened.page.waitForTimeout(3_500);
  opened.assertNoProblems();
  await opened.close();
});

for (const colorScheme of ["light", "dark"]) {
  test(`what is kept can be seen and deleted: ${colorScheme}`, long, async () => {
    const host = await serve();
    const opened = await openPage(browser, { url: host.url, keepsSite: true, colorScheme });
    await plays(opened);
    await fromMenu(opened.page, /^Switch to the/);
    await isKept(opened);
    await opened.page.goto(`${host.url}kept.html`);
    await opened.page.getByRole("listitem").filter({ hasText: "The theme that you chose" }).waitFor();
    assert.deepEqual(await opened.accessibilityViolations(), []);
    await opened.takeScreenshot(`kept-${colorScheme}`);
    await opened.page.getByRole("button", { name: "Delete everything" }).click();
    await opened.page.getByText("Nothing is kept.").waitFor();
    const left = await opened.page.evaluate(async () => [localStorage.length, (await caches.keys()).length]);
    assert.deepEqual(left, [0, 0]);
    opened.assertNoProblems();
    await opened.close();
    await host.stop();
  });
}
