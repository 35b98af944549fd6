/** Warns about server settings that weaken the backend's guarantees. */
import { Effect } from "effect"
import { warn } from "../../src/util/log.ts"
import type { ServerConnection } from "./connections.ts"

/** A program to which the server streams its write-ahead log, such as a standby or a backup tool. */
export interface WalReader {
  /** The reader's `application_name`, by which `synchronous_standby_names` selects it. */
  readonly name: string
  readonly isLogical: boolean
}

/** Backup tools read the physical log as a standby does, but they never become the primary. */
const BACKUP_TOOLS = /^(pg_basebackup|pg_receivewal|barman_receive_wal|barman_streaming_backup)$/

const isStandby = ({ isLogical, name }: WalReader): boolean => !isLogical && !BACKUP_TOOLS.test(name)

/**
 * Returns the names in a value of `synchronous_standby_names`, such as `a, b`, `2 (a, b)` or `ANY 1 ("a", *)`. The
 * names are case-insensitive, and are returned in lower case.
 */
const parseStandbyNames = (setting: string): ReadonlyArray<string> => {
  const list = /^\s*(?:(?:any|first)\s+)?\d+\s*\((.*)\)\s*$/is.exec(setting)?.[1] ?? setting
  return Array.from(
    list.matchAll(/"((?:[^"]|"")*)"|[^\s,]+/g),
    ([unquoted, quoted]) => (quoted?.replaceAll('""', '"') ?? unquoted).toLowerCase()
  )
}

/** Returns a warning if a failover to one of these standbys may lose commits. */
export const replicationWarning = (
  synchronousStandbyNames: string,
  readers: ReadonlyArray<WalReader>
): string | undefined => {
  const standbys = readers.filter(isStandby)
  if (standbys.length === 0) return undefined
  const names = parseStandbyNames(synchronousStandbyNames)
  const isSynchronous = ({ name }: WalReader): boolean => names.includes("*") || names.includes(name.toLowerCase())
  // The advice lists the standbys by name, because "*" would also select readers of logical changes.
  const list = [...new Set(standbys.map(({ name }) => `"${name.replaceAll('"', '""')}"`))].join(", ")
  const consequence = "may forget the last names, which may then run twice. Advice: set synchronous_standby_names to " +
    `the standbys' names, like 'ANY 1 (${list})'`
  if (!standbys.some(isSynchronous)) {
    return `PostgreSQL has a standby that is not synchronous: a failover to it ${consequence}`
  }
  const synchronousNonStandby = readers.find((reader) => !isStandby(reader) && isSynchronous(reader))
  return synchronousNonStandby === undefined
    ? undefined
    : `PostgreSQL's synchronous_standby_names also selects "${synchronousNonStandby.name}", which is no standby: a failover ${consequence}`
}

const FSYNC_OFF_WARNING =
  "fsync is off in PostgreSQL: after a crash of its machine, names may run twice. Advice: switch it on"

/** Logs a warning for each unsafe setting of the server. The node runs regardless of the result. */
export const checkServer = (connection: ServerConnection, limitMs: number): Effect.Effect<void> =>
  connection.run({
    operation: "look at the settings",
    // The query recognizes logical replication by `datid`, since only logical readers are connected to a database. It
    // avoids `sync_state`, which needs a privilege, whereas every role may read the columns used here.
    sql: `select current_setting('fsync') as fsync, current_setting('synchronous_standby_names') as synchronous,
      (select coalesce(json_agg(json_build_object('name', r.application_name, 'isLogical', a.datid is not null)), '[]')
        from pg_stat_replication r join pg_stat_activity a using (pid))::text as readers`,
    params: [],
    limitMs,
    isRepeatable: true
  }).pipe(
    Effect.flatMap(([row]) => {
      const readers = JSON.parse(String(row!["readers"])) as ReadonlyArray<WalReader>
      const warnings = [
        row!["fsync"] === "off" ? FSYNC_OFF_WARNING : undefined,
        replicationWarning(String(row!["synchronous"]), readers)
      ]
      return Effect.forEach(warnings, (text) => text === undefined ? Effect.void : warn(text), { discard: true })
    }),
    Effect.ignore
  )
