import { expect, it } from "@effect/vitest"
import { Effect, Fiber, FiberSet, Latch, Scope } from "effect"
import { TestClock } from "effect/testing"
import { makeNodeShutdown } from "../../../adapters/setup/nodeShutdown.ts"
import { stub } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"

it.effect("Without a server, a closing node rejects new calls, and interrupts running calls after five seconds", () =>
  Effect.gen(function* () {
    const shutdown = yield* makeNodeShutdown(Scope.makeUnsafe())
    const calls = yield* Effect.forEach([4999, 5001], (ms) => FiberSet.run(shutdown.callFibers, Effect.sleep(ms)))
    const closing = yield* forkNow(shutdown.run)
    expect(shutdown.accepts(shutdown.callFibers)).toBe(false)
    yield* TestClock.adjust(5000)
    yield* Fiber.join(closing)
    expect(calls.map((call) => call.pollUnsafe()?._tag)).toEqual(["Success", "Failure"])
  }))

it.effect("Calls are accepted until the servers have drained, and each server drains once", () =>
  Effect.gen(function* () {
    const scope = Scope.makeUnsafe()
    const { accepts, callFibers, forLayers, run } = yield* makeNodeShutdown(scope)
    const steps: Array<unknown> = []
    const step = (name: string) => Effect.sync(() => steps.push([name, accepts(callFibers)]))
    forLayers.servers.add(stub({ giveNotice: step("notice"), finishRequests: step("finish") }))
    yield* Scope.addFinalizer(scope, Effect.andThen(forLayers.drainIfClosing, step("close")))
    yield* forLayers.drainIfClosing
    expect(steps).toEqual([])
    yield* run
    expect(steps).toEqual([["notice", true], ["finish", true], ["close", false]])
  }))

it.effect("A worker of `node.run` ends before the layers beside a server close, and a call to a sworm continues", () =>
  Effect.gen(function* () {
    const scope = Scope.makeUnsafe()
    const { callFibers, forLayers, onStarted, run, runFibers } = yield* makeNodeShutdown(scope)
    const events: Array<string> = []
    const note = (event: string) => Effect.sync(() => void events.push(event))
    forLayers.servers.add(stub({ giveNotice: Effect.void, finishRequests: note("server drained") }))
    yield* Scope.addFinalizer(scope, forLayers.drainIfClosing)
    yield* Scope.addFinalizer(scope, note("layer closed"))
    yield* onStarted
    yield* FiberSet.run(runFibers, Effect.ensuring(Effect.never, note("worker ended")))
    yield* FiberSet.run(callFibers, Effect.ensuring(Effect.never, note("call ended")))
    const closing = yield* forkNow(run)
    yield* TestClock.adjust(5000)
    yield* Fiber.join(closing)
    expect(events).toEqual(["worker ended", "layer closed", "server drained", "call ended"])
  }))

it.effect("`node.run` is rejected once the layers close, and an effect that began in time finishes before they do", () =>
  Effect.gen(function* () {
    const scope = Scope.makeUnsafe()
    const { accepts, callFibers, forLayers, onStarted, run, runFibers } = yield* makeNodeShutdown(scope)
    const events: Array<unknown> = []
    const note = (event: string) =>
      Effect.sync(() => void events.push([event, accepts(runFibers), accepts(callFibers)]))
    forLayers.servers.add(stub({ giveNotice: note("notice"), finishRequests: Effect.void }))
    yield* Scope.addFinalizer(scope, forLayers.drainIfClosing)
    yield* Scope.addFinalizer(scope, note("layer closed"))
    yield* onStarted
    const [first, second] = [Latch.makeUnsafe(), Latch.makeUnsafe()]
    yield* FiberSet.run(runFibers, first.await)
    const closing = yield* forkNow(run)
    expect(accepts(runFibers)).toBe(true)
    yield* FiberSet.run(runFibers, Effect.andThen(second.await, note("effect finished")))
    yield* first.open
    for (let turn = 0; turn < 100 && accepts(runFibers); turn++) yield* Effect.yieldNow
    yield* second.open
    yield* Fiber.join(closing)
    expect(events).toEqual([["effect finished", false, true], ["layer closed", false, true], ["notice", false, true]])
  }))
