// Redis as a cache-aside cache, which begins empty: it is too small for its keys, or it is killed.

import { setTimeout as sleep } from "node:timers/promises";

import { Pool } from "../clients/pool.mjs";
import { kill, runLoad } from "../load.mjs";
import { zipf } from "../random.mjs";
import { MySql } from "../servers/mysql.mjs";
import { startRedis } from "../servers/redis.mjs";

const ZIPF_THETA = 0.99;
const LRU = { keys: 20_000, keysHeld: 2000, warmUpReads: 7000, countedReads: 14_000, ratePerS: 140 };
/** Large, so that the changing size of Redis's own buffers displaces few keys. */
const LRU_VALUE = "x".repeat(4000);

/** @type {import("../runner.mjs").Experiment[]} */
export const EXPERIMENTS = [
  { name: "redis-lru", programs: ["redis-server"], light: true, run: lru },
  { name: "redis-kill", programs: ["redis-server", "mysqld"], run: killed },
];

/**
 * The hit ratio of `allkeys-lru` with room for a tenth of the keys. The reads follow one another in real time, because
 * Redis's LRU clock ticks once a second: at full speed most keys look equally old, and the ratio is 2 points lower.
 */
async function lru(sandbox) {
  const { client } = await startRedis(sandbox);
  await limitMemory(client, LRU.keysHeld);
  const drawKey = zipf(LRU.keys, ZIPF_THETA);
  const origin = performance.now();
  let hits = 0;
  for (let index = 0; index < LRU.warmUpReads + LRU.countedReads; index++) {
    const earlyMs = origin + (index * 1000) / LRU.ratePerS - performance.now();
    if (earlyMs > 0) await sleep(earlyMs);
    const key = String(drawKey());
    if ((await client.get(key)) === null) await client.set(key, LRU_VALUE);
    else if (index >= LRU.warmUpReads) hits++;
  }
  return { requests: [], facts: { reads: LRU.countedReads, hits, keys_held: await client.dbsize() } };
}

/** Sets `maxmemory` to what that many keys take, and leaves the cache empty. */
async function limitMemory(client, keys) {
  for (let key = 0; key < keys; key++) await client.set(String(key), LRU_VALUE);
  const [, usedBytes] = /^used_memory:(\d+)/m.exec(await client.info("memory"));
  await client.flushall();
  await client.config("SET", "maxmemory", usedBytes, "maxmemory-policy", "allkeys-lru");
}

/** Redis has room for all keys, is killed, and comes back empty. A read that Redis fails goes to MySQL, as a miss. */
async function killed(sandbox) {
  const keys = 2000;
  const store = await MySql.start(sandbox);
  await store.populate(keys);
  const pool = await new Pool(sandbox, store).fill();
  const { daemon, client } = await startRedis(sandbox, { commandTimeout: 50 });
  const drawKey = zipf(keys, ZIPF_THETA);
  const send = async ({ signal }) => {
    const key = drawKey();
    if ((await client.get(String(key)).catch(() => null)) !== null) return "hit";
    const [{ value }] = await pool.query("SELECT value FROM items WHERE id = ?", [key], signal);
    // The answer does not wait for the cache to be filled.
    client.set(String(key), value).catch(() => {});
    return "miss";
  };
  const steps = kill(daemon, 10_000, 15_000);
  return runLoad({ ratePerS: 200, writeShare: 0, patienceMs: 1000, durationMs: 25_000, steps, send });
}
