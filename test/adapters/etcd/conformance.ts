/** Runs conformance cases on a real etcd server, with a prefix for each case. */
import { afterAll, beforeAll } from "@effect/vitest"
import { Effect, Exit, Scope } from "effect"
import type { Conformance } from "@sworm/sworm/testing"
import { make } from "../../../adapters/etcd/client.ts"
import { conformanceInRealTime } from "../../conformance/suite.ts"
import { needing } from "../../support/needs.ts"
import { harnessOn } from "./nodes.ts"
import { type Servers, startServers, withEtcd } from "./servers.ts"

export const conformanceOnEtcd = (cases: ReadonlyArray<Conformance.ConformanceCase>): void =>
  needing(withEtcd).describe("the conformance suite on a real etcd server", () => {
    const scope = Scope.makeUnsafe()
    let servers: Servers
    let started = 0
    beforeAll(async () => {
      servers = await Effect.runPromise(Scope.provide(startServers(), scope))
    })
    afterAll(() => Effect.runPromise(Scope.close(scope, Exit.void)))
    const harness = Effect.suspend(() =>
      harnessOn(() => make({ endpoints: servers.endpoints }), {
        prefix: `case ${++started}/`,
        leaseTtl: "10 seconds"
      })
    )
    conformanceInRealTime("etcd", harness, cases)
  })
