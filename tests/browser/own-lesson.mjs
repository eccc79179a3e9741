// A teacher's own lesson, with a scenario and an image of its own. Its run is over at once.

import { copyFile, readFile, writeFile } from "node:fs/promises";
import path from "node:path";

import { SITE } from "./host.mjs";

const block = (kind, fields) => `\`\`\`${kind}\n${fields}\n\`\`\`\n`;
const prediction = (question, weight) =>
  block("predict", `question = "${question}"\nweight = ${weight}\nright = "So it is."\nwrong = "It is not so."
choices = [{ text = "Yes", when = "events > 0" }, { text = "No" }]`);

const LESSON = `+++
title = "Week 3: Q&A"
about = "Does it answer?"
+++

One server has no [replica](glossary). See [the whole run](#/s/one-server).

![A sketch](sketch.png)

${prediction("Does anything happen?", 3)}
${prediction("Are you sure?", 1)}
${block("figure", 'id = "one"\nscenario = "our-shop"\nassumes = "One server."\nuntil_ms = 200\nspeed = 10')}
${block("question", 'question = "Why?"\nanswer = "Users ask."')}`;

/** Writes the three files, and returns their paths: the lesson's first. */
export async function writeOwnLesson(lessons, scenarios = lessons) {
  const files = [path.join(lessons, "week-3.md"), path.join(scenarios, "our-shop.json"), path.join(lessons, "sketch.png")];
  await writeFile(files[0], LESSON);
  await writeFile(files[1], await readFile(path.join(SITE, "static/scenarios/one-server.json")));
  await copyFile(path.join(SITE, "static/icons/192.png"), files[2]);
  return files;
}

/** Makes the first prediction right and the second wrong, which is 3 of 4 points. */
export async function predict(page) {
  for (const [place, name] of ["Yes", "No"].entries()) {
    await page.getByRole("radio", { name }).nth(place).check();
    await page.getByRole("button", { name: "That is what I expect" }).first().click();
  }
  await page.getByText("Right predictions: 1 of 2.").waitFor();
}

/** Fails unless the lesson's image has come. */
export async function seeImage(page) {
  const image = page.getByRole("img", { name: "A sketch" });
  await image.scrollIntoViewIfNeeded();
  await image.evaluate((element) => element.decode());
}
