// nginx's proxy cache as one edge of a CDN, which begins empty: its copies expire, its origin is slow, or its origin is frozen.
//
// nginx counts a time to live in whole seconds of the wall clock: with `proxy_cache_valid 2s`, a copy lives 2 to 3 s. The simulated
// side has the middle, 2.5 s. The load begins with a second of that clock, so that every recording meets it in the same phase.

import { setTimeout as sleep } from "node:timers/promises";

import { readRow } from "../clients/http.mjs";
import { pause, runLoad } from "../load.mjs";
import { LOOPBACK } from "../ports.mjs";
import { zipf } from "../random.mjs";
import { startNginxCache, startOrigin } from "../servers/http.mjs";

const ZIPF_THETA = 0.99;
const STALE = "proxy_cache_use_stale updating; proxy_cache_background_update on;";

const SLOW_ORIGIN = { keys: 100, ttlS: 60, delayMs: 1000, patienceMs: 5000 };
/** At a higher rate, the reads that wait for the origin would use up nginx's 1,024 connections, two each. */
const FROZEN_ORIGIN = { keys: 100, ttlS: 2, frozen: true, ratePerS: 100 };

/** @type {import("../runner.mjs").Experiment[]} */
export const EXPERIMENTS = [
  cached("nginx-cache-ttl", { keys: 1000, ttlS: 2 }),
  cached("nginx-cache-no-lock", SLOW_ORIGIN),
  cached("nginx-cache-lock", { ...SLOW_ORIGIN, directive: "proxy_cache_lock on;" }),
  cached("nginx-cache-pause", FROZEN_ORIGIN),
  cached("nginx-cache-stale-pause", { ...FROZEN_ORIGIN, directive: STALE }),
];

/**
 * @param {string} name
 * @param {object} settings
 * @param {number} settings.keys
 * @param {number} settings.ttlS
 * @param {string} [settings.directive] More for the cache's `location`.
 * @param {number} [settings.delayMs] How long the origin takes.
 * @param {boolean} [settings.frozen] Whether the origin stands still from 4 to 9 s.
 * @param {number} [settings.patienceMs]
 * @param {number} [settings.ratePerS]
 * @returns {import("../runner.mjs").Experiment}
 */
function cached(name, { keys, ttlS, directive = "", delayMs = 0, frozen = false, patienceMs = 1000, ratePerS = 200 }) {
  /** @param {import("../sandbox.mjs").Sandbox} sandbox */
  const run = async (sandbox) => {
    const origin = await startOrigin(sandbox, delayMs);
    const { port } = await startNginxCache(sandbox, origin, `proxy_cache_valid ${ttlS}s; ${directive}`);
    const drawKey = zipf(keys, ZIPF_THETA);
    const steps = frozen ? pause(origin.daemon, 4000, 9000) : [];
    await sleep(1000 - (Date.now() % 1000));
    const send = (/** @type {import("../load.mjs").Call} */ { signal }) => readRow(port, drawKey(), signal);
    const seen = await runLoad({ ratePerS, writeShare: 0, durationMs: 10_000, patienceMs, steps, send });
    const count = await fetch(`http://${LOOPBACK}:${origin.port}/count`);
    return { ...seen, facts: { origin_requests: Number(await count.text()) } };
  };
  return { name, programs: ["nginx"], run };
}
