// Nightly only.
// The random histories of the etcd backend on a PostgreSQL server, which is killed, suspended and locked, and ends all
// sessions.
import { afterAll, assert, beforeAll, it } from "@effect/vitest"
import { Effect, Exit, References, Scope } from "effect"
import { play } from "../etcd/histories.ts"
import { needing } from "../../support/needs.ts"
import { serverBed } from "./beds.ts"
import { type Server, startServer, withPostgres } from "./servers.ts"

/** In the first, the server is killed and locked. */
const SEEDS = [64, 7, 1, 2, 3, 4]
const LIMIT = 240_000

needing(withPostgres).describe("random histories on a PostgreSQL server", () => {
  const scope = Scope.makeUnsafe()
  let server: Server
  beforeAll(async () => {
    server = await Effect.runPromise(Scope.provide(startServer(), scope))
  })
  afterAll(() => Effect.runPromise(Scope.close(scope, Exit.void)))

  for (const seed of SEEDS) {
    it.live(
      `of seed ${seed} are linearizable, and fenced`,
      () =>
        Effect.scoped(Effect.gen(function* () {
          const { findings, handled, operations, writes } = yield* play(seed, yield* serverBed(server))
          assert.deepStrictEqual(findings, [])
          assert.isAbove(Math.min(operations, writes, handled), 0)
        })).pipe(Effect.provideService(References.MinimumLogLevel, "None")),
      LIMIT
    )
  }
})
