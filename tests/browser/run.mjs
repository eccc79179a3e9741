// Serves the site and runs the browser's tests against it: `cargo xtask test` starts this with the files to run.

import { spawn } from "node:child_process";

import { serve } from "./host.mjs";

/** A path unlike the one that anybody develops at: what loads there loads by relative URL. */
const DEEP_PATH = "/a/deep/sub-path/";

const [site, deep] = [await serve(), await serve({ at: DEEP_PATH })];
/** Files that measure how fast the page is: two browsers on two cores would measure each other. */
const MEASURING = ["hosting", "loading", "speed"];

/** So long may a file take: one that hangs fails, and does not keep all others from being seen. */
const FILE_LIMIT_MS = (process.env.FAULTLINE_LONG ? Number(process.env.FAULTLINE_MINUTES ?? 60) + 15 : 10) * 60_000;

const isMeasuring = (file) => MEASURING.some((name) => file.endsWith(`${name}.test.mjs`));
const options = process.argv.slice(2).filter((argument) => argument.startsWith("--"));
const files = process.argv.slice(2).filter((argument) => !argument.startsWith("--"));
const passed = [
  await run(files.filter((file) => !isMeasuring(file)), 2),
  await run(files.filter(isMeasuring), 1),
];
process.exit(passed.every(Boolean) ? 0 : 1);

/** Runs so many of some files at once, and says whether all passed. */
async function run(files, atOnce) {
  if (files.length === 0) return true;
  const how = ["--test", "--test-reporter=spec", `--test-concurrency=${atOnce}`, `--test-timeout=${FILE_LIMIT_MS}`];
  const tests = spawn(process.execPath, [...how, ...options, ...files], {
    stdio: "inherit",
    env: { ...process.env, FAULTLINE_URL: site.url, FAULTLINE_DEEP_URL: deep.url },
  });
  return new Promise((resolve) => tests.on("exit", (code) => resolve(code === 0)));
}
