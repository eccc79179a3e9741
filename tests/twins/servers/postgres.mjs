// Starts PostgreSQL.
//
// The superuser has no password, so the server opens no TCP port: it listens on a socket in the sandbox's private folder.

import { execFileSync } from "node:child_process";
import { chownSync } from "node:fs";
import path from "node:path";

import pg from "pg";

/** It only names the socket's file. Given to both sides, so that PGPORT has no effect. */
const PORT = 5432;
const SUPERUSER = "postgres";

export class Postgres {
  /** @param {import("../daemon.mjs").Daemon} daemon @param {string} socketFolder */
  constructor(daemon, socketFolder) {
    this.daemon = daemon;
    this.login = { host: socketFolder, port: PORT, user: SUPERUSER, database: "postgres", ssl: false };
  }

  /**
   * @param {import("../sandbox.mjs").Sandbox} sandbox One that holds no other server.
   * @param {Record<string, string | number>} settings Further settings of postgresql.conf.
   */
  static async start(sandbox, settings = {}) {
    const user = unprivilegedOwner(sandbox);
    const data = ["-D", path.join(sandbox.folder, "postgres")];
    await sandbox.start("initdb", [...data, `--username=${SUPERUSER}`, "--auth=trust", "--no-locale", "--no-sync"], user).finished();

    // With `mmap`, dynamic shared memory lies in the data folder, and so does not outlive a killed server.
    const basics = { listen_addresses: "", port: PORT, unix_socket_directories: sandbox.folder, dynamic_shared_memory_type: "mmap" };
    const options = Object.entries({ ...basics, ...settings }).flatMap(([name, value]) => ["-c", `${name}=${value}`]);
    const server = new Postgres(sandbox.start("postgres", [...data, ...options], user), sandbox.folder);
    await server.daemon.until(async () => (await server.connect()).end());
    return server;
  }

  /** Connects as the superuser. */
  async connect() {
    const client = new pg.Client(this.login);
    // Failed statements report a lost connection. Without a listener, it would end the process.
    client.on("error", () => {});
    await client.connect();
    return client;
  }

  /** A fast shutdown, which, unlike SIGKILL, frees the server's System V memory segment. */
  async stop() {
    this.daemon.signal("SIGINT");
    await this.daemon.finished();
  }
}

/**
 * PostgreSQL refuses to run as root. Under root it runs as `nobody`, who then owns the sandbox's folder.
 * @param {import("../sandbox.mjs").Sandbox} sandbox
 * @returns {import("../daemon.mjs").User | undefined}
 */
export function unprivilegedOwner(sandbox) {
  const user = process.getuid() === 0 ? nobody() : undefined;
  if (user) chownSync(sandbox.folder, user.uid, user.gid);
  return user;
}

function nobody() {
  const id = (flag) => Number(execFileSync("id", [flag, "nobody"], { encoding: "utf8" }));
  return { uid: id("-u"), gid: id("-g") };
}
