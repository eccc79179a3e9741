// Starts HTTP servers: backends or an origin, and nginx or HAProxy in front of them.

import { chmodSync, writeFileSync } from "node:fs";
import path from "node:path";
import { fileURLToPath } from "node:url";

import { answersHttp } from "../clients/http.mjs";
import { LOOPBACK, freePort } from "../ports.mjs";

/**
 * @typedef {import("../sandbox.mjs").Sandbox} Sandbox
 * @typedef {{port: number, daemon: import("../daemon.mjs").Daemon}} HttpServer
 */

const BACKEND = fileURLToPath(new URL("backend-process.mjs", import.meta.url));
const ORIGIN = fileURLToPath(new URL("origin-process.mjs", import.meta.url));

/** @param {Sandbox} sandbox */
export async function startBackend(sandbox) {
  const port = await freePort();
  return answering(port, sandbox.start(process.execPath, [BACKEND, String(port)]));
}

/** @param {Sandbox} sandbox @param {number} delayMs How long it takes to answer with a row. */
export async function startOrigin(sandbox, delayMs) {
  const port = await freePort();
  return answering(port, sandbox.start(process.execPath, [ORIGIN, String(port), String(delayMs)]));
}

/**
 * nginx with one worker and default upstream settings.
 * @param {Sandbox} sandbox @param {HttpServer[]} backends @param {string} directive One more for the `location`.
 * @param {string} httpDirective One more for `http`.
 */
export async function startNginx(sandbox, backends, directive = "", httpDirective = "") {
  const port = await freePort();
  // The built-in temporary folders belong to root.
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path ${name};`);
  const configuration = `
    daemon off;
    worker_processes 1;
    pid nginx.pid;
    error_log stderr;
    events { worker_connections 1024; }
    http {
      access_log off;
      ${temporary.join(" ")}
      ${httpDirective}
      upstream backends { ${backends.map((backend) => `server ${LOOPBACK}:${backend.port};`).join(" ")} }
      server {
        listen ${LOOPBACK}:${port};
        location / { proxy_pass http://backends; ${directive} }
      }
    }\n`;
  writeFileSync(path.join(sandbox.folder, "nginx.conf"), configuration);
  return answering(port, sandbox.start("nginx", ["-p", sandbox.folder, "-e", "stderr", "-c", "nginx.conf"]));
}

/**
 * nginx as a cache, which says in `X-Cache` where an answer came from.
 * @param {Sandbox} sandbox @param {HttpServer} origin @param {string} directive More for the `location`.
 */
export function startNginxCache(sandbox, origin, directive) {
  // Under root, the worker runs as nobody, and has to reach the cache's files.
  chmodSync(sandbox.folder, 0o711);
  const caching = `proxy_cache rows; add_header X-Cache $upstream_cache_status; ${directive}`;
  return startNginx(sandbox, [origin], caching, "proxy_cache_path cache keys_zone=rows:1m;");
}

/**
 * HAProxy with round robin, the default health check, and the time-outs of Debian's configuration.
 * @param {Sandbox} sandbox @param {HttpServer[]} backends @param {string} directive One more for the `backend`.
 */
export async function startHaproxy(sandbox, backends, directive = "") {
  const port = await freePort();
  const configuration = `
    defaults
      mode http
      timeout connect 5s
      timeout client 50s
      timeout server 50s
    frontend clients
      bind ${LOOPBACK}:${port}
      default_backend backends
    backend backends
      balance roundrobin
      ${directive}
      ${backends.map((backend, index) => `server backend${index + 1} ${LOOPBACK}:${backend.port} check`).join("\n")}\n`;
  writeFileSync(path.join(sandbox.folder, "haproxy.cfg"), configuration);
  return answering(port, sandbox.start("haproxy", ["-db", "-f", "haproxy.cfg"]));
}

/** @returns {Promise<HttpServer>} */
async function answering(port, daemon) {
  await daemon.until(() => answersHttp(port));
  return { port, daemon };
}
