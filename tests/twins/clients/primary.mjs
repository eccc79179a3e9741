// An application that knows all servers of a Patroni cluster. After a failure it looks for one that takes writes, as
// libpq does with `target_session_attrs=primary`.

import { setTimeout as sleep } from "node:timers/promises";

/** @typedef {import("../servers/patroni.mjs").Machine} Machine */

/** Short, so that an outage is the servers' and not the client's. */
const SEARCH_EVERY_MS = 100;

export class PrimaryClient {
  /** @type {Machine | undefined} Unset from a failed write until a primary is found. */
  primary;
  #isClosed = false;

  /** @param {import("../sandbox.mjs").Sandbox} sandbox @param {Machine[]} machines @param {Machine} primary */
  constructor(sandbox, machines, primary) {
    this.primary = primary;
    sandbox.onClose(() => (this.#isClosed = true));
    // Each server is asked separately, so that a frozen one does not delay the search.
    for (const machine of machines) this.#watch(machine);
  }

  /** @param {string} statement @param {unknown[]} values @returns {Promise<import("../recording.mjs").Outcome>} */
  async write(statement, values) {
    const { primary } = this;
    if (!primary) return "refused";
    try {
      await primary.pool.query(statement, values);
      return "ok";
    } catch {
      if (this.primary === primary) this.primary = undefined;
      return "reset";
    }
  }

  /** @param {Machine} machine */
  async #watch(machine) {
    while (!this.#isClosed) {
      if (!this.primary && (await machine.isPrimary().catch(() => false))) this.primary ??= machine;
      await sleep(SEARCH_EVERY_MS);
    }
  }
}
