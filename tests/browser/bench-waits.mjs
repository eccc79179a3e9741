// How long each feature of the page keeps its user waiting, on a small and on a large input, with two cores.
// `cargo xtask bench` starts this. With an argument, it times only the cases whose title contains that text.

import { readFile } from "node:fs/promises";

import { fromDesignMenu } from "./controls.mjs";
import { choose } from "./enact.mjs";
import { SITE, serve } from "./host.mjs";

const site = await serve({ folder: SITE });
process.env.FAULTLINE_URL = process.env.FAULTLINE_DEEP_URL = site.url;
const { launchBrowser, openPage, withCores } = await import("./harness.mjs");

/** The longest wait that is timed. */
const PATIENCE_MS = 900_000;

const read = (path) => readFile(new URL(path, import.meta.url), "utf8");
const button = (within, name) => within.getByRole("button", { name, exact: true }).last();
const each = (count, line) => Array.from({ length: count }, (_, number) => line(number)).join("\n");

const RETAIL = JSON.parse(await read("../inputs/advice/retail-store.json")).scenario;
const BLOG = {
  version: 1, name: "board", title: "Blog", duration_ms: 30_000, workload: { rate_per_s: 100, reads: 0.8 },
  clusters: [{ design: { parts: { people: { users: {} }, app: { service: {} }, db: { database: {} } }, wires: [["people", "app"], ["app", "db"]] } }],
};

/** Each case has a title, an address, its steps, and optionally a design for the board. */
const CASES = [
  ["a lesson", "learn/quorums", (page, time) => time("opens", page.locator("#app figure"))],
  ["video-views", "s/video-views", (page, time) => time("opens", button(page, "Pause"))],
  ["primary-crash", "s/primary-crash", stalls],
  ["videos", "s/videos", statements],
  ["3 parts", "build", hardening, BLOG],
  ["13 parts", "build", hardening, RETAIL],
  ["shop-indexes", "s/shop-indexes", year],
  ["video-views", "s/video-views", rightSizing],
  ["3 tables", "s/shop-indexes", shardKeys(3)],
  ["100 tables", "s/shop-indexes", shardKeys(100)],
  ["the first level", "campaign/the-first-upload", level],
  ["the last level", "campaign/the-whole-world", level],
  ["unique ids", "lab/ids", lab('let next = 0; node.on("generate", () => ({ id: [node.id, next++] }));')],
  ["Raft's elections", "lab/raft", lab(/program = '''(.*?)'''/s.exec(await read("../labs/raft.toml"))[1])],
  ["url-shortener", "interview/url-shortener", interview],
];

const browser = await launchBrowser();
for (const [title, address, steps, board] of CASES.filter(([title]) => title.includes(process.argv[2] ?? ""))) {
  let began;
  const prepare = async (page) => {
    await withCores(2)(page);
    if (board) await page.addInitScript((text) => (localStorage["faultline-board"] ??= text), JSON.stringify(board));
    page.setDefaultTimeout(90_000);
    began = performance.now();
  };
  const opened = await openPage(browser, { url: `${site.url}#/${address}`, keepsFiles: true, reducedMotion: "no-preference", prepare });
  /** Prints the time until `shown` appears, counted from the latest `action`, or else from the opening of the page. */
  const time = async (what, shown, action) => {
    if (action) {
      await action();
      began = performance.now();
    }
    await shown.first().waitFor({ timeout: PATIENCE_MS });
    print(`${title}: ${what}`, performance.now() - began);
  };
  await steps(opened.page, time, title);
  await opened.close();
}
await browser.close();
process.exit(0);

function print(title, ms) {
  console.log(title.padEnd(66) + (ms / 1_000).toFixed(2).padStart(9));
}

/** Plays through two overlapping faults, whose explanation needs second runs. */
async function stalls(page, _, title) {
  await button(page, "Pause").waitFor();
  const longest = await page.getByRole("slider", { name: "Time" }).evaluate(async (slider) => {
    const clock = () => Number(slider.ariaValueText.match(/[\d.]+/)[0]);
    let [shown, since, longest] = [clock(), performance.now(), 0];
    while (shown < 20) {
      await new Promise(requestAnimationFrame);
      if (clock() === shown) continue;
      if (shown > 7) longest = Math.max(longest, performance.now() - since);
      [shown, since] = [clock(), performance.now()];
    }
    return longest;
  });
  print(`${title}: the longest time for a tenth of a second of playback`, longest);
}

