/** Measures the data that nodes replicate. */
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, type Things, thingsOf } from "../support.ts"

/** Counts the bytes of replication that arrive at a node. */
export const counting = (cluster: EngineCluster<Things>, at: string) => {
  const counted = { bytes: 0, largest: 0, frames: 0 }
  cluster.world.network.trace(({ body, channel, to }) => {
    if (channel !== Channel.sync || to !== at) return
    counted.bytes += body.length
    counted.frames++
    counted.largest = Math.max(counted.largest, body.length)
  })
  return counted
}

/**
 * Size of the largest frame that a new node gets, in bytes: the whole state fits into one, however often that is sent.
 */
const told = async (cluster: EngineCluster<Things>, id: string): Promise<number> => {
  const counted = counting(cluster, id)
  await cluster.form(id)
  const { largest } = counted
  await cluster.leave(id)
  await cluster.together()
  return largest
}

export const names = Array.from({ length: 20 }, (_, i) => `n${10 + i}@a`)

const rested = (cluster: EngineCluster<Things>) =>
  cluster.until("all is as before", () => cluster.isAgreed() && cluster.running().length === names.length)

export type Doing = (cluster: EngineCluster<Things>, round: number) => Promise<unknown>

/** Asserts that a new node gets hardly more data after 20 rounds than after two. */
export const assertNoGrowth = async (churn: Doing, restMinutes: number): Promise<void> => {
  const stage = new Stage()
  const app = thingsOf(stage, { redistribution: "passive", restartLimit: { max: 1e6, within: "1 second" } })
  const cluster = new EngineCluster(app, {
    settings: { forgetAfter: "1 minute", syncInterval: "5 seconds", redialInterval: "1 minute" }
  })
  await cluster.form("a", "b")
  await cluster.get("a", (things) => Effect.forEach(names, (name) => things.register(name, Thing, { start: 0 })))
  const rounds = async (from: number, to: number) => {
    for (let round = from; round < to; round++) await churn(cluster, round)
    await rested(cluster)
    // tombstones are dropped when all nodes have seen them, and no request from before is in flight
    await cluster.pass(restMinutes * 60_000)
    // and the marks of that with the next that each writes
    for (const id of ["a", "b"]) await cluster.get(id, (things) => things.putMeta(`by ${id}`, to))
    return told(cluster, "c")
  }
  const before = await rounds(0, 2)
  const after = await rounds(2, 20)
  assert.isAtMost(after, before * 1.05 + 100)
}
