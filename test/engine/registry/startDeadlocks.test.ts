import { expect, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { StartDeadlocks } from "../../../src/registry/startDeadlocks.ts"
import { CurrentProcess } from "../../../src/process/currentProcess.ts"
import type { LocalProcess } from "../../../src/process/localProcess.ts"
import { stub } from "../../support/stubs.ts"

it.effect("a change by an init fails only while it would close a cycle of starts", () =>
  Effect.gen(function* () {
    const processes = new Map(
      ["a", "b", "c"].map((
        name
      ) => [name, stub<LocalProcess>({ name, status: "starting", code: { isOnMainFiber: true } })])
    )
    const deadlocks = new StartDeadlocks(stub({
      parts: {
        directory: {
          resolve: () => undefined,
          isClaimed: () => true
        },
        processes: { get: (_: string, name: string) => processes.get(name) }
      }
    }))
    const change = (from: string, to: string, work: Effect.Effect<void>) =>
      Effect.provideService(deadlocks.unlessCycle("s", to, work), CurrentProcess, processes.get(from))
    yield* Effect.forkChild(change("a", "b", Effect.never))
    const middle = yield* Effect.forkChild(change("b", "c", Effect.never))
    yield* TestClock.adjust(0)
    expect((yield* Effect.flip(change("c", "a", Effect.void))).detail).toContain(`waits for the start of "c"`)
    expect(yield* Effect.isSuccess(change("c", "c", Effect.void))).toEqual(true)
    yield* Fiber.interrupt(middle)
    expect(yield* Effect.isSuccess(change("c", "a", Effect.void))).toEqual(true)
  }))
