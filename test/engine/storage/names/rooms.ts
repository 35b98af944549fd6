/** Durable rooms in simulated time, and stores of names and states that outlive the cluster. */
import { type Context, Effect, Exit, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { NameStore, Process, SnapshotStore, Sworm, SwormError } from "@sworm/sworm"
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
/** Stays in memory. */
export const Room = Process.make("Room", { state, protocol, snapshot: "eachCall" })
/** Leaves memory after a second without a message. */
export const Sleeper = Process.make("Sleeper", { state, protocol, snapshot: "eachCall", idleTimeout: "1 second" })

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
  },
  resolveConflict: (mine: ReadonlyArray<string>, theirs: ReadonlyArray<string>) =>
    [...new Set([...mine, ...theirs])].sort()
}

export const layer = Rooms.layer.pipe(
  Layer.provide([Rooms.toLayer(Room, implementation), Rooms.toLayer(Sleeper, implementation)])
)

export const SLOW_INIT_MS = 2000
export const withSlowInit = Rooms.layer.pipe(Layer.provide([
  Rooms.toLayer(Room, { ...implementation, init: () => Effect.delay(Effect.succeed([]), SLOW_INIT_MS) }),
  Rooms.toLayer(Sleeper, implementation)
]))

/** The same sworm in a program that has lost a process type, and in one without the option. */
class Sleepers extends Sworm.Service<Rooms>()("Rooms", { processes: [Sleeper], placement: steer, durable: true }) {}
class MemoryRooms extends Sworm.Service<Rooms>()("Rooms", { processes: [Room, Sleeper], placement: steer }) {}
export const withoutRoom = Sleepers.layer.pipe(Layer.provide(Sleepers.toLayer(Sleeper, implementation)))
export const inMemory = MemoryRooms.layer.pipe(
  Layer.provide([MemoryRooms.toLayer(Room, implementation), MemoryRooms.toLayer(Sleeper, implementation)])
)

/** Stores whose operations take time, and fail where a test says so. */
export class Stores {
  readonly snapshots: SnapshotStore.SnapshotStore
  readonly names: NameStore.NameStore
  /** Nodes that can't reach them. */
  readonly cut = new Set<string>()
  /** Runs between a node's read of a name and its result. */
  afterRead: (node: string) => Effect.Effect<void> = () => Effect.void
  /** Number of operations of the store of names. */
  operations = 0
  snapshotReads = 0
  readonly #random: () => number

  constructor(seed = 1) {
    this.snapshots = SnapshotStore.makeMemory()
    this.names = NameStore.makeMemory("names")
    this.#random = seededRandom(seed)
  }

  #slowly<A>(work: Effect.Effect<A, SwormError.SnapshotStoreError>, isCut: () => boolean) {
    const pause = Effect.suspend(() => Effect.sleep(Math.floor(this.#random() * 5)))
    return Effect.suspend(() => {
      if (isCut()) {
        return Effect.andThen(pause, Effect.fail(new SwormError.SnapshotStoreError({ detail: "it is away" })))
      }
      // a node that is lost meanwhile may have written, or not
      return Effect.andThen(pause, Effect.flatMap(work, (value) => Effect.as(pause, value)))
    })
  }

  /** The store of names as a node sees it. */
  namesFor(node: string): NameStore.NameStore {
    const { names } = this
    const via = <A>(work: Effect.Effect<A, SwormError.SnapshotStoreError>) => {
      this.operations++
      return this.#slowly(work, () => this.cut.has(node))
    }
    return {
      id: names.id,
      read: (...args) => Effect.tap(via(names.read(...args)), () => this.afterRead(node)),
      withAlias: (...args) => via(names.withAlias(...args)),
      write: (...args) => via(names.write(...args)),
      list: (...args) => via(names.list(...args)),
      due: (...args) => via(names.due(...args)),
      forget: (...args) => via(names.forget(...args))
    }
  }

  /** The store of snapshots, which all nodes can reach unless it is away for all. */
  slowSnapshots(isFenced: boolean): SnapshotStore.SnapshotStore {
    const { snapshots } = this
    const fenced = snapshots.fenced!
    const via = <A>(work: Effect.Effect<A, SwormError.SnapshotStoreError>) =>
      this.#slowly(work, () => this.cut.has("all"))
    return {
      put: (...args) => via(snapshots.put(...args)),
      get: (...args) => (this.snapshotReads++, via(snapshots.get(...args))),
      remove: (...args) => via(snapshots.remove(...args)),
      fenced: isFenced
        ? { fence: (...args) => via(fenced.fence(...args)), put: (...args) => via(fenced.put(...args)) }
        : undefined
    }
  }
}

export type RoomCluster = EngineCluster<Rooms, RoomsClient>

/** `isFenced`: the store of snapshots has conditional writes. */
export const clusterOptions = (stores: Stores, seed: number, isFenced = true): EngineClusterOptions => ({
  seed,
  store: stores.slowSnapshots(isFenced),
  names: (id) => stores.namesFor(id)
})

/** A new cluster with these stores. */
export const clusterOn = (stores: Stores, options: EngineClusterOptions = {}, isFenced = true): RoomCluster =>
  new EngineCluster<Rooms, RoomsClient>({ service: Rooms, layer }, {
    ...clusterOptions(stores, 1, isFenced),
    ...options
  })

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
