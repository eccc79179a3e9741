// Three members of etcd: the leader is killed, or the majority is.

import { setTimeout as sleep } from "node:timers/promises";

import { startEtcd } from "../servers/etcd.mjs";

const KILLS = 31;
const WRITE_EVERY_MS = 20;
const PATIENCE_MS = 1000;

/** @type {import("../runner.mjs").Experiment[]} */
export const EXPERIMENTS = [
  { name: "etcd-kill", programs: ["etcd"], run: killLeaders },
  { name: "etcd-minority", programs: ["etcd"], run: (sandbox) => readFromMinority(sandbox, false) },
  { name: "etcd-minority-serializable", programs: ["etcd"], run: (sandbox) => readFromMinority(sandbox, true) },
];

/** The median time from the leader's death until a write succeeds. @param {import("../sandbox.mjs").Sandbox} sandbox */
async function killLeaders(sandbox) {
  const members = await startEtcd(sandbox, 3);
  const outagesMs = [];
  while (outagesMs.length < KILLS) {
    const leads = await Promise.all(members.map((member) => member.leads()));
    const leader = members[leads.indexOf(true)];
    await leader.daemon.kill();
    outagesMs.push(await timeUntilWrite(members.filter((member) => member !== leader)));
    leader.daemon.start();
    await leader.daemon.until(() => leader.write(500));
    await sleep(500 + 100 * Math.random());
  }
  outagesMs.sort((one, other) => one - other);
  return { requests: [], facts: { kills: KILLS, outage_ms: Math.round(outagesMs[KILLS >> 1]) } };
}

/** A write that is sent while nobody leads hangs, so new ones follow it. @param {import("../servers/etcd.mjs").Member[]} survivors */
async function timeUntilWrite(survivors) {
  const begun = performance.now();
  /** @type {number[]} */
  const succeededMs = [];
  for (let sent = 0; succeededMs.length === 0; sent++) {
    survivors[sent % survivors.length].write(PATIENCE_MS).then(
      () => succeededMs.push(performance.now() - begun),
      () => {},
    );
    await sleep(WRITE_EVERY_MS);
  }
  return succeededMs[0];
}

/** Two members are killed after a second, and the third is read. @param {import("../sandbox.mjs").Sandbox} sandbox @param {boolean} serializable */
async function readFromMinority(sandbox, serializable) {
  const [survivor, ...others] = await startEtcd(sandbox, 3);
  const origin = performance.now();
  /** @type {() => Promise<import("../recording.mjs").Request>} */
  const read = async () => {
    const begunMs = performance.now() - origin;
    const isOk = await survivor.read(serializable, PATIENCE_MS).then(
      () => true,
      () => false,
    );
    return [Math.round(begunMs), Math.round(performance.now() - origin - begunMs), "read", isOk ? "ok" : "timed_out"];
  };
  const killed = sleep(1000).then(() => Promise.all(others.map(({ daemon }) => daemon.kill())));
  const reads = [];
  while (performance.now() - origin < 5000) {
    reads.push(read());
    await sleep(100);
  }
  await killed;
  return { requests: await Promise.all(reads), facts: {} };
}
