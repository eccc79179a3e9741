// Firefox as a `Driver` (visit.mjs), by puppeteer-core over WebDriver BiDi.

import { launch } from "puppeteer-core";

/** Firefox's own network traffic, all off. Puppeteer's defaults only point some of it at a host that does not exist. */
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
  const executablePath = process.env.FAULTLINE_FIREFOX;
  if (!executablePath) throw new Error("FAULTLINE_FIREFOX is not set; run the browser's tests by `cargo xtask test`");
  const browser = await launch({
    browser: "firefox",
    executablePath,
    headless: true,
    // A slow machine is no failure: run.mjs limits the whole file.
    timeout: 0,
    // Without the second, a released Firefox ignores "services.settings.server".
    env: { ...process.env, HOME: folder, MOZ_REMOTE_SETTINGS_DEVTOOLS: "1" },
    extraPrefsFirefox: {
      ...NO_TRAFFIC,
      "browser.download.folderList": 2,
      "browser.download.dir": folder,
      "browser.download.alwaysOpenPanel": false,
      // As in Chromium's tests: moving messages keep a core busy, and a site that installs itself downloads all of it.
      "ui.prefersReducedMotion": 1,
      "dom.serviceWorkers.enabled": false,
    },
  });
  const [page] = await browser.pages();
  await page.setViewport(viewport);
  return {
    goto: (url) => page.goto(url),
    evaluate: (expression) => page.evaluate(expression),
    click: ({ x, y }) => page.mouse.click(x, y),
    type: (text) => page.keyboard.type(text),
    screenshot: () => page.screenshot(),
    close: () => browser.close(),
  };
}
