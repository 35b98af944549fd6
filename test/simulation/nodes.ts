/** The program of simulated nodes: sworms whose processes report everything to the oracle. */
import { Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Memory, Placement, Process, Supervisor, Sworm } from "@sworm/sworm"
import type { Simulation, VirtualNetwork } from "@sworm/sworm/testing"
import { ColdStorageThreshold, CoolAfterMs } from "../../src/node/directory/coldStorageManager.ts"
import type { SwormId } from "./operations.ts"
import { type Copy, elementOf, type Oracle } from "./oracle.ts"

/** Remembers the numbers of the messages that it has handled, and whose it is. */
const State = Schema.Struct({
  name: Schema.String,
  node: Schema.String,
  /** Number of the request that registered the process. */
  asked: Schema.Int,
  messages: Schema.Array(Schema.Int)
})
type State = typeof State.Type

const args = { asked: Schema.Int }

/** An answer that is a stream. */
const reading = { message: Schema.Int, count: Schema.Int, everyMs: Schema.Int }
type Reading = { readonly [Field in keyof typeof reading]: number }

const Cell = Process.make("Cell", {
  args,
  state: State,
  snapshot: false,
  restartLimit: { max: 1000, within: "5 seconds" },
  protocol: [
    Rpc.make("Add", { payload: { message: Schema.Int }, success: Schema.Int }),
    Rpc.make("Slow", { payload: { message: Schema.Int }, success: Schema.Int }),
    Rpc.make("Get", { success: Schema.Array(Schema.Int) }),
    Rpc.make("Tick"),
    Rpc.make("Crash"),
    /** The numbers below `count`, one by one. */
    Rpc.make("Read", { payload: reading, success: Schema.Int, stream: true })
  ]
})

/** Processes of a sticky placement, which stay where they were started and become passive when they are idle. */
const Roamer = Process.make("Roamer", {
  args,
  state: State,
  snapshot: false,
  restartLimit: { max: 1000, within: "5 seconds" },
  idleTimeout: "1500 millis",
  protocol: Cell.protocol
})

export const REPLICAS = 2

/** The same type, with its state kept on two other nodes with each call. */
const KeptCell = Process.make("Cell", {
  args,
  state: State,
  restartLimit: { max: 1000, within: "5 seconds" },
  snapshot: { every: "call", replicas: REPLICAS },
  protocol: Cell.protocol
})

class Cells extends Sworm.Service<Cells>()("Cells", { processes: [Cell] }) {}
class Roamers extends Sworm.Service<Roamers>()("Roamers", { processes: [Roamer], placement: Placement.leastLoaded }) {}
/** Time that an unregistered copy needs to close, during which its name may be registered again. */
const UNREGISTERED_MS = 1500

class Guarded extends Sworm.Service<Guarded>()("Guarded", { processes: [Cell] }) {}

class KeptCells extends Sworm.Service<Cells>()("Cells", { processes: [KeptCell] }) {}

/** More than half of all nodes, for each size of a cluster. The services are one, by their id. */
const guardedBy = new Map<number, typeof Guarded>()
const guarded = (quorum: number): typeof Guarded => {
  const known = guardedBy.get(quorum)
  if (known !== undefined) return known
  const placement = Placement.quorum(quorum)
  const made = class extends Sworm.Service<Guarded>()("Guarded", { processes: [Cell], placement }) {}
  guardedBy.set(quorum, made)
  return made
}

/** Quorum of the guarded sworm, by number of nodes. */
export const quorumOf = (nodes: number): number => Math.floor(nodes / 2) + 1

export type Services = Memory.Services | Cells | Roamers | Guarded
export type Node = Simulation.NodeRun<Services>

/** The client of a sworm on a node. All three have the same messages. */
export const sworm = (id: SwormId): Effect.Effect<Sworm.SwormClient<typeof Cell>, never, Services> =>
  id === "Cells"
    ? Effect.map(Cells, (client) => client)
    : id === "Guarded"
    ? Effect.map(Guarded, (client) => client)
    : Effect.map(Roamers, (client) => client as unknown as Sworm.SwormClient<typeof Cell>)

export const typeOf = (id: SwormId): typeof Cell => id !== "Roamers" ? Cell : Roamer as unknown as typeof Cell

export const TOMB_AGE_MS = 50_000

