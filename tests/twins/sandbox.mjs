// Everything that one run of an experiment owns: a temporary folder, processes and clients. None of it outlives the
// run, whether that ends well, by an error or by a signal.

import { mkdtempSync, rmSync } from "node:fs";
import { rm } from "node:fs/promises";
import { constants, tmpdir } from "node:os";
import path from "node:path";

import { Daemon } from "./daemon.mjs";

/** @type {Set<Sandbox>} */
const open = new Set();
process.on("exit", () => open.forEach((sandbox) => sandbox.destroy()));
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"]) {
  process.on(signal, () => process.exit(128 + constants.signals[signal]));
}

export class Sandbox {
  folder = mkdtempSync(path.join(tmpdir(), "twins-"));
  /** @type {Daemon[]} */
  #daemons = [];
  /** @type {(() => unknown)[]} */
  #disconnects = [];
  /** @type {(() => void)[]} */
  #cleanUps = [];

  constructor() {
    open.add(this);
  }

  /**
   * Starts a program in the sandbox's folder.
   * @param {string} program @param {string[]} args @param {import("./daemon.mjs").User} [user]
   */
  start(program, args, user) {
    if (!open.has(this)) throw new Error(`${program} was started after its experiment had ended`);
    const daemon = new Daemon(program, args, this.folder, user);
    this.#daemons.push(daemon);
    daemon.start();
    return daemon;
  }

  /** Registers how to disconnect a client. Its errors are ignored, since its server may be dead. @param {() => unknown} disconnect */
  onClose(disconnect) {
    this.#disconnects.push(disconnect);
  }

  /** Registers how to kill processes that have left their daemon's process group. It must not wait. @param {() => void} cleanUp */
  onDestroy(cleanUp) {
    this.#cleanUps.push(cleanUp);
  }

  /** Ends the run, and waits until its processes are gone. */
  async close() {
    Promise.allSettled(this.#disconnects.map(async (disconnect) => disconnect()));
    this.#killAll();
    await Promise.all(this.#daemons.map((daemon) => daemon.kill()));
    // Removing a database's files takes long enough to stall the experiments that are still running.
    await rm(this.folder, { recursive: true, force: true, maxRetries: 5 });
    this.destroy();
  }

  /** Kills the processes and removes the folder without waiting, as an exit handler must. */
  destroy() {
    open.delete(this);
    this.#killAll();
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 5 });
  }

  #killAll() {
    for (const daemon of this.#daemons) daemon.signal("SIGKILL");
    for (const cleanUp of this.#cleanUps.splice(0)) cleanUp();
  }
}
