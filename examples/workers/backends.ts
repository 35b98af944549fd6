/** The backends on which the examples run. The processes and their callers are the same on all of them. */
import { Context, Effect, Layer, type Scope } from "effect"
import process from "node:process"
import { Discovery, Memory } from "@sworm/sworm"
import * as Etcd from "@sworm/sworm/etcd"
import * as Gossip from "@sworm/sworm/gossip"
import { VirtualNetwork } from "@sworm/sworm/testing"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import { type Faults, virtualFaults, withFaults } from "./faults.ts"

export interface Backend {
  /** Whether only one side of a network partition runs the processes. */
  readonly isStrict: boolean
  /** Returns the layer of one node. `seeds` are the ids of running nodes, through which the node joins. */
  readonly node: (id: string, seeds: ReadonlyArray<string>) => Effect.Effect<
    { readonly layer: Layer.Layer<Memory.Services, Error, VirtualNetwork.VirtualNetwork>; readonly faults: Faults },
    Error,
    Scope.Scope | VirtualNetwork.VirtualNetwork
  >
}

/** A short interval lets the sides of a partition find each other soon after the network heals. */
const redialInterval = "200 millis"
const listen = "127.0.0.1:0"

const memory: Backend = {
  isStrict: false,
  node: Effect.fnUntraced(function* (id, seeds) {
    const layer = Memory.layerNode({ id, seeds, preset: "local", redialInterval })
    return { layer, faults: virtualFaults(yield* VirtualNetwork.VirtualNetwork, id) }
  })
}

const gossip = Effect.sync((): Backend => {
  const addresses = new Map<string, string>()
  return {
    isStrict: false,
    node: Effect.fnUntraced(function* (id, seeds) {
      const discovery = Discovery.seeds(seeds.map((seed) => addresses.get(seed)!))
      const { address, faults, transport } = yield* withFaults(WebSocketTransport.layer({ id, listen, discovery }))
      addresses.set(id, address)
      return { layer: Layer.provideMerge(Gossip.layer({ redialInterval }), transport), faults }
    })
  }
})

const etcd = Effect.gen(function* () {
  const endpoints = process.env["ETCD_ENDPOINTS"]
  const ClientLayer = endpoints
    ? Etcd.layerEtcdClient({ endpoints: endpoints.split(",") })
    : Layer.provide(Etcd.EtcdMemory.layerClient(), Etcd.EtcdMemory.layer)
  if (!endpoints) console.error("This run uses an etcd in memory. To use a server, set ETCD_ENDPOINTS.")
  const client = Context.get(yield* Layer.build(ClientLayer), Etcd.EtcdClient)
  // A wrong endpoint fails here, whereas a node would wait for etcd to come up.
  yield* client.status
  // Each run has keys of its own, so that it doesn't inherit the processes of an earlier run.
  const prefix = `sworm-examples/${crypto.randomUUID()}/`
  yield* Effect.addFinalizer(() => Effect.orDie(client.deleteRange({ prefix })))
  const backend: Backend = {
    isStrict: true,
    node: Effect.fnUntraced(function* (id) {
      const { etcdClient, faults, transport } = yield* withFaults(WebSocketTransport.layer({ id, listen }))
      return { layer: Layer.provideMerge(Etcd.layerClient({ prefix }), [transport, etcdClient(client)]), faults }
    })
  }
  return backend
})

/** The backend of the nodes that an example starts. */
export const Backend: Context.Reference<Backend> = Context.Reference("examples/Backend", { defaultValue: () => memory })

/** Runs an example on the backend that the program's first argument names. */
export const onChosenBackend = <A, E, R>(
  example: Effect.Effect<A, E, R>
): Effect.Effect<A, E | Etcd.EtcdError, R | Scope.Scope> => {
  const [name = "memory"] = process.argv.slice(2)
  if (name === "memory") return example
  if (name === "gossip") return Effect.provideServiceEffect(example, Backend, gossip)
  if (name === "etcd") return Effect.provideServiceEffect(example, Backend, etcd)
  console.error(`There is no backend "${name}". Pass memory, gossip or etcd.`)
  return process.exit(2)
}
