/** Runs conformance cases on a real PostgreSQL server, with a prefix for each case. */
import { afterAll, beforeAll } from "@effect/vitest"
import { Effect, Exit, Scope } from "effect"
import type { Conformance } from "@sworm/sworm/testing"
import { conformanceInRealTime } from "../../conformance/suite.ts"
import { needing } from "../../support/needs.ts"
import { harnessOn } from "./nodes.ts"
import { type Server, startServer, withPostgres } from "./servers.ts"

export const conformanceOnPostgres = (cases: ReadonlyArray<Conformance.ConformanceCase>): void =>
  needing(withPostgres).describe("the conformance suite on a real PostgreSQL server", () => {
    const scope = Scope.makeUnsafe()
    let server: Server
    let started = 0
    beforeAll(async () => {
      server = await Effect.runPromise(Scope.provide(startServer({ settings: ["max_connections=400"] }), scope))
    })
    afterAll(() => Effect.runPromise(Scope.close(scope, Exit.void)))
    // all nodes share an event loop, which the heavy cases stall on a busy machine: the answer to a renewal is read late
    const harness = Effect.suspend(() =>
      harnessOn(server, { prefix: `case ${++started}/`, requestTimeout: "4 seconds" })
    )
    conformanceInRealTime("PostgreSQL", harness, cases)
  })
