// A registration that finds no registrar waits only as long as some member can become one.
import { expect, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import type { Core } from "../../../src/node/core.ts"
import { RegisterClient } from "../../../src/registry/register.ts"
import { startOnGossip } from "../../../src/registry/startOnGossip.ts"
import { stub, timeParts } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"

/** Begins a registration on a node that knows of no active member. `activate` makes that node the registrar. */
const begin = Effect.fnUntraced(function* (status: string, others: ReadonlyArray<string>) {
  const self = { id: "a", status, synced: true }
  const view = { hash: 0, active: [] as Array<unknown>, present: others.map((status) => ({ status })) }
  const core = stub<Core>({
    initialSync: { hasSynced: true, hold: () => undefined },
    closingProcesses: { closingNodeOf: () => undefined, whyNotFree: () => undefined },
    parts: {
      ...yield* timeParts,
      node: { id: "a", section: "1/a" },
      options: { deltaBytes: 1000 },
      members: { self: () => self, view: () => view },
      sections: { synced: true, stored: () => Effect.void },
      directory: { isStored: () => false, isFound: () => true }
    }
  })
  const serve = () => Effect.succeed({ section: "1/a", epoch: 1, version: 1 })
  const client = new RegisterClient(
    core,
    stub({
      backend: startOnGossip(core),
      registrar: { serve }
    })
  )
  const fiber = yield* forkNow(client.register(stub({ sworm: "Things", name: "p" })))
  return { fiber, activate: () => view.active.push({ id: "a", hash: 1, weight: 1 }) }
})

it.effect.each(
  [
    ["alive", ["leaving"]],
    ["leaving", ["alive"]],
    ["leaving", ["leaving", "alive"]]
  ] as const
)("a node that is %s waits for a registrar if the others are %j", ([status, others]) =>
  Effect.gen(function* () {
    const { activate, fiber } = yield* begin(status, others)
    yield* TestClock.adjust(100)
    expect(fiber.pollUnsafe()).toBeUndefined()
    activate()
    yield* TestClock.adjust(1000)
    expect(yield* Fiber.join(fiber)).toEqual({ sworm: "Things", name: "p", node: "a", epoch: 1 })
  }))

it.effect.each(
  [
    ["leaving", [], "this node is leaving the cluster, and no other node remains"],
    ["leaving", ["leaving"], "this node is leaving the cluster, and no other node remains"],
    ["left", ["alive"], "this node has left the cluster"]
  ] as const
)(
  "a node with the status %s fails at once if the others are %j",
  ([status, others, detail]) =>
    Effect.gen(function* () {
      const { fiber } = yield* begin(status, others)
      expect(yield* Effect.flip(Fiber.join(fiber))).toMatchObject({
        _tag: "Unavailable",
        operation: 'register "p"',
        detail
      })
    })
)
