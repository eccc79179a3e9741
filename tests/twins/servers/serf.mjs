// Starts agents of Serf with the LAN profile, and reads from their logs what each knows of the others.

import { LOOPBACK, freePort } from "../ports.mjs";

/**
 * @typedef {import("../sandbox.mjs").Sandbox} Sandbox
 * @typedef {{isAlive: boolean, since: number}} Belief `since` is by `performance.now()`.
 */

/** Serf logs a change when it learns of it. Its event handlers are called later, in batches. */
const CHANGE = /serf: EventMember(Join|Failed): (\S+)/;

export class Agent {
  /** @type {Map<string, Belief>} By the name of the member, including this one. */
  beliefs = new Map();

  /** @param {import("../daemon.mjs").Daemon} daemon @param {string} name @param {string} address @param {string} rpcAddress */
  constructor(daemon, name, address, rpcAddress) {
    this.daemon = daemon;
    this.name = name;
    this.address = address;
    this.rpcAddress = rpcAddress;
    daemon.onLine((line) => {
      const [, event, member] = CHANGE.exec(line) ?? [];
      if (event) this.beliefs.set(member, { isAlive: event === "Join", since: performance.now() });
    });
  }

  /** Starts an agent that knows only itself. @param {Sandbox} sandbox @param {string} name */
  static async start(sandbox, name) {
    const [address, rpcAddress] = [`${LOOPBACK}:${await freePort()}`, `${LOOPBACK}:${await freePort()}`];
    const daemon = sandbox.start("serf", ["agent", "-profile=lan", `-node=${name}`, `-bind=${address}`, `-rpc-addr=${rpcAddress}`]);
    const agent = new Agent(daemon, name, address, rpcAddress);
    await daemon.until(async () => agent.beliefs.has(name));
    return agent;
  }

  /** Exchanges the list of members with each contact. @param {Sandbox} sandbox @param {Agent[]} contacts */
  async join(sandbox, contacts) {
    await sandbox.start("serf", ["join", `-rpc-addr=${this.rpcAddress}`, ...contacts.map(({ address }) => address)]).finished();
  }
}

/** Returns once every agent knows all others. @param {Sandbox} sandbox @param {number} count */
export async function startSerf(sandbox, count) {
  /** @type {Agent[]} */
  const agents = [];
  while (agents.length < count) {
    const agent = await Agent.start(sandbox, `node-${agents.length + 1}`);
    // Through one contact, a member that misses the gossip would learn of the join up to 30 s later.
    if (agents.length > 0) await agent.join(sandbox, agents);
    agents.push(agent);
  }
  for (const { daemon, beliefs } of agents) await daemon.until(async () => beliefs.size === count);
  return agents;
}
