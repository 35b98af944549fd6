/**
 * Keeps all sessions of a client on one server. Otherwise, after a switchover that leaves the old primary running, a node
 * would write to the new server and go on reading from the old one.
 */
import { Signal } from "../../src/util/concurrency/signal.ts"
import { SERVER_SQL } from "../sql/encodedRows.ts"
import type { PgServer } from "./servers.ts"
import type { PgRow } from "./TaggedSession.ts"

const ROLES = ["primary", "read-only", "standby"] as const

/** The role of a server, as a new session finds it. `ROLES` lists the most useful role first. */
export type ServerRole = (typeof ROLES)[number]

/** Queries the columns that `CurrentServer.admit` needs. */
export const ROLE_COLUMNS: string = `${SERVER_SQL}::text as server, case when pg_is_in_recovery() then 'standby'
  when current_setting('transaction_read_only') = 'on' then 'read-only' else 'primary' end as role`

/** Decides which servers may have a client's sessions, and tells the sessions when they have to close. */
export class CurrentServer {
  /** Emitted when all sessions of earlier terms must close. */
  readonly left: Signal = new Signal()
  #servers: ReadonlyArray<PgServer>
  #leastRole: ServerRole
  #serverId: unknown
  #term = 0

  /** `leastRole` applies only to a single server, since a list of servers asks for the primary. */
  constructor(servers: ReadonlyArray<PgServer>, leastRole: ServerRole = "primary") {
    this.#servers = servers
    this.#leastRole = servers.length > 1 ? "primary" : leastRole
  }

  /** The servers to try. The current one is first, so that an old primary that returns doesn't attract new sessions. */
  get servers(): ReadonlyArray<PgServer> {
    return this.#servers
  }

  /** Increases each time that the client leaves a server. A session is usable only in the term in which it was admitted. */
  get term(): number {
    return this.#term
  }

  /** From now on, only a primary is admitted, because the client writes. */
  requirePrimary(): void {
    this.#leastRole = "primary"
  }

  /** Reports that a session of this term has found its server unable to write. */
  leave(term: number): void {
    this.requirePrimary()
    if (term === this.#term) this.#beginTerm()
  }

  /** Takes the `ROLE_COLUMNS` of a new session on the server `label`. Returns the session's term, or the role that rules it out. */
  admit(label: string, { role, server }: PgRow): number | ServerRole {
    if (ROLES.indexOf(role as ServerRole) > ROLES.indexOf(this.#leastRole)) {
      if (server === this.#serverId) this.#beginTerm()
      return role as ServerRole
    }
    const previousId = this.#serverId ?? server
    this.#serverId = server
    this.#servers = this.#servers.toSorted((a, b) => Number(b.label === label) - Number(a.label === label))
    if (server !== previousId) this.#beginTerm()
    return this.#term
  }

  #beginTerm(): void {
    this.#term++
    this.left.emit()
  }
}
