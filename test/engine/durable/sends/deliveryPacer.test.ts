import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { NameWaiters } from "../../../../src/node/directory/nameWaiters.ts"
import { DeliveryPacer } from "../../../../src/durable/sends/deliveryPacer.ts"
import { stub, timeParts, times } from "../../../support/stubs.ts"

/** Begins 20 deliveries that never end, to sleeping receivers. */
const setUp = (isCongested: boolean) =>
  Effect.gen(function* () {
    const parts = yield* timeParts
    const [waiters, store] = [new NameWaiters(), { isCongested }]
    const directory = { waiters, find: (_: string, name: string) => name === "running" ? {} : undefined }
    const pacer = new DeliveryPacer(stub({ ...parts, directory, loadMonitor: { store } }))
    const begun: Array<string> = []
    const send = (sworm: string, name: string) =>
      parts.fork(
        pacer.pace(stub({ sworm, name }), () => Effect.andThen(Effect.sync(() => begun.push(name)), Effect.never))
      )
    times(20, (index) => send("s", `${index}`))
    return { begun, send, store, waiters }
  })

it.effect("deliveries don't wait while the store is healthy", () =>
  Effect.gen(function* () {
    expect((yield* setUp(false)).begun.length).toEqual(20)
  }))

it.effect("congestion limits the wakes of each sworm to four, and delays no running receiver", () =>
  Effect.gen(function* () {
    const { begun, send } = yield* setUp(true)
    send("s", "running")
    send("t", "other")
    expect(begun).toEqual(["0", "1", "2", "3", "running", "other"])
  }))

it.effect("starts that hang lose their permits after six seconds", () =>
  Effect.gen(function* () {
    const { begun } = yield* setUp(true)
    yield* TestClock.adjust(5999)
    expect(begun.length).toEqual(4)
    yield* TestClock.adjust(1)
    expect(begun.length).toEqual(8)
  }))

it.effect("a started receiver frees its permit, and permits double each second after congestion", () =>
  Effect.gen(function* () {
    const { begun, store, waiters } = yield* setUp(true)
    store.isCongested = false
    yield* TestClock.adjust(2000)
    waiters.wake("s", "0")
    yield* TestClock.adjust(0)
    expect(begun.length).toEqual(1 + 16)
  }))
