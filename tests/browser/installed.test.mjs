// The program as people install it, played far from any checkout. `xtask/src/installing.rs` has installed it.

import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { copyFile, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import path from "node:path";
import { after, before, test } from "node:test";
import { promisify } from "node:util";

import { launchBrowser, openPage, runToTheEnd } from "./harness.mjs";

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

const ways = [
  ["a package", process.env.FAULTLINE_FROM_PACKAGE, ["LICENSE", "README.md", "completions", "docs", "man"]],
  ["git", process.env.FAULTLINE_FROM_GIT, []],
];

for (const [way, installed, beside] of ways) {
  test(`the program from ${way} plays in an empty folder, and writes its site`, { skip: !installed }, async (context) => {
    const name = path.basename(installed);
    assert.deepEqual((await readdir(path.dirname(installed))).filter((other) => other !== name).sort(), beside);
    assert.ok((await readFile(installed)).includes("faultline-ui_bg.wasm"), "the site is not inside");
    const cwd = await mkdtemp(path.join(tmpdir(), "faultline-installed-"));
    const program = path.join(cwd, name);
    await copyFile(installed, program);
    const servers = [];
    context.after(() => {
      for (const server of servers) server.kill();
      return rm(cwd, { recursive: true, maxRetries: 3 });
    });
    const run = (...args) => promisify(execFile)(program, args, { cwd });
    const play = async (...args) => {
      servers.push(spawn(program, ["play", "--port", "0", ...args], { cwd, stdio: ["ignore", "pipe", "inherit"] }));
      const [said] = await once(servers.at(-1).stdout, "data", { signal: AbortSignal.timeout(30_000) });
      return String(said).match(/http:\/\/127\.0\.0\.1:\d+/)[0];
    };

    const url = await play();
    const opened = await openPage(browser, { url: `${url}/#/s/primary-crash` });
    await runToTheEnd(opened);
    const { trace_hash } = JSON.parse((await run("run", "primary-crash", "--json")).stdout);
    assert.ok((await opened.page.content()).includes(trace_hash), "the page has another trace hash");
    await opened.page.keyboard.press("?");
    await opened.page.getByRole("dialog", { name: "Keyboard" }).waitFor();
    opened.assertNoProblems();
    await opened.close();
    await assert.rejects(run("play", "--port", new URL(url).port), { code: 2, stderr: /name another with `--port N`/ });

    await run("site", "own");
    await writeFile(path.join(cwd, "own/static/lessons/Übung 1.md"), "mine");
    await assert.rejects(run("site", "own"), { code: 2, stderr: /own is not empty/ });
    const own = await play("--site", "own");
    assert.equal(await (await fetch(`${own}/static/lessons/Übung 1.md`)).text(), "mine");
    await assert.rejects(run("play", "--site", "."), { code: 2, stderr: /is not a Faultline site/ });
  });
}
