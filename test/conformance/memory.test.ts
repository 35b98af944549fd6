// Half of the conformance suite on gossip, over a reliable network, with names in cold storage as on a node that has
// millions. `gossip-lossy.test.ts` has the other half, and all cases run over WebSockets.
import { Effect } from "effect"
import type { Conformance } from "@sworm/sworm/testing"
import { CoolFrom } from "../../src/registry/restingNames.ts"
import { conformance, memoryHarness } from "./suite.ts"

const withColdNames = (harness: Conformance.Harness): Conformance.Harness => ({
  ...harness,
  start: (node) => Effect.provideService(harness.start(node), CoolFrom, 0)
})

conformance("memory", Effect.map(memoryHarness({ shutdownTimeout: "5 seconds" }), withColdNames), {
  concurrent: true,
  share: { from: 1, of: 2 }
})
