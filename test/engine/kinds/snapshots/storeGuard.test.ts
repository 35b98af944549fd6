import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { StoreGuard } from "../../../../src/durable/store/storeGuard.ts"
import { stub, timeParts } from "../../../support/stubs.ts"

const setUp = Effect.map(timeParts, ({ fork, nowMs }) => {
  let heartbeat: unknown
  const outage = { isOn: false }
  const [warnings, writes]: [Array<string>, Array<number>] = [[], []]
  const store = {
    get: () => outage.isOn ? Effect.fail("down") : Effect.sync(() => heartbeat),
    remove: () => Effect.sync(() => void (heartbeat = undefined)),
    put: (_sworm: string, _name: string, bytes: unknown) =>
      Effect.sync(() => {
        heartbeat = bytes
        writes.push(nowMs())
      })
  }
  const guardOf = (cluster: string, present: Array<object> = []) =>
    new StoreGuard(
      stub({
        reports: { warn: (_: string, kind: string) => warnings.push(kind) },
        parts: { fork, nowMs, wallMs: nowMs, node: { cluster, id: "self" }, members: { view: () => ({ present }) } }
      }),
      stub(store)
    )
  return { guardOf, outage, warnings, writes }
})

it.effect("a second cluster is locked out, with one warning, until the heartbeat is 20 seconds old", () =>
  Effect.gen(function* () {
    const { guardOf, warnings } = yield* setUp
    yield* guardOf("first").freshLockoutReason
    const second = guardOf("second")
    for (const pauseMs of [19_000, 1000]) {
      expect(yield* second.lockoutReason).toContain(`another cluster, "first"`)
      yield* TestClock.adjust(pauseMs)
    }
    expect([yield* second.lockoutReason, warnings]).toEqual([undefined, ["store in use"]])
  }))

it.effect("a check that has just failed doesn't replace a fresh one", () =>
  Effect.gen(function* () {
    const { guardOf, outage } = yield* setUp
    yield* guardOf("first").freshLockoutReason
    const second = guardOf("second")
    outage.isOn = true
    expect(yield* second.freshLockoutReason).toBeUndefined()
    outage.isOn = false
    expect(yield* second.freshLockoutReason).toContain(`another cluster, "first"`)
  }))

it.effect("the nodes of a cluster share one heartbeat every five seconds", () =>
  Effect.gen(function* () {
    const { guardOf, writes } = yield* setUp
    yield* guardOf("first").lockoutReason
    yield* TestClock.adjust(1000)
    yield* guardOf("first").lockoutReason
    yield* TestClock.adjust(11_000)
    expect(writes).toEqual([0, 5000, 10_000])
  }))

it.effect("only the last node of the cluster that uses the store frees it", () =>
  Effect.gen(function* () {
    const { guardOf } = yield* setUp
    const reasons: Array<unknown> = []
    for (
      const guard of [
        guardOf("first", [{ id: "peer", status: "alive" }]),
        guardOf("second"),
        guardOf("first", [{ id: "self", status: "alive" }])
      ]
    ) {
      yield* Effect.andThen(guard.freshLockoutReason, guard.end)
      reasons.push(yield* guardOf("third").freshLockoutReason)
    }
    expect(reasons).toEqual([expect.stringContaining("first"), expect.stringContaining("first"), undefined])
  }))
