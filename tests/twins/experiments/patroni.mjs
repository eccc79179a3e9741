// Patroni with etcd, a PostgreSQL primary and two standbys: the primary's machine is killed or frozen, or etcd is killed,
// while a client writes.
//
// The outage depends on the age of the leader's lease, so the runs place the fault evenly between two renewals. The
// facts are medians over the runs, with times counted from the fault.

import pg from "pg";

import { PrimaryClient } from "../clients/primary.mjs";
import { kill, runLoad } from "../load.mjs";
import { repeatSideBySide } from "../repetition.mjs";
import { LOOP_MS, PATIENCE_MS, startPatroni } from "../servers/patroni.mjs";

/**
 * @typedef {import("../servers/patroni.mjs").Machine} Machine
 * @typedef {import("../load.mjs").Step} Step
 *
 * @typedef {object} Setting
 * @property {import("../daemon.mjs").Daemon} etcd
 * @property {Machine} primary As at the start.
 * @property {number} atMs The time of the fault.
 * @property {Record<string, number>} facts Takes what only this fault measures.
 *
 * @typedef {(setting: Setting) => Promise<Step[]>} Fault
 */

/** The limit on stalls is a fiftieth of the outages that are measured. */
const PLAN = { runs: 5, startMs: 11_000, lagMsMax: 500 };
const LOAD = { ratePerS: 20, writeShare: 1, patienceMs: PATIENCE_MS, durationMs: 100_000 };
const EARLIEST_FAULT_MS = 2 * LOOP_MS;
/** Longer than the lease of 30 s and the failover after it. */
const AWAY_MS = 45_000;
const CUT_MS = 5000;
/** Longer than a loop, so that the leader has published how far it is ahead. */
const BEHIND_MS = 15_000;
/** Twice `maximum_lag_on_failover`. */
const BEHIND_BYTES = 2 * 1_048_576;

/** Killing only PostgreSQL would cause no failover: Patroni starts it again. @type {Fault} */
const killed = async ({ primary, atMs }) => [[atMs, () => primary.signal("SIGKILL")]];

/** @type {Fault} */
const etcdKilled = async ({ etcd, atMs }) => kill(etcd, atMs, atMs + AWAY_MS);

/** A second client keeps its connection to the frozen primary, and writes to it when it returns. @type {Fault} */
async function frozen({ primary, atMs, facts }) {
  const stale = new pg.Client(primary.login);
  stale.on("error", () => {});
  await stale.connect();
  const resume = async () => {
    primary.signal("SIGCONT");
    Object.assign(facts, await writeUntilDemoted(stale));
  };
  return [
    [atMs, () => primary.signal("SIGSTOP")],
    [atMs + AWAY_MS, resume],
  ];
}

/** The standbys receive nothing for the last seconds before the kill. @type {Fault} */
async function cutAndKilled(setting) {
  return [await cutStandbys(setting.primary, setting.atMs - CUT_MS), ...(await killed(setting))];
}

/** The standbys are too far behind to be promoted. The killed primary is started again later. @type {Fault} */
async function farAheadAndKilled(setting) {
  const { primary, atMs } = setting;
  return [
    await cutStandbys(primary, atMs - BEHIND_MS),
    [atMs - BEHIND_MS, () => primary.pool.query("SELECT pg_logical_emit_message(true, 'padding', repeat('x', $1))", [BEHIND_BYTES])],
    ...(await killed(setting)),
    [atMs + AWAY_MS, () => primary.restart()],
  ];
}

/** @type {[name: string, fault: Fault, isSynchronous: boolean][]} */
const CASES = [
  ["kill", killed, false],
  ["kill-sync", killed, true],
  ["pause", frozen, false],
  ["pause-sync", frozen, true],
  ["etcd", etcdKilled, false],
  ["etcd-sync", etcdKilled, true],
  ["cut", cutAndKilled, false],
  ["cut-sync", cutAndKilled, true],
  ["behind", farAheadAndKilled, false],
];

/** @type {import("../runner.mjs").Experiment[]} */
export const EXPERIMENTS = CASES.map(([name, fault, isSynchronous]) => ({
  name: `patroni-${name}`,
  programs: ["patroni", "postgres", "etcd"],
  light: true,
  run: () => repeatSideBySide(PLAN, (sandbox, phase) => writeThroughFault(sandbox, fault, isSynchronous, phase)),
}));

/**
 * Each write has a row of its own.
 * @param {import("../sandbox.mjs").Sandbox} sandbox @param {Fault} fault @param {boolean} isSynchronous @param {number} phase
 * @returns {Promise<import("../repetition.mjs").Run>}
 */
async function writeThroughFault(sandbox, fault, isSynchronous, phase) {
  const { etcd, primary, machines } = await startPatroni(sandbox, isSynchronous);
  await primary.pool.query("CREATE TABLE writes (id integer)");
  const client = new PrimaryClient(sandbox, machines, primary);
  const atMs = EARLIEST_FAULT_MS + phase * LOOP_MS;
  /** @type {Record<string, number>} */
  const facts = {};
  const steps = await fault({ etcd, primary, atMs, facts });
  await primary.renewal();
  const { requests, lagMs } = await runLoad({ ...LOAD, steps, send: ({ index }) => client.write("INSERT INTO writes VALUES ($1)", [index]) });

  if (!client.primary) throw new Error("no server took writes at the end");
  const stored = new Set((await client.primary.pool.query("SELECT id FROM writes")).rows.map(({ id }) => id));
  const [stopMs, resumeMs] = longestGap(requests);
  Object.assign(facts, {
    no_writes_ms: resumeMs - stopMs,
    writes_stop_ms: stopMs - atMs,
    writes_resume_ms: resumeMs - atMs,
    acknowledged_lost: requests.filter(([, , , outcome], index) => outcome === "ok" && !stored.has(index)).length,
    primary_changed: Number(client.primary !== primary),
  });
  return { facts, lagMs };
}

/** A step that stops the primary's WAL senders. Patroni and the clients are unaffected. @param {Machine} primary @param {number} atMs @returns {Promise<Step>} */
async function cutStandbys(primary, atMs) {
  const senders = await primary.walSenders();
  return [atMs, () => senders.forEach(({ pid }) => process.kill(pid, "SIGSTOP"))];
}

/** Counts the writes that a replaced primary acknowledges until Patroni stops it. The new primary has none of them. @param {pg.Client} client */
async function writeUntilDemoted(client) {
  const returnedAt = performance.now();
  const facts = { old_primary_acknowledged: 0, old_primary_acknowledges_ms: 0 };
  const write = () => client.query("INSERT INTO writes VALUES (-1)").catch(() => undefined);
  while (await write()) {
    facts.old_primary_acknowledged++;
    facts.old_primary_acknowledges_ms = performance.now() - returnedAt;
  }
  return facts;
}

/** The two successive acknowledgements that are furthest apart. @param {import("../recording.mjs").Request[]} requests */
function longestGap(requests) {
  const timesMs = requests.flatMap(([begunMs, tookMs, , outcome]) => (outcome === "ok" ? [begunMs + tookMs] : []));
  timesMs.sort((one, other) => one - other);
  const gaps = timesMs.slice(1).map((untilMs, index) => [timesMs[index], untilMs]);
  return gaps.reduce((longest, gap) => (gap[1] - gap[0] > longest[1] - longest[0] ? gap : longest));
}
