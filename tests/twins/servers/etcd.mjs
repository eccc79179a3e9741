// Starts a cluster of etcd with its default time-outs, and talks to its members through their JSON gateway.

import { LOOPBACK, freePort } from "../ports.mjs";

const KEY = btoa("key");

export class Member {
  /** @param {import("../daemon.mjs").Daemon} daemon @param {string} url */
  constructor(daemon, url) {
    this.daemon = daemon;
    this.url = url;
  }

  /** @param {number} patienceMs */
  async write(patienceMs) {
    await this.#post("kv/put", { key: KEY, value: KEY }, patienceMs);
  }

  /** A serializable read is answered by the member alone. @param {boolean} serializable @param {number} patienceMs */
  async read(serializable, patienceMs) {
    await this.#post("kv/range", { key: KEY, serializable }, patienceMs);
  }

  async leads() {
    const { header, leader } = await this.#post("maintenance/status", {}, 1000);
    return header.member_id === leader;
  }

  /** @param {string} path @param {object} body @param {number} patienceMs */
  async #post(path, body, patienceMs) {
    const options = { method: "POST", body: JSON.stringify(body), signal: AbortSignal.timeout(patienceMs) };
    const response = await fetch(`${this.url}/v3/${path}`, options);
    const text = await response.text();
    if (!response.ok) throw new Error(text);
    return JSON.parse(text);
  }
}

/** @param {import("../sandbox.mjs").Sandbox} sandbox @param {number} count */
export async function startEtcd(sandbox, count) {
  const places = [];
  for (let index = 0; index < count; index++) {
    places.push({ name: `etcd-${index}`, client: `http://${LOOPBACK}:${await freePort()}`, peer: `http://${LOOPBACK}:${await freePort()}` });
  }
  const cluster = places.map(({ name, peer }) => `${name}=${peer}`).join(",");
  const members = places.map(({ name, client, peer }) => {
    const clients = ["--listen-client-urls", client, "--advertise-client-urls", client];
    const peers = ["--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer];
    return new Member(sandbox.start("etcd", ["--name", name, "--initial-cluster", cluster, ...clients, ...peers]), client);
  });
  for (const member of members) await member.daemon.until(() => member.write(500));
  return members;
}