async function statements(page, time) {
  await time("opens", page.getByText("primary", { exact: true }));
  const answers = page.getByRole("log", { name: "Answers for Ada" }).getByRole("listitem");
  for (const [what, text, answer] of [
    ["an insert", "INSERT INTO videos (id, channel, title, views) VALUES (901, 'cats', 'Nap', 0)", "OK, 1 row."],
    ["a query of all shards", "SELECT channel, COUNT(*) AS many FROM videos GROUP BY channel", /many.*cats/s],
  ]) {
    await page.getByRole("group", { name: "Console of Ada" }).locator(".cm-content").click();
    await page.keyboard.press("ControlOrMeta+a");
    await page.keyboard.insertText(text);
    await time(what, answers.last().filter({ hasText: answer }), () => page.keyboard.press("Enter"));
  }
}

async function hardening(page, time) {
  await button(page, "Break it").click();
  await time("the first row of the weak spots", page.locator(".spots tbody tr"), () => button(page, "Try to break it").click());
  await time("all weak spots", page.locator(".weak-spots h3"));
  await time("the fixes", page.locator(".repair li"), () => button(page, "Fix it").click());
  await time("the fixes, confirmed", page.locator(".repair h3", { hasText: "against a full search" }));
}

async function year(page, time) {
  await time("a year's last run", page.getByRole("link", { name: "365", exact: true }), () => button(page, "In a year").click());
}

async function rightSizing(page, time) {
  await fromDesignMenu(page, "Gossip ring", "Right-size (find a cheaper design)");
  const status = page.getByRole("region", { name: "What was found" }).getByRole("status");
  await time("right-sizing", status.filter({ hasText: /^Done/ }), () => button(page, "Start").click());
}

function shardKeys(count) {
  const table = (at) => `CREATE TABLE t${at} (id INT PRIMARY KEY, parent INT, name TEXT, KEY (parent));`;
  const queries = (at) => `SELECT c.name FROM t${at >> 1} p JOIN t${at} c ON c.parent = p.id WHERE p.id = ?;\nUPDATE t${at} SET name = ? WHERE id = ?;`;
  return async (page, time) => {
    const dialog = page.getByRole("dialog");
    await button(page, "Picture").click();
    await fromDesignMenu(page, "Shop", "Tables and queries");
    await button(dialog, "Diagram and shard keys").click();
    await button(dialog, "SQL").click();
    await page.locator("#tables-text").fill(each(count, table));
    await dialog.getByRole("button", { name: /^Queries/ }).click();
    await page.locator("#sharding-queries").fill(each(count, queries));
    const measured = page.locator(".sharding-designs tbody tr").last().filter({ hasText: /a ring.*\$/ });
    await time("advice on shard keys", measured, () => button(dialog, "Find shard keys").click());
  };
}

async function level(page, time) {
  await time("opens", page.locator(".level-bubble"));
  await time("a verdict", page.getByText("Not yet.", { exact: true }), () => button(page, "Test my design").click());
}

function lab(program) {
  return async (page, time) => {
    await page.locator(".cm-content").click();
    await page.keyboard.press("ControlOrMeta+a");
    await page.keyboard.insertText(program);
    const held = page.locator(".lab-verdict").getByRole("heading", { name: "It held" });
    await time("a lab's verdict", held, () => button(page, "Try to break it").click());
  };
}

async function interview(page, time) {
  const next = ["Go on to the estimates", "Go on to the API and the data", "That is my API and data"];
  for (const name of ["Start a mock interview", ...next]) await button(page, name).click();
  await choose(page, "url-shortener");
  await button(page, "Go on to the board").click();
  for (const part of ["Users", "Service", "Database"]) await button(page.locator(".board-palette"), part).click();
  await page.waitForFunction(() => localStorage["faultline-interview-url-shortener"].includes('"database"'));
  await button(page, "Submit the design").click();
  await time("the follow-up questions", page.getByText(/I crash Database/), () => button(page, "Go on to the follow-ups").click());
  while ((await page.locator("fieldset").count()) > 0) {
    for (const probe of await page.locator("fieldset").all()) await probe.getByRole("radio").last().check();
    await button(page, "That is my answer").click();
  }
  const answer = page.getByRole("button", { name: /^(That is my answer|Accept the consequence|I do not know: move on|Go on)$/ });
  const reply = answer.or(page.locator(".dive-options button")).first();
  for (let pressed; pressed !== "Go on"; await reply.click()) pressed = await reply.innerText();
  await time("the verdict", page.getByText("that you never asked about"), () => button(page, "Submit the design").click());
}
