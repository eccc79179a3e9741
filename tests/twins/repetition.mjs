// Repeats an experiment that mostly waits, with its runs side by side.

import { setTimeout as sleep } from "node:timers/promises";

import { Sandbox } from "./sandbox.mjs";
import { spreadOf } from "./statistics.mjs";

/**
 * @typedef {{facts: Record<string, number>, lagMs: number}} Run `lagMs` is the longest stall of the harness.
 *
 * @typedef {object} Plan
 * @property {number} runs
 * @property {number} startMs The pause before another run of any experiment starts. Starting a cluster takes seconds of CPU time.
 * @property {number} lagMsMax A run that stalls for longer is repeated.
 */

const ATTEMPTS = 3;
/** @type {Promise<void>} */
let lastTurn = Promise.resolve();

/**
 * Gives each run a sandbox of its own.
 * @param {Plan} plan
 * @param {(sandbox: Sandbox, phase: number) => Promise<Run>} run The phases are evenly spaced between 0 and 1. They place
 *   the fault within the period of a server's timer.
 * @returns {Promise<import("./runner.mjs").Observation>} The median, minimum and maximum of each fact.
 */
export async function repeatSideBySide({ runs, startMs, lagMsMax }, run) {
  /** @type {(phase: number) => Promise<Record<string, number>>} */
  const undisturbed = async (phase) => {
    for (let attempt = 1; attempt <= ATTEMPTS; attempt++) {
      await takeTurn(startMs);
      const sandbox = new Sandbox();
      const { facts, lagMs } = await run(sandbox, phase).finally(() => sandbox.close());
      if (lagMs <= lagMsMax) return facts;
      console.error(`A run stalled for ${Math.round(lagMs)} ms in attempt ${attempt} of ${ATTEMPTS}`);
    }
    throw new Error("the machine is too busy. Try again when it has less to do.");
  };
  const started = Array.from({ length: runs }, (_, index) => undisturbed((index + 0.5) / runs));
  // No run may outlast a failed experiment.
  await Promise.allSettled(started);
  return { requests: [], facts: { runs, ...spreadOf(await Promise.all(started)) } };
}

/** Resolves when all earlier turns are over. @param {number} lengthMs */
function takeTurn(lengthMs) {
  const turn = lastTurn;
  lastTurn = turn.then(() => sleep(lengthMs));
  return turn;
}
