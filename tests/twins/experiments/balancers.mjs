// Backends fail behind nginx or HAProxy. A name's suffix is the clients' patience.
//
// The load begins as soon as the balancer answers, so faults meet HAProxy's checks (every 2 s) in about the same phase
// in every recording. Another phase moves the time at which a backend is taken out by up to 2 s.

import { sendHttp } from "../clients/http.mjs";
import { kill, pause, runLoad } from "../load.mjs";
import { startBackend, startHaproxy, startNginx } from "../servers/http.mjs";

const START = { nginx: startNginx, haproxy: startHaproxy };

const killSecond = ([, second]) => kill(second, 5000, 15_000);
const pauseSecond = ([, second]) => pause(second, 5000, 15_000);
const secondAnswers503 = ([, second]) => [5000, 15_000].map((atMs) => [atMs, () => second.signal("SIGUSR2")]);

/** @type {import("../runner.mjs").Experiment[]} */
export const EXPERIMENTS = [
  balanced("nginx-kill-1s", "nginx", { fault: killSecond }),
  balanced("nginx-pause-1s", "nginx", { fault: pauseSecond }),
  balanced("nginx-pause-15s", "nginx", { fault: pauseSecond, patienceMs: 15_000 }),
  balanced("nginx-503", "nginx", { fault: secondAnswers503 }),
  balanced("nginx-all-out", "nginx", {
    fault: (backends) => backends.flatMap((backend) => pause(backend, 2000, 4500)),
    directive: "proxy_read_timeout 1s;",
    backendCount: 2,
    patienceMs: 5000,
    durationMs: 18_000,
  }),
  balanced("haproxy-kill-1s", "haproxy", { fault: killSecond }),
  balanced("haproxy-kill-15s", "haproxy", { fault: killSecond, patienceMs: 15_000 }),
  balanced("haproxy-pause-1s", "haproxy", { fault: pauseSecond }),
  balanced("haproxy-pause-15s", "haproxy", { fault: pauseSecond, patienceMs: 15_000 }),
  balanced("haproxy-redispatch-kill-1s", "haproxy", { fault: killSecond, directive: "option redispatch" }),
  balanced("haproxy-httpchk-pause-1s", "haproxy", {
    fault: ([, second]) => pause(second, 5000, 25_000),
    directive: "option httpchk",
    durationMs: 30_000,
  }),
];

/**
 * @param {string} name
 * @param {keyof typeof START} balancer
 * @param {object} settings
 * @param {(backends: import("../daemon.mjs").Daemon[]) => import("../load.mjs").Step[]} settings.fault
 * @param {string} [settings.directive] A line for the balancer's configuration.
 * @param {number} [settings.backendCount]
 * @param {number} [settings.patienceMs]
 * @param {number} [settings.durationMs]
 * @returns {import("../runner.mjs").Experiment}
 */
function balanced(name, balancer, { fault, directive, backendCount = 3, patienceMs = 1000, durationMs = 25_000 }) {
  const run = async (sandbox) => {
    const backends = [];
    // One at a time, to spare the experiments that are already running.
    while (backends.length < backendCount) backends.push(await startBackend(sandbox));
    const { port } = await START[balancer](sandbox, backends, directive);
    const steps = fault(backends.map(({ daemon }) => daemon));
    return runLoad({ ratePerS: 60, writeShare: 0.1, durationMs, patienceMs, steps, send: (call) => sendHttp(port, call) });
  };
  return { name, programs: [balancer], light: true, run };
}
