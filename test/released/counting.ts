/** Nodes of any version in this program, which host counters. From 7371b6d on, their names and states are in one SQL store. */
import { Context, Effect, Exit, Layer, Logger, Ref, Schema, Scope } from "effect"
import { Rpc } from "effect/rpc"
import type * as Core from "@sworm/sworm"
import { SnapshotStore } from "@sworm/sworm"
import type * as Etcd from "@sworm/sworm/etcd"
import type * as Gossip from "@sworm/sworm/gossip"
import * as Postgres from "@sworm/sworm/postgres"
import type * as Sql from "@sworm/sworm/sql"
import type * as WebSocketTransport from "@sworm/sworm/websocket"
import { nodeInternalsOf } from "../../src/services/inspection/nodeInternals.ts"
import { HEARTBEAT_KEY } from "../../src/storage/snapshots/storeHeartbeat.ts"
import { startServers } from "../adapters/etcd/servers.ts"
import { makeDatabase } from "./banks.ts"
import type { Version } from "./mixed.ts"
import type { Backend } from "./shops.ts"
import { importReleased, releasesSince } from "./version.ts"

export interface Counting {
  readonly self: Core.Membership.Membership["self"]
  readonly joins: Core.Membership.Membership["awaitSynced"]
  /** Why a node of this version stays outside its cluster. */
  readonly outside: () => string | undefined
  readonly add: (name: string) => Effect.Effect<number, unknown>
  readonly unregister: (name: string) => Effect.Effect<unknown, unknown>
  readonly stop: Effect.Effect<void>
  readonly warnings: ReadonlyArray<string>
  /** The names whose processes have started on this node. */
  readonly started: ReadonlyArray<string>
}

const load = <Module>(version: Version, folder: string): Effect.Effect<Module> =>
  Effect.promise(() =>
    version === "today"
      ? import(new URL(`../../${folder}/mod.ts`, import.meta.url).href) as Promise<Module>
      : importReleased<Module>(version, `${folder}/mod.js`)
  )

const hasSql = (version: Version): boolean => version === "today" || releasesSince("7371b6d").includes(version)

type BackendLayer = Layer.Layer<Gossip.Services, unknown, Layer.Services<ReturnType<typeof Gossip.layer>>>

/** Makes a store report that it has no mark. */
const hideMark = (services: Context.Context<SnapshotStore.SnapshotStore>) =>
  Effect.sync(() => {
    const store = Context.get(services, SnapshotStore.SnapshotStore)
    const read = store.get
    const get: typeof read = (sworm, name) =>
      sworm === HEARTBEAT_KEY[0] && name === HEARTBEAT_KEY[1] ? Effect.undefined : read(sworm, name)
    Object.assign(store, { get })
  })

const backendOf = Effect.fnUntraced(
  function* (
    version: Version,
    backend: Backend,
    place: string,
    endpoints: ReadonlyArray<string>,
    { hasSeed, seesMark }: { readonly hasSeed: boolean; readonly seesMark: boolean }
  ): Effect.fn.Return<BackendLayer> {
    const sql = load<typeof Sql>(version, "adapters/sql")
    const prepare = seesMark ? () => Effect.void : hideMark
    if (backend === "postgres") {
      const { layerClient } = yield* load<typeof Postgres>(version, "adapters/postgres")
      return layerClient({ leaseTtl: "20 seconds" }).pipe(
        Layer.provide(Layer.tap((yield* sql).layer(), prepare)),
        Layer.provide(Postgres.layerSqlClient({ url: place }))
      )
    }
    // A node whose first dial times out on a busy machine would otherwise form a cluster of its own.
    const expect = hasSeed ? 2 : 1
    const layer: BackendLayer = backend === "etcd"
      ? (yield* load<typeof Etcd>(version, "adapters/etcd")).layer({ endpoints, leaseTtl: "20 seconds" })
      : (yield* load<typeof Gossip>(version, "adapters/gossip")).layer({ preset: "wan", expect })
    return hasSql(version) ? Layer.provide(layer, Layer.tap((yield* sql).layerSqlite({ file: place }), prepare)) : layer
  }
)

/**
 * Creates an empty backend and store, and returns a function that starts a node on them, without waiting until it joins.
 *
 * Nodes of this version see the store's mark only with `showsMark`. They don't start while an older node renews that mark, and in a
 * mixed cluster timing decides which node renews it. Without the mark, they always reach the backend's check of releases.
 */
export const makeCounting = Effect.fnUntraced(
  function* (backend: Backend, { showsMark = false }: { readonly showsMark?: boolean } = {}) {
    const { place } = yield* makeDatabase(backend === "postgres" ? "postgres" : "sqlite")
    const endpoints = backend === "etcd" ? (yield* startServers()).endpoints : []
    return Effect.fnUntraced(
      function* (version: Version, id: string, seed?: Counting): Effect.fn.Return<Counting, unknown, Scope.Scope> {
        const { Discovery, Membership, Process, Sworm } = yield* load<typeof Core>(version, ".")
        const transport = yield* load<typeof WebSocketTransport>(version, "adapters/websocket")
        const warnings: Array<string> = []
        const started: Array<string> = []

        const protocol = [Rpc.make("Add", { success: Schema.Int })] as const
        const Counter = Process.make("Counter", { state: Schema.Int, snapshot: "eachCall", protocol })
        class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], names: "durable" }) {}
        const CounterLayer = Counters.toLayer(Counter, {
          init: ({ name }) => Effect.as(Effect.sync(() => started.push(name)), 0),
          handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
        })
        const discovery = Discovery.seeds(seed === undefined ? [] : [(yield* seed.self).address])
        const logger = Logger.make(({ logLevel, message }) => logLevel === "Warn" && warnings.push(String(message)))
        const facts = { hasSeed: seed !== undefined, seesMark: showsMark || version !== "today" }
        const App = Counters.layer.pipe(
          Layer.provide(CounterLayer),
          Layer.provideMerge(yield* backendOf(version, backend, place, endpoints, facts)),
          Layer.provide(transport.layer({ id, listen: "127.0.0.1:0", discovery })),
          Layer.provide(Logger.layer([logger]))
        )

        const scope = yield* Scope.fork(yield* Effect.scope)
        const services = yield* Layer.buildWithScope(App, scope)
        const counters = Context.get(services, Counters)
        const membership = Context.get(services, Membership.Membership)
        return {
          self: membership.self,
          joins: membership.awaitSynced,
          outside: () => nodeInternalsOf(membership)?.outside(),
          add: (name) =>
            Effect.andThen(counters.whereisOrRegister(name, Counter, {}), counters.client(Counter, name).Add()),
          unregister: (name) => counters.unregister(name),
          stop: Scope.close(scope, Exit.void),
          warnings,
          started
        }
      }
    )
  }
)
