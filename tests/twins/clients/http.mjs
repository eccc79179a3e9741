// An HTTP client that opens a new connection for each request.

import { request } from "node:http";

import { LOOPBACK } from "../ports.mjs";

const OUTCOME_OF_STATUS = { 200: "ok", 502: "http_502", 503: "http_503", 504: "http_504" };
/** The values of nginx's `$upstream_cache_status` for an answer from its own copy. */
const FROM_COPY = ["HIT", "STALE", "UPDATING"];

/**
 * Sends a read as GET and a write as POST, and closes the connection if the client gives up.
 * @param {number} port
 * @param {Pick<import("../load.mjs").Call, "kind" | "signal">} call
 * @returns {Promise<import("../recording.mjs").Outcome>}
 */
export function sendHttp(port, { kind, signal }) {
  return new Promise((resolve, reject) => {
    const method = kind === "write" ? "POST" : "GET";
    request({ host: LOOPBACK, port, method, agent: false, signal }, (response) => {
      response.on("error", reject);
      response.on("end", () => resolve(OUTCOME_OF_STATUS[response.statusCode] ?? "other"));
      response.resume();
    })
      .on("error", reject)
      .end(kind === "write" ? "row" : undefined);
  });
}

/**
 * Reads a row through nginx's cache.
 * @param {number} port @param {number} key @param {AbortSignal} signal
 * @returns {Promise<import("../recording.mjs").Outcome>}
 */
export function readRow(port, key, signal) {
  return new Promise((resolve, reject) => {
    request({ host: LOOPBACK, port, path: `/rows/${key}`, agent: false, signal }, (response) => {
      const outcome = OUTCOME_OF_STATUS[response.statusCode] ?? "other";
      const found = FROM_COPY.includes(response.headers["x-cache"]) ? "hit" : "miss";
      response.on("error", reject);
      response.on("end", () => resolve(outcome === "ok" ? found : outcome));
      response.resume();
    })
      .on("error", reject)
      .end();
  });
}

/** Whether a read succeeds within a second. @param {number} port */
export const answersHttp = async (port) => (await sendHttp(port, { kind: "read", signal: AbortSignal.timeout(1000) })) === "ok";
