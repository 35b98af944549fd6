// A process without a state moves between a node of the latest release and a node of this version, in virtual time.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Exit, type Layer } from "effect"
import { Simulation } from "@sworm/sworm/testing"
import * as Today from "../meters.ts"
import { importWithRelease, latest } from "../version.ts"

type Services = Layer.Success<ReturnType<typeof Today.layerNode>>

/** Starts the process on the old node, counts once, and then starts the new node. */
const startBoth = async () => {
  const Released = await importWithRelease<typeof Today>(latest, "meters.ts")
  const versionOf = (id: string) => id === "old" ? Released : Today
  const outside: Today.Outside = { saved: 0 }
  const world = new Simulation.World<Services, unknown>({
    seed: 1,
    node: (id, seeds) => versionOf(id).layerNode(id, seeds, outside)
  })
  const pass = (ms: number, isDone?: () => boolean) => world.timeline.pass(world.timeline.nowMs + ms, isDone)
  const ask = async <A>(id: string, request: Effect.Effect<A, unknown, Services>) => {
    const running = world.run(id, request)!
    await pass(60_000, () => running.exit !== undefined)
    return running.exit
  }
  const add = () => ask("old", Released.add)
  world.start("old", [])
  await pass(10_000)
  await add()
  world.start("new", ["old"])
  await pass(10_000)
  return { add, outside, move: (from: string, to: string) => ask(from, versionOf(from).move(to)) }
}

describe(`a move without a state, with a node of ${latest},`, () => {
  it("runs init after the stop hook on the new node, and on the old node when the process moves back", async () => {
    const { add, move } = await startBoth()
    await move("old", "new")
    expect(await add()).toEqual(Exit.succeed("2 on new"))
    expect((await move("new", "old"))?._tag).toBe("Success")
    expect(await add()).toEqual(Exit.succeed("3 on old"))
  })

  it("returns the process to the old node if init fails on the new one", async () => {
    const { add, move, outside } = await startBoth()
    outside.broken = "new"
    await move("old", "new")
    expect(await add()).toEqual(Exit.succeed("2 on old"))
  })
})
