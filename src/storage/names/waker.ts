/**
 * Wakes the durable processes that no node has in its registry, after a restart of the whole cluster or because they
 * fell asleep. A node that hosts the sworm reads the name's record from the name store, and publishes the record's
 * claim as released, without a successor. The rest is an ordinary failover: the home node starts the process from its
 * stored state.
 *
 * On a strict backend, the node must own the name before it trusts the record. There, the epoch of a start is above all
 * earlier epochs, so the store would not reject an instance that began from an outdated record. Each change of the
 * owner takes a transaction, so the node that will run the process does all this itself: it releases the claim to
 * itself, and starts the process immediately.
 *
 * A call of `ensure` needs the name whether or not it has a record. So if the caller is on the name's home, and the
 * process has a life, the node acquires the name during the look-up, which saves a round trip. Other calls must not
 * write for an absent name.
 *
 * Failures:
 * - Several nodes wake a name concurrently: they write the same claim, and the home starts one process.
 * - The claim of a running process has not arrived here yet: its holder is queried first.
 * - The store doesn't respond, or its record can't be decoded: nobody knows whether the name exists. Callers wait, and
 *   get the reason if they time out.
 */
import { Deferred, Effect, Exit } from "effect"
import type { Authority } from "../../membership/backend.ts"
import { sectionOf } from "../../membership/memberViews.ts"
import { Method } from "../../messaging/requests/table.ts"
import type { StartLookup, StoredParts } from "../../model/rows/transactions.ts"
import type { Core } from "../../node/core.ts"
import type { NameSlot } from "../../node/directory/nameSlot.ts"
import type { Host } from "../../node/placement/hosts.ts"
import { checkName, QUICK_REQUEST_TIMEOUT_MS } from "../../node/retries.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import { claimToWake, deletionOf, type DurableName } from "../../protocol/rules/durableNames.ts"
import { hash32, rendezvous } from "../../protocol/rules/hash.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import { haveRegistrationsEnded } from "../../protocol/rules/lives.ts"
import type { RowDeletion } from "../../protocol/rules/rows.ts"
import { keyOf } from "../../protocol/table/keyOf.ts"
import { awaitShared } from "../../util/concurrency/awaitShared.ts"
import { ReadAhead } from "../../util/concurrency/readAhead.ts"
import { LateBound } from "../../util/lateBound.ts"
import type { RowStore } from "../snapshots/rowStore.ts"
import type { StateRestorer } from "../snapshots/stateRestorer.ts"
import type { DurableNames } from "./durableNames.ts"
import type { Lives } from "./lives.ts"
import { UNREADABLE_RECORD } from "./storeAccess.ts"

/**
 * The result of waking a process that this node's registry lacks. `"absent"` means that no process has the name.
 * `"coming"` means that the process exists and is about to appear in the registry. Otherwise, `lookupError` says why
 * the result is unknown, and `isRefused` is set if the store was too overloaded to be queried.
 */
export type WakeResult = "absent" | "coming" | {
  readonly lookupError: string
  readonly isRefused?: boolean | undefined
}

const absentResult = Exit.succeed<WakeResult>("absent")
const comingResult = Exit.succeed<WakeResult>("coming")
const interruptedLookUp = Exit.fail("its lookup was interrupted")
const failedResult = (lookupError: string): Exit.Exit<WakeResult> => Exit.succeed({ lookupError })

/**
 * Waits for a wake that runs in the node's scope. A shutdown interrupts that wake, but must not interrupt its callers.
 */
const outcomeOf = (wake: Deferred.Deferred<WakeResult>): Effect.Effect<WakeResult> =>
  awaitShared(wake, () => failedResult("this node is shutting down"))

/**
 * The maximum number of names with unreadable records that a node remembers. At the limit, the set is cleared, and
 * callers that still wait add their names again.
 */
const MAX_UNREADABLE_NAMES = 10_000

/** A stored name whose process still exists. */
export interface Sleeping {
  readonly name: string
  readonly record: DurableName
  readonly claim: Claim
}

/** What the name store had for a name: a process, which has now been woken, a deletion, or nothing. */
type StoredOutcome = "woken" | RowDeletion | undefined

