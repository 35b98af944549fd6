// Clusters that have formed separately merge once their nodes reach each other.
import { it } from "@effect/vitest"
import { EngineCluster, sameNames } from "../engineCluster.ts"
import { Stage, Thing, thingsOf, TIMEOUT_MS } from "../support.ts"

it.each([2, 3])("[P67] %i separate clusters merge into one that has the names of all of them", async (count) => {
  const cluster = new EngineCluster(thingsOf(new Stage(), { redistribution: "passive" }))
  const ids = ["a", "b", "c"].slice(0, count)
  for (const id of ids) cluster.world.network.partition([id], ids.filter((other) => other !== id))
  cluster.start(...ids)
  await cluster.until("each is a cluster", () => ids.every((id) => cluster.isTogether([id])))
  for (const id of ids) await cluster.get(id, (things) => things.register(`of ${id}`, Thing, { start: 0 }))
  await cluster.heal()
  const all = ids.map((id) => `of ${id} on ${id}`)
  await cluster.until("all know all", () => cluster.isAgreed() && cluster.running().join() === all.join())
  sameNames(cluster.names(ids[0]!), ids.map((id) => `of ${id}`))
}, TIMEOUT_MS)
