/** The incidents. */
import { Effect } from "effect"
import { existsSync } from "node:fs"
import { join } from "node:path"
import { runProgram } from "../../test/adapters/postgres/servers.ts"
import { pause, until } from "../cluster/nodes.ts"
import type { Cluster, ClusterOptions, Member } from "./cluster.ts"

/** Runs before the load begins, and returns the incident itself. */
type Prepare = (cluster: Cluster) => Act | Promise<Act>
type Act = () => Promise<unknown>

export interface Incident extends ClusterOptions {
  /** Its row in the manual. */
  readonly what: string
  readonly nodes: number
  /** All nodes are on loopback. Otherwise each has its own network namespace, so a free port proves nothing. */
  readonly sharesNetwork?: boolean
  readonly prepare: Prepare
}

/** Strikes the last node, while callers enter at the others. */
const strike = (act: (victim: Member) => Promise<void>): Prepare => ({ members }) => {
  const victim = members.at(-1)!
  victim.serves = false
  return () => act(victim)
}

const exception = strike((victim) => victim.end("throw"))
const kill = strike((victim) => victim.end("kill"))

/** Replaces one node after the other by a node with the same id and port. */
const replaceEach = (how: "kill" | "terminate"): Prepare => async (cluster) => {
  const first = [...cluster.members]
  const successors = await Promise.all(first.map(({ seat }) => cluster.load(seat)))
  return async () => {
    for (const [index, member] of first.entries()) {
      if (index > 0) await pause(3000)
      await member.end(how)
      await successors[index]!.start()
    }
  }
}

const silence: Prepare = ({ members }) => async () => {
  for (const { seat } of members) seat.toDatabase.cut("nobody")
  await pause(3000)
  await Promise.all(members.map(({ seat }) => seat.toDatabase.mend()))
}

const restartDatabase: Prepare = ({ server: { folder, start } }) => async () => {
  // a synchronous wait would also hold the callers and the proxies
  runProgram("pg_ctl", ["stop", "-D", folder, "--mode=fast", "--no-wait"], folder)
  await until(() => !existsSync(join(folder, "postmaster.pid")), 30_000)
  await Effect.runPromise(start)
}

/** To everyone else the victim looks dead. It hears nothing itself, and callers still enter there. */
const firewall: Prepare = ({ members }) => async () => {
  const [other, victim] = [members[0]!.seat, members[1]!.seat]
  victim.toDatabase.cut("server")
  victim.fromPeers.cut("client")
  other.fromPeers.cut("server")
  await pause(14_000)
  await Promise.all([victim.toDatabase.mend(), victim.fromPeers.mend(), other.fromPeers.mend()])
}

const SHARED = { what: "… in one network namespace", sharesNetwork: true }
const SUSPICION = { what: "… with `evictOnSuspicion`", evictOnSuspicion: true }
const SINGLE = { nodes: 1, sharesNetwork: true, prepare: replaceEach("kill") }
const FIREWALL = { nodes: 2, proxiesPeers: true, prepare: firewall }

export const incidents: Readonly<Record<string, Incident>> = {
  "throw": { what: "an uncaught exception on one of three nodes", nodes: 3, prepare: exception },
  "throw.shared": { ...SHARED, nodes: 3, prepare: exception },
  "kill": { what: "`kill -9` of one of three nodes", nodes: 3, prepare: kill },
  "kill.shared": { ...SHARED, nodes: 3, prepare: kill },
  "kill.suspicion": { ...SUSPICION, what: "… in separate ones, with `evictOnSuspicion`", nodes: 3, prepare: kill },
  "single": { what: "a single node is killed, and restarted in its namespace", ...SINGLE },
  "single.sqlite": { what: "… on SQLite", ...SINGLE, onSqlite: true },
  "deploy": { what: "a rolling deploy of three nodes", nodes: 3, prepare: replaceEach("terminate") },
  "stall": { what: "one of three nodes stalls for 4 s", nodes: 3, prepare: strike(({ child }) => child.stall(4000)) },
  "database.restart": { what: "PostgreSQL restarts", nodes: 3, prepare: restartDatabase },
  "database.silent": {
    what: "connections to PostgreSQL go silent; new ones work after 3 s",
    nodes: 3,
    prepare: silence
  },
  "firewall": { what: "a firewall that rejects cuts off one of two nodes for 14 s", ...FIREWALL },
  "firewall.suspicion": { ...SUSPICION, ...FIREWALL }
}

export const incidentOf = (id: string): Incident => {
  if (!Object.hasOwn(incidents, id)) {
    throw new Error(`There is no incident "${id}": ${Object.keys(incidents).join(", ")}`)
  }
  return incidents[id]!
}
