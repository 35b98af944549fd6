// Nightly only.
// The histories of test/adapters/etcd/histories.long.test.ts on three real servers, which are killed and suspended, the leader
// included.
import { afterAll, assert, beforeAll, it } from "@effect/vitest"
import { Effect, Exit, References, Scope } from "effect"
import { needing } from "../../support/needs.ts"
import { serverBed } from "./beds.ts"
import { play } from "./histories.ts"
import { type Servers, startServers, withEtcd } from "./servers.ts"

const SEEDS = [1, 2, 3, 4, 5]
const LIMIT = 240_000

needing(withEtcd).describe("random histories on three etcd servers", () => {
  const scope = Scope.makeUnsafe()
  let servers: Servers
  beforeAll(async () => {
    servers = await Effect.runPromise(Scope.provide(startServers({ members: 3 }), scope))
  })
  afterAll(() => Effect.runPromise(Scope.close(scope, Exit.void)))

  for (const seed of SEEDS) {
    it.live(
      `of seed ${seed} are linearizable, and fenced`,
      () =>
        Effect.scoped(Effect.gen(function* () {
          const { findings, handled, operations, writes } = yield* play(seed, yield* serverBed(servers))
          assert.deepStrictEqual(findings, [])
          assert.isAbove(Math.min(operations, writes, handled), 0)
        })).pipe(Effect.provideService(References.MinimumLogLevel, "None")),
      LIMIT
    )
  }
})
