// A server's process, which can be paused, killed and started again.

import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

/** Generous, because mysqld starts slowly on a busy machine. */
const READY_MS_MAX = 120_000;
const POLL_MS = 5;
const OUTPUT_CHARACTERS_MAX = 2000;

/** @typedef {{uid?: number, gid?: number}} User Empty for the user of this process. */

export class Daemon {
  #program;
  #args;
  #folder;
  #user;
  /** @type {import("node:child_process").ChildProcess | undefined} Unset once the process has ended. */
  #child;
  /** @type {Promise<number | null>} */
  #ended = Promise.resolve(null);
  #output = "";

  /** @param {string} program @param {string[]} args @param {string} folder The working directory. @param {User} user */
  constructor(program, args, folder, user = {}) {
    this.#program = program;
    this.#args = args;
    this.#folder = folder;
    this.#user = user;
  }

  start() {
    // A process group of its own lets one signal reach nginx's worker too.
    const child = spawn(this.#program, this.#args, { ...this.#user, cwd: this.#folder, detached: true, stdio: ["ignore", "pipe", "pipe"] });
    const keep = (text) => (this.#output = (this.#output + text).slice(-OUTPUT_CHARACTERS_MAX));
    child.stdout.on("data", keep);
    child.stderr.on("data", keep);
    child.on("error", keep);
    this.#child = child;
    this.#ended = new Promise((resolve) => {
      child.on("close", (code) => {
        this.#child = undefined;
        resolve(code);
      });
    });
  }

  /** Passes each line that the running process prints from now on to a listener. @param {(line: string) => void} listener */
  onLine(listener) {
    for (const input of [this.#child.stdout, this.#child.stderr]) createInterface({ input }).on("line", listener);
  }

  /** Signals the process group, if it still exists. SIGKILL ends a stopped process too. @param {NodeJS.Signals} signal */
  signal(signal) {
    try {
      if (this.#child?.pid) process.kill(-this.#child.pid, signal);
    } catch (error) {
      if (error.code !== "ESRCH") throw error;
    }
  }

  /** Sends SIGKILL, and waits until the process has let go of its port and its files. */
  async kill() {
    this.signal("SIGKILL");
    await this.#ended;
  }

  /** Waits for a program that ends by itself, and throws if it failed. */
  async finished() {
    if ((await this.#ended) !== 0) throw this.#failure("failed");
  }

  /**
   * Repeats a probe until it neither throws nor returns false. Throws if the process ends first, or takes too long.
   * @param {() => Promise<unknown>} probe
   */
  async until(probe) {
    const deadline = performance.now() + READY_MS_MAX;
    let reason = "its answer was not the expected one";
    while (performance.now() < deadline) {
      if (!this.#child) throw this.#failure("has ended");
      try {
        if ((await probe()) !== false) return;
      } catch (error) {
        reason = error.message;
      }
      await sleep(POLL_MS);
    }
    throw this.#failure(`was not ready after ${READY_MS_MAX / 1000} s (${reason})`);
  }

  #failure(what) {
    return new Error(`${this.#program} ${what}. Its last output:\n${this.#output}`);
  }
}
