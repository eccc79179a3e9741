// Starts Redis without persistence, and connects a client that never queues or repeats a command.

import { Redis } from "ioredis";

import { LOOPBACK, freePort } from "../ports.mjs";

const RECONNECT_MS = 100;

/**
 * @param {import("../sandbox.mjs").Sandbox} sandbox
 * @param {{commandTimeout?: number}} clientOptions In milliseconds.
 */
export async function startRedis(sandbox, clientOptions = {}) {
  const port = await freePort();
  const daemon = sandbox.start("redis-server", ["--bind", LOOPBACK, "--port", String(port), "--save", "", "--appendonly", "no"]);
  const client = new Redis({
    host: LOOPBACK,
    port,
    enableOfflineQueue: false,
    maxRetriesPerRequest: 0,
    retryStrategy: () => RECONNECT_MS,
    ...clientOptions,
  });
  // Failed commands report the outage. Without a listener, ioredis prints every failed attempt to reconnect.
  client.on("error", () => {});
  sandbox.onClose(() => client.disconnect());
  await daemon.until(() => client.ping());
  return { daemon, port, client };
}
