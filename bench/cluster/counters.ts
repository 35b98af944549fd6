/**
 * The processes of the cluster benchmarks: counters, as simple as those that the other libraries were measured with.
 */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm, Transport } from "@sworm/sworm"

export const Counter = Process.make("Counter", {
  args: { start: Schema.Int },
  state: Schema.Int,
  protocol: [
    Rpc.make("Increment", { payload: { by: Schema.Int }, success: Schema.Int }),
    Rpc.make("Get", { success: Schema.Int })
  ]
})

export class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], snapshot: false }) {}

export const CounterLayer = Counters.toLayer(Counter, {
  init: ({ args }) => Effect.succeed(args.start),
  handlers: {
    Increment: ({ by }, { state }) => Ref.updateAndGet(state, (n) => n + by),
    Get: (_, { state }) => Ref.get(state)
  }
})

/** The same layer, which also records the processes that run on this node. */
export const listedCounters = (here: Map<string, number>) =>
  Counters.toLayer(Counter, {
    init: ({ args, name }) =>
      Effect.as(
        Effect.acquireRelease(
          Effect.sync(() => void here.set(name, (here.get(name) ?? 0) + 1)),
          () =>
            Effect.sync(() => {
              const left = (here.get(name) ?? 1) - 1
              if (left === 0) here.delete(name)
              else here.set(name, left)
            })
        ),
        args.start
      ),
    handlers: {
      Increment: ({ by }, { state }) => Ref.updateAndGet(state, (n) => n + by),
      Get: (_, { state }) => Ref.get(state)
    }
  })

/** Bytes and frames that a node has sent. */
export interface Traffic {
  bytes: number
  frames: number
}

/** Length and channel of a frame, and the head of a WebSocket message of its own with a mask: at the most. */
export const FRAME_HEAD = 5 + 8

/** The transport below, which counts. */
export const countedTransport = (traffic: Traffic): Layer.Layer<Transport.Transport, never, Transport.Transport> =>
  Layer.effect(Transport.Transport)(
    Effect.map(Transport.Transport, (transport): Transport.Transport => ({
      address: transport.address,
      maxFrameBytes: transport.maxFrameBytes,
      send: (to, channel, body, lane) => {
        traffic.frames++
        traffic.bytes += body.byteLength + FRAME_HEAD
        return transport.send(to, channel, body, lane)
      },
      connect: transport.connect,
      receive: transport.receive,
      subscribe: transport.subscribe,
      learn: transport.learn,
      disconnect: transport.disconnect,
      peers: transport.peers
    }))
  )
