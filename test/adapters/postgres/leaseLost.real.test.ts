// Nightly only.
// Nodes that lose their lease in PostgreSQL: the tests of the etcd backend, and a node that is frozen.
import { afterAll, assert, beforeAll, it } from "@effect/vitest"
import { PgClient } from "@effect/sql-pg"
import { Effect, Exit, Redacted, Scope } from "effect"
import { survivors } from "../../cluster/harness.ts"
import { freezeHolder } from "../etcd/frozen.ts"
import { casesOfLostLease } from "../etcd/leaseLost.ts"
import { needing } from "../../support/needs.ts"
import { asEtcd } from "./asEtcd.ts"
import { serverBed } from "./beds.ts"
import { makeStore } from "./makeStore.ts"
import { type Server, startServer, withPostgres } from "./servers.ts"

needing(withPostgres).describe("a node that has lost its lease in PostgreSQL", () => {
  const scope = Scope.makeUnsafe()
  let server: Server
  beforeAll(async () => {
    server = await Effect.runPromise(Scope.provide(startServer(), scope))
  })
  afterAll(() => Effect.runPromise(Scope.close(scope, Exit.void)))

  casesOfLostLease(it.live, Effect.suspend(() => serverBed(server)))

  it.live(
    "because it was frozen, can do nothing on resuming, and its processes run elsewhere",
    () =>
      Effect.scoped(Effect.gen(function* () {
        const { url } = server
        const client = PgClient.layer({ url: Redacted.make(url) })
        yield* Effect.provide(Effect.flatMap(makeStore(), (store) => freezeHolder(url, asEtcd(store))), client)
      })),
    240_000
  )
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
