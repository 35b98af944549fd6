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
 */
import { Clock, Effect, Option, Random, Scope } from "effect"
import * as Dispatching from "../calls/dispatch.ts"
import type { Move } from "../Handoff.ts"
import { Node } from "../Node.ts"
import { seededRandom } from "../protocol/rules/random.ts"
import { HybridClock } from "../protocol/rules/stamp.ts"
import { nodeOf } from "../protocol/rules/ids.ts"
import { isGone, type MemberRecord } from "../protocol/rules/members.ts"
import type { RegistryChange } from "../Registry.ts"
import { Signal } from "../util/signal.ts"
import { Topic } from "../util/topic.ts"
import { exactMs, steadyMs, wallMs } from "../util/clocks.ts"
import { ProgramMemory } from "../util/memory.ts"
import { warn } from "../util/log.ts"
import { Memory, UNWATCHED } from "../node/memory.ts"
import { LocalProcesses } from "../process/localProcesses.ts"
import { Timings } from "../process/timings.ts"
import * as Residencies from "../process/passivation.ts"
import { ComparesSettings } from "../process/settings.ts"
import * as SnapshotQueues from "../process/snapshotQueue.ts"
import * as TimerQueues from "../process/timerQueue.ts"
import { NameStore } from "../NameStore.ts"
import { SnapshotStore } from "../SnapshotStore.ts"
import type { SupervisorEvent } from "../Supervisor.ts"
import { Transport } from "../Transport.ts"
import { Budget } from "../handoff/budget.ts"
import { Reconciler } from "../supervision/reconciler.ts"
import { causal } from "../node/causality.ts"
import { GarbageCollector } from "../registration/garbageCollector.ts"
import { Comparing } from "./comparing.ts"
import { Readiness } from "./readiness.ts"
import { realDelay } from "../util/blockedTime.ts"
import { isInRealTime } from "../util/scheduler.ts"
import { Core } from "../node/core.ts"
import { whyNameHasNoHost } from "../placement/missingTypes.ts"
import { Directory } from "../registry/directory.ts"
import { CoolAfterMs, CoolFrom } from "../registry/restingNames.ts"
import { Draining } from "../handoff/drain.ts"
import { GivenUps } from "../supervision/givenUp.ts"
import type { Backend, EngineEvents } from "../backend/backend.ts"
import { Leases } from "../registration/leases.ts"
import { Links } from "../supervision/links.ts"
import { isAlone, sectionOf } from "../backend/views.ts"
import { Mover } from "../handoff/source.ts"
import { type EngineOptions, type ResolvedOptions, resolveOptions } from "../backend/options.ts"
import { ownerOf, type OwnerParts } from "../supervision/endings.ts"
import * as Redistributing from "../handoff/redistribution.ts"
import { DurableNames } from "../durable/durableNames.ts"
import { LeavingMemory } from "../durable/leavingMemory.ts"
import { StoredEnds } from "../durable/storedEnds.ts"
import { makeReplaceStale } from "../durable/staleClaims.ts"
import { Waking } from "../durable/waking.ts"
import { Registrar } from "../registration/registrar.ts"
import { Starter } from "../registration/start.ts"
import { Ends } from "../registration/unregister.ts"
import { Changes } from "../registration/changes.ts"
import { Lookups } from "../registration/lookups.ts"
import { Registering } from "../registration/register.ts"
import { SnapshotKeeper } from "../snapshots/keptForOthers.ts"
import { MoveTarget } from "../handoff/target.ts"
import { comeBack } from "../supervision/returning.ts"
import { Recall } from "../snapshots/recall.ts"
import { ConflictResolver } from "../supervision/conflict.ts"
import { OutdatedCopies } from "../supervision/outdatedCopies.ts"
import { Snapshots } from "../snapshots/ownSnapshots.ts"
import { makeSetAside } from "../snapshots/setAside.ts"
import { Stored } from "../snapshots/stored.ts"
import { keyOf } from "../util/keyOf.ts"
import * as Requesting from "../requests/requests.ts"
import { Resetting } from "../supervision/resetting.ts"
import type { Takeovers } from "../supervision/takeover.ts"
import { storeTrouble } from "../supervision/unreadable.ts"
import { makeLeave } from "../handoff/leaving.ts"
import { NamesInStore } from "../durable/namesInStore.ts"
import { Recorder } from "../inspection/recorder.ts"
import { IsOneProgram, UnmetOptions } from "./unmetOptions.ts"
import { makeWitnesses, type Witnesses } from "../inspection/witnesses.ts"

