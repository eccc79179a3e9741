// Sharing where browsers have no clipboard, as over plain http, or where it refuses: the text is shown, selected.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { fromPlayback, traceOf } from "./controls.mjs";
import { launchBrowser, long, openPage, settings } from "./harness.mjs";

/** A name that is no secure context, unlike the own computer's. */
const CLASSROOM = "classroom.test";
const overHttp = settings.url.replace("127.0.0.1", CLASSROOM);
const refuse = () =>
  Object.defineProperty(Navigator.prototype, "clipboard", { get: () => ({ writeText: () => Promise.reject(new Error("refused")) }) });

let browser;
before(async () => (browser = await launchBrowser([`--host-resolver-rules=MAP ${CLASSROOM} 127.0.0.1`])));
after(() => browser.close());

/** The text that is shown to be copied, once it is known that all of it is selected. */
async function shown(opened, name) {
  const field = opened.page.getByRole("textbox", { name });
  await field.waitFor();
  await opened.page.getByText("Press Ctrl+C").waitFor();
  const { value, selected, isFocused } = await field.evaluate((element) => ({
    value: element.value,
    selected: element.value.slice(element.selectionStart, element.selectionEnd),
    isFocused: document.activeElement === element,
  }));
  assert.ok(isFocused, "the keyboard is there");
  assert.equal(selected, value, "all of it is selected");
  return value;
}

for (const [why, url, prepare] of [
  ["over http there is none", overHttp, undefined],
  ["it refuses", settings.url, (page) => page.addInitScript(refuse)],
]) {
  test(`without a clipboard, link, embed code and trace hash are shown to be copied: ${why}`, long, async () => {
    const opened = await openPage(browser, { url: `${url}#/s/primary-crash`, prepare });
    const { page } = opened;
    const button = (name) => page.getByRole("button", { name });
    await page.getByRole("button", { name: "Pause", exact: true }).click();
    const hasClipboard = await page.evaluate(() => navigator.clipboard !== undefined);
    assert.equal(hasClipboard, prepare !== undefined);
    await page.getByRole("button", { name: "Share", exact: true }).click();
    const link = await shown(opened, "Copy the link");
    assert.match(link, /#1\./);
    assert.equal(link, page.url());
    assert.deepEqual(await opened.accessibilityViolations(), []);
    await button("Copy embed code").click();
    assert.ok((await shown(opened, "Copy the embed code")).includes(`embed.html#${link.split("#")[1]}`));
    await page.keyboard.press("Escape");
    const trace = await traceOf(page);
    await fromPlayback(page, /^Copy the trace/);
    assert.equal(await shown(opened, "Copy the trace hash"), trace);
    opened.assertNoProblems();
    await opened.close();
  });
}

test("without a clipboard the link of an interview is shown too", async () => {
  const opened = await openPage(browser, { url: `${overHttp}#/interview/url-shortener/clarify` });
  await opened.page.getByRole("button", { name: "Copy the link" }).click();
  assert.equal(await shown(opened, "Copy the link"), opened.page.url());
  opened.assertNoProblems();
  await opened.close();
});
