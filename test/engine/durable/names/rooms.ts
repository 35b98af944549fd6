/** Durable rooms in simulated time, and a store that outlives the cluster. */
import { type Context, Effect, Exit, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, SnapshotStore, Sworm, SwormError } from "@sworm/sworm"
import { seededRandom } from "../../../../src/protocol/rules/random.ts"
import { EngineCluster, type EngineClusterOptions } from "../../engineCluster.ts"
import { steer } from "../../support.ts"

const protocol = [
  Rpc.make("Say", { payload: { line: Schema.String }, success: Schema.Int }),
  Rpc.make("Lines", { success: Schema.Array(Schema.String) }),
  /** Says "rang" after this delay. */
  Rpc.make("Arm", { payload: { afterMs: Schema.Int } }),
  /** Joins a group. */
  Rpc.make("Join", { payload: { group: Schema.String } }),
  Rpc.make("Close")
] as const

const state = Schema.Array(Schema.String)
/** Leaves memory after the default idle timeout of a minute. */
export const Room = Process.make("Room", { state, protocol })
/** Leaves memory after a second without a message. */
export const Sleeper = Process.make("Sleeper", { state, protocol, idleTimeout: "1 second" })

export class Rooms extends Sworm.Service<Rooms>()("Rooms", {
  processes: [Room, Sleeper],
  placement: steer,
  durable: true
}) {}

export type RoomsClient = Context.Service.Shape<typeof Rooms>
type Self = Process.Self<ReadonlyArray<string>>

const say = (line: string, state: Ref.Ref<ReadonlyArray<string>>) =>
  Ref.modify(state, (lines) => [lines.length + 1, [...lines, line]] as const)

const implementation = {
  init: () => Effect.succeed([]),
  handlers: {
    Say: ({ line }: { readonly line: string }, { state }: Self) => say(line, state),
    Lines: (_: unknown, { state }: Self) => Ref.get(state),
    Arm: ({ afterMs }: { readonly afterMs: number }, { timers }: Process.Self<ReadonlyArray<string>>) =>
      (timers as Process.Timers<(typeof protocol)[number]>).after("Say", afterMs, { line: "rang" }),
    Join: ({ group }: { readonly group: string }, { name }: Self) =>
      Effect.flatMap(Rooms, (rooms) => Effect.orDie(rooms.join(group, name))),
    Close: (_: unknown, self: Self) => self.stop
  }
}

export const layer = Rooms.layer.pipe(
  Layer.provide([Rooms.toLayer(Room, implementation), Rooms.toLayer(Sleeper, implementation)])
)

export const SLOW_INIT_MS = 2000
export const withSlowInit = Rooms.layer.pipe(Layer.provide([
  Rooms.toLayer(Room, { ...implementation, init: () => Effect.delay(Effect.succeed([]), SLOW_INIT_MS) }),
  Rooms.toLayer(Sleeper, implementation)
]))

/** The same sworm in a program that has lost a process type, and in one that keeps it in memory. */
class Sleepers extends Sworm.Service<Rooms>()("Rooms", { processes: [Sleeper], placement: steer, durable: true }) {}
class MemoryRooms
  extends Sworm.Service<Rooms>()("Rooms", { processes: [Room, Sleeper], placement: steer, durable: false }) {}
export const withoutRoom = Sleepers.layer.pipe(Layer.provide(Sleepers.toLayer(Sleeper, implementation)))
export const inMemory = MemoryRooms.layer.pipe(
  Layer.provide([MemoryRooms.toLayer(Room, implementation), MemoryRooms.toLayer(Sleeper, implementation)])
)

type Store = SnapshotStore.SnapshotStore
type Request<A> = Effect.Effect<A, SwormError.SnapshotStoreError>

/** A store whose operations take time, and fail where a test says so. */
export class Stores {
  /** The store itself, without delays and failures. */
  readonly snapshots: Store = SnapshotStore.makeMemory("names")
  readonly names: Store["names"] = this.snapshots.names
  /** The nodes that can't reach the store. "all" stands for every node. */
  readonly cut = new Set<string>()
  /** Runs between a node's read of a name and its result. */
  afterRead: (node: string) => Effect.Effect<void> = () => Effect.void
  readonly #random: () => number

  constructor(seed = 1) {
    this.#random = seededRandom(seed)
  }

  #slowly<A>(node: string, work: Request<A>): Request<A> {
    const pause = Effect.suspend(() => Effect.sleep(Math.floor(this.#random() * 5)))
    return Effect.suspend(() => {
      if (this.cut.has(node) || this.cut.has("all")) {
        return Effect.andThen(pause, Effect.fail(new SwormError.SnapshotStoreError({ detail: "it is away" })))
      }
      // A node that is lost meanwhile may have written, or not.
      return Effect.andThen(pause, Effect.flatMap(work, (value) => Effect.as(pause, value)))
    })
  }

  /** Returns the store as a node sees it. Without a node, only a cut of "all" applies. */
  storeFor(node = "all"): Store {
    const slow = <Methods extends object>(methods: Methods): Methods =>
      Object.fromEntries(
        Object.entries(methods).map(([key, method]) => [
          key,
          typeof method === "function" ? (...args: Array<unknown>) => this.#slowly(node, method(...args)) : method
        ])
      ) as Methods
    const [store, names] = [slow(this.snapshots), slow(this.names)]
    const afterRead = () => this.afterRead(node)
    return {
      ...store,
      isInMemory: false,
      lookUp: (...args) => Effect.tap(store.lookUp(...args), afterRead),
      acquire: (acquisition) => Effect.tap(store.acquire(acquisition), afterRead),
      names: { ...names, read: (...args) => Effect.tap(names.read(...args), afterRead) }
    }
  }
}

export type RoomCluster = EngineCluster<Rooms, RoomsClient>

export const clusterOptions = (stores: Stores, seed: number): EngineClusterOptions => ({
  seed,
  store: (id) => stores.storeFor(id)
})

/** A new cluster on this store. */
export const clusterOn = (stores: Stores, options: EngineClusterOptions = {}): RoomCluster =>
  new EngineCluster<Rooms, RoomsClient>({ service: Rooms, layer }, { ...clusterOptions(stores, 1), ...options })

/** Starts nodes whose clocks are ahead of the simulated time, as those of a later cluster are. */
export const startLater = async (
  cluster: RoomCluster,
  aheadMs: number,
  ...ids: ReadonlyArray<string>
): Promise<void> => {
  cluster.start(...ids)
  for (const id of ids) cluster.world.nodes.get(id)!.machine.jump(aheadMs)
  await cluster.together()
}

export const crashAll = (cluster: RoomCluster): void => {
  for (const { id } of [...cluster.world.running]) cluster.world.crash(id)
}

/** The text of an expected failure. */
export const messageOf = (exit: Exit.Exit<unknown, { readonly message: string }>): string =>
  Exit.isSuccess(exit) ? "" : String(exit.cause)
