// Today's code opens the dumps of PostgreSQL and etcd, and finishes their work.
import { assert, describe } from "@effect/vitest"
import { Effect } from "effect"
import { withEtcd } from "../adapters/etcd/servers.ts"
import { sworm } from "../adapters/observe/command.ts"
import { withPostgres } from "../adapters/postgres/servers.ts"
import { timeout_ms } from "../cluster/wait.ts"
import { needing } from "../support/needs.ts"
import { dumps } from "./catalog.ts"
import { sqliteFileOf } from "./nodes.ts"
import { releases } from "./releases.ts"
import { runNode } from "./runNode.ts"
import { makePlace, restoreDump, SERVERS } from "./stores.ts"

describe("[U1] [U2] the data that a release has stored opens whole, and its work is finished", () => {
  for (const dump of dumps) {
    const server = SERVERS[dump.store]
    if (server === undefined) continue
    needing(server === "etcd" ? withEtcd : withPostgres)
      .live(dump.path, () => Effect.flatMap(restoreDump(dump), (place) => runNode("new", dump, place)), timeout_ms)
  }
})

// The first two releases have tables without the owners of names.
for (const release of ["7371b6d", "bc96fe1ce", releases.at(-1)!]) {
  needing(withPostgres).live(
    `[U2] the SQLite store of ${release} opens in PostgreSQL after \`sworm copy\``,
    () =>
      Effect.gen(function* () {
        const dump = dumps.find(({ path }) => path === `${release}/sqlite`)!
        const [source, target] = [yield* restoreDump(dump), yield* makePlace("postgres")]
        const { err, out } = yield* sworm("", ["copy", sqliteFileOf(source), target.url])
        assert.match(out, /^Copied, and verified/, err)
        // These two samples depend on the backend, or on a table that isn't part of the store.
        const samples = dump.samples.filter((name) => name !== "snapshots" && name !== "projections")
        yield* runNode("new", { ...dump, samples }, target)
      }),
    timeout_ms
  )
}
