// A node on gossip dials a node on a strict backend.
import { expect, it } from "vitest"
import { Stage, thingsOf } from "../support.ts"
import { EngineCluster } from "../engineCluster.ts"

it("two nodes with different backends warn once a minute that they are two clusters", async () => {
  const cluster = new EngineCluster(thingsOf(new Stage(), { snapshot: false }), {
    strict: (id) => id === "new" ? {} : undefined
  })
  const warningsOf = (id: string) => cluster.world.nodes.get(id)!.machine.warnings
  await cluster.form("old")
  cluster.start("new")
  await cluster.pass(5000)
  expect(warningsOf("new")).toEqual([expect.stringMatching(/^"old" at .* another backend: it runs on gossip/)])
  expect(warningsOf("old")).toEqual([expect.stringMatching(/^"new" at .* another backend: .* this node on gossip/)])
  await cluster.pass(90_000)
  expect([warningsOf("new").length, warningsOf("old").length]).toEqual([2, 2])
})
