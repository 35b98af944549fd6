/** Tests a node that restarts with its id after the other nodes have confirmed that it is silent. */
import { expect, it } from "vitest"
import { Placement } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { times } from "../../../support/stubs.ts"
import { makeLists, timed, warningsOf } from "../../appendOnlyLists.ts"

it("with `keepMajority`, a node that restarts with its id serves at once, and no bad deploy is logged", () => {
  const lists = makeLists({ placement: Placement.keepMajority(), redistribution: "active" })
  const [names, newNames] = [times(12, (index) => `old-${index}`), times(12, (index) => `new-${index}`)]
  return TestCluster.run(lists.program, { database: false }, function* (cluster) {
    yield* lists.appendToAll(cluster, "a", names, 1)
    yield* cluster.kill("c")
    yield* cluster.advance("10 seconds")
    yield* cluster.add("c")
    expect((yield* timed(cluster, lists.appendToAll(cluster, "a", newNames, 1))).tookMs).toBeLessThan(3000)
    expect(yield* cluster.client(lists.Lists, "c").running().count("c")).toBeGreaterThan(0)
    yield* cluster.advance("15 seconds")
    const falseAlarms = /is not ready|has lost its majority|no process starts on|roll its deploy back/
    expect(warningsOf(cluster, falseAlarms)).toEqual([])
  })
})
