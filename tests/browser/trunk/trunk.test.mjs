// Plain Trunk gives a working site. `cargo xtask test --long trunk` puts Trunk and wasm-bindgen on PATH.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import path from "node:path";
import { after, before, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";

import { seeFigure, traceOf } from "../controls.mjs";
import { launchBrowser, openPage, runCommandLine, runToTheEnd } from "../harness.mjs";
import { serve } from "../host.mjs";

const ROOT = fileURLToPath(new URL("../../../", import.meta.url));
const folder = (name) => path.join(ROOT, "target", name);

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

function trunk(...args) {
  // Trunk takes the customary NO_COLOR=1 for a wrong argument.
  return spawn("trunk", args, { cwd: ROOT, stdio: "inherit", env: { ...process.env, NO_COLOR: undefined } });
}

async function freePort() {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address();
  await new Promise((resolve) => server.close(resolve));
  return port;
}

/** The first figure of a lesson that runs by itself shows its nodes. */
async function seeRun(page) {
  const figure = page.getByRole("figure").filter({ hasText: "Six nodes in three zones" }).first();
  await seeFigure(figure, figure.locator(".picture .node").first());
}

/** Plays a run, and uses what only the hook of Trunk.toml adds. Returns the open page. */
async function plays(url, options) {
  const opened = await openPage(browser, { url: `${url}#/s/primary-crash`, keepsFiles: true, ...options });
  const { page } = opened;
  await runToTheEnd(opened);
  const { trace_hash } = JSON.parse(await runCommandLine("run", "primary-crash", "--json"));
  assert.equal(await traceOf(page), trace_hash);
  await page.goto(`${url}#/learn/quorums`);
  await seeRun(page);
  for (const file of ["embed.html", "static/model-cards/mysql.txt", "version.txt"]) {
    assert.ok((await fetch(url + file)).ok, `${file} is missing`);
  }
  assert.match(await (await fetch(`${url}faultline-ui.js`)).text(), /\(queueMicrotask\(\w+\), ?0\)|queueMicrotask\(\w+\),0/);
  opened.assertNoProblems();
  return opened;
}

test("trunk serve plays, and reloads the page when a file has changed", async (context) => {
  const port = await freePort();
  const server = trunk("serve", "--address", "127.0.0.1", "--port", String(port), "--dist", folder("trunk-serve"));
  context.after(() => server.kill());
  const url = `http://127.0.0.1:${port}/`;
  while (!(await fetch(`${url}version.txt`).catch(() => ({}))).ok) {
    assert.equal(server.exitCode, null, "Trunk has ended");
    await sleep(2_000);
  }
  const opened = await plays(url, { keepsSite: true });
  const reloaded = opened.page.waitForEvent("load", { timeout: 90_000 });
  const styles = path.join(ROOT, "static/styles.css");
  await writeFile(styles, await readFile(styles));
  await reloaded;
  await seeRun(opened.page);
  await opened.close();
});

test("trunk build --release gives a site that plays at any path", async (context) => {
  const [code] = await once(trunk("build", "--release", "--dist", folder("trunk-release")), "exit");
  assert.equal(code, 0);
  const host = await serve({ folder: folder("trunk-release"), at: "/some/path/" });
  context.after(() => host.stop());
  await (await plays(host.url)).close();
  const { page } = await openPage(browser, { url: `${host.url}learn/quorums.html`, keepsFiles: true });
  await page.waitForURL("**/some/path/#/learn/quorums");
  await seeRun(page);
});
