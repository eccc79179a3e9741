// An application's pool of MySQL connections.

import mysql from "mysql2/promise";

const CONNECTIONS = 10;

export class Pool {
  #pool;

  /** @param {import("../sandbox.mjs").Sandbox} sandbox @param {import("../servers/mysql.mjs").MySql} server */
  constructor(sandbox, server) {
    this.#pool = mysql.createPool({ ...server.login, connectionLimit: CONNECTIONS });
    sandbox.onClose(() => this.#pool.end());
  }

  /** Opens all connections, as in an application that has been running for a while. */
  async fill() {
    const connections = await Promise.all(Array.from({ length: CONNECTIONS }, () => this.#pool.getConnection()));
    for (const connection of connections) connection.release();
    return this;
  }

  /**
   * Runs a statement and returns its rows. If the client gives up, a statement that still waits for a connection is
   * never sent, and one that is under way loses its connection.
   * @param {string} statement @param {unknown[]} values @param {AbortSignal} signal
   */
  async query(statement, values, signal) {
    const connection = await this.#pool.getConnection();
    const drop = () => connection.destroy();
    signal.addEventListener("abort", drop);
    try {
      signal.throwIfAborted();
      const [rows] = await connection.query(statement, values);
      return rows;
    } finally {
      signal.removeEventListener("abort", drop);
      connection.release();
    }
  }
}
