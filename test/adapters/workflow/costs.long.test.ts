// Nightly only.
// The writes of a workflow grow with the number of its steps, and not with the square of that.
import { assert, it } from "@effect/vitest"
import { writesOf } from "../../simulation/bank/writes.ts"
import { Notes } from "./support.ts"
import { type Kind, kinds, layerWide, Wide } from "./wide.ts"
import { Cluster } from "./world.ts"

const FEW: Readonly<Record<Kind, number>> = { children: 10, jobs: 10, clocks: 20 }

const costOfEach = async (key: Kind, count: number) => {
  const notes = new Notes()
  const cluster = await new Cluster(() => layerWide(notes, count, 100)).form("a")
  const cost = { writes: 0, bytes: 0 }
  cluster.world.stores.observe((arrival) => {
    if (/commit|put|write|remove/.test(arrival.method)) cost.writes += 1 / count
    for (const [, , data] of writesOf(arrival)) cost.bytes += (data?.byteLength ?? 0) / count
  })
  await cluster.get("a", Wide.execute({ key }, { discard: true }))
  await cluster.until("it ends", () => notes.lines.at(-1) === key)
  return cost
}

it.each(kinds)("the number of writes per step stays flat with ten times as many %s", async (kind) => {
  const [few, many] = [await costOfEach(kind, FEW[kind]), await costOfEach(kind, 10 * FEW[kind])]
  assert.isBelow(many.writes, 1.3 * few.writes)
  // each write has the last part of the journal, up to 8 KiB, which a few steps don't fill
  assert.isBelow(many.bytes, 2 * few.bytes)
})
