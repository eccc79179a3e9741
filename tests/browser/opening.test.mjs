// Whatever the page saves, it opens: from its button and dropped, on every page, and what was open can be come back to.

import assert from "node:assert/strict";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import path from "node:path";
import { after, before, test } from "node:test";

import { fromDesignMenu, fromMenu, traceOf } from "./controls.mjs";
import { launchBrowser, long, openPage, runCommandLine, settings } from "./harness.mjs";

/** Every page, with some of its words. */
const PAGES = {
  "#/": "What would you like to break?",
  "#/s/primary-crash": "Replication is asynchronous",
  "#/learn": "Learn by breaking it",
  "#/interview": "One question, from a vague sentence",
  "#/right-size": "To right-size a design",
};
/** What *Save* offers, but for the series, which has no place for the run. */
const SAVED = [/open it again/, /Markdown/, /every figure/, "Successful requests", /Picture/];
const ONE_GET = "time_ms, operation, key, bytes\n1, get, a, 10\n";

let browser;
before(async () => (browser = await launchBrowser()));
after(() => browser.close());

const site = async (name) => (await fetch(`${settings.url}static/${name}`)).text();
const said = (opened, words) => opened.page.locator(".notice").filter({ hasText: words });
const title = (opened, words) => opened.page.getByRole("heading", { name: words, level: 1 });
const traceHash = (opened) => traceOf(opened.page);

/** Drops a file on the page, as a mouse would. */
async function drop(opened, name, content) {
  const bytes = [...Buffer.from(content)];
  // The gallery can be read before the page hears anything.
  await opened.page.getByRole("button", { name: "Menu", exact: true }).waitFor();
  await opened.page.evaluate(
    ([name, bytes]) => {
      const dataTransfer = new DataTransfer();
      dataTransfer.items.add(new File([new Uint8Array(bytes)], name));
      document.body.dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true, cancelable: true }));
    },
    [name, bytes],
  );
}

/** Chooses a file, as its button lets people do. */
async function choose(opened, name, content) {
  const [chooser] = await Promise.all([
    opened.page.waitForEvent("filechooser"),
    fromMenu(opened.page, "Open a file"),
  ]);
  await chooser.setFiles({ name, mimeType: "application/octet-stream", buffer: Buffer.from(content) });
}

async function runToTheEnd(opened) {
  await opened.page.getByRole("button", { name: "Run to the end" }).click();
  await opened.page.getByRole("button", { name: "Play again from the start" }).waitFor({ timeout: 60_000 });
}

test("a scenario opens on every page, chosen and dropped, and Back leads to what was there", long, async () => {
  const scenario = (await site("scenarios/slow-replica.json")).replace(/"title": "[^"]*"/, '"title": "One of mine"');
  for (const [place, [hash, words]] of Object.entries(PAGES).entries()) {
    const opened = await openPage(browser, { url: settings.url + hash });
    const before = opened.page.getByText(words).first();
    await before.waitFor();
    // By its content: the name says nothing.
    await (place % 2 ? choose : drop)(opened, "notes.txt", scenario);
    await title(opened, "One of mine").waitFor();
    await said(opened, "notes.txt is a scenario").waitFor();
    await opened.page.goBack();
    await before.waitFor();
    opened.assertNoProblems();
    await opened.close();
  }
});

