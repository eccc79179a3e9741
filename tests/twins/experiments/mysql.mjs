// MySQL is killed, loses its replica, is replaced by its replica, or has too many clients.

import mysql from "mysql2/promise";

import { Pool } from "../clients/pool.mjs";
import { kill, pause, runLoad } from "../load.mjs";
import { uniform } from "../random.mjs";
import { MySql } from "../servers/mysql.mjs";
import { promote, startReplicated } from "../servers/replication.mjs";

/** @type {import("../runner.mjs").Experiment[]} */
export const EXPERIMENTS = [
  { name: "mysql-kill", run: (sandbox) => killed(sandbox, { startedAgainMs: 8000, durationMs: 25_000 }) },
  { name: "mysql-restart", run: (sandbox) => killed(sandbox, { startedAgainMs: 3000, durationMs: 20_000 }) },
  { name: "mysql-semi-sync", run: semiSync },
  { name: "mysql-max-connections", run: maxConnections },
  { name: "mysql-promote", run: promoted },
].map((experiment) => ({ ...experiment, programs: ["mysqld"] }));

/** The only server is killed at 3 s. The operating system's cache survives, so this is no loss of power. */
async function killed(sandbox, { startedAgainMs, durationMs }) {
  const server = await MySql.start(sandbox);
  const pool = await new Pool(sandbox, server).fill();
  const steps = kill(server.daemon, 3000, startedAgainMs);
  const load = await runInserts(() => pool, { ratePerS: 100, patienceMs: 1000, durationMs, steps });
  await server.ready();
  return { ...load, facts: { acknowledged_lost: await countLost(load.requests, server) } };
}

/** The replica is paused for longer than the semi-synchronous time-out, and then for less. */
async function semiSync(sandbox) {
  const { primary, replica } = await startReplicated(sandbox, { semiSyncTimeoutMs: 2000 });
  const pool = await new Pool(sandbox, primary).fill();
  const steps = [...pause(replica.daemon, 5000, 11_000), ...pause(replica.daemon, 16_000, 17_000)];
  return runInserts(() => pool, { ratePerS: 50, patienceMs: 10_000, durationMs: 20_000, steps });
}

/** The primary dies for good, and its asynchronous replica is promoted 5 s later. */
async function promoted(sandbox) {
  const { primary, replica } = await startReplicated(sandbox);
  let pool = await new Pool(sandbox, primary).fill();
  const failOver = async () => {
    await promote(replica);
    pool = new Pool(sandbox, replica);
  };
  const steps = [
    [5000, () => primary.daemon.kill()],
    [10_000, failOver],
  ];
  const load = await runInserts(() => pool, { ratePerS: 100, patienceMs: 1000, durationMs: 16_000, steps });
  return { ...load, facts: { acknowledged_lost: await countLost(load.requests, replica) } };
}

/** Each of 200 clients keeps a connection once it has one, and otherwise tries to connect at each request. */
async function maxConnections(sandbox) {
  const clientCount = 200;
  const server = await MySql.start(sandbox, ["--max-connections=151"]);
  await server.populate(clientCount);
  /** @type {Map<number, Promise<mysql.Connection>>} Holds attempts too, so that no client makes two at once. */
  const connections = new Map();
  const connect = async (client) => {
    try {
      const connection = await mysql.createConnection(server.login);
      connection.on("error", () => connections.delete(client));
      sandbox.onClose(() => connection.destroy());
      return connection;
    } catch (error) {
      connections.delete(client);
      throw error;
    }
  };
  const served = new Set();
  const drawClient = uniform("clients");
  const send = async () => {
    const client = Math.floor(drawClient() * clientCount);
    if (!connections.has(client)) connections.set(client, connect(client));
    const connection = await connections.get(client);
    await connection.query("SELECT value FROM items WHERE id = ?", [client]);
    served.add(client);
    return "ok";
  };
  const load = await runLoad({ ratePerS: 100, writeShare: 0, patienceMs: 1000, durationMs: 30_000, send });
  return { ...load, facts: { clients_served: served.size } };
}

/** Each request inserts a row whose id is the request's index. @param {() => Pool} currentPool */
function runInserts(currentPool, load) {
  const send = async ({ index, signal }) => {
    await currentPool().query("INSERT INTO items VALUES (?, 'row')", [index], signal);
    return "ok";
  };
  return runLoad({ ...load, writeShare: 1, send });
}

/** How many acknowledged inserts a server lacks. @param {import("../recording.mjs").Request[]} requests @param {MySql} server */
async function countLost(requests, server) {
  const stored = new Set((await server.administer("SELECT id FROM twins.items")).map(({ id }) => id));
  return requests.filter(([, , , outcome], index) => outcome === "ok" && !stored.has(index)).length;
}
