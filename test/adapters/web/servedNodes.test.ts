import { expect, it, vi } from "@effect/vitest"
import { Effect } from "effect"
import { ServedNodes } from "../../../adapters/web/servedNodes.ts"

it.effect("A server is ready unless an open layer uses a node that isn't ready", () =>
  Effect.gen(function* () {
    const [nodes, joining] = [new ServedNodes(), { isNodeReady: vi.fn(() => false) }]
    yield* nodes.add(undefined)
    yield* nodes.add({ isNodeReady: () => true } as never)
    yield* Effect.scoped(Effect.gen(function* () {
      yield* nodes.add(joining as never)
      // The first check makes the node announce itself.
      expect(joining.isNodeReady).toHaveBeenCalledOnce()
      yield* Effect.scoped(nodes.add(joining as never))
      expect(nodes.isEveryNodeReady).toBe(false)
    }))
    expect(nodes.isEveryNodeReady).toBe(true)
  }))
