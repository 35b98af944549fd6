/**
 * The crowd is a sworm of sleeping processes whose timers come due together, while the memory may be full. It has more processes
 * than a full node may wake. That limit applies to each node, so only a program with one node can afford a crowd.
 */
import { Effect, Layer } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { MAX_UNSTARTED } from "../../../src/durable/names/dueNames.ts"
import { ambient } from "./interpreter.ts"
import { hasFault, type Program } from "./program.ts"

export const CROWD: ReadonlyArray<string> = Array.from({ length: MAX_UNSTARTED + 10 }, (_, at) => `sleeper${at}`)
/** A process leaves memory while it waits for a timer of this delay. */
export const CROWD_TIMER_MS = 35_000

const Sleeper = Process.make("Sleeper", { protocol: [Rpc.make("Set"), Rpc.make("Ring")], idleTimeout: 100 })
class Crowd extends Sworm.Service<Crowd>()("Crowd", { processes: [Sleeper], durable: true }) {}

export const hasCrowd = (program: Program): boolean =>
  program.backend === "alone" && hasFault(program, "fullAll") && !hasFault(program, "lostWrites")

export const layerCrowd = (onRing: (name: string) => void): Layer.Layer<never, never, Sworm.Backend> =>
  Layer.provide(
    Crowd.layer,
    Crowd.toLayer(Sleeper, {
      init: () => Effect.void,
      handlers: {
        Set: (_, { timers }) => timers.after("Ring", CROWD_TIMER_MS),
        Ring: (_, { name }) => Effect.sync(() => onRing(name))
      }
    })
  )

export const setCrowdTimers = (onSet: (name: string) => void): Effect.Effect<unknown, unknown> =>
  Effect.flatMap(ambient(Crowd), (crowd) => {
    const set = (name: string) => Effect.map(crowd.ensure(Sleeper, name, {}).Set(), () => onSet(name))
    return Effect.forEach(CROWD, set, { concurrency: "unbounded" })
  })

/** Counts the processes that are in the registry, and wait for their start. */
export const countWaiting: Effect.Effect<number, unknown> = ambient(Crowd).pipe(
  Effect.flatMap((crowd) => Effect.forEach(CROWD, crowd.explain, { concurrency: "unbounded" })),
  Effect.map((all) => all.filter(({ status }) => status === "waiting").length)
)