/** The parts that the services use. */
export interface Engine {
  readonly core: Core
  readonly mover: Mover
  readonly registering: Registering
  readonly lookups: Lookups
  readonly changes: Changes
  readonly ends: Ends
  readonly keeper: SnapshotKeeper
  readonly redistribution: Redistributing.Redistribution
  readonly budget: Budget
  readonly draining: Draining
  readonly givenUps: GivenUps
  readonly takeovers: Takeovers
  readonly resetting: Resetting
  readonly comparing: Comparing
  readonly recorder: Recorder
  readonly unmet: UnmetOptions
  readonly witnesses: Witnesses
  readonly readiness: Readiness
  readonly names: NamesInStore
  readonly leave: Effect.Effect<void>
}

type MakeBackend<E, R> = (events: EngineEvents, options: ResolvedOptions) => Effect.Effect<Backend, E, R>

/** Starts an engine, which leaves the cluster when the scope closes. */
export const makeEngine = Effect.fnUntraced(function* <E, R>(
  given: EngineOptions,
  makeBackend: MakeBackend<E, R>
): Effect.fn.Return<Engine, E, R | Node | Transport | Scope.Scope> {
  // The parts have a scope of their own, which closes after the leave. A closing scope starts no fiber, and the leave needs
  // timers, retries and the handlers of requests.
  const partsScope = yield* Scope.fork(yield* Effect.scope)
  const engine = yield* Effect.provideService(makeParts(given, makeBackend), Scope.Scope, partsScope)
  yield* Effect.addFinalizer(() => engine.leave)
  if (!engine.core.parts.isVisitor) yield* Effect.forkScoped(engine.recorder.run)
  return engine
})

