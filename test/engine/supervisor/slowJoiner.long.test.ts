import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { Placement } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { times } from "../../support/stubs.ts"
import { makeLists } from "../appendOnlyLists.ts"
import { TIMEOUT_MS } from "../support.ts"

it("a new node that is still merging the registry doesn't restart moved processes", { timeout: TIMEOUT_MS }, () => {
  const lists = makeLists({ placement: Placement.rendezvous, redistribution: "active", snapshot: "none" })
  // A node merges a message in steps only if the message has more than 256 entries, so each of the three nodes needs more.
  const names = times(800, (at) => `moved-${at}`)
  return TestCluster.run(lists.program, { database: false }, function* (cluster) {
    const { network, nodes, timeline } = cluster.world
    yield* lists.appendToAll(cluster, "a", names, 1)
    yield* cluster.advance("1 second")
    let hasRegistryArrived = false
    network.trace(({ body, to }) => void (hasRegistryArrived ||= to === "d" && body.length > 4000))
    yield* Effect.forkChild(cluster.add("d", { settings: { expect: "existing" } }), { startImmediately: true })
    // Each turn of the new node's event loop takes 150 ms, as on a throttled processor.
    const { machine } = nodes.get("d")!
    const untilMs = timeline.nowMs + 15_000
    const turn = (): unknown => timeline.nowMs < untilMs && (machine.work(150), machine.soon(turn))
    machine.soon(turn)
    yield* Effect.repeat(Effect.sleep(1), { until: () => hasRegistryArrived })
    yield* cluster.stop("a")
    yield* Effect.repeat(Effect.sleep(1), { until: () => cluster.nodes.includes("d") })
    const values = yield* lists.appendToAll(cluster, "d", names, 2)
    expect(names.filter((_, at) => values[at]!.join() !== "1,2")).toEqual([])
  })
})
