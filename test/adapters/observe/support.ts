/** Nodes with `Observe.layer`, and requests to them. */
import { assert } from "@effect/vitest"
import { Context, Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Discovery, Membership, Process, SnapshotStore, Sworm } from "@sworm/sworm"
import * as Etcd from "@sworm/sworm/etcd"
import * as Gossip from "@sworm/sworm/gossip"
import * as Observe from "@sworm/sworm/observe"
import * as WebSocketTransport from "@sworm/sworm/websocket"

export const Counter = Process.make("Counter", {
  state: Schema.Int,
  protocol: [
    Rpc.make("Add", { payload: { by: Schema.Int }, success: Schema.Int }),
    Rpc.make("Get", { success: Schema.Int }),
    Rpc.make("Fail")
  ]
})
/** Passive, so that a process stays where a test has moved it. */
export class Counters extends Sworm.Service<Counters>()("Counters", {
  processes: [Counter],
  durable: false,
  redistribution: "passive"
}) {}
const Hosting = Counters.layer.pipe(Layer.provide(Counters.toLayer(Counter, {
  init: () => Effect.succeed(0),
  handlers: {
    Add: ({ by }, { state }) => Ref.updateAndGet(state, (n) => n + by),
    Get: (_, { state }) => Ref.get(state),
    Fail: () => Effect.die("as asked")
  }
})))

const Strict = Etcd.layerClient({ leaseTtl: "1 minute", shutdownTimeout: "200 millis" }).pipe(
  Layer.provide(Etcd.EtcdMemory.layerClient()),
  Layer.provide(Etcd.EtcdMemory.layer),
  Layer.orDie
)

export interface StartOptions extends Observe.ServeOptions {
  readonly id?: string
  readonly join?: ReadonlyArray<string>
  readonly secret?: string
  /** Whether the node joins its cluster, so that it is ready. Default `true`. */
  readonly comesIn?: boolean
  /** Further sworms. Durable ones need `hasStore`. */
  readonly also?: Layer.Layer<never, never, Sworm.Backend>
  /** Whether the node has a store, in memory. Default `false`. */
  readonly hasStore?: boolean
  /** Whether the backend is etcd, in memory and for this node alone. Default: gossip. */
  readonly isStrict?: boolean
  /** On gossip, in milliseconds. */
  readonly callTimeout?: number
}

export const start = Effect.fnUntraced(
  function* (
    {
      also = Layer.empty,
      callTimeout,
      comesIn = true,
      id = "here",
      isStrict,
      join = [],
      secret,
      hasStore,
      ...options
    }: StartOptions = {}
  ) {
    let nodeAddress = ""
    // The timeout also limits drains and handoffs, so it is short only on the first node, which leaves last.
    const shutdownTimeout = join.length === 0 ? "200 millis" : "30 seconds"
    const formDelay = join.length === 0 ? 0 : undefined
    const services = yield* Layer.build(
      Layer.merge(Hosting, also).pipe(
        Layer.provideMerge(Observe.layer({ listen: "127.0.0.1:0", ...options })),
        Layer.provideMerge(
          isStrict === true ? Strict : Gossip.layer({ preset: "local", shutdownTimeout, callTimeout, formDelay })
        ),
        Layer.provide(hasStore === true ? SnapshotStore.layerMemory : Layer.empty),
        Layer.provide(
          WebSocketTransport.layer({ id, secret, listen: "127.0.0.1:0", discovery: Discovery.seeds(join) })
        ),
        Layer.fresh
      )
    )
    const membership = Context.get(services, Membership.Membership)
    if (comesIn) yield* membership.awaitSynced
    nodeAddress = (yield* membership.self).address
    const { address } = Context.get(services, Observe.Shown)
    const ask = (path: string, init?: RequestInit) => Effect.promise(() => fetch(`http://${address}${path}`, init))
    const shown = options.token === undefined ? {} : { headers: { authorization: `Bearer ${String(options.token)}` } }
    const read = (path: string) =>
      Effect.flatMap(ask(path, shown), (response) => {
        assert.strictEqual(response.status, 200, path)
        return Effect.promise(() => response.json() as Promise<Record<string, unknown>>)
      })
    /** Sends a command; returns the status and body of the response. */
    const act = (path: string, body: unknown, headers: Record<string, string> = {}) =>
      Effect.flatMap(
        ask(path, {
          method: "POST",
          headers: { "content-type": "application/json", ...headers },
          body: JSON.stringify(body)
        }),
        (response) => Effect.promise(async () => [response.status, await response.text()] as const)
      )
    return { services, address, nodeAddress, ask, read, act, counters: Context.get(services, Counters) }
  }
)
