/** One round, with its PostgreSQL server, proxies and callers. It is a program of its own, so that it can run in a namespace. */
import { Effect, Scope } from "effect"
import { loadavg } from "node:os"
import process from "node:process"
import { psql, startServer } from "../../test/adapters/postgres/servers.ts"
import { obey, pause } from "../cluster/nodes.ts"
import { endAtExit, folderOnDisk } from "../stored/disk.ts"
import { Callers } from "./callers.ts"
import { incidentOf } from "./catalog.ts"
import { Cluster, type Site } from "./cluster.ts"
import { overlapsIn, startsIn } from "./journal.ts"
import type { Outcome } from "./results.ts"

export interface RoundCommands {
  readonly incident: { readonly takes: { readonly id: string; readonly site: Site }; readonly answers: Outcome }
  /** Counts the transactions of one minute without names or calls, including those that only read. */
  readonly idle: { readonly takes: Site; readonly answers: number }
  readonly version: { readonly takes: null; readonly answers: string | undefined }
}

const CALM_MS = 3000
/** PostgreSQL publishes the statistics of an idle session up to ten seconds late. */
const STATISTICS_MS = 15_000

for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(1))
const server = await Effect.runPromise(Scope.provide(startServer({ under: folderOnDisk() }), Scope.makeUnsafe()))
endAtExit(() => void Effect.runFork(server.kill))
const cluster = new Cluster(server)

/** Asks from another database, so that the question doesn't count. */
const transactions = (): number =>
  Number(psql(
    new URL("template1", server.url).href,
    "SELECT xact_commit + xact_rollback FROM pg_stat_database WHERE datname = 'postgres'"
  ))

obey<RoundCommands>({
  incident: async ({ id, site }) => {
    const incident = incidentOf(id)
    await cluster.start(site, incident)
    const act = await incident.prepare(cluster)
    const journals = cluster.members.map(({ journal }) => journal)
    const callers = new Callers(cluster.members)
    await callers.begin()
    await callers.calm(CALM_MS)
    const [startsBefore, sinceMs] = [startsIn(journals), performance.now()]
    await act()
    await callers.calm(CALM_MS)
    const outcome: Outcome = {
      ...await callers.end(sinceMs),
      wrongTotals: await callers.wrongTotals(),
      starts: startsIn(journals) - startsBefore,
      overlapMs: overlapsIn(journals),
      loadAverage: loadavg()[0]!
    }
    await cluster.end()
    return outcome
  },
  idle: async (site) => {
    await cluster.start(site)
    await pause(STATISTICS_MS)
    const before = transactions()
    await pause(60_000)
    const count = transactions() - before
    await cluster.end()
    return count
  },
  version: () => Promise.resolve(psql(server.url, "SHOW server_version")?.split(" ")[0])
})
