// A MySQL primary with one replica, and the replica's promotion by hand.

import { MySql } from "./mysql.mjs";

const GTID = ["--gtid-mode=ON", "--enforce-gtid-consistency=ON"];
const CATCH_UP_S_MAX = 60;

/**
 * Starts both servers, and waits until the replica is connected.
 * @param {import("../sandbox.mjs").Sandbox} sandbox
 * @param {{semiSyncTimeoutMs?: number}} settings Without a time-out, replication is asynchronous.
 */
export async function startReplicated(sandbox, { semiSyncTimeoutMs } = {}) {
  const semiSync = (role, ...options) =>
    semiSyncTimeoutMs ? [`--plugin-load-add=semisync_${role}.so`, `--rpl-semi-sync-${role}-enabled=ON`, ...options] : [];
  const [primary, replica] = await Promise.all([
    MySql.start(sandbox, [...GTID, ...semiSync("source", `--rpl-semi-sync-source-timeout=${semiSyncTimeoutMs}`)]),
    MySql.start(sandbox, [...GTID, ...semiSync("replica"), "--read-only=ON"]),
  ]);
  await replica.administer(
    `CHANGE REPLICATION SOURCE TO SOURCE_HOST = ?, SOURCE_PORT = ?, SOURCE_USER = 'replicator', SOURCE_AUTO_POSITION = 1;
     START REPLICA`,
    [primary.login.host, primary.login.port],
  );
  const connected = semiSyncTimeoutMs
    ? "SHOW GLOBAL STATUS WHERE Variable_name = 'Rpl_semi_sync_source_clients' AND Value = 1"
    : "SELECT 1 FROM performance_schema.processlist WHERE command LIKE 'Binlog Dump%'";
  await replica.daemon.until(async () => (await primary.administer(connected)).length > 0);
  return { primary, replica };
}

/** Lets a replica apply its relay log, and makes it a writable primary. @param {MySql} replica */
export async function promote(replica) {
  const [{ timedOut }] = await replica.administer(
    `SELECT WAIT_FOR_EXECUTED_GTID_SET(received_transaction_set, ?) AS timedOut
     FROM performance_schema.replication_connection_status`,
    [CATCH_UP_S_MAX],
  );
  if (timedOut) throw new Error(`the replica had not applied its relay log after ${CATCH_UP_S_MAX} s`);
  await replica.administer("STOP REPLICA; RESET REPLICA ALL; SET GLOBAL read_only = OFF");
}
