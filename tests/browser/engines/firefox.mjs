// Firefox as a `Driver` (visit.mjs), by Marionette, its own form of plain WebDriver.
//
// Not by WebDriver BiDi, which Puppeteer and Playwright speak: such a session attaches a debugger to every worker, and in
// Firefox 153 `new Worker` inside a worker then never returns in about one of thirty tries.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { connect } from "node:net";
import path from "node:path";

import { until } from "./until.mjs";
import { clickAt, keystrokes, resize } from "./webdriver.mjs";

/** Firefox's own network traffic, all off. */
const NO_TRAFFIC = {
  // Updates of Firefox, its add-ons and its media plug-ins.
  "app.update.disabledForTesting": true,
  "extensions.update.enabled": false,
  "extensions.systemAddon.update.enabled": false,
  "extensions.getAddons.cache.enabled": false,
  "extensions.blocklist.enabled": false,
  "media.gmp-manager.updateEnabled": false,
  "browser.search.update": false,
  // Telemetry and studies.
  "app.normandy.enabled": false,
  "app.shield.optoutstudies.enabled": false,
  "datareporting.healthreport.uploadEnabled": false,
  "datareporting.policy.dataSubmissionEnabled": false,
  "datareporting.usage.uploadEnabled": false,
  "toolkit.telemetry.unified": false,
  "toolkit.telemetry.server": "",
  // Probes of the network and of the place.
  "network.captive-portal-service.enabled": false,
  "network.connectivity-service.enabled": false,
  "network.trr.mode": 5,
  "browser.region.network.url": "",
  "browser.region.update.enabled": false,
  // Safe browsing and lists of trackers.
  "browser.safebrowsing.blockedURIs.enabled": false,
  "browser.safebrowsing.downloads.enabled": false,
  "browser.safebrowsing.malware.enabled": false,
  "browser.safebrowsing.phishing.enabled": false,
  "browser.safebrowsing.provider.mozilla.updateURL": "",
  // Remote settings, which know this address as "none", push messages, and what a new tab shows.
  "services.settings.server": "data:,#remote-settings-dummy/v1",
  "dom.push.connection.enabled": false,
  "browser.newtabpage.enabled": false,
  "browser.newtab.preload": false,
  "browser.topsites.contile.enabled": false,
  // Whatever a later Firefox adds finds no host. The site is served at an address, which needs no look-up.
  "network.proxy.type": 0,
  "network.dns.disabled": true,
};

/** @type {import("./visit.mjs").Launch} */
export async function launchFirefox({ folder, viewport }) {
  const program = process.env.FAULTLINE_FIREFOX;
  if (!program) throw new Error("FAULTLINE_FIREFOX is not set; run the browser's tests by `cargo xtask test`");
  const profile = await makeProfile(folder);
  const child = spawn(program, ["--headless", "--marionette", "--no-remote", "--profile", profile], {
    // Without the second, a released Firefox ignores "services.settings.server".
    env: { ...process.env, HOME: folder, MOZ_REMOTE_SETTINGS_DEVTOOLS: "1" },
    stdio: "ignore",
  });
  const closed = once(child, "close");
  const kill = () => child.kill();
  process.once("exit", kill);
  const close = () => (process.off("exit", kill), kill(), closed);
  try {
    const port = await until("Firefox to name its port", () => {
      if (child.exitCode !== null) throw new Error(`${program} ended with ${child.exitCode}`);
      return readFile(path.join(profile, "MarionetteActivePort"), "utf8").then(Number, () => undefined);
    });
    const send = await connectMarionette(port);
    // With `null`, which should mean no limit, every script gives null.
    await send("WebDriver:NewSession", { timeouts: { script: 600_000 } });
    const evaluate = (expression) => send("WebDriver:ExecuteScript", { script: `return ${expression}`, args: [] });
    const perform = (source) => send("WebDriver:PerformActions", { actions: [source] });
    await resize(viewport, evaluate, (size) => send("WebDriver:SetWindowRect", size));
    return {
      goto: (url) => send("WebDriver:Navigate", { url }),
      evaluate,
      click: (point) => perform(clickAt(point)),
      type: (text) => perform(keystrokes(text)),
      screenshot: async () => Buffer.from(await send("WebDriver:TakeScreenshot", { full: false }), "base64"),
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}

async function makeProfile(folder) {
  const profile = path.join(folder, ".profile-of-firefox");
  const preferences = {
    ...NO_TRAFFIC,
    // Any free port, which Firefox then writes into the profile.
    "marionette.port": 0,
    "browser.startup.page": 0,
    "browser.download.folderList": 2,
    "browser.download.dir": folder,
    "browser.download.alwaysOpenPanel": false,
    // As in Chromium's tests: moving messages keep a core busy, and a site that installs itself downloads all of it.
    "ui.prefersReducedMotion": 1,
    "dom.serviceWorkers.enabled": false,
  };
  const lines = Object.entries(preferences).map(([name, value]) => `user_pref("${name}", ${JSON.stringify(value)});\n`);
  await mkdir(profile, { recursive: true });
  await writeFile(path.join(profile, "user.js"), lines.join(""));
  return profile;
}

/** Gives a function that sends a command and awaits its value. A packet is its length in bytes, a colon, and JSON. */
async function connectMarionette(port) {
  const socket = connect(port, "127.0.0.1");
  const awaited = new Map();
  let [unread, sent] = [Buffer.alloc(0), 0];
  socket.on("data", (bytes) => {
    unread = Buffer.concat([unread, bytes]);
    for (let colon; (colon = unread.indexOf(":")) > 0; ) {
      const end = colon + 1 + Number(unread.subarray(0, colon).toString());
      if (unread.length < end) return;
      const packet = JSON.parse(unread.subarray(colon + 1, end).toString());
      unread = unread.subarray(end);
      // The first packet is a greeting; all others are [1, id, error, result].
      if (Array.isArray(packet)) awaited.get(packet[1])(packet[2], packet[3]);
    }
  });
  socket.on("close", () => awaited.forEach((settle) => settle({ error: "closed", message: "Firefox has ended" })));
  // Closing follows every error.
  socket.on("error", () => {});
  await once(socket, "data");
  return (command, parameters) =>
    new Promise((resolve, reject) => {
      const id = ++sent;
      awaited.set(id, (error, result) => {
        awaited.delete(id);
        if (error) reject(new Error(`${command}: ${error.error}: ${error.message}`));
        else resolve(result?.value);
      });
      const packet = JSON.stringify([0, id, command, parameters]);
      socket.write(`${Buffer.byteLength(packet)}:${packet}`);
    });
}
