import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestCluster } from "@sworm/sworm/testing"
import { makeLists, stall, timed } from "../../appendOnlyLists.ts"
import { TIMEOUT_MS } from "../../support.ts"

it("a leaving replica stays until a stalled holder has replaced it", { timeout: TIMEOUT_MS }, () => {
  const lists = makeLists()
  return TestCluster.run(lists.program, { database: false }, function* (cluster) {
    yield* lists.append(cluster, "b", "one@c", 1)
    yield* cluster.advance("1 second")
    yield* stall(cluster, "c", 2500)
    // The holder's first snapshot for its next replica is lost, so the holder responds before it has replaced "a".
    cluster.world.network.cut("c", "b")
    yield* Effect.forkChild(Effect.delay(Effect.sync(() => cluster.world.network.heal()), 3000))
    yield* cluster.stop("a")
    yield* cluster.kill("c")
    expect(yield* lists.append(cluster, "b", "one@c", 2)).toEqual([1, 2])
  })
})

it(
  "a leaving replica that no node can replace doesn't wait for a holder that responds",
  { timeout: TIMEOUT_MS },
  () => {
    const lists = makeLists({ snapshot: { every: "call", replicas: 2 } })
    return TestCluster.run(lists.program, { database: false }, function* (cluster) {
      yield* lists.append(cluster, "b", "one@c", 1)
      yield* cluster.advance("1 second")
      expect((yield* timed(cluster, cluster.stop("a"))).tookMs).toBeLessThan(1000)
    })
  }
)