interface LookUpResult extends Pick<StoredParts, "row"> {
  /** The record that is stored under the name itself, not under an alias. Its process may have been deleted. */
  readonly record: DurableName | undefined
  /** On a strict backend, returns whether no node has owned the name since the lookup began. */
  readonly wasVacant: (() => boolean) | undefined
  /** The process with that name or alias. */
  readonly found: Sleeping | undefined
}

/** Looks up unknown names in the name store, and wakes the sleeping processes that it finds. */
export class Waker {
  readonly #core: Core
  readonly #durable: DurableNames
  readonly #lives: Lives
  readonly #runningLookUps = new Map<string, Deferred.Deferred<WakeResult>>()
  /** Sworms whose names are durable, as programs on this node have declared them. */
  readonly #declaredSworms = new Set<string>()
  /** For each sworm, the reason why its last lookup in the name store failed. */
  readonly #lastFailures = new Map<string, string>()
  /** The names whose last lookup found an unreadable record. */
  readonly #unreadableNames = new Set<string>()

  readonly #restorer: StateRestorer
  readonly #rows: RowStore | undefined
  /**
   * The lookups in the name store that have just begun. If a lookup finds no process, a registration of the name, such
   * as that of `ensure`, is likely to reuse the result.
   */
  readonly #prefetchedLookUps: ReadAhead<Effect.Effect<LookUpResult, string>>
  /**
   * Starts a sleeping process on this node. The node must hold the name's lock, own the name, and be the successor in
   * its claim.
   */
  readonly starter: LateBound<(sworm: string, name: string) => Effect.Effect<unknown>> = new LateBound()

  constructor(core: Core, durable: DurableNames, lives: Lives, restorer: StateRestorer, rows: RowStore | undefined) {
    this.#rows = rows
    this.#restorer = restorer
    this.#prefetchedLookUps = new ReadAhead(core.parts.nowMs)
    this.#core = core
    this.#durable = durable
    this.#lives = lives
    const { authority, directory, processes, requests } = core.parts
    requests.answer(Method.wake, ({ name, sworm, timeoutMs }) => this.#wakeHere(sworm, name, timeoutMs))
    requests.answer(Method.wakeOwn, ({ name, sworm }) => {
      if (authority === undefined || !durable.storesNamesOf(sworm)) return this.#wakeHere(sworm, name)
      restorer.readAhead(sworm, name, true)
      return this.#acquireAndWake(authority, sworm, name, core.parts.node.section)
    })
    // A process that is still starting counts as registered, because its registration reaches the store before it
    // reaches the registry.
    requests.answer(
      Method.claimed,
      ({ name, sworm }) =>
        Exit.succeed(directory.isClaimed(sworm, name) || processes.get(sworm, name)?.status === "starting")
    )
    requests.answer(Method.clock, () => Exit.succeed(core.parts.wallMs()))
    requests.answer(Method.letsSleep, () => Exit.succeed(authority?.letsSleep === true))
  }

  /** Records that a program on this node uses a sworm with durable names. */
  declare(sworm: string): void {
    this.#declaredSworms.add(sworm)
  }

  /** Whether a program on this node has declared the names of a sworm as durable. */
  isDurable(sworm: string): boolean {
    return this.#declaredSworms.has(sworm)
  }

  #mayHaveSleepers(sworm: string): boolean {
    return this.isDurable(sworm) && this.#core.parts.authority?.letsSleep !== false
  }

  /** Whether the names of a sworm are known to be durable, but no current node has a name store for them. */
  lacksHost(sworm: string): boolean {
    return this.#mayHaveSleepers(sworm) && !this.#durable.storesNamesOf(sworm) &&
      this.#durable.storeHostsOf(sworm).length === 0
  }

  /** Drops the prefetched data of a name whose process has started or been deleted since the prefetch. */
  nameChanged({ first, name, sworm }: NameSlot): void {
    this.#prefetchedLookUps.take(sworm, name)
    for (const alias of first?.extras?.aliases ?? []) this.#prefetchedLookUps.take(sworm, alias)
    if (first?.mode !== "released") this.#restorer.ahead.take(sworm, name)
  }

  /** Returns why it is unknown whether a name exists, if its last lookup failed. */
  lookupError(sworm: string, name: string): string | undefined {
    return this.#unreadableNames.has(keyOf(sworm, name)) ? UNREADABLE_RECORD : this.#lastFailures.get(sworm)
  }

