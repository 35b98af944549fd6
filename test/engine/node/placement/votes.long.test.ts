// A sworm with keepMajority outlasts a long crash loop of one node.
import { Effect } from "effect"
import { describe, expect, it } from "vitest"
import { TestCluster } from "@sworm/sworm/testing"
import { hash32, rendezvous } from "../../../../src/protocol/rules/hash.ts"
import { TIMEOUT_MS } from "../../support.ts"
import { add, linesOfLoss, Live } from "./votesFixtures.ts"

const NODES = ["a", "b", "c", ...[1, 2, 3, 4, 5, 6].map((n) => `x-${n}`)].map((id) => ({ id, hash: hash32(id) }))
/** Names whose registrar never crashes. A name of a crashed registrar waits for its death, with any placement. */
const NEW_NAMES = Array.from({ length: 100 }, (_, n) => `new-${n}@b`)
  .filter((name) => !rendezvous(hash32(name), NODES)!.id.startsWith("x"))

describe("a sworm with keepMajority on gossip", { timeout: TIMEOUT_MS }, () => {
  it.each([0, 2000])(
    "keeps serving through a crash loop with new ids and pauses of %i ms",
    (pauseMs) =>
      TestCluster.run(Live, {}, function* (cluster) {
        for (let crashes = 1; crashes <= 6; crashes++) {
          yield* cluster.add("x", { id: `x-${crashes}` })
          // A replaced member delays no start, so this name needs no wait.
          yield* Effect.timeout(add(cluster, "a", NEW_NAMES[crashes]!), "2 seconds")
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
