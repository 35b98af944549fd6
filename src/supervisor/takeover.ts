/**
 * Failover (rule R4 in protocol.md): restarts processes whose node is dead.
 *
 * 1. The reconciler of the name's home finds that the holder is dead, and that no other instance is alive.
 * 2. Placement selects the node that starts the process: usually the home itself, and otherwise another node at the
 *    home's request.
 * 3. That node restores the latest snapshot (`storage/snapshots/stateRestorer.ts`); without one, the process starts
 *    from its args.
 * 4. That node claims the name above all known epochs.
 *
 * The target of an unfinished move takes the place of the home, and selects itself (`preparedInstances.ts`).
 *
 * Failures:
 * - The process does not start, or no node has room: the home retries with exponential backoff.
 * - The snapshot store is unavailable: the name waits without a time limit, and callers get the reason.
 * - The state does not decode here, because the nodes run different versions of the program: the home asks the other
 *   hosts. If no host can decode the state, the name waits, and callers get the reason (`undecodableNames.ts`).
 */
import { Effect, Exit } from "effect"
import type { Acquired } from "../membership/backend.ts"
import type { NoResponse } from "../messaging/requests/requests.ts"
import { Method, type RequestKind } from "../messaging/requests/table.ts"
import type { Hosted } from "../model/hosted/hostedSworm.ts"
import type { Core } from "../node/core.ts"
import type { NameSlot } from "../node/directory/nameSlot.ts"
import type { Host } from "../node/placement/hosts.ts"
import { Quorum } from "../node/placement/quorum.ts"
import { requestUntilBackstop, type RETRY, retrying, tryAgain } from "../node/retries.ts"
import { hasFinalStop } from "../process/image/formats.ts"
import { inOperationSpan } from "../process/load/tracing.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { extrasOf, withExtras } from "../protocol/rules/claimExtras.ts"
import type { Claim, Held, Spec } from "../protocol/rules/claims.ts"
import type { Decision } from "../protocol/rules/decide.ts"
import { isUnstored, LOST_REPLICAS } from "../protocol/rules/durableNames.ts"
import { nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import { isTransactional, overlap } from "../protocol/rules/lives.ts"
import { avoidsLastNode } from "../protocol/rules/quarantine.ts"
import {
  headShowsDeleted,
  isEmptyRow,
  type ProcessRow,
  sharesRegistration,
  withDetails
} from "../protocol/rules/rows.ts"
import { withMergedStates } from "../protocol/rules/snapshots.ts"
import { areSameTimers, type TimerList } from "../protocol/rules/timers.ts"
import { keyOf } from "../protocol/table/keyOf.ts"
import { startTimeoutMillis } from "../registry/limits.ts"
import { rowOfLastInstance, withTimersOfRow } from "../storage/commit/rowTimers.ts"
import type { DurableNames } from "../storage/names/durableNames.ts"
import { replaceStale } from "../storage/names/staleClaims.ts"
import { includedStatesOf, type UndecodableSnapshot } from "../storage/snapshots/snapshotCollector.ts"
import {
  applyRestored,
  isUndecodable,
  isUnread,
  type Recovery,
  type RestoredState,
  type UnreadStore
} from "../storage/snapshots/stateRestorer.ts"
import { orMissing } from "../storage/snapshots/storeRequests.ts"
import type { SnapshotParts } from "../storage/snapshots/wiring.ts"
import type { ProcessRef, Unavailable } from "../SwormError.ts"
import { isSuccessExit } from "../util/effect/exits.ts"
import { preparedInstanceOf, replacePrepared, servePrepared, statesOfMove } from "./preparedInstances.ts"
import { PreviousHomes } from "./previousHomes.ts"
import { countTakeover } from "./probations.ts"
import { storeOutageReason, UndecodableNames } from "./undecodableNames.ts"
import { UnreachableStates } from "./unreachableStates.ts"

const RETRY_MIN_MS = 200
export const RETRY_MAX_MS = 10_000
/**
 * The longest backoff of a failover that waits for the store. The backoff is short, so that calls succeed within their
 * timeout once the store is back.
 */
const STORE_RETRY_MAX_MS = 2000
/** The retry interval for a state that no node can decode. A new host is tried immediately. */
const UNDECODABLE_RETRY_MS = 60_000

/** Timeout of `reset`. */
const RESET_TIMEOUT_MS = 30_000

/**
 * The number of epochs that a failover skips in a sworm with a quorum. The previous node may have restarted the process
 * behind a network partition before it had to stop, and the next instance must begin above those unseen epochs. A
 * strict backend skips epochs itself.
 */
const SKIPPED_EPOCHS = 100_000

export type TakeOver = Decision & { readonly _tag: "TakeOver" }

/** The parts of the reconciler that failover needs. */
export interface TakeoverParts extends Pick<SnapshotParts, "restorer" | "rows"> {
  readonly core: Core
  readonly decide: (slot: NameSlot, isHome?: () => boolean) => Decision | undefined
  readonly mayStart: () => boolean
  /** Makes the reconciler check again whether the name needs any action. */
  readonly scheduleDecision: (slot: NameSlot) => void
  readonly durable: DurableNames
}

interface Backoff {
  readonly failures: number
  readonly untilMs: number
  /** The hosts that failed to decode the state. A change of hosts ends the backoff, because a new host may succeed. */
  readonly hosts?: ReadonlyArray<Host> | undefined
  /** The error with which the process last failed to start on this node. */
  readonly failure?: string | undefined
}

interface TakeoverOptions {
  /**
   * Replaces the check whether this node is the name's home. The field is set if another node is the home, and has
   * asked this node to start the process.
   */
  readonly isHome?: () => boolean
  /** Whether a state that can't be decoded is discarded. `reset` sets this flag. */
  readonly isFromArgs?: boolean
  /** Whether any existing state is discarded. `reset` with `dropState` sets this flag. */
  readonly dropsState?: boolean
  /** The epoch that a strict backend has assigned, and the state that an unfinished move has left there. */
  readonly acquired?: Acquired
  /** The result of a search for the state that has already been made. */
  readonly recovery?: Recovery
}

/**
 * Why a process may start without the newest state of the instances in `claims`: only the dead nodes in `stateHolders`
 * had the state, or the `silent` nodes may have it. Otherwise `reset` has discarded the state as undecodable.
 */
type MissingState =
  | { readonly stateHolders: ReadonlyArray<SectionId>; readonly claims: ReadonlyArray<Held> }
  | { readonly silent: ReadonlyArray<SectionId>; readonly claims: ReadonlyArray<Held> }
  | UndecodableSnapshot

/** The error from decoding a process's state, if that error is why the process did not start. */
type DecodingError = string | undefined

/** Starts the processes of dead nodes, and woken processes, and retries failed starts with a backoff. */
export class Takeovers {
  readonly #core: Core
  readonly #parts: TakeoverParts
  readonly previousHomes: PreviousHomes
  readonly #undecodableNames: UndecodableNames
  readonly #unreachableStates: UnreachableStates
  /** Backoff of names that could not be started. */
  readonly #backoffs = new Map<string, Backoff>()

  constructor(reconcilerParts: TakeoverParts) {
    const core = this.#core = reconcilerParts.core
    this.#parts = reconcilerParts
    this.previousHomes = new PreviousHomes(core, (sworm, name) => this.#isBusyWith(sworm, name))
    this.#undecodableNames = new UndecodableNames(core)
    this.#unreachableStates = new UnreachableStates(core)
    const { memory, requests } = core.parts
    requests.answer(
      Method.takeOver,
      ({ name, sworm }) =>
        memory.isFull() && !this.#isBusyWith(sworm, name)
          ? Exit.succeed(false)
          : Effect.map(this.#onRequest(sworm, name, false), (result) => result === true)
    )
    requests.answer(Method.resume, ({ isFromArgs, name, sworm }) => this.#onRequest(sworm, name, isFromArgs))
  }

  /** Whether this node runs the process, or may be starting it. */
  #isBusyWith(sworm: string, name: string): boolean {
    return this.#core.nameLocks.isLocked(sworm, name) || this.#core.names.entry(sworm, name)?.claim?.mode === "live"
  }

  /** Handles the home's request. A repeated request counts as accepted, or the home would ask another node as well. */
  #onRequest(sworm: string, name: string, isFromArgs: boolean): Effect.Effect<boolean | string> {
    return this.#isBusyWith(sworm, name) ? Exit.succeed(true) : this.#onTakeOver(sworm, name, isFromArgs)
  }

  isDue({ name, sworm }: NameSlot, { from }: TakeOver): boolean {
    const backoff = this.#backoffs.size === 0 ? undefined : this.#backoffs.get(keyOf(sworm, name))
    if (backoff === undefined || backoff.untilMs <= this.#core.parts.nowMs()) return true
    return backoff.hosts !== undefined && backoff.hosts !== this.#core.hosts.of(sworm, from.spec?.type)
  }

  /** Returns the error of the last attempt to start a process, while this node is still retrying. */
  lastFailure(sworm: string, name: string): string | undefined {
    return this.#backoffs.get(keyOf(sworm, name))?.failure
  }

  /** Clears the backoff of a process that this node no longer needs to start. */
  clearBackoff(slot: NameSlot): void {
    if (this.#backoffs.size > 0) this.#backoffs.delete(keyOf(slot.sworm, slot.name))
    this.#undecodableNames.withdrawIfResolved(slot)
  }

  /** Schedules a retry with exponential backoff. The name can be unregistered meanwhile. */
  #retryLater(
    slot: NameSlot,
    failure?: string,
    maxMs = RETRY_MAX_MS,
    hosts?: ReadonlyArray<Host>
  ): Effect.Effect<undefined> {
    const { fork, nowMs } = this.#core.parts
    const key = keyOf(slot.sworm, slot.name)
    return Effect.sync(() => {
      const failures = (this.#backoffs.get(key)?.failures ?? 0) + 1
      const waitMs = hosts === undefined
        ? Math.min(maxMs, RETRY_MIN_MS * 2 ** Math.min(failures, 8))
        : UNDECODABLE_RETRY_MS
      const backoff = { failures, untilMs: nowMs() + waitMs, hosts, failure }
      this.#backoffs.set(key, backoff)
      // The retry is skipped if a later failure has scheduled its own retry.
      return void fork(
        Effect.delay(
          Effect.sync(() => this.#backoffs.get(key) === backoff && this.#parts.scheduleDecision(slot)),
          waitMs
        )
      )
    })
  }

  /** Starts the process of a name whose home is this node, or whose prepared instance is here. */
  takeOver(slot: NameSlot, decision: TakeOver): Effect.Effect<void> {
    const { isTraced, processes } = this.#core.parts
    const hosted = processes.hosted(slot.sworm)
    if (hosted === undefined || preparedInstanceOf(this.#core, slot) !== undefined) {
      return Effect.asVoid(inOperationSpan(isTraced, "takeOver", slot, () => this.#takeOverHere(slot, decision)))
    }
    const decideAgain = (): TakeOver | undefined => this.#decideAgain(slot, decision, {})
    const idle = this.previousHomes.awaitIdle(slot, decision.from.spec!, () => decideAgain() !== undefined)
    return idle === undefined ? this.#startOnSelectedNode(hosted, slot, decision) : Effect.flatMap(idle, () => {
      const current = decideAgain()
      return current === undefined ? Exit.void : this.#startOnSelectedNode(hosted, slot, current)
    })
  }

  /**
   * Starts the process on the node that placement selects: here, or elsewhere if the placement is sticky or this node
   * is full.
   */
  #startOnSelectedNode(hosted: Hosted, slot: NameSlot, decision: TakeOver): Effect.Effect<void> {
    const { name, sworm } = slot
    const { isTraced, memory, node } = this.#core.parts
    const { type } = decision.from.spec!
    const select = (excludedNodes: ReadonlyArray<string>): string | undefined =>
      this.#core.nodeSelector.target(hosted, name, type, node.id, excludedNodes)?.id
    const isFull = (id: string): boolean => this.#core.hosts.at(sworm, id)?.isFull === true
    const attempt = (excludedNodes: ReadonlyArray<string>): Effect.Effect<void> => {
      // Placement doesn't know the nodes' memory. A node that is out of memory tries itself last, and the failure of that
      // start reports why the process waits.
      const choice = select(excludedNodes)
      const other = choice === node.id && memory.isFull() ? select([...excludedNodes, node.id]) : undefined
      const target = other === undefined || isFull(other) ? choice : other
      if (target === node.id) {
        return Effect.flatMapEager(
          this.#takeOverHere(slot, decision),
          (why) => why === undefined ? Exit.void : this.#startElsewhere(slot, decision, why)
        )
      }
      // If no node is left or the selected node is full, the failover is retried later, including the nodes that have
      // rejected the request.
      if (target === undefined || isFull(target)) return this.#retryLater(slot)
      return this.#askToStart(target, Method.takeOver, { sworm, name }, decision.from.spec!).pipe(
        Effect.orElseSucceed(() => false),
        Effect.flatMap((isTaken) => isTaken ? this.#awaitNewClaim(slot) : attempt([...excludedNodes, target]))
      )
    }
    const avoided = this.#nodesToAvoid(slot, decision)
    const excludedNodes = avoided.length > 0 && select(avoided) === undefined ? [] : avoided
    return inOperationSpan(isTraced, "takeOver", slot, () => attempt(excludedNodes))
  }

  /**
   * Returns the node on which a process has just died for the second time, which may have restarted with its id. That node
   * is no longer avoided once the other nodes have failed to start the process.
   */
  #nodesToAvoid({ name, sworm, view }: NameSlot, { from }: TakeOver): ReadonlyArray<string> {
    if (!avoidsLastNode(from.extras?.suspicion, this.#core.parts.wallMs())) return []
    const lastHolder = view.claims.find(({ claim }) => claim.mode === "live")
    return lastHolder === undefined || this.#backoffs.has(keyOf(sworm, name)) ? [] : [nodeOf(lastHolder.section)]
  }

  /** Asks another node to start a process. A silent node is awaited, unless the store would fence a second instance. */
  #askToStart<Body extends { readonly sworm: string }, Reply>(
    node: string,
    kind: RequestKind<Body, Reply>,
    body: NoInfer<Body>,
    spec: Spec
  ): Effect.Effect<Reply, NoResponse> {
    const timeoutMs = startTimeoutMillis(spec)
    return this.#parts.restorer.mayBeStored(body.sworm, spec)
      ? this.#core.parts.requests.ask(node, kind, body, timeoutMs)
      : requestUntilBackstop(this.#core, node, kind, body, timeoutMs)
  }

  /**
   * Asks other nodes to start a process whose state this node can't decode: they may run another version of the
   * program.
   */
  #startElsewhere(slot: NameSlot, { from }: TakeOver, why: string): Effect.Effect<void> {
    const { name, sworm } = slot
    const { node, processes } = this.#core.parts
    const type = from.spec!.type
    const hosts = this.#core.hosts.of(sworm, type)
    // This flag records that a host has not tried to decode the state, because it was busy or had not yet seen that the
    // name is released. Such a host may succeed later.
    let hasUntriedHost = false
    const body = { sworm, name, isFromArgs: false }
    const resume = (host: string) =>
      Effect.map(this.#askToStart(host, Method.resume, body, from.spec!), (reply) => {
        hasUntriedHost ||= reply === false
        return reply === true
      })
    const tryNextHost = (excludedNodes: ReadonlyArray<string>): Effect.Effect<boolean> =>
      Effect.suspend(() => {
        const hosted = processes.hosted(sworm)
        const target = hosted === undefined
          ? undefined
          : this.#core.nodeSelector.home(hosted, name, type, excludedNodes)?.id
        if (target === undefined) return Exit.succeed(false)
        return Effect.flatMap(
          Effect.orElseSucceed(resume(target), () => false),
          (isTaken) => isTaken ? Exit.succeed(true) : tryNextHost([...excludedNodes, target])
        )
      })
    return Effect.flatMap(tryNextHost([node.id]), (isTaken) => {
      if (isTaken) return this.#awaitNewClaim(slot)
      this.#undecodableNames.publishUndecodable(slot, why)
      return this.#retryLater(slot, undefined, RETRY_MAX_MS, hasUntriedHost ? undefined : hosts)
    })
  }

  /**
   * Waits briefly for the claim of the node that has started the process, so that the reconciler doesn't act on
   * outdated data.
   */
  #awaitNewClaim({ name, sworm }: NameSlot): Effect.Effect<void> {
    const { directory } = this.#core.parts
    return Effect.raceFirst(directory.changed(sworm, name), Effect.sleep(RETRY_MIN_MS))
  }

  /**
   * Starts a process from its args if no node can decode its state. Returns `undefined` if the name has no such
   * problem.
   */
  reset(sworm: string, nameOrAlias: string): Effect.Effect<ProcessRef, Unavailable> | undefined {
    const { directory, node, requests } = this.#core.parts
    const why = directory.whyNot(sworm, nameOrAlias)
    if (why === undefined || storeOutageReason(why) !== undefined) return undefined
    const name = directory.resolve(sworm, nameOrAlias)?.name ?? nameOrAlias
    const attempt = Effect.suspend((): Effect.Effect<ProcessRef | typeof RETRY> => {
      const ref = directory.ref(sworm, name)
      if (ref !== undefined) return Effect.succeed(ref)
      // The request goes to a node that has reported the undecodable state and still hosts the sworm.
      const reporters = directory.undecodable.of(sworm, name)
      const reporter = this.#core.hosts.of(sworm).find(({ section }) => reporters.has(section))?.section
      if (reporter === undefined) return tryAgain
      const starting = reporter === node.section ? this.#onTakeOver(sworm, name, true) : Effect.ignore(
        requests.ask(nodeOf(reporter), Method.resume, { sworm, name, isFromArgs: true }, RESET_TIMEOUT_MS)
      )
      return Effect.andThen(starting, tryAgain)
    })
    return retrying(this.#core, `reset "${name}"`, RESET_TIMEOUT_MS, () => attempt)
  }

  /**
   * Starts a process that doesn't run here from its args, and discards any state that it has. Returns whether the
   * process runs here now.
   */
  startFromArgs(sworm: string, name: string): Effect.Effect<boolean> {
    return Effect.map(this.#onTakeOver(sworm, name, true, true), (result) => result === true)
  }

  /**
   * Handles a request to start a process, from the name's home, which has selected this node. Returns whether the
   * process now runs here, or the error from decoding its state.
   */
  #onTakeOver(sworm: string, name: string, isFromArgs: boolean, dropsState = false): Effect.Effect<boolean | string> {
    const slot = this.#core.parts.directory.slot(sworm, name)
    const isHome = (): boolean => this.#parts.mayStart()
    const decision = slot === undefined ? undefined : this.#parts.decide(slot, isHome)
    if (slot === undefined || decision?._tag !== "TakeOver") return Effect.succeed(false)
    const take = () => this.#takeOverHere(slot, decision, { isHome, isFromArgs, dropsState })
    const { node } = this.#core.parts
    const isHere = (): boolean => slot.entryOf(node.section)?.claim?.mode === "live"
    const taken = this.#core.nameLocks.run(sworm, name, take) ?? Effect.undefined
    return Effect.map(taken, (decodingError) => decodingError ?? isHere())
  }

  /**
   * Starts a process on this node in a failover. On a strict backend, this node acquires the name first, so that no
   * other node can run the process after its state was read here.
   */
  #takeOverHere(slot: NameSlot, decision: TakeOver, options: TakeoverOptions = {}): Effect.Effect<DecodingError> {
    const { name, sworm } = slot
    const { authority, directory } = this.#core.parts
    if (authority === undefined) return this.#startHere(slot, decision, options)
    const epoch = Math.max(decision.epoch, this.#core.names.nextEpoch(sworm, name))
    const start = Effect.flatMap(Effect.suspend(() => authority.acquire(sworm, name, epoch)), (acquired) => {
      const currentSlot = directory.slot(sworm, name)
      const currentDecision = currentSlot === undefined ? undefined : this.#parts.decide(currentSlot, options.isHome)
      return currentDecision?._tag === "TakeOver"
        ? this.#startHere(currentSlot!, currentDecision, { ...options, acquired })
        : Effect.undefined
    })
    // If the claim is older than the name store's record, the claim is replaced and nothing starts. That change makes
    // the reconciler check the name again.
    const startUnlessStale = Effect.matchEffect(
      Effect.suspend(() => replaceStale(this.#core, this.#parts.durable, slot)),
      {
        onFailure: (why) => this.#retryLater(slot, why, STORE_RETRY_MAX_MS),
        onSuccess: (isReplaced) => isReplaced ? Effect.undefined : start
      }
    )
    return Effect.catch(
      authority.owning(sworm, name, epoch, directory.isStored(sworm) ? startUnlessStale : start),
      (error) => this.#retryLater(slot, error._tag === "Refused" ? undefined : error.message)
    )
  }

  /**
   * Starts a sleeping process whose name this node has locked and acquired. If the start fails, or this node is out of
   * memory, the name is released for a failover.
   */
  startWoken(sworm: string, name: string): Effect.Effect<unknown> {
    const { names, parts: { directory, isTraced, memory, node, processes } } = this.#core
    // With a sticky placement, the check for the home is skipped, because that placement may select a node other than
    // the home.
    const options = processes.hosted(sworm)?.placement.isSticky === true ? { isHome: this.#parts.mayStart } : {}
    const slot = directory.slot(sworm, name)
    const decision = slot === undefined || memory.isFull() ? undefined : this.#parts.decide(slot, options.isHome)
    const start = () => decision?._tag === "TakeOver" ? this.#startHere(slot!, decision, options) : Effect.undefined
    return Effect.flatMap(inOperationSpan(isTraced, "takeOver", { sworm, name }, start), () => {
      const from = names.entry(sworm, name)?.claim
      if (from?.successor !== node.section) return Exit.succeed(true)
      return this.#core.accepted(names.apply(sworm, name, { ...from, _tag: "Decline", from, successor: undefined }))
    })
  }

  /** Returns the lowest epoch at which a failover may start the process. */
  #epochOf({ name, sworm }: NameSlot, decision: TakeOver): number {
    const { names, parts: { authority, processes } } = this.#core
    const hosted = processes.hosted(sworm)
    const skipsEpochs = authority === undefined && hosted !== undefined && Quorum.usesQuorum(hosted)
    return Math.max(decision.epoch, names.nextEpoch(sworm, name)) + (skipsEpochs ? SKIPPED_EPOCHS : 0)
  }

  /**
   * Checks whether a failover is still due. Returns nothing if the name has a different registration now, because that
   * registration would otherwise get this one's args or state.
   */
  #decideAgain(slot: NameSlot, { registrations }: TakeOver, { isHome }: TakeoverOptions): TakeOver | undefined {
    const decision = this.#parts.decide(slot, isHome)
    return decision?._tag === "TakeOver" && overlap(decision.registrations, registrations) ? decision : undefined
  }

  #startHere(slot: NameSlot, decision: TakeOver, options: TakeoverOptions): Effect.Effect<DecodingError> {
    const prepared = preparedInstanceOf(this.#core, slot)
    return prepared === undefined
      ? this.#startInstance(slot, decision, options)
      : this.#continuePrepared(prepared, slot, decision, options)
  }

  /** Lets a prepared instance serve if no newer state exists, and otherwise replaces the instance. */
  #continuePrepared(
    process: LocalProcess,
    slot: NameSlot,
    decision: TakeOver,
    options: TakeoverOptions
  ): Effect.Effect<undefined> {
    const { core, mayStart, restorer } = this.#parts
    const { acquired, dropsState = false } = options
    const epoch = Math.max(this.#epochOf(slot, decision), acquired?.epoch ?? 0)
    const search = acquired?.state !== undefined || restorer.mayFind(slot, process.spec)
      ? restorer.restore(slot, process.spec, epoch, false, statesOfMove(core, process, acquired))
      : Exit.succeed<Recovery>({ found: undefined })
    return Effect.flatMap(search, (recovery) => {
      const { base, found, silent = [] } = recovery
      const current = process.status === "prepared" ? this.#decideAgain(slot, decision, options) : undefined
      if (current === undefined) return Effect.undefined
      if (isUnread(found)) return this.#awaitStore(slot, found)
      const isDeleted = base !== undefined && headShowsDeleted(base.head, current.registrations)
      if (found !== undefined || dropsState || isDeleted) {
        const replacement = { ...options, isHome: mayStart, recovery }
        return replacePrepared(core, process, () => this.#startInstance(slot, current, replacement))
      }
      servePrepared(core, process, { ...current, epoch: Math.max(epoch, current.epoch) })
      if (silent.length > 0) this.#unreachableStates.reportSilent(process.ref, silent, "the newest state")
      return Effect.undefined
    })
  }

  #awaitStore(slot: NameSlot, { unread }: UnreadStore): Effect.Effect<undefined> {
    this.#undecodableNames.publishStoreOutage(slot, unread)
    return this.#retryLater(slot, unread, STORE_RETRY_MAX_MS)
  }

  #startInstance(slot: NameSlot, decision: TakeOver, options: TakeoverOptions): Effect.Effect<DecodingError> {
    const { acquired, dropsState = false, isFromArgs = false } = options
    const { name, sworm } = slot
    const core = this.#core
    const spec = decision.from.spec!
    const isOnGossip = core.parts.authority === undefined
    const epoch = this.#epochOf(slot, decision)
    const decideAgain = (): TakeOver | undefined => this.#decideAgain(slot, decision, options)
    let dropped: Pick<RestoredState, "after" | "epoch" | "ledger"> | undefined
    let stored: Recovery | undefined
    const start = (
      decided: TakeOver,
      restored?: RestoredState,
      missing?: MissingState
    ): Effect.Effect<DecodingError> => {
      const taken = (process: LocalProcess, latest: TakeOver): Effect.Effect<undefined> => {
        if (this.#backoffs.size > 0) this.#backoffs.delete(keyOf(sworm, name))
        const minEpoch = Math.max(epoch, latest.epoch, process.epoch, (dropped?.epoch ?? 0) + 1)
        // A dropped state is recorded as merged. Otherwise it would later be merged in, as the state of a duplicate
        // instance on a dead node.
        if (dropped !== undefined) process.snapshots?.ancestry.recordMerge(dropped.after, true)
        if (stored?.base !== undefined) process.snapshots?.row.advance(stored.base)
        // A reset doesn't cancel a `stop`, because the caller may have received its response already.
        if (isFromArgs && stored?.row !== undefined && hasFinalStop(stored.row.state, spec)) {
          process.image.markStopping()
        }
        const detailedClaim = stored?.details === undefined ? latest.from : withDetails(latest.from, stored.details, [])
        const from = isOnGossip ? detailedClaim : withoutSnapshotIfEmpty(process, detailedClaim, stored?.row)
        if (this.#parts.durable.isResumedBy(process, latest.from)) process.noteUnaskedStart()
        this.#writeClaim(process, { ...latest, from, epoch: minEpoch }, restored, { missing, isFromArgs })
        const isDropped = dropsState || (missing !== undefined && "undecodable" in missing)
        if (isDropped && latest.from.extras?.hasSends === true) {
          core.reports.sendsReset(process.ref, dropped?.ledger?.pending.length)
        }
        return Effect.undefined
      }
      const { changes } = slot
      // A reset keeps the timers from the stored row. The claim of a lost node may have earlier timers, which would
      // make the name's record overdue.
      const timersOf = ({ from }: TakeOver): TimerList =>
        extrasOf(restored === undefined || from.extras?.timers.length ? withTimersOfRow(stored?.row, from) : from)
          .timers
      const timers = timersOf(decided)
      const starting = core.launcher.start(sworm, name, spec, epoch, restored, timers)
      // If `init` was synchronous and the registry is unchanged, the failover needn't be checked again.
      if (isSuccessExit(starting) && slot.changes === changes) return taken(starting.value, decided)
      const hasLostHome = (): boolean =>
        decideAgain() === undefined && this.#decideAgain(slot, decision, { isHome: () => true }) !== undefined
      return Effect.matchEffect(this.previousHomes.whileHome(slot, starting, hasLostHome), {
        onFailure: (error): Effect.Effect<DecodingError> => {
          // The failure isn't reported if it is expected, because another node has just taken the name, or this node
          // has lost its lease.
          const isExpected = error._tag === "Refused" || core.parts.authority?.holds() === false
          if (!isExpected) core.reports.emit({ _tag: "StartFailed", sworm, name, detail: error.message })
          return this.#retryLater(slot, error._tag === "Refused" ? undefined : error.message)
        },
        onSuccess: (process) => {
          if (process === undefined) return Effect.undefined
          const currentDecision = decideAgain()
          // The failover is checked again: during `init`, a live instance may have appeared, the process may have been
          // deleted, or a newer claim may have arrived.
          const isStillValid = currentDecision !== undefined && areSameTimers(timers, timersOf(currentDecision))
          return isStillValid ? taken(process, currentDecision) : Effect.as(core.launcher.abandon(process), undefined)
        }
      })
    }
    const moved = acquired?.state
    const restored = options.recovery !== undefined
      ? Exit.succeed(options.recovery)
      : moved !== undefined || this.#parts.restorer.mayFind(slot, spec)
      ? this.#parts.restorer.restore(slot, spec, epoch, isFromArgs, { moved })
      : this.#readTimersFromRow(slot, decision.from)
    if (restored === undefined) return start(decision)
    const recovering = isFromArgs && !dropsState
      ? Effect.flatMap(restored, (recovery) => this.#parts.restorer.setAside(slot, recovery))
      : restored
    return Effect.flatMap(recovering, (recovery): Effect.Effect<DecodingError> => {
      const { base, found } = stored = recovery
      const currentDecision = decideAgain()
      // Nothing starts if the name's registry entries have changed meanwhile, because that change makes the reconciler
      // check the name again.
      if (currentDecision === undefined) return Effect.undefined
      const { registrations } = currentDecision
      // If the stored row shows that the process was deleted, this node writes the deletion to the registry. The
      // previous node was lost before it could do so.
      if (base !== undefined && headShowsDeleted(base.head, registrations)) {
        core.names.apply(sworm, name, { _tag: "End", registrations, epoch: slot.view.highestEpoch, reason: "Ended" })
        return Effect.undefined
      }
      if (isUnread(found)) return this.#awaitStore(slot, found)
      if (isFromArgs && isUndecodable(found)) dropped = found.found
      if (dropsState) {
        if (!isUndecodable(found)) dropped = found
        return start(currentDecision)
      }
      if (isUndecodable(found)) {
        return isFromArgs ? start(currentDecision, undefined, found) : Effect.succeed(found.undecodable)
      }
      const { silent = [] } = recovery
      const { claims } = slot.view
      if (silent.length > 0) return start(currentDecision, found, { silent, claims })
      const replicas = found === undefined ? this.#parts.restorer.listedReplicas(slot) : []
      if (replicas.length === 0) return start(currentDecision, found)
      const holders = claims.filter(({ claim }) => claim.mode === "live").map(({ section }) => section)
      return start(currentDecision, undefined, { stateHolders: [...new Set([...holders, ...replicas])], claims })
    })
  }

  /**
   * Reads the stored row of a durable process whose type no longer has a snapshot option, because the row may have
   * later timers than the claim.
   */
  #readTimersFromRow(slot: NameSlot, claim: Claim): Effect.Effect<Recovery> | undefined {
    const { durable, rows } = this.#parts
    if (rows === undefined || !durable.storesNamesOf(slot.sworm) || !isTransactional(claim) || isUnstored(claim)) {
      return undefined
    }
    return Effect.match(
      Effect.zipWith(orMissing(rows.load(slot)), durable.read(slot.sworm, slot.name), rowOfLastInstance),
      {
        onFailure: (why) => ({ found: { unread: typeof why === "string" ? why : why.detail } }),
        onSuccess: (row) => ({ found: undefined, row })
      }
    )
  }

  /** Writes the claim of a process that has started from a snapshot or from its args. */
  #writeClaim(
    process: LocalProcess,
    { epoch: minEpoch, from, registrations }: TakeOver,
    restored: RestoredState | undefined,
    { isFromArgs, missing }: { readonly isFromArgs: boolean; readonly missing: MissingState | undefined }
  ): void {
    const core = this.#core
    const { name, sworm } = process
    const { node, stamps, wallMs } = core.parts
    const { extras, groups, metadata, spec, start } = from
    // Other nodes may have used higher epochs during `init`.
    const epoch = Math.max(minEpoch, (restored?.epoch ?? 0) + 1, core.names.nextEpoch(sworm, name))
    if (restored !== undefined) process.snapshots?.ancestry.recordMerge(restored.after, true)
    // The instances whose states may be missing are recorded, so that a later `reset` can discard those states too.
    if (missing !== undefined && "claims" in missing) {
      process.snapshots?.ancestry.recordMerge(withMergedStates([], includedStatesOf([], missing.claims)), false)
    }
    if (isFromArgs) process.snapshots?.ancestry.discardUnseenStates(epoch)
    // If the state came from a replica and is ahead of the store, this instance counts as having changes of its own,
    // because the previous instance may have rolled that last turn back.
    if (restored?.isAheadOfStore === true) process.snapshots?.countAsChanged()
    // A wake, whose claim is released to this node, can't afford a round trip to rule out a late write. On gossip, the
    // previous instance may still be running, so one commit rules nothing out.
    if (
      core.parts.authority !== undefined && from.successor !== node.section &&
      process.snapshots?.storage.isStoreBacked(process)
    ) {
      process.snapshots.expectLateWrite()
    }
    // Without a snapshot, the lineage continues only for an `"eachCall"` process that never stored one, because that
    // process has acknowledged nothing. A reset begins a new lineage, and so does a start that a silent node may
    // have a snapshot for.
    const continuesLineage = restored?.isComplete ??
      (!isFromArgs && missing === undefined && process.isAtomic && extrasOf(from).replicas === undefined)
    const claim: Claim = {
      epoch,
      start,
      registrations,
      mode: "live",
      merged: restored?.merged ?? [],
      // A complete snapshot contains every acknowledged call, so the lineage continues, and callers without a response
      // may retry.
      continuity: continuesLineage ? restored?.continuity ?? from.continuity : stamps.next(wallMs()),
      spec,
      metadata,
      groups,
      extras
    }
    if (restored?.isComplete === true) applyRestored(core, process, restored)
    const renewed = extras === undefined ? claim : claimAfterTakeover(core, process, claim, restored)
    const first = core.names.withEarlyChanges(process, renewed)
    core.names.apply(sworm, name, { _tag: "Start", claim: countTakeover(core, process, first) })
    const ref = { sworm, name, node: node.id, epoch }
    core.reports.emit({ _tag: "Started", ref })
    if (restored?.skipped !== undefined) {
      core.reports.emit({ _tag: "StateDropped", ref, detail: `it was reset: ${restored.skipped}` })
    }
    if (restored !== undefined) core.reports.emit({ _tag: "Restored", ref, ageMs: restored.ageMs })
    if (missing === undefined) return
    if ("silent" in missing) {
      return this.#unreachableStates.reportSilent(ref, missing.silent, restored ? "the newest state" : "its args")
    }
    if ("stateHolders" in missing) return this.#unreachableStates.report(ref, missing.stateHolders)
    const detail = `it starts from its args, because it was reset: ${missing.undecodable}`
    core.reports.emit({ _tag: "StateLost", ref, detail })
  }
}

/**
 * Removes the listed snapshot from a claim if the process's stored row is still empty. A registration made by a
 * transaction lists a snapshot before anything is stored, but no state has been lost or needs merging.
 */
const withoutSnapshotIfEmpty = (process: LocalProcess, claim: Claim, row: ProcessRow | undefined): Claim => {
  if (row === undefined || !isEmptyRow(row) || !sharesRegistration(row, claim.registrations)) return claim
  process.snapshots?.ancestry.recordMerge(withMergedStates([], [row]), true)
  return withExtras(claim, { replicas: undefined })
}

/**
 * Returns the claim of a process after a failover. The claim's link records a failure, so that the linked processes
 * restart.
 */
const claimAfterTakeover = (
  core: Core,
  process: LocalProcess,
  claim: Claim,
  restored: RestoredState | undefined
): Claim => {
  const { aliases, link, replicas } = extrasOf(claim)
  const { authority, hasSnapshotStore, isAlone } = core.parts
  // Aliases that another process has taken while this process slept are dropped, because a strict backend would reject
  // the whole claim.
  const lostAliases = aliases.filter((alias) => authority?.isOthers(process.sworm, alias, process.name))
  for (const alias of lostAliases) core.reports.emit({ _tag: "AliasLost", ref: process.ref, alias })
  // A process that wakes from its stored row lists that snapshot in its claim now instead of at its first commit,
  // unless another instance may have replaced the row.
  const isFromRow = hasSnapshotStore && replicas?.epoch === LOST_REPLICAS.epoch && restored?.isAheadOfStore === false &&
    (authority !== undefined || isAlone())
  const after = process.snapshots?.ancestry.after
  return withExtras(claim, {
    aliases: lostAliases.length === 0 ? aliases : aliases.filter((alias) => !lostAliases.includes(alias)),
    isDown: false,
    link: link === undefined ? undefined : core.linkedFailures.recordRestart(process, link, true),
    // If the process type takes no snapshots, the new claim omits the replicas, which were written only for this
    // failover.
    replicas: after && (isFromRow ? { ...LOST_REPLICAS, epoch: claim.epoch, after } : replicas)
  })
}
