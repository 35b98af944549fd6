// A sworm with keepMajority outlasts a long crash loop of one node.
import { Effect } from "effect"
import { describe, expect, it } from "vitest"
import { TestCluster } from "@sworm/sworm/testing"
import { TIMEOUT_MS } from "../../support.ts"
import { add, linesOfLoss, Live } from "./votesFixtures.ts"

describe("a sworm with keepMajority on gossip", { timeout: TIMEOUT_MS }, () => {
  it.each([0, 2000])(
    "keeps serving through a crash loop with new ids and pauses of %i ms",
    (pauseMs) =>
      TestCluster.run(Live, {}, function* (cluster) {
        for (let crashes = 1; crashes <= 6; crashes++) {
          yield* cluster.add("x", { id: `x-${crashes}` })
          // A replaced member delays no start, so this name needs no wait.
          yield* Effect.timeout(add(cluster, "a", `new-${crashes}@b`), "2 seconds")
          yield* cluster.kill("x")
          yield* cluster.advance(pauseMs)
          expect(yield* add(cluster, "a", "old@b")).toBe(crashes)
        }
        yield* cluster.advance("20 seconds")
        expect(yield* add(cluster, "a", "old@b")).toBe(7)
        expect(linesOfLoss(cluster)).toEqual([])
      })
  )
})
