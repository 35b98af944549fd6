/** The dashboard's endpoints, in a simulated cluster whose node "b" crashes. */
import { describe, expect, it } from "@effect/vitest"
import type { OverviewResponse } from "../../../adapters/observe/responses.ts"
import type { ProcessDetails } from "../../../src/services/inspection/processDetails.ts"
import { add, WatchedCluster } from "./watchedCluster.ts"

const partialIn = async (cluster: WatchedCluster): Promise<ReadonlyArray<unknown>> => {
  const lists: Array<unknown> = []
  for (const path of ["/overview?minutes=15", "/messages?minutes=15", "/happened"]) {
    lists.push((await cluster.json<Pick<OverviewResponse, "partial">>(path)).partial)
  }
  return lists
}

describe.each(["gossip", "strict"] as const)("on the %s backend,", (backend) => {
  it("three restarts of a node are a crash loop, and make the totals partial", async () => {
    const cluster = await WatchedCluster.open(backend)
    expect(await partialIn(cluster)).toEqual([[], [], []])
    for (let kills = 0; kills < 3; kills++) {
      cluster.world.crash("b")
      cluster.start("b")
      await cluster.pass(15_000)
    }
    const { health } = await cluster.json<OverviewResponse>("/overview?minutes=15")
    expect(health.level).not.toBe("ok")
    expect(health.findings.map(({ text }) => text).join()).toContain(`"b" is in a crash loop: it has died 3 times`)
    expect(await partialIn(cluster)).toEqual([["b"], ["b"], ["b"]])
  })

  it("the details of a process say what a restart and a move would do", async () => {
    const cluster = await WatchedCluster.open(backend)
    await cluster.get(add("cart"))
    for (const id of "ab") {
      expect(await cluster.json<ProcessDetails>("/why?sworm=Carts&name=cart", id))
        .toMatchObject({ restart: "keeps state", isRebalanced: true })
    }
  })
})
