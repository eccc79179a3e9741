// WebKitGTK as a `Driver` (visit.mjs), by plain WebDriver (https://www.w3.org/TR/webdriver2/). Its MiniBrowser has no
// headless mode, and is given a display by xvfb-run.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import path from "node:path";

import { until } from "./until.mjs";
import { clickAt, keystrokes, resize } from "./webdriver.mjs";

/** @type {import("./visit.mjs").Launch} */
export async function launchWebKit({ folder, viewport }) {
  const program = process.env.FAULTLINE_WEBKIT_DRIVER;
  if (!program) throw new Error("FAULTLINE_WEBKIT_DRIVER is not set; run the browser's tests by `cargo xtask test --long`");
  const browserOptions = { binary: findMiniBrowser(program), args: ["--automation"] };
  await preferReducedMotion(folder);
  const server = await startServer(program, folder);
  try {
    const alwaysMatch = { "webkitgtk:browserOptions": browserOptions, timeouts: { script: null } };
    const { sessionId } = await server.send("POST", "/session", { capabilities: { alwaysMatch } });
    const send = (method, command, body) => server.send(method, `/session/${sessionId}${command}`, body);
    const evaluate = (expression) => send("POST", "/execute/sync", { script: `return ${expression}`, args: [] });
    const perform = (source) => send("POST", "/actions", { actions: [source] });
    await resize(viewport, evaluate, (size) => send("POST", "/window/rect", size));
    return {
      goto: (url) => send("POST", "/url", { url }),
      evaluate,
      click: (point) => perform(clickAt(point)),
      type: (text) => perform(keystrokes(text)),
      screenshot: async () => Buffer.from(await send("GET", "/screenshot"), "base64"),
      close: () => send("DELETE", "").finally(server.stop),
    };
  } catch (error) {
    await server.stop();
    throw error;
  }
}

/** Without a graphics card, moving messages keep a core busy. WebKit takes the preference from GTK. */
async function preferReducedMotion(home) {
  for (const version of ["gtk-3.0", "gtk-4.0"]) {
    const folder = path.join(home, ".config", version);
    await mkdir(folder, { recursive: true });
    await writeFile(path.join(folder, "settings.ini"), "[Settings]\ngtk-enable-animations=false\n");
  }
}

/** MiniBrowser is on no PATH: it lies among WebKit's libraries, below the same prefix as the driver. */
function findMiniBrowser(program) {
  const prefix = path.isAbsolute(program) ? path.resolve(program, "../..") : "/usr";
  const lib = path.join(prefix, "lib");
  const multiarch = existsSync(lib) ? readdirSync(lib).filter((name) => name.includes("-linux-")) : [];
  const folders = [...multiarch.map((name) => path.join(lib, name)), lib, path.join(prefix, "libexec")];
  const versions = ["webkit2gtk-4.1", "webkitgtk-6.0", "webkit2gtk-4.0"];
  const candidates = folders.flatMap((folder) => versions.map((version) => path.join(folder, version, "MiniBrowser")));
  const found = candidates.find(existsSync);
  if (!found) throw new Error(`MiniBrowser (Debian: webkit2gtk-driver) is none of ${candidates.join(", ")}`);
  return found;
}

/** Starts WebKitWebDriver on a display of its own, with `folder` as its home, where downloads land. */
async function startServer(program, folder) {
  const port = await freePort();
  const display = ["--auto-servernum", "--server-args=-screen 0 1920x1200x24"];
  const child = spawn("xvfb-run", [...display, program, `--port=${port}`, "--host=127.0.0.1"], {
    env: { PATH: process.env.PATH, HOME: folder, TMPDIR: folder, LANG: "C.UTF-8", LIBGL_ALWAYS_SOFTWARE: "1", NO_AT_BRIDGE: "1" },
    stdio: ["ignore", "pipe", "pipe"],
    // A process group, since xvfb-run passes no signal on to the display, the driver and the browser.
    detached: true,
  });
  await once(child, "spawn").catch((cause) => {
    throw new Error("xvfb-run (Debian: xvfb and xauth) cannot be started", { cause });
  });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (output += text));
  const closed = once(child, "close");
  const kill = () => killGroup(child.pid);
  // The group hears neither Ctrl+C nor the time limit of the tests.
  process.once("exit", kill);
  for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(1));

  async function stop() {
    process.off("exit", kill);
    kill();
    await closed;
  }

  async function send(method, command, body) {
    const response = await fetch(`http://127.0.0.1:${port}${command}`, { method, body: JSON.stringify(body) });
    const { value } = await response.json();
    if (!response.ok) throw new Error(`WebDriver, ${method} ${command}: ${value.error}: ${value.message}`);
    return value;
  }

  await until("WebKitWebDriver to answer", () => {
    if (child.exitCode !== null) throw new Error(`${program} ended with ${child.exitCode}: ${output}`);
    return send("GET", "/status").catch(() => false);
  }).catch(async (error) => {
    await stop();
    throw error;
  });
  return { send, stop };
}

function killGroup(leader) {
  try {
    process.kill(-leader, "SIGTERM");
  } catch (error) {
    // All of the group have ended already.
    if (error.code !== "ESRCH") throw error;
  }
}

/** WebKitWebDriver cannot choose a port and tell it. */
async function freePort() {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address();
  await once(server.close(), "close");
  return port;
}
