// A writer may fence a row and then never write it, as when a `stop` and the expiry of a lease race to delete a process.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Membership, Process, type SnapshotStore, Sworm } from "@sworm/sworm"
import { nodeInternalsOf } from "../../../../src/services/inspection/nodeInternals.ts"
import { TIMEOUT_MS } from "../../support.ts"
import { EngineCluster } from "../../engineCluster.ts"

const Box = Process.make("Box", { state: Schema.Int, protocol: [Rpc.make("Add", { success: Schema.Int })] })
class Boxes extends Sworm.Service<Boxes>()("Boxes", { processes: [Box], durable: true }) {}

const code = Boxes.toLayer(Box, {
  init: () => Effect.succeed(0),
  handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1) }
})

const NAME = "box"

/** Does what `sworm state set` does. */
const correct = Effect.fnUntraced(function* (state: number) {
  const node = nodeInternalsOf(yield* Membership.Membership)!
  const { revision } = yield* node.states.get("Boxes", NAME)
  yield* node.correct({ sworm: "Boxes", name: NAME, revision, state })
})

const open = async () => {
  let store: SnapshotStore.SnapshotStore
  const cluster = new EngineCluster({ service: Boxes, layer: Layer.provide(Boxes.layer, code) }, {
    database: true,
    strict: () => ({}),
    wrapDatabase: (database) => store = database
  })
  await cluster.form("a")
  const fence = (aheadMs: number) =>
    Effect.clockWith((clock) => store.fence("Boxes", NAME, Math.floor(clock.currentTimeMillisUnsafe()) + aheadMs))
  return {
    add: () => cluster.get("a", (boxes) => boxes.ensure(Box, NAME, {}).Add()),
    correct: (state: number) => cluster.get("a", () => correct(state)),
    unregister: () => cluster.get("a", (boxes) => boxes.unregister(NAME)),
    fence: (aheadMs: number) => cluster.get("a", () => fence(aheadMs))
  }
}

describe("a process whose stored fencing token is ahead of the clock", { timeout: TIMEOUT_MS }, () => {
  it.each([2 ** 16, 2 ** 33])("can be registered again (%d ms ahead)", async (aheadMs) => {
    const { add, fence, unregister } = await open()
    await add()
    await unregister()
    await fence(aheadMs)
    assert.deepStrictEqual([await add(), await add()], [1, 2])
  })

  it("accepts an operator's correction", async () => {
    const { add, correct, fence } = await open()
    await add()
    await fence(2 ** 16)
    await correct(10)
    assert.strictEqual(await add(), 11)
  })
})
