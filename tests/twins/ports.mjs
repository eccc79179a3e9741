// Free ports on loopback.

import { randomInt } from "node:crypto";
import { createServer } from "node:net";

export const LOOPBACK = "127.0.0.1";

/** Below the ephemeral ports of Linux and macOS, so that no outgoing connection takes the port of a killed server. */
const PORTS = { first: 20_000, end: 32_000 };
const ATTEMPTS = 100;
const handedOut = new Set();

/** A port on which nothing listens, and which this process has not handed out before. */
export async function freePort() {
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const port = randomInt(PORTS.first, PORTS.end);
    if (handedOut.has(port)) continue;
    handedOut.add(port);
    if (await canListen(port)) return port;
  }
  throw new Error(`found no free port on ${LOOPBACK} between ${PORTS.first} and ${PORTS.end}`);
}

function canListen(port) {
  return new Promise((resolve) => {
    const server = createServer();
    server.on("error", () => resolve(false));
    server.listen(port, LOOPBACK, () => server.close(() => resolve(true)));
  });
}