export const nodesOf = (oracle: Oracle, quorum: number) =>
(
  id: string,
  seeds: ReadonlyArray<string>,
  machine: Simulation.Machine
): Layer.Layer<Services, unknown, VirtualNetwork.VirtualNetwork> => {
  oracle.startedMs.set(machine, machine.nowMs)
  const begun = (swormId: string, name: string, epoch: number, isNew: boolean) =>
    Effect.gen(function* () {
      const sinceMs = machine.nowMs
      const at = { sworm: swormId, name, node: id, machine, epoch }
      const copy: Copy = { ...at, isNew, sinceMs, endedMs: undefined, why: undefined }
      yield* Effect.acquireRelease(
        Effect.sync(() => {
          oracle.copies.push(copy)
          oracle.note(`${name} begins at ${id}@${epoch}`)
        }),
        () =>
          Effect.sync(() => {
            copy.endedMs = machine.nowMs
            oracle.note(`${name} ends at ${id}`)
          })
      )
    })
  type Self = Process.Self<State>
  const place = ({ name, sworm }: Self) => ({ sworm, name, node: id })
  /** Records when a guarded process begins a message: one that began in time may end later. */
  const tick = ({ epoch, name, sworm }: Self) =>
    Effect.sync(() => {
      if (sworm === "Guarded") oracle.ticks.push({ name, node: id, epoch, atMs: machine.nowMs })
    })
  const handled = (self: Self, message: number) =>
    Effect.suspend(() => {
      oracle.note(`message ${message} to ${self.name} at ${id}@${self.epoch}`)
      const { epoch, name, sworm } = self
      return Effect.tap(
        Ref.updateAndGet(self.state, (memory) => ({ ...memory, messages: [...memory.messages, message] })),
        ({ asked, messages: history }) =>
          Effect.sync(() =>
            oracle.handles({ message, sworm, name, node: id, epoch, atMs: machine.nowMs, history }, asked)
          )
      )
    }).pipe(Effect.map(({ messages }) => messages.length))
  /** Streams elements that identify their answer. */
  const elements = ({ count, everyMs, message }: Reading, self: Self): Stream.Stream<number> =>
    Stream.unwrap(Effect.sync(() => {
      const source = oracle.makes({ ...place(self), machine, message })
      const next = (index: number) =>
        Effect.as(everyMs === 0 ? Effect.void : Effect.sleep(everyMs), elementOf(message, index))
      return Stream.fromIterable(Array(count).keys()).pipe(
        Stream.mapEffect(next),
        Stream.ensuring(Effect.sync(() => void (source.isOpen = false)))
      )
    }))
  /** Records that this copy serves from now on. */
  const serves = (self: Self) =>
    Effect.andThen(
      Ref.update(self.state, (memory) => ({ ...memory, node: id })),
      Effect.sync(() => oracle.serves({ ...place(self), self, machine }))
    )
  type Init = Process.InitContext<{ readonly asked: number }, State, typeof Cell["protocol"][number]>
  const implementation = {
    init: ({ args: { asked }, epoch, handoff, name, snapshotAge, sworm, timers }: Init) =>
      begun(sworm, name, epoch, handoff === undefined || snapshotAge !== undefined).pipe(
        // a guarded one handles messages all the while: if two of them did, it would show
        Effect.andThen(sworm === "Guarded" ? timers.every("Tick", "100 millis") : Effect.void),
        Effect.as({ name, node: id, asked, messages: [] } as State)
      ),
    handlers: {
      Add: ({ message }: { message: number }, self: Self) => Effect.andThen(tick(self), handled(self, message)),
      Slow: ({ message }: { message: number }, self: Self) =>
        Effect.andThen(
          tick(self),
          Effect.andThen(Effect.sleep(message % 3 === 0 ? 3000 : 200), handled(self, message))
        ),
      Tick: (_: void, self: Self) => tick(self),
      Get: (_: void, self: Self) => Effect.map(Ref.get(self.state), ({ messages }) => messages),
      Crash: (_: void, self: Self) =>
        Effect.suspend(() => {
          oracle.lost.push({ ...place(self), atMs: machine.nowMs })
          return Effect.die(new Error("asked to"))
        }),
      Read: elements
    },
    run: serves,
    stop: (why: Process.StopReason, self: Self) =>
      Effect.andThen(
        Effect.sync(() => oracle.stops(self, machine, why)),
        why === "Unregistered" ? Effect.sleep(UNREGISTERED_MS) : Effect.void
      )
  }
  /** Merges both lists of handled messages, so that none is lost. */
  const resolveConflict = (mine: State, theirs: State, context: Process.ConflictContext): State => {
    // merging the state of a lost copy is not a conflict between two living ones
    if (!oracle.keepsEachCall) oracle.settles(context, mine, theirs, machine.nowMs)
    return { ...mine, messages: [...new Set([...mine.messages, ...theirs.messages])] }
  }
  const merging = { ...implementation, resolveConflict }
  const cells = oracle.keepsEachCall
    ? Layer.provide(KeptCells.layer, KeptCells.toLayer(KeptCell, merging))
    : Layer.provide(Cells.layer, Cells.toLayer(Cell, merging))
  const guards = guarded(quorum)
  const watched = Layer.provide(guards.layer, guards.toLayer(Cell, implementation))
  const roamers = Layer.provide(Roamers.layer, Roamers.toLayer(Roamer, implementation))
  return Layer.mergeAll(cells, watched, roamers, oracle.forgetful === undefined ? Layer.empty : telling(oracle, id))
    .pipe(
      Layer.provideMerge(Memory.layerNode({
        id,
        seeds,
        // The faults of a seed last 12 s in all, so they need fast timings to cause deaths and failovers.
        preset: "lan",
        callTimeout: "5 seconds",
        redialInterval: "2 seconds",
        shutdownTimeout: "5 seconds",
        handoffTimeout: "3 seconds",
        tombAge: TOMB_AGE_MS,
        // With `expect: 1`, a node that starts behind a partition forms a cluster of its own.
        ...(oracle.forgetful === undefined ? {} : { maxTombs: 0, onReturn: oracle.forgetful, expect: 1 })
      })),
      // names have little time to rest in these histories
      Layer.provide([Layer.succeed(CoolAfterMs)(1000), Layer.succeed(ColdStorageThreshold)(0)])
    )
}

/** Reports evictions to the oracle: those that this node makes, and its own, after which it rejoins. */
const telling = (oracle: Oracle, id: string): Layer.Layer<never, never, Supervisor.Supervisor> =>
  Layer.effectDiscard(Effect.gen(function* () {
    const { events } = yield* Supervisor.Supervisor
    const told = Stream.runForEach(events, (event) =>
      Effect.sync(() => {
        if (event._tag === "Returned") oracle.returned(event.node)
        if (event._tag === "Forgotten") oracle.note(`${event.node} is forgotten at ${id}`)
      }))
    yield* Effect.forkScoped(told, { startImmediately: true })
  }))