  /** Returns the host that looks this name up in the name store on behalf of all nodes. */
  wakingHostOfName(sworm: string, name: string): Host | undefined {
    return rendezvous(hash32(name), this.#durable.storeHostsOf(sworm))
  }

  /** True if this node is reading the record of a name for a caller, or waking its process. */
  isLookingUp(sworm: string, name: string): boolean {
    return this.#runningLookUps.has(keyOf(sworm, name))
  }

  /**
   * Looks up a name that no node knows, and wakes its process if it exists. `timeoutMs` is the timeout of a call that
   * may be rejected under overload. `ensuredType` is the process type that the call registers if the name is absent.
   */
  wake(sworm: string, name: string, timeoutMs?: number, ensuredType?: string): Effect.Effect<WakeResult> {
    return Effect.suspend(() => {
      const { node, requests } = this.#core.parts
      const waker = this.wakingHostOfName(sworm, name)
      const woken = waker === undefined
        ? this.#mayHaveSleepers(sworm) ? failedResult(`no node that hosts "${sworm}" is there`) : absentResult
        : waker.id === node.id
        ? this.#wakeHere(sworm, name, timeoutMs, ensuredType)
        : Effect.catch(
          requests.ask(waker.id, Method.wake, { sworm, name, timeoutMs }, QUICK_REQUEST_TIMEOUT_MS),
          // The caller retries later. By then, the host will respond, or will have been declared dead.
          ({ detail }) => failedResult(`"${waker.id}" does not answer: ${detail}`)
        )
      return Effect.tap(woken, (result) => Effect.sync(() => this.#recordOutcome(sworm, name, result)))
    })
  }

  /** Like `wake`, but this node looks the name up itself if another host is the waker and fails. */
  wakeWithFallback(sworm: string, name: string): Effect.Effect<WakeResult> {
    const isWaker = this.wakingHostOfName(sworm, name)?.id === this.#core.parts.node.id
    return Effect.flatMap(
      this.wake(sworm, name),
      (woken) => typeof woken === "string" || isWaker ? Exit.succeed(woken) : this.#wakeHere(sworm, name)
    )
  }

  #recordOutcome(sworm: string, name: string, woken: WakeResult): void {
    if (typeof woken === "object" && woken.isRefused) return
    // An unreadable record says nothing about other names, so this failure is remembered for the name instead of the
    // sworm.
    if (typeof woken === "object" && woken.lookupError === UNREADABLE_RECORD) {
      if (this.#unreadableNames.size >= MAX_UNREADABLE_NAMES) this.#unreadableNames.clear()
      return void this.#unreadableNames.add(keyOf(sworm, name))
    }
    if (this.#unreadableNames.size > 0) this.#unreadableNames.delete(keyOf(sworm, name))
    if (typeof woken === "object") this.#lastFailures.set(sworm, woken.lookupError)
    else if (this.#lastFailures.size > 0) this.#lastFailures.delete(sworm)
  }

  /**
   * Looks a name up in this node's name store, and wakes its process. Concurrent callers share one lookup. `hasWaited`
   * means that any running lookup has begun after this call, so that its result is fresh.
   */
  #wakeHere(
    sworm: string,
    name: string,
    timeoutMs?: number,
    ensuredType?: string,
    hasWaited = false
  ): Effect.Effect<WakeResult> {
    if (this.#core.parts.directory.isClaimed(sworm, name)) return comingResult
    if (!this.#durable.storesNamesOf(sworm)) {
      return failedResult(`"${this.#core.parts.node.id}" has stopped hosting "${sworm}"`)
    }
    const key = keyOf(sworm, name)
    const runningLookUp = this.#runningLookUps.get(key)
    if (runningLookUp !== undefined) {
      // An "absent" result isn't reused, since the name may have been registered after that lookup read its record.
      const retryIfStale = (woken: WakeResult) =>
        woken !== "absent" || hasWaited
          ? Exit.succeed(woken)
          : this.#wakeHere(sworm, name, undefined, ensuredType, true)
      return Effect.flatMap(outcomeOf(runningLookUp), retryIfStale)
    }
    const { nowMs, loadMonitor: { store } } = this.#core.parts
    const lookupError = timeoutMs && store.whyStartRejected(timeoutMs)
    if (lookupError) return Exit.succeed({ lookupError, isRefused: true })
    const result = Deferred.makeUnsafe<WakeResult>()
    this.#runningLookUps.set(key, result)
    store.startsInProgress++
    const startMs = nowMs()
    const cancelReservation = ensuredType === undefined ? undefined : this.#reserve(sworm, name, ensuredType)
    const lookUpAndWake = Effect.matchEffect(this.#readAndCache(sworm, name, false), {
      onFailure: failedResult,
      onSuccess: ({ found }) => {
        if (found === undefined) return absentResult
        // The reservation of the name is cancelled if the name is an alias, or its process has another type. The
        // reservation would block that process from registering the alias, or from starting on its own home node.
        if (found.name !== name || found.claim.spec?.type !== ensuredType) cancelReservation?.()
        return this.#beginWake(sworm, found)
      }
    })
    // The lookup is forked, so that a caller that gives up doesn't cancel it for the other callers.
    this.#core.parts.fork(Effect.onExit(lookUpAndWake, (exit) => {
      this.#runningLookUps.delete(key)
      // The reservation is cancelled unless no process has the name. In that case, the registration that follows uses
      // the reservation.
      if (!Exit.isSuccess(exit) || exit.value !== "absent") cancelReservation?.()
      if (Exit.isSuccess(exit) && exit.value === "coming") store.recordWake(nowMs() - startMs)
      store.startsInProgress--
      return Deferred.done(result, exit)
    }))
    return outcomeOf(result)
  }

  /**
   * Begins to acquire a name from the strict backend, if its process will run on this node whatever the lookup finds.
   * Returns a function that cancels the acquisition.
   */
  #reserve(sworm: string, name: string, type: string): (() => void) | undefined {
    const { names, nameLocks, parts: { authority } } = this.#core
    const isNeeded = this.#lives.wouldCreateHere(sworm, name, type) && !nameLocks.isLocked(sworm, name) &&
      checkName("name", name) === undefined
    return isNeeded ? authority?.reserve?.(sworm, name, names.nextEpoch(sworm, name)) : undefined
  }

