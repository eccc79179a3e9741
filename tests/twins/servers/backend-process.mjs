// `node backend-process.mjs PORT`: an HTTP backend that answers at once. Each SIGUSR2 switches it between 200 and 503.

import { createServer } from "node:http";

import { LOOPBACK } from "../ports.mjs";

/** The default of nginx and Node.js. The kernel accepts this many connections for a paused backend. */
const BACKLOG = 511;

let healthy = true;
process.on("SIGUSR2", () => (healthy = !healthy));

createServer((request, response) => {
  response.statusCode = healthy ? 200 : 503;
  request.on("end", () => response.end("answer")).resume();
}).listen({ host: LOOPBACK, port: Number(process.argv[2]), backlog: BACKLOG });
