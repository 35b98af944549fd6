/**
 * The engine of one node: creates the parts and connects them. `services.ts` and its neighbours turn it into the public
 * services.
 *
 * ```text
 *   backend       members, and the claims of all nodes
 *      |
 *      v
 *   directory     indexes the claims: who has which name
 *      |          a name has changed
 *      v
 *   reconciler    decides what this node has to do about it
 *      |
 *      v
 *   names  <----  registration and handoff, requested by callers and by the engines of other nodes
 *      |          this node's claims
 *      v
 *   backend       replicates them to all nodes
 * ```
 *
 * Faults take the same way: if a node dies, or a partition heals, the members or the claims change, and the reconciler looks
 * at the names that this affects. The backend is gossip, or an external store, which then also decides who has a name.
 *
 * Each room builds its parts in its `parts.ts`, from those of the rooms below. What goes the other way is in `listeners.ts`.
 */
import { Effect, Option, Scope } from "effect"
import type { EngineOptions } from "../membership/options.ts"
import { NamesInStore } from "../storage/names/namesInStore.ts"
import { makeDurable } from "../storage/names/parts.ts"
import { makeHandoff } from "../handoff/parts.ts"
import { Recorder } from "./inspection/recorder.ts"
import { makeWitnesses, type Witnesses } from "./inspection/witnesses.ts"
import { NameStore } from "../NameStore.ts"
import type { Node } from "../Node.ts"
import { type MakeBackend, makeCore } from "../node/makeCore.ts"
import { UNWATCHED } from "../node/memory.ts"
import { ComparesSettings } from "../process/settings.ts"
import { makeRegistration } from "../registry/parts.ts"
import { StoredSends } from "../storage/sends/storedSends.ts"
import { makeSnapshots } from "../storage/snapshots/parts.ts"
import { MarksAtStart, OwnBackend, requireOneBackend } from "../storage/snapshots/oneBackend.ts"
import { SnapshotStore } from "../SnapshotStore.ts"
import { makeSupervision } from "../supervisor/parts.ts"
import { Transport } from "../Transport.ts"
import { repairFiberResources } from "../util/denoInternals.ts"
import { warn } from "../util/log.ts"
import { Comparing } from "./settingsCheck.ts"
import { listenersOf, onClusterChange, type RoomParts } from "./listeners.ts"
import { Readiness } from "./readiness.ts"
import { IsOnlyNode, UnmetOptions } from "./unmetOptions.ts"
import { watchMistakes } from "../util/mistakes.ts"
import { isInRealTime } from "../util/scheduler.ts"
import { Committer } from "../storage/commit/committer.ts"
import { Erasure } from "../storage/commit/erasure.ts"
import type { EraseRow } from "../storage/names/dueNames.ts"
import { Indexing } from "../storage/indexes/indexing.ts"

/** The parts that the services use. */
export interface EngineParts extends RoomParts {
  readonly recorder: Recorder
  readonly witnesses: Witnesses
  readonly readiness: Readiness
}

/** Starts an engine, which leaves the cluster when the scope closes. */
export const makeEngine = Effect.fnUntraced(function* <E, R>(
  given: EngineOptions,
  makeBackend: MakeBackend<E, R>
): Effect.fn.Return<EngineParts, E, R | Node | Transport | Scope.Scope> {
  yield* watchMistakes
  // The parts have a scope of their own, which closes after the leave. A closing scope starts no fiber, and the leave needs
  // timers, retries and the handlers of requests.
  const partsScope = yield* Scope.fork(yield* Effect.scope)
  const engine = yield* Effect.provideService(makeParts(given, makeBackend), Scope.Scope, partsScope)
  yield* Effect.addFinalizer((exit) =>
    engine.core.shuttingDown(Effect.ensuring(engine.leave, Scope.close(partsScope, exit)))
  )
  if (!engine.core.parts.isVisitor) yield* Effect.forkScoped(engine.recorder.run)
  return engine
})

/** Builds the rooms from the ground up, connects the listeners of the lower ones, and joins the cluster. */
const makeParts = Effect.fnUntraced(function* <E, R>(
  given: EngineOptions,
  makeBackend: MakeBackend<E, R>
): Effect.fn.Return<EngineParts, E, R | Node | Transport | Scope.Scope> {
  repairFiberResources()
  const { maxFrameBytes } = yield* Transport
  const nameStore = Option.getOrUndefined(yield* Effect.serviceOption(NameStore))
  const snapshotStore = Option.getOrUndefined(yield* Effect.serviceOption(SnapshotStore))
  // other programs renew their marks in real time, for which a node on a clock of its own can't wait
  const isGuarded = snapshotStore !== undefined && isInRealTime(yield* Effect.context<never>())
  if (isGuarded) yield* Effect.orDie(requireOneBackend(snapshotStore))

  const { backend, connect, core } = yield* makeCore(given, makeBackend)
  const snapshots = makeSnapshots(core, snapshotStore)
  const durable = makeDurable(core, nameStore, snapshots)
  const { rows } = snapshots
  rows?.requests.use.markAs(yield* OwnBackend, isGuarded && (yield* MarksAtStart))
  const erasure = rows && new Erasure(core, rows, durable)
  const lastWrites = [durable.durable.close, erasure?.finish, rows?.requests.patience.outlive, rows?.requests.use.end]
  yield* Effect.addFinalizer(() => Effect.forEach(lastWrites, (write) => write ?? Effect.void))
  const registration = makeRegistration(core, durable, snapshots)
  const handoff = makeHandoff(core, snapshots)
  const supervision = yield* makeSupervision(core, durable, snapshots, registration)

  const { changed, isVisitor } = core.parts
  const sends = new StoredSends({ core, ...durable, ...registration, isFenced: rows?.isFenced === true })
  const eraseRow: EraseRow = (...end) => erasure?.resume(...end) ?? Effect.void
  const rooms: RoomParts = {
    core,
    ...durable,
    ...snapshots,
    ...registration,
    ...handoff,
    ...supervision,
    names: new NamesInStore(core, durable.durable, durable.waking, handoff.redistribution.giveAway, eraseRow),
    sends,
    indexing: new Indexing(core, { ...durable, ...snapshots }),
    erasure,
    committer: new Committer({ core, sends, ...durable, ...snapshots, ...supervision }),
    comparing: new Comparing(core, maxFrameBytes, !isVisitor && (yield* ComparesSettings)),
    unmet: new UnmetOptions(core, {
      snapshots: snapshotStore,
      names: nameStore,
      isOneProgram: core.parts.isOneProgram,
      isOnlyNode: yield* IsOnlyNode
    })
  }
  connect(listenersOf(rooms))
  changed.listen(() => onClusterChange(rooms))

  yield* drive(rooms)
  yield* backend.begin
  return {
    ...rooms,
    recorder: new Recorder(core),
    witnesses: makeWitnesses(core),
    readiness: new Readiness(core, backend.causality)
  }
})

/** Starts the background work. Timers that are due at the same time fire in this order. */
const drive = Effect.fnUntraced(function* (
  { core, ends, leases, redistribution, residency }: RoomParts
): Effect.fn.Return<void, never, Scope.Scope> {
  const { isAlone, memory, options } = core.parts
  yield* residency.drive(isAlone)
  yield* leases.drive(core, (sworm, name, lease) => ends.expire(sworm, name, lease))
  yield* redistribution.drive
  yield* core.quorum.drive
  if (memory.isWatched) yield* Effect.forkScoped(memory.watch)
  else if ((options.maxMemoryBytes ?? Infinity) < Infinity) yield* warn(UNWATCHED)
})
