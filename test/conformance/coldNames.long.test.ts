// Nightly only.
// The conformance suite on gossip, with names in cold storage as on a node that has millions.
import { Effect } from "effect"
import type { Conformance } from "@sworm/sworm/testing"
import { ColdStorageThreshold } from "../../src/node/directory/coldStorageManager.ts"
import { conformanceInVirtualTime, memoryHarness } from "./suite.ts"

const withColdNames = (harness: Conformance.Harness): Conformance.Harness => ({
  ...harness,
  start: (node) => Effect.provideService(harness.start(node), ColdStorageThreshold, 0)
})

conformanceInVirtualTime("cold names", Effect.map(memoryHarness({ shutdownTimeout: "5 seconds" }), withColdNames))
