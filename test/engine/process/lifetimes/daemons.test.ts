// Singletons and daemons wait for their previous instance, within their `shutdownTimeout`.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { Memory, Sworm } from "@sworm/sworm"
import { Simulation } from "@sworm/sworm/testing"

type Options = Parameters<typeof Sworm.daemons>[1]
type ShutdownTimeout = Options["shutdownTimeout"]

const CLEANUP_MS = 8000

const startNode = async (daemon: Layer.Layer<never, never, Memory.Services>) => {
  const world = new Simulation.World({
    seed: 1,
    node: (id) => Layer.provideMerge(daemon, Memory.layerNode({ id, formDelay: 0 }))
  })
  const { machine } = world.start("a", [])
  await world.timeline.pass(20_000)
  return { world, warnings: (part: string) => machine.warnings.filter((line) => line.includes(part)).length }
}

describe.each(["singleton", "daemons"])("a job that is run by Sworm.%s", (kind) => {
  it.each<[ShutdownTimeout, ReadonlyArray<string>, number]>([
    [undefined, ["open", "open", "closed"], 1],
    ["10 seconds", ["open", "closed", "open"], 0],
    ["brutal", ["open", "open", "closed"], 0]
  ])(
    "waits for its cleanup before it restarts, but no longer than its shutdownTimeout (%s)",
    async (shutdownTimeout, expected, warningCount) => {
      const log: Array<string> = []
      const note = (line: string) => Effect.sync(() => log.push(line))
      const job = Effect.acquireRelease(note("open"), () => Effect.delay(note("closed"), CLEANUP_MS)).pipe(
        Effect.flatMap((count) => count === 1 ? Effect.void : Effect.never)
      )
      const { warnings } = await startNode(
        kind === "singleton"
          ? Sworm.singleton("job", job, { shutdownTimeout })
          : Sworm.daemons("job", { size: 1, shutdownTimeout }, () => job)
      )
      expect([log, warnings("has not ended within 5000 ms")]).toEqual([expected, warningCount])
    }
  )
})

describe("a daemon on each node", () => {
  it.each<[ShutdownTimeout, number, number]>([
    [undefined, CLEANUP_MS, 0],
    ["2 seconds", 2000, 1],
    ["brutal", 0, 0]
  ])(
    "delays its node's shutdown for its cleanup, but no longer than its shutdownTimeout (%s)",
    async (shutdownTimeout, delayMs, warningCount) => {
      const job = Effect.ensuring(Effect.never, Effect.sleep(CLEANUP_MS))
      const { warnings, world } = await startNode(
        Sworm.daemons("job", { size: "each node", shutdownTimeout }, () => job)
      )
      const sinceMs = world.timeline.nowMs
      const leaving = world.leave("a")!
      await world.timeline.pass(sinceMs + 60_000, () => leaving.exit !== undefined)
      expect(world.timeline.nowMs - sinceMs).toBeCloseTo(delayMs, -3)
      expect(warnings("has not ended within")).toBe(warningCount)
    }
  )
})

it.each([1, "each node"] as const)("an invalid shutdownTimeout of a daemon is rejected (size: %s)", (size) => {
  expect(() => Sworm.daemons("job", { size, shutdownTimeout: NaN }, () => Effect.never))
    .toThrow("Option shutdownTimeout of Sworm.daemons can't be NaN")
})
