// The servers' programs: whether they are on PATH, how to get them, and their versions.

import { execFile } from "node:child_process";
import { accessSync, constants } from "node:fs";
import path from "node:path";
import { promisify } from "node:util";

const POSTGRESQL = {
  product: "PostgreSQL",
  versionFlag: "--version",
  source: "`micromamba create -n postgresql -c conda-forge postgresql=18`, and put that environment's bin on PATH",
};

const PROGRAMS = {
  nginx: { product: "nginx", versionFlag: "-v", source: "`apt-get install nginx`, and put /usr/sbin on PATH" },
  haproxy: { product: "HAProxy", versionFlag: "-v", source: "`apt-get install haproxy`, and put /usr/sbin on PATH" },
  mysqld: {
    product: "MySQL",
    versionFlag: "--version",
    source: "`micromamba create -n mysql -c conda-forge mysql-server=8.4`, and put that environment's bin on PATH",
  },
  etcd: { product: "etcd", versionFlag: "--version", source: "`micromamba create -n etcd -c conda-forge etcd`, and put that environment's bin on PATH" },
  initdb: POSTGRESQL,
  postgres: POSTGRESQL,
  patroni: {
    product: "Patroni",
    versionFlag: "--version",
    source: "`python3 -m venv DIR && DIR/bin/pip install 'patroni[etcd3,psycopg3]==4.1.*'`, and put DIR/bin on PATH. Under root, the user `nobody` must be able to run it",
  },
  // Debian's 0.9.4 reports itself as 0.8.2. conda-forge's `serf` is another program.
  serf: { product: "Serf", versionFlag: "version", source: "`apt-get install serf`" },
  // Its version is asked of the running server: `rabbitmqctl version` would leave a port mapper behind, open to the network.
  "rabbitmq-server": { source: "`micromamba create -n rabbitmq -c conda-forge rabbitmq-server`, and put that environment's bin on PATH" },
  "redis-server": {
    product: "Redis",
    versionFlag: "--version",
    source: "`micromamba create -n redis -c conda-forge redis-server`, and put that environment's bin on PATH",
  },
};

/** Throws an error that names each missing program, and how to get it. @param {string[]} programs */
export function requirePrograms(programs) {
  const missing = [...new Set(programs)].filter((program) => !isOnPath(program));
  if (missing.length === 0) return;
  throw new Error(missing.map((program) => `${program} is not on PATH. Run ${PROGRAMS[program].source}.`).join("\n"));
}

/** The product and its version, such as "nginx 1.22.1". @param {string} program */
export async function versionOf(program) {
  const { product, versionFlag } = PROGRAMS[program];
  const { stdout, stderr } = await promisify(execFile)(program, [versionFlag]);
  // The words before the number matter: mysqld prints its own path first, which may hold another version.
  const version = /(?:^|nginx\/|version |Version: |Ver |v=|Serf v|patroni |\(PostgreSQL\) )(\d+\.\d+(?:\.\d+)?)/.exec(stdout + stderr);
  if (!version) throw new Error(`\`${program} ${versionFlag}\` printed no version: ${stdout}${stderr}`);
  return `${product} ${version[1]}`;
}

function isOnPath(program) {
  return (process.env.PATH ?? "").split(path.delimiter).some((folder) => {
    try {
      accessSync(path.join(folder, program), constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });
}
