/** A simulated world for tests that build their nodes' layers themselves. Other tests use `TestCluster` or `EngineCluster`. */
import { Cause, type Effect, Exit } from "effect"
import { Simulation } from "@sworm/sworm/testing"

const ANSWER_MS = 40_000

export const makeWorld = <Services, E = never>(options: Simulation.WorldOptions<Services, E>) => {
  const world = new Simulation.World(options)
  const pass = (millis: number, isDone?: () => boolean) => world.timeline.pass(world.timeline.nowMs + millis, isDone)

  /** Starts nodes that know each other, and gives them time to form a cluster. */
  const form = (ids: ReadonlyArray<string>): Promise<void> => {
    for (const id of ids) world.start(id, ids.filter((other) => other !== id))
    return pass(3000)
  }

  /** Runs an effect on a node. Returns `undefined` if the node dies first, or the time is up. */
  const exitOn = async <A>(
    id: string,
    effect: Effect.Effect<A, unknown, Services>
  ): Promise<Exit.Exit<A, unknown> | undefined> => {
    const running = world.run(id, effect)
    if (running === undefined) throw new Error(`${id} is not running`)
    await pass(ANSWER_MS, () => running.exit !== undefined || world.nodes.get(id)!.machine.isDead)
    return running.exit
  }

  /** Runs an effect on a node, and throws unless it succeeds. */
  const run = async <A>(id: string, effect: Effect.Effect<A, unknown, Services>): Promise<A> => {
    const exit = await exitOn(id, effect)
    if (exit === undefined) throw new Error("no answer")
    if (Exit.isFailure(exit)) throw Cause.squash(exit.cause)
    return exit.value
  }

  return { world, pass, form, exitOn, run }
}