  /** Reads the record of a name or an alias. */
  find(sworm: string, name: string): Effect.Effect<Sleeping | undefined, string> {
    return Effect.map(this.#read(sworm, name), ({ found }) => found)
  }

  /**
   * Prefetches the stored data of a name that is about to be registered, unless a lookup has already done so. On a
   * strict backend, the reads run while the name is being acquired.
   */
  readAhead(sworm: string, name: string): void {
    if (!this.#prefetchedLookUps.has(sworm, name)) {
      this.#core.parts.fork(Effect.ignore(this.#readAndCache(sworm, name, true)))
    }
  }

  /**
   * Reads a name's record, and caches the process's row for a start that may follow. The record is cached too, unless
   * `hasBegun` says that the start is already under way. `isHere` means that the process would start on this node.
   */
  #readAndCache(sworm: string, name: string, isHere: boolean, hasBegun = false): Effect.Effect<LookUpResult, string> {
    const result = Deferred.makeUnsafe<LookUpResult, string>()
    if (!hasBegun) this.#prefetchedLookUps.put(sworm, name, awaitShared(result, () => interruptedLookUp))
    const transactions = this.#rows?.transactions
    const lookUp = this.#durable.usesStore(transactions?.names) ? transactions!.lookUp : undefined
    const withRow = lookUp !== undefined && this.#restorer.needsRow(sworm, name, isHere)
    const load = (exit: Exit.Exit<LookUpResult, string>) =>
      this.#rows!.load({ sworm, name }, Exit.isSuccess(exit) ? exit.value.row : undefined)
    if (withRow) this.#restorer.ahead.put(sworm, name, Effect.flatMap(Effect.exit(Deferred.await(result)), load))
    else this.#restorer.readAhead(sworm, name, isHere)
    return Effect.onExit(this.#read(sworm, name, lookUp, withRow), (exit) => Deferred.done(result, exit))
  }

  readonly #read = Effect.fnUntraced({ self: this }, function* (
    this: Waker,
    sworm: string,
    name: string,
    lookUp?: StartLookup,
    withRow: boolean = false
  ): Effect.fn.Return<LookUpResult, string> {
    const wasVacant = this.#core.parts.authority?.watchVacancy?.(sworm, name)
    const { aliased, own, row } = yield* this.#durable.find(sworm, name, lookUp, withRow)
    const record = yield* this.#durable.decode(own)
    const found = this.#sleepingProcessOf(sworm, name, record) ??
      (aliased && this.#sleepingProcessOf(sworm, aliased.name, yield* this.#durable.decode(aliased)))
    return { record, wasVacant, found, row }
  })

