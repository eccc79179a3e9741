// Starts etcd and three machines, each a Patroni with its PostgreSQL. Patroni's time-outs and limits are its defaults.

import { spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import pg from "pg";

import { LOOPBACK, freePort } from "../ports.mjs";
import { startEtcd } from "./etcd.mjs";
import { unprivilegedOwner } from "./postgres.mjs";

/** @typedef {import("../sandbox.mjs").Sandbox} Sandbox */

/** Patroni's `loop_wait`: the leader renews its lease this often. */
export const LOOP_MS = 10_000;
/** How long a client waits for a connection, or for the answer to a statement. */
export const PATIENCE_MS = 1000;
const STANDBYS = 2;
const POLL_MS = 200;

/** A Patroni and its PostgreSQL, which fail together. */
export class Machine {
  #dataFolder;
  #isKilled = false;

  /** @param {import("../daemon.mjs").Daemon} patroni @param {string} dataFolder @param {pg.ClientConfig} login */
  constructor(patroni, dataFolder, login) {
    this.patroni = patroni;
    this.#dataFolder = dataFolder;
    this.login = login;
    this.pool = new pg.Pool({ ...login, connectionTimeoutMillis: PATIENCE_MS, query_timeout: PATIENCE_MS });
    // Failed statements report a lost connection. Without a listener, it would end the process.
    this.pool.on("error", () => {});
  }

  async isPrimary() {
    const { rows } = await this.pool.query("SELECT NOT pg_is_in_recovery() AS is_primary");
    return rows[0].is_primary;
  }

  /** The processes that stream this server's WAL to standbys. @returns {Promise<{pid: number, sync_state: string}[]>} */
  async walSenders() {
    const streaming = "state = 'streaming' AND application_name <> 'pg_basebackup'";
    return (await this.pool.query(`SELECT pid, sync_state FROM pg_stat_replication WHERE ${streaming}`)).rows;
  }

  /** Resolves when Patroni has next renewed its lease as the leader. */
  async renewal() {
    let hasRenewed = false;
    this.patroni.onLine((line) => (hasRenewed ||= line.includes("the leader with the lock")));
    await this.patroni.until(async () => hasRenewed);
  }

  /**
   * Signals Patroni and every process of PostgreSQL, each of which has a process group of its own.
   * @param {"SIGSTOP" | "SIGCONT" | "SIGKILL"} signal
   */
  signal(signal) {
    // The process IDs of a killed server may have been reused.
    if (this.#isKilled) return;
    this.#isKilled = signal === "SIGKILL";
    this.patroni.signal("SIGSTOP");
    const { postmaster, memorySegment } = this.#lockFile();
    if (postmaster) {
      // A stopped postmaster starts no process that the list would miss.
      signalProcess(postmaster, "SIGSTOP");
      const children = spawnSync("pgrep", ["-P", String(postmaster)], { encoding: "utf8" }).stdout.match(/\d+/g) ?? [];
      for (const pid of [...children.map(Number), postmaster]) signalProcess(pid, signal);
    }
    this.patroni.signal(signal);
    // A killed server does not free its System V memory segment.
    if (this.#isKilled && memorySegment) spawnSync("ipcrm", ["-m", memorySegment]);
  }

  /** Starts Patroni after a kill. It starts PostgreSQL. */
  async restart() {
    await this.patroni.kill();
    this.patroni.start();
    this.#isKilled = false;
  }

  /** Reads postmaster.pid, which exists while PostgreSQL runs. @returns {{postmaster?: number, memorySegment?: string}} */
  #lockFile() {
    try {
      const lines = readFileSync(path.join(this.#dataFolder, "postmaster.pid"), "utf8").split("\n");
      // A server in single-user mode, as during initdb, writes its process ID with a minus sign.
      return { postmaster: Math.abs(Number(lines[0])), memorySegment: lines[6]?.trim().split(/\s+/)[1] };
    } catch (error) {
      if (error.code !== "ENOENT") throw error;
      return {};
    }
  }
}

/**
 * Returns once both standbys stream from the primary, and one is synchronous if that is asked for.
 * @param {Sandbox} sandbox @param {boolean} isSynchronous Patroni's `synchronous_mode`.
 * @returns {Promise<{etcd: import("../daemon.mjs").Daemon, primary: Machine, machines: Machine[]}>}
 */
export async function startPatroni(sandbox, isSynchronous) {
  const [etcd] = await startEtcd(sandbox, 1);
  const cluster = { etcdHost: new URL(etcd.url).host, password: randomUUID(), isSynchronous };
  const primary = await startMachine(sandbox, "machine-1", cluster);
  await primary.patroni.until(() => sleep(POLL_MS).then(() => primary.isPrimary()));
  const machines = [primary];
  while (machines.length <= STANDBYS) machines.push(await startMachine(sandbox, `machine-${machines.length + 1}`, cluster));
  await primary.patroni.until(async () => {
    await sleep(POLL_MS);
    const senders = await primary.walSenders();
    return senders.length === STANDBYS && senders.some(({ sync_state }) => sync_state === "sync") === isSynchronous;
  });
  return { etcd: etcd.daemon, primary, machines };
}

/** @param {Sandbox} sandbox @param {string} name @param {{etcdHost: string, password: string, isSynchronous: boolean}} cluster */
async function startMachine(sandbox, name, { etcdHost, password, isSynchronous }) {
  const [port, apiPort] = [await freePort(), await freePort()];
  /** @type {(port: number) => object} */
  const listeningOn = (port) => ({ listen: `${LOOPBACK}:${port}`, connect_address: `${LOOPBACK}:${port}` });
  const dataFolder = path.join(sandbox.folder, name);
  const settings = {
    scope: "twins",
    name,
    etcd3: { host: etcdHost },
    restapi: { ...listeningOn(apiPort), authentication: { username: "patroni", password } },
    bootstrap: { dcs: { synchronous_mode: isSynchronous }, initdb: ["no-locale", "no-sync", { encoding: "UTF8" }, { "wal-segsize": "1" }] },
    postgresql: {
      ...listeningOn(port),
      data_dir: dataFolder,
      pgpass: `${dataFolder}.pgpass`,
      authentication: { superuser: { username: "postgres", password }, replication: { username: "replicator", password } },
      pg_hba: ["all", "replication"].map((database) => `host ${database} all ${LOOPBACK}/32 scram-sha-256`),
      basebackup: ["no-sync", { checkpoint: "fast" }],
      // With `mmap`, dynamic shared memory lies in the data folder, and so does not outlive a killed server.
      parameters: { unix_socket_directories: "", dynamic_shared_memory_type: "mmap" },
    },
    watchdog: { mode: "off" },
  };
  // JSON is valid YAML.
  writeFileSync(`${dataFolder}.yml`, JSON.stringify(settings));
  const patroni = sandbox.start("patroni", [`${dataFolder}.yml`], unprivilegedOwner(sandbox));
  const machine = new Machine(patroni, dataFolder, { host: LOOPBACK, port, user: "postgres", password, database: "postgres", ssl: false });
  sandbox.onClose(() => machine.pool.end());
  sandbox.onDestroy(() => machine.signal("SIGKILL"));
  return machine;
}

/** Signals a process, if it still exists. @param {number} pid @param {NodeJS.Signals} signal */
function signalProcess(pid, signal) {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if (error.code !== "ESRCH") throw error;
  }
}
