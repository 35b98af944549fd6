import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestCluster } from "@sworm/sworm/testing"
import { variants } from "../../support/variants.ts"
import { makeLists, stall } from "../appendOnlyLists.ts"
import { TIMEOUT_MS } from "../support.ts"

it.each(variants(["gossip", "etcd"] as const))(
  "on %s, a state that a leaving node has moved to its only replica survives the loss of that node",
  { timeout: TIMEOUT_MS },
  (backend) => {
    const lists = makeLists()
    return TestCluster.run(
      lists.program,
      { backend, database: false, nodes: ["a", "b", "c", "d"] },
      function* (cluster) {
        yield* lists.append(cluster, "c", "one@d", 1)
        yield* cluster.advance("1 second")
        // The list moves to "a". Its first snapshot for the next replica, "b", is still in flight when "a" is killed.
        yield* stall(cluster, "b", 900)
        cluster.world.network.cut("a", "b")
        yield* Effect.forkChild(cluster.stop("d"))
        yield* cluster.advance(300)
        yield* cluster.kill("a")
        expect(yield* lists.append(cluster, "c", "one@d", 2)).toEqual([1, 2])
      }
    )
  }
)
