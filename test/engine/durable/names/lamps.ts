/** A durable counter whose life is stored before its first `init`, on a simulated cluster. */
import { Effect, Layer, Option, Ref, Schema, type Scope, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Node, Process, type SnapshotStore, Sworm } from "@sworm/sworm"
import { decodeDurableName } from "../../../../src/protocol/rules/durableNames.ts"
import { EngineCluster } from "../../engineCluster.ts"
import { steer } from "../../support.ts"

export const Lamp = Process.make("Lamp", {
  args: { start: Schema.Int },
  state: Schema.Int,
  idleTimeout: "2 seconds",
  protocol: [Rpc.make("Add", { success: Schema.Int }), Rpc.make("Stop")]
})
export class Lamps extends Sworm.Service<Lamps>()("Lamps", { processes: [Lamp], placement: steer, durable: true }) {}

export const backends = ["gossip", "strict"] as const
export const NAME = "lamp@b"
export const TRIP_MS = 10

export interface LampStart {
  readonly name: string
  readonly node: string
  readonly epoch: number
}

interface LampOptions {
  readonly seed?: number
  readonly leaseTtl?: number
  /** Adds faults to the store of each node. */
  readonly wrap?: (store: SnapshotStore.SnapshotStore) => SnapshotStore.SnapshotStore
}

/** A test may replace the hooks. `start` runs before the `init` of every instance, in the instance's scope. */
export const openLamps = async (
  backend: string,
  ids: ReadonlyArray<string> = ["a", "b"],
  { leaseTtl, seed = 1, wrap = (store) => store }: LampOptions = {}
) => {
  const hooks = {
    start: (_start: LampStart): Effect.Effect<unknown, never, Scope.Scope> => Effect.void,
    handler: (_start: LampStart): Effect.Effect<unknown> => Effect.void
  }
  const starts: Array<LampStart> = []
  const code = Lamps.toLayer(Lamp, {
    init: ({ args, epoch, name }) =>
      Effect.flatMap(Effect.serviceOption(Node.Node), (node) => {
        starts.push({ name, node: Option.getOrThrow(node).id, epoch })
        return Effect.as(hooks.start(starts.at(-1)!), args.start)
      }),
    handlers: {
      Add: (_, { epoch, name, node, state }) =>
        Effect.andThen(hooks.handler({ name, node, epoch }), Ref.updateAndGet(state, (n) => n + 1)),
      Stop: (_, { stop }) => stop
    }
  })
  const stores = new Map<string, SnapshotStore.SnapshotStore>()
  const callTimeout = "30 seconds"
  const cluster = new EngineCluster({ service: Lamps, layer: Layer.provide(Lamps.layer, code) }, {
    seed,
    database: true,
    wrapDatabase: (store, id) => (stores.set(id, store), wrap(store)),
    settings: { callTimeout },
    strict: () => backend === "strict" ? { callTimeout, ...leaseTtl && { leaseTtl } } : undefined
  })
  await cluster.form(...ids)
  const add = (id: string, name = NAME, start = 0) =>
    cluster.begin(id, (lamps) => lamps.ensure(Lamp, name, { start }).Add())
  const asleep = async (): Promise<void> => {
    await cluster.until("all sleep", () => cluster.world.running.every(({ id }) => cluster.names(id).length === 0))
    await cluster.pass(1000)
  }
  // The first process of a node also marks the store.
  for (const id of ids) await cluster.ended(add(id, `first@${id}`))
  await asleep()
  starts.length = 0
  cluster.world.stores.change({ delay: { minMs: TRIP_MS / 2, maxMs: TRIP_MS / 2 } })
  /** The requests about `NAME` that have reached the store or the backend. */
  const requests: Array<string> = []
  cluster.world.stores.observe(({ args, method }) =>
    void (JSON.stringify(args).includes(NAME) && requests.push(method))
  )
  return {
    ...{ add, asleep, cluster, hooks, requests, starts },
    names: stores.get("a")!.names,
    added: (id: string, name = NAME, start = 0) =>
      cluster.get(id, (lamps) => lamps.ensure(Lamp, name, { start }).Add()),
    listed: (id: string) =>
      cluster.get(id, (lamps) => Stream.runCollect(Stream.map(lamps.list({ prefix: "lamp" }), ({ name }) => name))),
    /** Makes the strict backend refuse the requests of a node, whose claims then stay on their way. */
    withholdClaims: (node: string): void =>
      cluster.world.stores.change({ away: "refusing" }, { store: "strict", node }),
    record: async (name = NAME) => {
      const [stored] = await cluster.get("a", () => stores.get("a")!.names.read("Lamps", [name]))
      return {
        owner: stored?.owner?.split("/")[1],
        isRegistered: stored && decodeDurableName(stored.data).claim !== undefined
      }
    }
  }
}
