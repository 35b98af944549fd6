/** The sworm that is measured: counters, and how a program gets at them. */
import { Context, Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Discovery, Memory, Process, Sworm } from "@sworm/sworm"
import * as Gossip from "@sworm/sworm/gossip"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import { start } from "./program.ts"

export const Counter = Process.make("Counter", {
  args: { start: Schema.Int },
  state: Schema.Int,
  protocol: [Rpc.make("Increment", { payload: { by: Schema.Int }, success: Schema.Int }), Rpc.make("End")]
})

/** A process that takes its time to start. */
export const Slow = Process.make("Slow", { protocol: [Rpc.make("Get", { success: Schema.Int })] })

export class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter, Slow], snapshot: false }) {}

export const SLOW_INIT_MS = 10

const CounterLayer = Counters.toLayer(Counter, {
  init: ({ args }) => Effect.succeed(args.start),
  handlers: {
    Increment: ({ by }, { state }) => Ref.updateAndGet(state, (n) => n + by),
    End: (_, { stop }) => stop
  }
})

const SlowLayer = Counters.toLayer(Slow, {
  init: () => Effect.sleep(SLOW_INIT_MS),
  handlers: { Get: () => Effect.succeed(0) }
})

/** A node that hosts the counters, on a backend. */
export const hosting = Counters.layer.pipe(Layer.provide([CounterLayer, SlowLayer]))

/** A node over WebSockets on loopback. */
export const nodeLayer = (id: string, seeds: ReadonlyArray<string>, tls?: WebSocketTransport.Tls) =>
  Gossip.layer().pipe(Layer.provide(WebSocketTransport.layer({
    id,
    tls,
    listen: "127.0.0.1:0",
    discovery: Discovery.seeds(seeds)
  })))

/** Starts a cluster of one node with the counters, and returns a function that runs effects there. */
export const startAlone = async () => {
  const program = await start(hosting.pipe(Layer.provideMerge(Memory.layer)))
  return { ...program, counters: Context.get(program.context, Counters) }
}

export type Alone = Awaited<ReturnType<typeof startAlone>>

export const namesOf = (count: number, prefix = "name"): Array<string> =>
  Array.from({ length: count }, (_, i) => `${prefix}-${i}`)

/** Registers the names one after the other. */
export const registerAll = ({ counters, run }: Pick<Alone, "counters" | "run">, names: ReadonlyArray<string>) =>
  run(Effect.forEach(names, (name) => counters.register(name, Counter, { start: 0 }), { discard: true }))

/** Runs `of` for `count` indexes, split among `callers` fibers, each of which works in sequence. */
export const concurrently = <A, E, R>(
  callers: number,
  count: number,
  of: (index: number) => Effect.Effect<A, E, R>
): Effect.Effect<void, E, R> =>
  Effect.forEach(
    Array.from({ length: callers }, (_, caller) => caller),
    (caller) =>
      Effect.gen(function* () {
        for (let i = caller; i < count; i += callers) yield* of(i)
      }),
    { concurrency: "unbounded", discard: true }
  )
