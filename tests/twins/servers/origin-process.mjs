// `node origin-process.mjs PORT DELAY_MS`: the origin behind a cache. It answers `/rows/KEY` after the delay, and any other
// path at once, with the number of requests for rows so far.

import { createServer } from "node:http";

import { LOOPBACK } from "../ports.mjs";

const [port, delayMs] = process.argv.slice(2).map(Number);
let rowRequests = 0;

createServer((request, response) => {
  if (request.url?.startsWith("/rows/")) {
    rowRequests++;
    setTimeout(() => response.end("row"), delayMs);
  } else {
    response.end(String(rowRequests));
  }
}).listen({ host: LOOPBACK, port });
