// Serf with 5 and 20 members: one is killed, is frozen and returns, or joins.
//
// The facts are the times until the first and the last of the other members know, as medians over several runs.

import { monitorEventLoopDelay } from "node:perf_hooks";
import { setTimeout as sleep } from "node:timers/promises";

import { repeatSideBySide } from "../repetition.mjs";
import { LAG_MS_MAX } from "../runner.mjs";
import { Agent, startSerf } from "../servers/serf.mjs";

/**
 * @typedef {import("../sandbox.mjs").Sandbox} Sandbox
 * @typedef {(sandbox: Sandbox, others: Agent[], subject: Agent) => Promise<Record<string, number>>} Change
 */

const PLAN = { runs: 21, startMs: 2500, lagMsMax: LAG_MS_MAX };
/** Long enough for the gossip about the initial joins to end. */
const SETTLE_MS = 10_000;
const PROBE_INTERVAL_MS = 1000;
const FROZEN_MS = 20_000;

/** @type {Change} */
async function killed(_sandbox, others, subject) {
  const killedAt = performance.now();
  await subject.daemon.kill();
  return timesUntilKnown(others, subject, false, killedAt);
}

/** @type {Change} */
async function frozen(_sandbox, others, subject) {
  subject.daemon.signal("SIGSTOP");
  const [dead] = await Promise.all([timesUntilKnown(others, subject, false, performance.now()), sleep(FROZEN_MS)]);
  subject.daemon.signal("SIGCONT");
  return { ...dead, ...(await timesUntilKnown(others, subject, true, performance.now())) };
}

/** The times include the start of the command `serf join`. @type {Change} */
async function joined(sandbox, others, subject) {
  const askedAt = performance.now();
  await subject.join(sandbox, others.slice(0, 1));
  return timesUntilKnown(others, subject, true, askedAt);
}

/** @type {import("../runner.mjs").Experiment[]} */
export const EXPERIMENTS = [5, 20].flatMap((members) =>
  Object.entries({ kill: killed, pause: frozen, join: joined }).map(([name, change]) => ({
    name: `serf-${name}-${members}`,
    programs: ["serf"],
    light: true,
    run: () => repeatSideBySide(PLAN, (sandbox, phase) => observe(sandbox, members, change, phase)),
  })),
);

/**
 * @param {Sandbox} sandbox @param {number} members Including the one that changes. @param {Change} change @param {number} phase
 * @returns {Promise<import("../repetition.mjs").Run>}
 */
async function observe(sandbox, members, change, phase) {
  const agents = await startSerf(sandbox, change === joined ? members - 1 : members);
  const subject = change === joined ? await Agent.start(sandbox, "newcomer") : agents.pop();
  await sleep(SETTLE_MS + phase * PROBE_INTERVAL_MS);
  const stalls = monitorEventLoopDelay();
  stalls.enable();
  const facts = await change(sandbox, agents, subject).finally(() => stalls.disable());
  return { facts, lagMs: stalls.max / 1e6 };
}

/**
 * Waits until all of `others` believe that `subject` is alive, or that it is dead.
 * @param {Agent[]} others @param {Agent} subject @param {boolean} isAlive @param {number} origin By `performance.now()`.
 * @returns {Promise<Record<string, number>>}
 */
async function timesUntilKnown(others, subject, isAlive, origin) {
  const timesMs = [];
  for (const { daemon, beliefs } of others) {
    await daemon.until(async () => beliefs.get(subject.name)?.isAlive === isAlive);
    timesMs.push(beliefs.get(subject.name).since - origin);
  }
  const state = isAlive ? "alive" : "dead";
  return { [`first_knows_${state}_ms`]: Math.min(...timesMs), [`last_knows_${state}_ms`]: Math.max(...timesMs) };
}
