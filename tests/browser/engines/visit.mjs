// A visit to the site in any browser: finding, pressing, typing and saving, built on the few things that a `Driver` does.

import assert from "node:assert/strict";
import { mkdir, readFile, readdir, rm, writeFile } from "node:fs/promises";
import path from "node:path";

import { settings } from "../harness.mjs";
import { until } from "./until.mjs";

/**
 * One tab of a browser.
 *
 * @typedef {object} Driver
 * @property {(url: string) => Promise<unknown>} goto Loads an address, and waits for its load event.
 * @property {(expression: string) => Promise<any>} evaluate Gives the awaited value of an expression in the page, which must fit JSON.
 * @property {(point: { x: number, y: number }) => Promise<unknown>} click Clicks with the mouse, at whole CSS pixels of the viewport.
 * @property {(text: string) => Promise<unknown>} type Types with the keyboard; "\n" is Enter.
 * @property {() => Promise<Uint8Array>} screenshot Gives a PNG.
 * @property {() => Promise<unknown>} close Ends the browser.
 */

/**
 * Starts a browser that has `folder` as its home and saves downloads there.
 *
 * @typedef {(options: { folder: string, viewport: { width: number, height: number } }) => Promise<Driver>} Launch
 */

/**
 * Elements are named by a CSS selector and, optionally, by `words`: the whole of their label or else of their text,
 * or a regular expression that it matches. The first such element that is laid out is taken.
 */
export class Visit {
  #driver;
  #downloads;
  #name;

  /**
   * @param {Driver} driver
   * @param {{ downloads: string, name: string }} browser The folder that it saves into, and what its screenshots begin with.
   */
  constructor(driver, { downloads, name }) {
    this.#driver = driver;
    this.#downloads = downloads;
    this.#name = name;
  }

  /** Loads the page anew, also where only the fragment of its address is another. */
  async open(url) {
    await this.#driver.goto("about:blank");
    await this.#driver.goto(url);
    await this.evaluate(watchForProblems);
  }

  /** Calls a function in the page. Arguments and result must fit JSON. */
  evaluate(inPage, ...args) {
    return this.#driver.evaluate(`(${inPage})(...${JSON.stringify(args)})`);
  }

  /** Waits until there is such an element, and `inPage` gives something truthy for it; returns that. */
  waitFor(selector, words, inPage = () => true) {
    const pattern = words instanceof RegExp ? String(words) : JSON.stringify(words);
    const found = `(${find})(${JSON.stringify(selector)}, ${pattern})`;
    const expression = `(async (element) => element && (${inPage})(element))(${found})`;
    return until(`${selector} ${pattern ?? ""}`, () => this.#driver.evaluate(expression));
  }

  /** Clicks an element with the mouse, once it is enabled and nothing covers it. */
  async press(selector, words) {
    await until(`a click to reach ${selector} ${words ?? ""}`, async () => {
      await this.#driver.click(await this.waitFor(selector, words, aimAt));
      return this.evaluate(() => window.finishAiming());
    });
  }

  /** Clicks into a field, and types `text` over what it holds; "\n" is Enter. */
  async fill(selector, words, text) {
    await this.press(selector, words);
    await this.evaluate(() => document.activeElement.select());
    await this.#driver.type(text);
  }

  /** Waits until the browser has saved a file with this ending for which `isWhole` holds, and takes it out of the downloads. */
  takeDownload(ending, isWhole) {
    return until(`a download of ${ending}`, async () => {
      const name = (await readdir(this.#downloads)).find((name) => name.endsWith(ending));
      if (!name) return undefined;
      const file = path.join(this.#downloads, name);
      // A browser may replace an empty placeholder just now.
      const content = await readFile(file).catch(() => undefined);
      if (!content || !isWhole(content)) return undefined;
      await rm(file);
      return { name, content };
    });
  }

  /** Saves what is on the screen, or else `picture`, among the screenshots. */
  async keepPicture(name, picture) {
    await mkdir(settings.screenshots, { recursive: true });
    const file = path.join(settings.screenshots, `${this.#name}-${name}.png`);
    await writeFile(file, picture ?? (await this.#driver.screenshot()));
  }

  /** One line for each thing that went wrong since the page was opened, and one if the page is wider than its window. */
  problems() {
    return this.evaluate(problemsSoFar);
  }

  async assertNoProblems() {
    assert.deepEqual(await this.problems(), [], "the page has problems");
  }
}

// ---- These run in the page, and can name nothing outside themselves. ----

function find(selector, words) {
  return [...document.querySelectorAll(selector)].find((element) => {
    if (element.getClientRects().length === 0) return false;
    const name = element.getAttribute("aria-label") ?? (element.labels?.[0] ?? element).textContent;
    const said = name.replaceAll(/\s+/g, " ").trim();
    return words instanceof RegExp ? words.test(said) : words === undefined || said === words;
  });
}

/**
 * The point at which an element can be clicked, if it can. The page may move before the click arrives, so until
 * `finishAiming` says whether it hit, a click on anything else is swallowed.
 */
function aimAt(element) {
  if (element.disabled) return undefined;
  const middle = () => {
    const { x, y, width, height } = element.getBoundingClientRect();
    return { x: Math.round(x + width / 2), y: Math.round(y + height / 2) };
  };
  const isReachable = ({ x, y }) => element.contains(document.elementFromPoint(x, y));
  if (!isReachable(middle())) element.scrollIntoView({ block: "center", behavior: "instant" });
  if (!isReachable(middle())) return undefined;
  const aiming = new AbortController();
  let isHit = false;
  const guard = (event) => {
    if (isHit || element.contains(event.target)) {
      isHit ||= event.type === "click";
    } else {
      event.preventDefault();
      event.stopImmediatePropagation();
    }
  };
  for (const type of ["pointerdown", "mousedown", "click"]) addEventListener(type, guard, { capture: true, signal: aiming.signal });
  window.finishAiming = () => (aiming.abort(), isHit);
  return middle();
}

/** Plain WebDriver runs no script before the page's own. A start that fails earlier is noticed by what the page then says. */
function watchForProblems() {
  const noticed = (window.noticedProblems = []);
  addEventListener("error", ({ message }) => {
    // No exception, and Playwright does not report it either: an observer hears of a new size one frame later.
    if (!message.startsWith("ResizeObserver loop")) noticed.push(`uncaught: ${message}`);
  });
  addEventListener("unhandledrejection", ({ reason }) => noticed.push(`unhandled: ${reason}`));
  addEventListener("securitypolicyviolation", ({ violatedDirective, blockedURI }) => {
    noticed.push(`content security policy: ${violatedDirective} forbids ${blockedURI}`);
  });
  for (const level of ["error", "warn"]) console[level] = (...said) => noticed.push(`console ${level}: ${said.join(" ")}`);
}

function problemsSoFar() {
  const alerts = [...document.querySelectorAll(":is(#failed, #old-browser, #no-scripts):not([hidden])")];
  const excess = document.documentElement.scrollWidth - innerWidth;
  return [
    ...window.noticedProblems,
    ...alerts.map((alert) => `the page says: ${alert.innerText}`),
    ...(excess > 0 ? [`the page is ${excess} px too wide`] : []),
  ];
}
