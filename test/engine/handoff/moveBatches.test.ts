import { expect, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { moveInBatches } from "../../../src/handoff/moveBatches.ts"
import type { Core } from "../../../src/node/core.ts"
import type { LocalProcess } from "../../../src/process/localProcess.ts"
import { stub } from "../../support/stubs.ts"

it.effect("each type and target has its own batch, and the expected arrivals end with the moves", () =>
  Effect.gen(function* () {
    const batches: Array<string> = []
    let expected = 0
    const expectArrival = () => {
      expected++
      return () => expected--
    }
    const core = stub<Core>({ hosts: { at: () => ({ section: "s" }), expect: expectArrival } })
    // A name consists of the process's type and its target, if any.
    const processes = ["Xa", "Ya", "Xb", "Xa", "X"].map((name) => stub<LocalProcess>({ name, type: { name: name[0] } }))
    const moveAll = (batch: Array<LocalProcess>, to: string) =>
      Effect.andThen(Effect.sync(() => batches.push(`${batch.length} to ${to}`)), Effect.never)
    const moves = yield* Effect.forkChild(
      moveInBatches(core, stub({ moveAll }), processes, ({ name }) => name[1], stub({}))
    )
    yield* TestClock.adjust(0)
    expect([batches, expected]).toEqual([["2 to a", "1 to a", "1 to b"], 4])
    yield* Fiber.interrupt(moves)
    expect(expected).toEqual(0)
  }))
