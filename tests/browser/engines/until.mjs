// Waiting for a condition, for browsers whose drivers cannot.

import { setTimeout as delay } from "node:timers/promises";

/** Only ends a test that has failed: far more than anything takes on a busy machine. */
const WAIT_MS_MAX = 120_000;
const POLL_MS = 100;

/** Asks `probe` until it gives something truthy, and returns that. `what` completes "waited in vain for". */
export async function until(what, probe) {
  for (const deadline = Date.now() + WAIT_MS_MAX; Date.now() < deadline; await delay(POLL_MS)) {
    const found = await probe();
    if (found) return found;
  }
  throw new Error(`waited in vain for ${what}`);
}