const makeParts = Effect.fnUntraced(function* <E, R>(
  given: EngineOptions,
  makeBackend: MakeBackend<E, R>
): Effect.fn.Return<Engine, E, R | Node | Transport | Scope.Scope> {
  // copied, since its boot may rise (R15) while other backends of the program keep theirs
  const node = { ...yield* Node }
  const transport = yield* Transport
  const clock = yield* Clock.Clock
  const scope = yield* Effect.scope
  const context = yield* Effect.context<never>()
  const options = resolveOptions(given, transport.maxFrameBytes)
  const nowMs = steadyMs(clock)
  const stamps = new HybridClock()
  const processes = new LocalProcesses()
  /** Created after the backend, but callbacks may run earlier: each field may still be undefined. */
  const late: {
    reconciler?: Reconciler
    redistribution?: Redistributing.Redistribution
    garbageCollector?: GarbageCollector
    names?: NamesInStore
  } = {}
  const changed = new Signal()

  const directory: Directory = new Directory({
    isGone: (section) => members.isGone(section),
    hasLeft: (section) => {
      const member = members.member(nodeOf(section))
      return member?.status === "left" && sectionOf(member) === section
    },
    cold: {
      read: (sworm, name) => sections.replica.readCold(sworm, name),
      holder: (sworm, name) => sections.replica.coldHolder(sworm, name),
      thaw: (sworm, name) => sections.replica.thaw(sworm, name),
      names: (sworm, skipped) => sections.replica.coldNames(sworm, skipped),
      namesOnly: (sworm) => sections.replica.coldNamesOnly(sworm),
      size: () => sections.replica.coldSize,
      cool: (section, sworm, name) => sections.replica.cool(section, sworm, name)
    },
    coolAfterMs: yield* CoolAfterMs,
    coolFrom: yield* CoolFrom,
    isInUse: ({ name, sworm }) => core.operations.isUnderWay(sworm, name) || !processes.isSettled(sworm, name),
    nowMs,
    wallMs: wallMs(clock),
    onName: (slot) => {
      late.reconciler?.look(slot)
      if (slot.first?.extras !== undefined) owned.links.look(slot)
      owned.givenUps.look(slot)
      keeper.lookAt(slot)
      late.garbageCollector?.nameChanged(slot)
    },
    isAwaited: (sworm) => {
      if (!owned.givenUps.isAny && keeper.table.isEmpty) return undefined
      return (name) => owned.givenUps.has(sworm, name) || keeper.table.has(keyOf(sworm, name))
    },
    onHosts: () => {
      changed.emit()
      core.quorum.hurry()
    },
    onGivenUp: (sworm, name) => owned.links.givenUp(sworm, name)
  }, yield* Topic.make<RegistryChange>(4096))
  const inScope = (effect: Effect.Effect<unknown>): void =>
    void Effect.runForkWith(context)(Effect.forkIn(effect, scope, { startImmediately: true }))
  let isCooling = false
  /** Moves some resting names to cold storage, and frees the memory of some entries that were dropped. */
  const coolSome = (): boolean => {
    const isDiscarding = sections.replica.discardMore() || sections.replica.compactCold()
    return directory.cool() || isDiscarding
  }
  /** The same for all; large numbers in the background, with breaks for everything else. */
  const cool = (): void => {
    if (isCooling || !coolSome()) return
    isCooling = true
    const batches = Effect.repeat(Effect.andThen(Effect.yieldNow, Effect.sync(coolSome)), {
      until: (isMore) => !isMore
    })
    inScope(Effect.andThen(batches, Effect.sync(() => void (isCooling = false))))
  }
  const backend = yield* makeBackend({
    fork: inScope,
    lookAgain: changed.emit,
    onEntry: (section, key, value) => {
      directory.apply(section, key, value)
      late.names?.besideAuthority?.onEntry(section, key, value)
    },
    arrivals: (section, sworm, expected) => directory.arrivals(section, sworm, expected),
    onCaughtUp: () => {
      const { reconciler } = late
      if (reconciler === undefined || reconciler.mayTakeOver) return
      reconciler.mayTakeOver = true
      reconciler.lookAtAll()
    },
    thoughtDead: () => {
      if (late.reconciler !== undefined) late.reconciler.mayTakeOver = false
    },
    onForgotten: () => {
      if (convergence !== undefined) inScope(comeBack(core, convergence, options.onReturn))
    },
    onReplaced: () => {
      if (convergence !== undefined) inScope(comeBack(core, convergence, "merge"))
    },
    onForgets: (id, deadMs) => core.reports.emit({ _tag: "Forgotten", node: id, deadMs }),
    onChange: (member, before) => {
      if (!isGone(member.status)) sections.replica.exhume(sectionOf(member))
      // a node that joins learns of members that are no news
      if (members.self().synced) core.reports.log.member(member, before)
      if (!matters(member, before)) return
      changed.emit()
      keeper.look()
      snapshots.look()
      sections.wake()
      core.quorum.hurry()
    },
    nameLost: (sworm, name) => core.launcher.lose(sworm, name),
    declines: (sworm, name, from, epoch) =>
      core.names.apply(sworm, name, {
        _tag: "Decline",
        from,
        epoch,
        registrations: from.registrations,
        successor: undefined
      }),
    lease: (isHeld) => {
      core.reports.emit({ _tag: isHeld ? "LeaseRegained" : "LeaseLost", node: node.id })
      core.launcher.leaseChanged(isHeld)
    },
    isBusy: (sworm, name) => core.operations.isUnderWay(sworm, name),
    isNeeded: () => core.quorum.isNeeded,
    isTending: () => directory.isCooling || late.reconciler?.longWaits.isAny === true,
    tend: () => {
      late.reconciler?.lookAtReleased()
      late.reconciler?.longWaits.look()
      late.garbageCollector?.collect()
      cool()
    }
  }, options).pipe(Effect.provideService(Node, node))
  const { authority, causality, convergence, members, sections } = backend
  const isAloneHere = (): boolean => isAlone(members, transport)
  const plainRequests = yield* Requesting.make(
    transport,
    { frameBytes: options.deltaBytes, partsBytes: 2 * options.maxStateBytes },
    () => sections.flush(),
    isAloneHere
  )
  const requests = causality === undefined ? plainRequests : causal(plainRequests, causality)
  const dispatch = yield* Dispatching.make(
    node,
    transport,
    processes,
    {
      find: (sworm, name) => directory.find(sworm, name),
      locate: (sworm, name) => lookups.locate(sworm, name),
      watch: (sworm, name, watcher) => directory.watch(sworm, name, watcher),
      whyNot: (sworm, name) => directory.whyNot(sworm, name) ?? whyNameHasNoHost(core.hosts, directory, sworm, name),
      mayBeAsleep: (sworm) => directory.isStored(sworm),
      trouble: (sworm, name) =>
        directory.isClaimed(sworm, name) ? storeTrouble(directory.whyNot(sworm, name)) : waking.trouble(sworm, name)
    },
    isAloneHere,
    (sworm, name, dropped) => core.reports.castDropped(sworm, name, dropped)
  )
  const isVisitor = transport.isVisitor === true
  const memory = new Memory(yield* ProgramMemory, options.maxMemoryBytes, nowMs)
  const store = Option.getOrUndefined(yield* Effect.serviceOption(SnapshotStore))
  const nameStore = Option.getOrUndefined(yield* Effect.serviceOption(NameStore))
  const leases = new Leases(nowMs)
  const core: Core = new Core({
    node,
    isVisitor,
    options,
    nowMs,
    wallMs: wallMs(clock),
    stamps,
    sections,
    authority,
    convergence,
    directory,
    members,
    requests,
    processes,
    memory,
    timings: new Timings(exactMs(clock), isInRealTime(yield* Effect.context<never>()) ? realDelay : undefined),
    dispatch,
    owner: ownerOf(() => owned),
    listener: {
      free: (sworm, name) => late.reconciler?.free(sworm, name),
      claimed: (sworm, name, claim) => {
        leases.note(sworm, name, claim)
        durable.claimed(sworm, name, claim)
      },
      ended: (sworm, name, epoch, registrations, reason) => {
        if (reason !== "GivenUp") stored.remove(sworm, name, epoch)
        durable.ended(sworm, name, registrations, epoch)
      },
      orphaned: (sworm, name, { epoch, reason, registrations }, isMine) => {
        if (durable.keeps(sworm) && durable.isKeeper(sworm)) durable.ended(sworm, name, registrations, epoch)
        if (isMine && reason !== "GivenUp") stored.resumeRemoval(sworm, name, epoch)
      }
    },
    changed,
    made: (process) => {
      budget.came(process)
      late.reconciler?.line.free(process.sworm, process.name)
    },
    hasSnapshotStore: store !== undefined,
    events: yield* Topic.make<SupervisorEvent>(4096),
    moves: yield* Topic.make<Move>(4096),
    random: seededRandom(yield* Random.nextIntBetween(1, 0x7fffffff)),
    isTraced: yield* Effect.withFiber(({ cache }) => Effect.succeed(cache.tracer !== undefined)),
    fork: inScope
  })
  const durable: DurableNames = new DurableNames(
    core,
    nameStore,
    (sworm, name, outcome, kept) => outdated.refused(sworm, name, outcome, kept)
  )
  const waking = new Waking(core, durable)
  const lookups = new Lookups(core, waking)
  const changes = new Changes(core, lookups, leases)
  const storedEnds = new StoredEnds(core, durable)
  const ends = new Ends(core, lookups, changes, storedEnds)
  const stored = new Stored(core, store, (...end) => storedEnds.isFinal(...end))
  yield* Effect.addFinalizer(() => Effect.andThen(durable.close, stored.end))
  const keeper = new SnapshotKeeper(
    core,
    options.snapshotBytes,
    (sworm, name, owed) => recall.takeIn(sworm, name, owed)
  )
  const snapshots = new Snapshots(
    core,
    stored,
    keeper.table,
    (...merge) => recall.mergeStored(...merge)
  )
  const recall: Recall = new Recall(core, keeper.table, stored, makeSetAside(store, stored))
  const outdated = new OutdatedCopies(core, ends, recall, stored)
  const leavingMemory = new LeavingMemory(core, durable, waking.ability)
  const mover = new Mover(core, snapshots)
  new MoveTarget(core, mover.refusals)
  const owned: OwnerParts = {
    core,
    ends,
    mover,
    links: new Links(core),
    givenUps: new GivenUps(core),
    timers: yield* TimerQueues.make,
    snapshots,
    snapshotQueue: yield* SnapshotQueues.makeQueue,
    durable,
    storedEnds,
    outdated,
    residency: yield* Residencies.make(
      nowMs,
      (process) => {
        core.reports.emit({ _tag: "Passivated", ref: process.ref })
        leavingMemory.note(process)
      },
      isAloneHere
    ),
    arrived: (process, how) => {
      if (how === "moved") core.reports.arrived()
      late.redistribution?.arrived(process, how)
    }
  }
  yield* leases.drive(core, (sworm, name) => ends.expire(sworm, name))
  const budget = new Budget(core)
  const registrar = new Registrar(core, changes, new Starter(core, recall, durable, waking))
  const registering = new Registering(core, registrar)
  const reconciler = late.reconciler = new Reconciler(
    core,
    new ConflictResolver(core, recall),
    recall,
    leases,
    makeReplaceStale(core, durable)
  )
  const redistribution = late.redistribution = yield* Redistributing.make(core, mover, budget)
  const comparing = new Comparing(
    core,
    transport.maxFrameBytes,
    !isVisitor && (yield* ComparesSettings)
  )
  changed.listen(() => directory.watches.membersChanged())
  late.garbageCollector = new GarbageCollector(core)
  yield* core.quorum.drive
  if (memory.isWatched) yield* Effect.forkScoped(memory.watch)
  else if ((options.maxMemoryBytes ?? Infinity) < Infinity) yield* warn(UNWATCHED)
  yield* backend.begin
  const leave = makeLeave(core, redistribution.giveAway, keeper)
  const draining = new Draining(core, mover)
  const recorder = new Recorder(core)
  const { givenUps } = owned
  const { takeovers } = reconciler
  return {
    core,
    mover,
    registering,
    lookups,
    changes,
    ends,
    keeper,
    redistribution,
    budget,
    draining,
    givenUps,
    takeovers,
    resetting: new Resetting({ core, givenUps, takeovers, registering, changes, stored, waking }),
    comparing,
    recorder,
    unmet: new UnmetOptions(core, { snapshots: store, names: nameStore, isOneProgram: yield* IsOneProgram }),
    witnesses: makeWitnesses(core),
    readiness: new Readiness(core, causality, transport.isVisitor === true),
    names: late.names = new NamesInStore(core, durable, waking, redistribution.giveAway),
    leave
  }
})

/** Whether a membership change can affect placement or the selection of registrars. */
const matters = (member: MemberRecord, before: MemberRecord | undefined): boolean =>
  before === undefined || before.boot !== member.boot || before.synced !== member.synced ||
  (before.cordoned === true) !== (member.cordoned === true) || !haveSameLabels(before, member) ||
  isGone(before.status) !== isGone(member.status) || (before.status === "leaving") !== (member.status === "leaving")

const haveSameLabels = (a: MemberRecord, b: MemberRecord): boolean => {
  const labels = Object.entries(a.labels)
  return labels.length === Object.keys(b.labels).length && labels.every(([key, value]) => b.labels[key] === value)
}
