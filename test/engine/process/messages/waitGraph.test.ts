import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { WaitGraph } from "../../../../src/process/messages/waitGraph.ts"
import { stub, times } from "../../../support/stubs.ts"

it.effect("a chain keeps its last 32 handlers, and closes a cycle only while the same handler waits for a call", () =>
  Effect.gen(function* () {
    const fiber = yield* Effect.fiber
    const handler = { fiber, run: 1, envelope: { chain: times(40, String) } }
    const graph = new WaitGraph(stub({ key: "p", options: {}, handlers: { running: [handler] } }))
    const chain = graph.waitChainOfFiber(fiber)!
    expect([chain.length, chain[0]]).toEqual([32, "9"])
    const isCycle = Effect.sync(() => graph.isCycle(stub({ chain })))
    expect([yield* graph.calling(chain, isCycle), yield* isCycle]).toEqual([true, false])
    handler.run++
    expect(yield* graph.calling(chain, isCycle)).toEqual(false)
  }))