test("each file that is saved of a run opens that run, with what was done to it", long, async () => {
  const opened = await openPage(browser, { url: `${settings.url}#/s/slow-replica` });
  const { page } = opened;
  await page.getByRole("button", { name: "Crash a node" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Start the fault" }).click();
  await page.getByRole("button", { name: /^End it/ }).waitFor();
  await runToTheEnd(opened);
  const hash = await traceHash(opened);
  const files = [];
  for (const entry of SAVED) {
    await fromMenu(page, "Save");
    const [download] = await Promise.all([
      page.waitForEvent("download"),
      page.getByRole("dialog").getByRole("button", { name: entry }).click(),
    ]);
    files.push([download.suggestedFilename(), await readFile(await download.path())]);
    if (await page.getByRole("dialog").isVisible()) await page.keyboard.press("Escape");
  }
  for (const [name, content] of files) {
    await page.goto(`${settings.url}#/`);
    await title(opened, "What would you like to break?").waitFor();
    await drop(opened, name, content);
    await said(opened, name).waitFor();
    await runToTheEnd(opened);
    assert.equal(await traceHash(opened), hash, name);
  }
  opened.assertNoProblems();
  await opened.close();
});

test("a run that was touched is there again after another file was opened", long, async () => {
  const opened = await openPage(browser, { url: `${settings.url}#/s/slow-replica` });
  await opened.page.getByRole("button", { name: "Crash a node" }).click();
  await opened.page.getByRole("dialog").getByRole("button", { name: "Start the fault" }).click();
  await opened.page.getByRole("button", { name: /^End it/ }).waitFor();
  await runToTheEnd(opened);
  const hash = await traceHash(opened);
  await drop(opened, "x", await site("scenarios/primary-crash.json"));
  await title(opened, "The primary crashes").waitFor();
  await opened.page.goBack();
  await title(opened, "Not dead, only slow").waitFor();
  await runToTheEnd(opened);
  assert.equal(await traceHash(opened), hash);
  opened.assertNoProblems();
  await opened.close();
});

test("recorded traffic is replayed from any page, and Back leads to the run with its own clients", long, async () => {
  const lines = ["time_ms, operation, key, bytes"];
  for (let line = 0; line < 500; line += 1) lines.push(`${line * 2}, get, /watch/${line % 50}, 300`);
  for (const hash of ["#/learn", "#/s/primary-crash"]) {
    const opened = await openPage(browser, { url: settings.url + hash });
    await opened.page.getByRole("heading", { level: 1 }).first().waitFor();
    await drop(opened, "traffic.json", lines.join("\n"));
    const report = opened.page.getByRole("dialog", { name: "Recorded traffic" });
    await report.getByText("500 lines taken, 0 skipped.").waitFor();
    await report.getByRole("button", { name: "Watch it" }).click();
    await opened.page.goBack();
    await title(opened, hash === "#/learn" ? "Learn by breaking it" : "The primary crashes").waitFor();
    await opened.page.goForward();
    await report.waitFor();
    opened.assertNoProblems();
    await opened.close();
  }
});

test("recorded traffic waits for the scenario that is on its way, is named, and shows the latency that it has", long, async () => {
  let answer;
  const opened = await openPage(browser, {
    url: `${settings.url}#/s/primary-crash`,
    answers: { "primary-crash.json": (route) => (answer = () => route.continue()) },
  });
  const { page } = opened;
  const lines = Array.from({ length: 500 }, (_, line) => `${line * 2}, get, /watch/${line % 50}, 300`);
  await drop(opened, "gets.csv", ["time_ms, operation, key, bytes", ...lines].join("\n"));
  await page.waitForTimeout(3_000);
  await answer();
  await page.getByRole("button", { name: "Watch it" }).click();
  await title(opened, "The primary crashes").waitFor();
  await page.getByText("Replays gets.csv").waitFor();
  await page.getByRole("button", { name: "All charts" }).click();
  await page.getByRole("button", { name: "Read latency", pressed: true }).waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("recorded traffic does not wait for a run that cannot come", long, async () => {
  let answer;
  const isAnswered = new Promise((resolve) => (answer = resolve));
  const opened = await openPage(browser, {
    url: `${settings.url}#/challenge/nothing`,
    answers: { "challenges/nothing.json": (route) => isAnswered.then(() => route.fulfill({ body: "{}" })) },
  });
  await drop(opened, "gets.csv", ONE_GET);
  await opened.page.waitForTimeout(3_000);
  answer();
  await opened.page.getByRole("button", { name: "Watch it" }).waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("recorded traffic names the faults that it leaves idle", async () => {
  const opened = await openPage(browser, { url: `${settings.url}#/s/hot-key-spike` });
  await drop(opened, "gets.csv", ONE_GET);
  await opened.page.getByRole("dialog").getByText(/do nothing.*load ×/).waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("the address of a challenge that is not there leads to those that are", async () => {
  const opened = await openPage(browser, { url: `${settings.url}#/challenge/No%20such` });
  await said(opened, "There is no challenge called").waitFor();
  await title(opened, "Repair what fails").waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("a lesson and an interview open on their pages, beside those of the site, and again when they were changed", long, async () => {
  const opened = await openPage(browser, { url: `${settings.url}#/s/primary-crash` });
  await title(opened, "The primary crashes").waitFor();
  const lesson = await site("lessons/quorums.md");
  const titled = (words) => lesson.replace(/topic = "[^"]*"/, `topic = "${words}"`);
  await drop(opened, "quorums.md", titled("My quorums"));
  await title(opened, "My quorums").waitFor();
  await drop(opened, "quorums.md", titled("My better quorums"));
  await title(opened, "My better quorums").waitFor();
  await opened.page.reload();
  await title(opened, "My better quorums").waitFor();
  await opened.page.goto(`${settings.url}#/learn/quorums`);
  await title(opened, "Quorums: N, R and W").waitFor();
  // One with a mistake says where it is.
  await drop(opened, "wrong.md", '+++\ntitle = "A"\nabout = "B"\n+++\n\n<b>bold</b>\n');
  await opened.page.getByRole("alert").filter({ hasText: "line 6: HTML cannot be shown" }).waitFor();

  const question = (await site("interviews/guided/url-shortener.json")).replace('"A URL shortener"', '"My shortener"');
  await drop(opened, "q", question);
  await opened.page.getByText("My shortener").first().waitFor();
  await opened.page.getByRole("link", { name: /^Next:/ }).click();
  await opened.page.getByText("My shortener").first().waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("a hand-in shows what was answered, and leads to the runs of its tasks", long, async () => {
  const lesson = await readFile(new URL("two-answers.md", import.meta.url));
  const opened = await openPage(browser, { url: `${settings.url}#/learn` });
  const { page } = opened;
  await title(opened, "Learn by breaking it").waitFor();
  await drop(opened, "two-answers.md", lesson);
  await title(opened, "Two answers").waitFor();
  await page.getByRole("radio", { name: "An old row" }).check();
  await page.getByRole("button", { name: "That is what I expect" }).first().click();
  await page.getByRole("textbox", { name: "Your name" }).fill("Ada Lovelace");
  const [download] = await Promise.all([
    page.waitForEvent("download"),
    page.getByRole("button", { name: "Save my submission" }).click(),
  ]);
  const handIn = await readFile(await download.path());
  await page.goto(`${settings.url}#/`);
  await title(opened, "What would you like to break?").waitFor();
  await drop(opened, "it.txt", handIn);
  const panel = page.getByRole("dialog", { name: "Submission of Ada Lovelace" });
  await panel.getByText("An old row").waitFor();
  await panel.getByText("Not reached.").waitFor();
  await page.keyboard.press("Escape");
  await panel.waitFor({ state: "detached" });
  // Somebody changed it.
  await drop(opened, "it.txt", handIn.toString().replace('"choice":', '"choice": 1'));
  await said(opened, "it.txt looks like a submission, but it cannot be used").waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("a text with an address leads there, and a history of our own is checked", long, async () => {
  const opened = await openPage(browser, { url: `${settings.url}#/` });
  await title(opened, "What would you like to break?").waitFor();
  await drop(opened, "mail.txt", "Look at this:\nhttps://example.org/faultline/#/s/zone-partition. Who wins?");
  await title(opened, "A zone is cut off").waitFor();
  const folder = await mkdtemp(path.join(tmpdir(), "faultline-history-"));
  const history = path.join(folder, "history");
  await runCommandLine("run", "primary-crash", "--duration-ms", "300", "--history", history);
  await drop(opened, "history", await readFile(history));
  await opened.page.getByRole("dialog", { name: "Is history linearizable?" }).getByText("inearizable").nth(1).waitFor();
  await rm(folder, { recursive: true });
  opened.assertNoProblems();
  await opened.close();
});

test("what cannot be used is named, nothing changes, and a broken scenario says what and where", long, async () => {
  const opened = await openPage(browser, { url: `${settings.url}#/s/primary-crash` });
  await title(opened, "The primary crashes").waitFor();
  const scenario = await site("scenarios/primary-crash.json");
  const utf16 = Buffer.from(`\ufeff${scenario.replace("The primary crashes", "Zoë’s own")}`, "utf16le");
  for (const [name, content, words] of [
    ["a.json", scenario.replace('"workload"', '"worklaod"'), /a\.json looks like a scenario.*worklaod.*did you mean workload\?.*line/],
    ["b.json", scenario.replace(",", ""), /b\.json looks like a scenario.*line 3/],
    ["c.json", Buffer.from(scenario.replace("crashes", "crashés"), "latin1"), /c\.json has letters in line 4 that are neither UTF-8 nor UTF-16/],
    ["d.csv", "name;age\nAda;36\n", /d\.csv is a table, but not recorded traffic.*time_ms/],
    ["e.log", "0, jump, /watch\ntime_ms, operation, key\n", /recorded traffic|e\.log is/],
    ["f.png", Buffer.from("89504e470d0a1a0a0000", "hex"), /f\.png is a picture.*You can open scenarios/],
    ["g.xlsx", Buffer.from("504b030414000000", "hex"), /g\.xlsx is a compressed file/],
    ["h", "", /h is empty.*You can open/],
  ]) {
    await drop(opened, name, content);
    const alert = opened.page.getByRole("alert").filter({ hasText: name });
    await alert.waitFor();
    assert.match((await alert.innerText()).replaceAll(/\s+/g, " "), words);
    await title(opened, "The primary crashes").waitFor();
  }
  await drop(opened, "windows.json", utf16);
  await title(opened, "Zoë’s own").waitFor();
  opened.assertNoProblems();
  await opened.close();
});

test("a Compose file says what was guessed, opens as a design without its secrets, and is saved for Mermaid", async () => {
  const opened = await openPage(browser, { url: `${settings.url}#/learn`, screen: { viewport: { width: 1280, height: 720 } } });
  const { page } = opened;
  const compose = `services:
  shop: {build: ., environment: ["DB=mysql://root:hunter2@orders"]}
  orders: {image: mariadb}
  "<b>charts</b>": {image: grafana/grafana}`;
  await drop(opened, "compose.yaml", compose);
  await page.getByRole("dialog").getByText("<b>charts</b>: it monitors").waitFor();
  await opened.takeScreenshot("imported");
  await page.getByRole("button", { name: "Open the design" }).click();
  await page.getByRole("button", { name: "Pause", exact: true }).waitFor();
  assert.doesNotMatch(await runCommandLine("show", page.url(), "--as-design"), /hunter2/);
  const [download] = await Promise.all([page.waitForEvent("download"), fromDesignMenu(page, "Imported system", /Mermaid/)]);
  assert.equal(await readFile(await download.path(), "utf8"), await runCommandLine("export", page.url()));
  opened.assertNoProblems();
  await opened.close();
});
