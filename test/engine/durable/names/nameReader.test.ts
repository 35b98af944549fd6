import { expect, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { NameReader } from "../../../../src/durable/names/nameReader.ts"
import { stub, times } from "../../../support/stubs.ts"

it.effect("concurrent reads share batches of 1,000 distinct names, and a failure affects only its batch", () =>
  Effect.gen(function* () {
    const [sizes, noted]: [Array<number>, Array<string>] = [[], []]
    const store = {
      read: (_: string, names: Array<string>) =>
        sizes.push(names.length) === 1 ? Effect.fail("down") : Effect.succeed(names)
    }
    const jobs: Array<Effect.Effect<unknown>> = []
    const reader = new NameReader(
      stub({ use: (_: string, run: (store: unknown) => unknown) => run(store) }),
      stub({ note: (_: string, name: string) => noted.push(name) }),
      (job) => jobs.push(job)
    )
    const reads = yield* Effect.forEach(
      [...times(1000, String), "x", "y", "x"],
      (name) => Effect.forkChild(Effect.catch(reader.read("s", name), Effect.succeed), { startImmediately: true })
    )
    yield* Effect.all(jobs)
    expect(yield* Fiber.joinAll(reads.slice(-4))).toEqual(["down", "x", "y", "x"])
    expect([jobs.length, sizes, noted]).toEqual([1, [1000, 2], ["x", "y"]])
  }))
