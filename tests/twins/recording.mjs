// The format of recordings/NAME.json.

import { writeFileSync } from "node:fs";
import path from "node:path";

/**
 * "hit" and "miss" replace "ok" behind a cache. "timed_out": the client gave up. "refused": no connection was made.
 * "reset": the connection was lost under way. "other" should not occur.
 * @typedef {"ok" | "hit" | "miss" | "timed_out" | "refused" | "reset" | "http_502" | "http_503" | "http_504"
 *   | "too_many_connections" | "other"} Outcome
 *
 * @typedef {"read" | "write"} Kind
 * @typedef {[begunMs: number, tookMs: number, kind: Kind, outcome: Outcome]} Request
 *
 * @typedef {object} Recording
 * @property {string} name
 * @property {string} date YYYY-MM-DD, in UTC.
 * @property {string[]} servers Products with their versions.
 * @property {Record<string, number>} facts What the requests do not show.
 * @property {Request[]} requests In the order of their beginning, in whole milliseconds from the start of the load.
 */

const REQUESTS_PER_LINE = 6;

/** @param {string} folder @param {Recording} recording */
export function writeRecording(folder, { requests, ...head }) {
  const fields = Object.entries(head).map(([key, value]) => `  "${key}": ${JSON.stringify(value)},\n`);
  const lines = [];
  for (let first = 0; first < requests.length; first += REQUESTS_PER_LINE) {
    lines.push(`\n    ${JSON.stringify(requests.slice(first, first + REQUESTS_PER_LINE)).slice(1, -1)}`);
  }
  const list = lines.length > 0 ? `[${lines.join(",")}\n  ]` : "[]";
  writeFileSync(path.join(folder, `${head.name}.json`), `{\n${fields.join("")}  "requests": ${list}\n}\n`);
}

/** The count of each outcome, and the facts, on one line. @param {Recording} recording */
export function summaryOf({ requests, facts }) {
  const counts = {};
  for (const [, , , outcome] of requests) counts[outcome] = (counts[outcome] ?? 0) + 1;
  return Object.entries({ ...counts, ...facts })
    .map(([name, count]) => `${name} ${count}`)
    .join(", ");
}
