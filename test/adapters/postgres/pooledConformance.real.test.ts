// Nightly only.
// The conformance suite on a real PostgreSQL server behind pgbouncer in transaction mode, where nodes poll and prepare nothing.
import { afterAll, beforeAll } from "@effect/vitest"
import { Effect, Exit, Scope } from "effect"
import { conformanceInRealTime } from "../../conformance/suite.ts"
import { needing } from "../../support/needs.ts"
import { harnessOn } from "./nodes.ts"
import { startPooler, withPgbouncer } from "./pooler.ts"
import { startServer, withPostgres } from "./servers.ts"

needing(withPostgres, withPgbouncer).describe("the conformance suite behind pgbouncer", () => {
  const scope = Scope.makeUnsafe()
  let port: number
  let cases = 0
  beforeAll(async () => {
    const url = await Effect.runPromise(Scope.provide(Effect.flatMap(startServer(), startPooler), scope))
    port = Number(new URL(url).port)
  })
  afterAll(() => Effect.runPromise(Scope.close(scope, Exit.void)))
  const harness = Effect.suspend(() => harnessOn({ port }, { prefix: `case ${++cases}/`, requestTimeout: "4 seconds" }))
  conformanceInRealTime("PostgreSQL", harness)
})
