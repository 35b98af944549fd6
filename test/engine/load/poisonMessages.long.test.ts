// A message kills one node after another, and its quarantine grows.
import { describe, expect, it } from "vitest"
import { TIMEOUT_MS } from "../support.ts"
import { awaitQuarantine, Jobs, pausesIn, RECEIVER, withPoison } from "./poisonMessagesFixtures.ts"

describe.each(["gossip", "postgres"] as const)(
  "on %s, a message that kills its node",
  { timeout: TIMEOUT_MS },
  (backend) => {
    it("costs one more node after each pause, and the pause doubles", () =>
      withPoison(backend, function* (cluster, deaths) {
        yield* cluster.on("a", Jobs.send(RECEIVER, "Job", { id: "poison" }, { id: "poison", start: {} }))
        yield* awaitQuarantine(cluster)
        const { length: deathsBefore } = deaths
        expect(deathsBefore).toBeLessThanOrEqual(5)
        yield* cluster.advance("6 minutes")
        expect([deaths.length - deathsBefore, pausesIn(cluster.warnings)]).toEqual([1, ["5 minutes", "10 minutes"]])
      }))
  }
)
