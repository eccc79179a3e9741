// Starts MySQL with default durability, the table `items`, and a user who may only read and insert.
//
// The administrator can connect only through a socket in the sandbox's private folder: with `skip-name-resolve`,
// root@localhost does not match TCP connections.

import path from "node:path";

import mysql from "mysql2/promise";

import { LOOPBACK, freePort } from "../ports.mjs";

/** Run on each server and kept out of the binary log, so that replication begins with the load. */
const SETUP = `
  SET sql_log_bin = 0;
  CREATE DATABASE twins;
  CREATE TABLE twins.items (id INT PRIMARY KEY, value VARCHAR(100) NOT NULL);
  CREATE USER app@'${LOOPBACK}', replicator@'${LOOPBACK}';
  GRANT SELECT, INSERT ON twins.* TO app@'${LOOPBACK}';
  GRANT REPLICATION SLAVE ON *.* TO replicator@'${LOOPBACK}'`;

export class MySql {
  /** @param {import("../daemon.mjs").Daemon} daemon @param {number} port @param {string} socketPath */
  constructor(daemon, port, socketPath) {
    this.daemon = daemon;
    this.socketPath = socketPath;
    /** How the application connects. */
    this.login = { host: LOOPBACK, port, user: "app", database: "twins" };
  }

  /** @param {import("../sandbox.mjs").Sandbox} sandbox @param {string[]} options Further options of mysqld. */
  static async start(sandbox, options = []) {
    const port = await freePort();
    const dataFolder = path.join(sandbox.folder, `mysql-${port}`);
    const socketPath = `${dataFolder}.sock`;
    const basics = ["--no-defaults", `--datadir=${dataFolder}`, `--tmpdir=${sandbox.folder}`, "--secure-file-priv=NULL"];
    if (process.getuid() === 0) basics.push("--user=root");
    await sandbox.start("mysqld", [...basics, "--initialize-insecure"]).finished();

    const network = [`--bind-address=${LOOPBACK}`, `--port=${port}`, `--socket=${socketPath}`, "--mysqlx=OFF", "--skip-name-resolve"];
    const server = new MySql(sandbox.start("mysqld", [...basics, ...network, `--server-id=${port}`, ...options]), port, socketPath);
    await server.ready();
    await server.administer(SETUP);
    return server;
  }

  ready() {
    return this.daemon.until(() => this.administer("SELECT 1"));
  }

  /** Runs statements as root, on a connection that is closed afterwards. @param {string} statements @param {unknown[]} [values] */
  async administer(statements, values) {
    const connection = await mysql.createConnection({ socketPath: this.socketPath, user: "root", multipleStatements: true });
    try {
      const [rows] = await connection.query(statements, values);
      return rows;
    } finally {
      await connection.end();
    }
  }

  /** Inserts the rows 0 to `count` - 1. @param {number} count */
  async populate(count) {
    await this.administer("INSERT INTO twins.items VALUES ?", [Array.from({ length: count }, (_, id) => [id, `row ${id}`])]);
  }
}
