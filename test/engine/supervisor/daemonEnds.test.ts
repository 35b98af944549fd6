// A daemon restarts however it fails, and the log says so.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Layer, Schedule, type Scope } from "effect"
import { Memory, Sworm } from "@sworm/sworm"
import { Simulation } from "@sworm/sworm/testing"

type Run = () => Effect.Effect<unknown, unknown, Scope.Scope>

const failures: ReadonlyArray<readonly [string, Run]> = [
  ["it dies", () => Effect.die("a bug")],
  ["its function throws", () => Effect.succeed(JSON.parse("{"))],
  ["its finalizer dies", () => Effect.andThen(Effect.addFinalizer(() => Effect.die("closed")), Effect.fail("lost"))],
  ["it joins an interrupted fiber", () => Effect.flatMap(Effect.forkChild(Effect.interrupt), Fiber.join)]
]

const runForTenSeconds = async (options: Parameters<typeof Sworm.daemons>[1], run: Run) => {
  const world = new Simulation.World({
    seed: 1,
    node: (id) => Layer.provideMerge(Sworm.daemons("feed", options, run), Memory.layerNode({ id, formDelay: 0 }))
  })
  const { machine } = world.start("a", [])
  await world.timeline.pass(10_000)
  return { world, logged: () => machine.warnings.filter((line) => /feed" (failed|crashed)/.test(line)).length }
}

describe.each([1, "each node"] as const)("a daemon (size: %s)", (size) => {
  it.each(failures)("restarts when it fails (%s), and stops with its node", async (_, fail) => {
    let runs = 0
    const { logged, world } = await runForTenSeconds({ size }, () => ++runs === 1 ? fail() : Effect.never)
    const lines = logged()
    assert.isAbove(lines, 0)
    const leaving = world.leave("a")!
    await world.timeline.pass(60_000, () => leaving.exit !== undefined)
    assert.deepStrictEqual([runs, logged(), leaving.exit?._tag], [2, lines, "Success"])
  })

  it("still pauses between its runs when its backoff schedule is exhausted", async () => {
    let runs = 0
    await runForTenSeconds({ size, backoff: Schedule.recurs(1) }, () => ++runs < 99 ? Effect.fail("no") : Effect.never)
    assert.isAbove(runs, 2)
    assert.isBelow(runs, 30)
  })
})