  /**
   * Returns the sleeping process that a record describes, unless the record or this node's registry shows that the
   * process has been deleted.
   */
  #sleepingProcessOf(sworm: string, name: string, record: DurableName | undefined): Sleeping | undefined {
    const claim = record?.claim
    if (record === undefined || claim === undefined) return undefined
    const { deletedIds } = this.#core.parts.directory.view(sworm, name)
    return haveRegistrationsEnded(claim.registrations, deletedIds) ? undefined : { name, record, claim }
  }

  #beginWake(sworm: string, sleeping: Sleeping): Effect.Effect<WakeResult> {
    const { authority } = this.#core.parts
    if (authority !== undefined) return this.#wakeOnSelectedNode(authority, sworm, sleeping)
    return Effect.map(this.#isClaimedByHolder(sworm, sleeping.name, sleeping.record.holder), (isKnown): WakeResult => {
      if (!isKnown) this.restore(sworm, sleeping)
      return "coming"
    })
  }

  /**
   * Asks the node that placement selects to wake the process. If no such node responds, this node publishes the name as
   * released, and a failover starts the process.
   */
  #wakeOnSelectedNode(authority: Authority, sworm: string, { claim, name }: Sleeping): Effect.Effect<WakeResult> {
    const { nodeSelector, parts: { node, processes, requests } } = this.#core
    const hosted = processes.hosted(sworm)
    const target = hosted && claim.spec && nodeSelector.target(hosted, name, claim.spec.type, node.id)?.id
    const beginHere = () => this.#acquireAndWake(authority, sworm, name, target === node.id ? node.section : undefined)
    if (target === node.id || !this.#durable.storeHostsOf(sworm).some(({ id }) => id === target)) return beginHere()
    return Effect.catch(requests.ask(target!, Method.wakeOwn, { sworm, name }, QUICK_REQUEST_TIMEOUT_MS), beginHere)
  }

  /**
   * Acquires a name from the strict backend, and restores its claim from the name store. `successor` is this node if
   * this node will start the process. The result doesn't wait for `init`.
   */
  #acquireAndWake(authority: Authority, sworm: string, name: string, successor?: SectionId): Effect.Effect<WakeResult> {
    const { names, nameLocks, parts: { directory, fork } } = this.#core
    // The name isn't acquired if its process has started during the lookup, because an acquisition would raise the
    // name's epoch in the database above the epoch of the running instance.
    if (directory.isClaimed(sworm, name)) return comingResult
    const outcome = Deferred.makeUnsafe<WakeResult>()
    const record = Effect.suspend(() => this.#readRecordOfOwnedName(sworm, name))
    const restoreClaim = Effect.matchEffect(
      Effect.suspend(() => this.#restoreIfStored(sworm, name, successor, record)),
      {
        onFailure: failedResult,
        onSuccess: (found) => {
          if (found !== "woken") return directory.isClaimed(sworm, name) ? comingResult : absentResult
          queueMicrotask(() => Deferred.doneUnsafe(outcome, comingResult))
          return successor === undefined ? comingResult : Effect.andThen(this.starter.part(sworm, name), comingResult)
        }
      }
    )
    const acquireAndRestore = () =>
      Effect.catch(
        authority.owning(sworm, name, names.nextEpoch(sworm, name), restoreClaim),
        (error) => error._tag === "Refused" ? comingResult : failedResult(error.detail)
      )
    fork(Deferred.into(nameLocks.run(sworm, name, acquireAndRestore) ?? comingResult, outcome))
    return outcomeOf(outcome)
  }

  /**
   * Returns the stored record of a name that this node has acquired. The result of an earlier lookup is reused if no
   * node has owned the name since that lookup.
   */
  #readRecordOfOwnedName(sworm: string, name: string): Effect.Effect<DurableName | undefined, string> {
    const prefetched = this.#prefetchedLookUps.take(sworm, name)
    const readNow = () => this.#durable.read(sworm, name)
    return prefetched === undefined ? readNow() : Effect.matchEffect(prefetched, {
      onFailure: readNow,
      onSuccess: ({ record, wasVacant }) => wasVacant?.() === true ? Exit.succeed(record) : readNow()
    })
  }

  /** Whether the node that last ran the process still has a claim for it, which has not reached this node yet. */
  #isClaimedByHolder(sworm: string, name: string, holder: SectionId): Effect.Effect<boolean> {
    const { members, node, requests } = this.#core.parts
    const id = nodeOf(holder)
    // The comparison uses the section id, which includes the boot, since a member that has restarted no longer has its
    // earlier claims.
    const isPresent = members.view().present.some((member) => sectionOf(member) === holder)
    if (holder === node.section || !isPresent) return Exit.succeed(false)
    // A failed request counts as "yes", so that the process isn't started twice. Before the caller retries, the other
    // node either responds or is declared dead.
    return Effect.orElseSucceed(requests.ask(id, Method.claimed, { sworm, name }, QUICK_REQUEST_TIMEOUT_MS), () => true)
  }

  /**
   * Publishes a sleeping process's stored claim from this node, so that `successor`, or else the home node, starts the
   * process.
   */
  restore(sworm: string, { claim, name, record }: Sleeping, successor?: SectionId): void {
    const core = this.#core
    const { directory, processes } = core.parts
    if (directory.isClaimed(sworm, name) || processes.get(sworm, name) !== undefined) return
    const epoch = Math.max(record.epoch + 1, core.names.nextEpoch(sworm, name))
    const { registrations } = claim
    const from = claimToWake(claim, record.dueMs, core.parts.wallMs())
    core.names.attempt(sworm, name, { _tag: "Decline", from, epoch, registrations, successor })
  }

  /**
   * Checks the name store before a registration starts a process. If a stored process has the name or alias, that
   * process is woken. Otherwise, the result is the name's stored deletion, or `undefined` if the name was never
   * registered. `isConditional` means that the store rejects the registration if the record has changed, so that an
   * earlier lookup is good enough.
   */
  beforeStart(sworm: string, name: string, isConditional: boolean): Effect.Effect<StoredOutcome, string> {
    if (this.#core.parts.directory.isClaimed(sworm, name)) return Exit.succeed(undefined)
    const prefetched = this.#prefetchedLookUps.take(sworm, name)
    const wakeFound = ({ found, record }: LookUpResult): Effect.Effect<StoredOutcome, string> =>
      found === undefined || found.name === name
        ? this.#restoreIfStored(sworm, name, undefined, Exit.succeed(record))
        : Effect.as(this.#beginWake(sworm, found), "woken")
    const readNow = () => Effect.flatMap(this.#readAndCache(sworm, name, true, true), wakeFound)
    return prefetched === undefined || !isConditional ? readNow() : Effect.matchEffect(prefetched, {
      onFailure: readNow,
      onSuccess: ({ found, record }) => found === undefined ? Exit.succeed(record && deletionOf(record)) : readNow()
    })
  }

  #restoreIfStored(
    sworm: string,
    name: string,
    successor: SectionId | undefined,
    read: Effect.Effect<DurableName | undefined, string>
  ): Effect.Effect<StoredOutcome, string> {
    if (this.#core.parts.directory.isClaimed(sworm, name)) return Exit.succeed(undefined)
    return Effect.flatMap(read, (record): Effect.Effect<StoredOutcome> => {
      const found = this.#sleepingProcessOf(sworm, name, record)
      if (found === undefined) return Exit.succeed(record && deletionOf(record))
      this.restore(sworm, found, successor)
      if (successor !== undefined) return Exit.succeed("woken")
      // The wake waits until a strict backend has accepted the restored claim, which must happen before anyone can
      // delete the process.
      const { authority, sections: { replica } } = this.#core.parts
      return Effect.as(authority?.accepted(replica.version(replica.own)) ?? Effect.void, "woken")
    })
  }
}
