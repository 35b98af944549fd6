/**
 * Wakes durable names that no node has in its registry, after a restart of the whole cluster or because their processes
 * fell asleep. A node that hosts the sworm reads the record, and writes its claim into its own section as released
 * without a successor. The rest is an ordinary failover: the home of the name starts the process from its stored state.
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
import { Cause, Deferred, Effect, Exit } from "effect"
import type { Claim } from "../../protocol/rules/claims.ts"
import { claimToWake, type DurableName, endOf } from "../../protocol/rules/durableNames.ts"
import { areEnded } from "../../protocol/rules/lives.ts"
import { hash32, rendezvous } from "../../protocol/rules/hash.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import { ASK_TIMEOUT_MS, checkName } from "../../node/attempts.ts"
import type { Core } from "../../node/core.ts"
import type { Authority } from "../../membership/backend.ts"
import { sectionOf } from "../../membership/views.ts"
import { Method } from "../../messaging/requests/table.ts"
import { keyOf } from "../../util/keyOf.ts"
import type { DurableNames } from "./durableNames.ts"
import type { Lives } from "./lives.ts"
import { UNREADABLE_RECORD } from "./storeAccess.ts"
import type { RowEnd } from "../../protocol/rules/rows.ts"
import type { Slot } from "../../node/directory/nameEntries.ts"
import type { Recall } from "../snapshots/recall.ts"
import type { RowStore } from "../snapshots/rowStore.ts"
import type { LookUp, StoredParts } from "../../model/rows/transactions.ts"
import { ReadAhead } from "../../util/readAhead.ts"
import { Port } from "../../util/port.ts"
import type { Host } from "../../node/placement/hosts.ts"

/**
 * The result of waking a name that was unknown here. `"absent"` means that no process has the name, and `"coming"` that
 * a process exists and its claim is about to arrive. Otherwise, `trouble` says why the result is unknown, and
 * `isRefused` is set if the store was too overloaded to be queried.
 */
export type Woken = "absent" | "coming" | { readonly trouble: string; readonly isRefused?: boolean | undefined }

const absentResult = Exit.succeed<Woken>("absent")
const comingResult = Exit.succeed<Woken>("coming")
const failedResult = (trouble: string): Exit.Exit<Woken> => Exit.succeed({ trouble })

/**
 * Waits for a wake that runs in the node's scope. A shutdown interrupts that wake, but must not interrupt its callers.
 */
const outcomeOf = (wake: Deferred.Deferred<Woken>): Effect.Effect<Woken> =>
  Effect.catchCause(
    Deferred.await(wake),
    (cause) => Cause.hasInterruptsOnly(cause) ? failedResult("this node is shutting down") : Exit.failCause(cause)
  )

/** The maximum number of remembered names with unreadable records. After a reset, waiting callers add theirs again. */
const MAX_UNREADABLE = 10_000

/** A stored name whose process still exists. */
export interface Sleeping {
  readonly name: string
  readonly record: DurableName
  readonly claim: Claim
}

/** What the store had for a name: a process, which is now woken, a deletion, or nothing. */
type StoredOutcome = "woken" | RowEnd | undefined

interface LookUpResult extends Pick<StoredParts, "row"> {
  /** The record under the name itself, which may have ended. */
  readonly record: DurableName | undefined
  /** On a strict backend, whether the name has had no owner since the look-up began. */
  readonly wasVacant: (() => boolean) | undefined
  /** The process with that name or alias. */
  readonly found: Sleeping | undefined
}

export class Waking {
  readonly #core: Core
  readonly #durable: DurableNames
  readonly #lives: Lives
  readonly #runningLookUps = new Map<string, Deferred.Deferred<Woken>>()
  /** Sworms whose names are durable, as programs on this node have declared them. */
  readonly #declaredSworms = new Set<string>()
  /** Why the last look-up of a sworm's names failed. */
  readonly #lastFailures = new Map<string, string>()
  /** The names whose last lookup found an unreadable record. */
  readonly #unreadableNames = new Set<string>()

  readonly #recall: Recall
  readonly #rows: RowStore | undefined
  /**
   * The lookups that have just begun. If one finds nothing, a registration such as that of `ensure` is likely to reuse
   * it.
   */
  readonly #prefetchedLookUps: ReadAhead<Effect.Effect<LookUpResult, string>>
  /** Starts the process of a name that this node has locked, owns, and has released to itself. */
  readonly starter: Port<(sworm: string, name: string) => Effect.Effect<unknown>> = new Port()

  constructor(core: Core, durable: DurableNames, lives: Lives, recall: Recall, rows: RowStore | undefined) {
    this.#rows = rows
    this.#recall = recall
    this.#prefetchedLookUps = new ReadAhead(core.parts.nowMs)
    this.#core = core
    this.#durable = durable
    this.#lives = lives
    const { authority, directory, processes, requests } = core.parts
    requests.answer(Method.wake, ({ name, sworm, timeoutMs }) => this.#wakeHere(sworm, name, timeoutMs))
    requests.answer(Method.wakeOwn, ({ name, sworm }) => {
      if (authority === undefined || !durable.storesNamesOf(sworm)) return this.#wakeHere(sworm, name)
      recall.readAhead(sworm, name, true)
      return this.#beginOwned(authority, sworm, name, core.parts.node.section)
    })
    // A starting process counts as claimed, because its life is in the store before its claim is written.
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
    if (this.#core.parts.authority?.letsSleep !== false) this.#declaredSworms.add(sworm)
  }

  /** Whether the names of a sworm are known to be durable, but no node can currently store a change of them. */
  lacksHost(sworm: string): boolean {
    return this.#declaredSworms.has(sworm) && !this.#durable.storesNamesOf(sworm) &&
      this.#durable.storeHostsOf(sworm).length === 0
  }

  /** Drops the prefetched data of a name that has started or ended since the prefetch. */
  nameChanged({ first, name, sworm }: Slot): void {
    this.#prefetchedLookUps.take(sworm, name)
    for (const alias of first?.extras?.aliases ?? []) this.#prefetchedLookUps.take(sworm, alias)
    if (first?.mode !== "released") this.#recall.ahead.take(sworm, name)
  }

  /** Returns why it is unknown whether a name exists, if its last lookup failed. */
  trouble(sworm: string, name: string): string | undefined {
    return this.#unreadableNames.has(keyOf(sworm, name)) ? UNREADABLE_RECORD : this.#lastFailures.get(sworm)
  }

  /** The host that looks a name up for all nodes. */
  wakerOf(sworm: string, name: string): Host | undefined {
    return rendezvous(hash32(name), this.#durable.storeHostsOf(sworm))
  }

  /** Whether this node is reading the record of a name for a caller, or waking its process. */
  isLookingUp(sworm: string, name: string): boolean {
    return this.#runningLookUps.has(keyOf(sworm, name))
  }

  /**
   * Looks up a name that no node knows, and wakes its process if it exists. `timeoutMs` is the timeout of a call that
   * may be rejected under overload. `ensuredType` is the process type that the call registers if the name is absent.
   */
  wake(sworm: string, name: string, timeoutMs?: number, ensuredType?: string): Effect.Effect<Woken> {
    return Effect.suspend(() => {
      const { node, requests } = this.#core.parts
      const waker = this.wakerOf(sworm, name)
      const woken = waker === undefined
        ? this.#declaredSworms.has(sworm) ? failedResult(`no node that hosts "${sworm}" is there`) : absentResult
        : waker.id === node.id
        ? this.#wakeHere(sworm, name, timeoutMs, ensuredType)
        : Effect.catch(
          requests.ask(waker.id, Method.wake, { sworm, name, timeoutMs }, ASK_TIMEOUT_MS),
          // The caller retries later. By then, the node will have responded or have been declared dead.
          ({ detail }) => failedResult(`"${waker.id}" does not answer: ${detail}`)
        )
      return Effect.tap(woken, (result) => Effect.sync(() => this.#recordOutcome(sworm, name, result)))
    })
  }

  #recordOutcome(sworm: string, name: string, woken: Woken): void {
    if (typeof woken === "object" && woken.isRefused) return
    // An unreadable record says nothing about other names, so it is tracked by name instead of by sworm.
    if (typeof woken === "object" && woken.trouble === UNREADABLE_RECORD) {
      if (this.#unreadableNames.size >= MAX_UNREADABLE) this.#unreadableNames.clear()
      return void this.#unreadableNames.add(keyOf(sworm, name))
    }
    if (this.#unreadableNames.size > 0) this.#unreadableNames.delete(keyOf(sworm, name))
    if (typeof woken === "object") this.#lastFailures.set(sworm, woken.trouble)
    else if (this.#lastFailures.size > 0) this.#lastFailures.delete(sworm)
  }

  /**
   * Wakes a name on this node. Concurrent callers share one lookup. `hasWaited` means that any running lookup has begun
   * after this call, so that its result is fresh.
   */
  #wakeHere(
    sworm: string,
    name: string,
    timeoutMs?: number,
    ensuredType?: string,
    hasWaited = false
  ): Effect.Effect<Woken> {
    if (this.#core.parts.directory.isClaimed(sworm, name)) return comingResult
    if (!this.#durable.storesNamesOf(sworm)) {
      return failedResult(`"${this.#core.parts.node.id}" has stopped hosting "${sworm}"`)
    }
    const key = keyOf(sworm, name)
    const runningLookUp = this.#runningLookUps.get(key)
    if (runningLookUp !== undefined) {
      // An "absent" result isn't reused, since the name may have been registered after that lookup read its record.
      const retryIfStale = (woken: Woken) =>
        woken !== "absent" || hasWaited
          ? Exit.succeed(woken)
          : this.#wakeHere(sworm, name, undefined, ensuredType, true)
      return Effect.flatMap(outcomeOf(runningLookUp), retryIfStale)
    }
    const { nowMs, workload: { store } } = this.#core.parts
    const trouble = timeoutMs && store.whyStartRejected(timeoutMs)
    if (trouble) return Exit.succeed({ trouble, isRefused: true })
    const result = Deferred.makeUnsafe<Woken>()
    this.#runningLookUps.set(key, result)
    store.startsInProgress++
    const startMs = nowMs()
    const unreserve = ensuredType === undefined ? undefined : this.#reserve(sworm, name, ensuredType)
    const lookUpAndWake = Effect.matchEffect(this.#readAndCache(sworm, name, false), {
      onFailure: failedResult,
      onSuccess: ({ found }) => {
        if (found === undefined) return absentResult
        // The reservation would block the claim of an alias's process, or the start of another type on its own home.
        if (found.name !== name || found.claim.spec?.type !== ensuredType) unreserve?.()
        return this.#beginWake(sworm, found)
      }
    })
    // The lookup is forked, so that a caller that gives up doesn't cancel it for the other callers.
    this.#core.parts.fork(Effect.onExit(lookUpAndWake, (exit) => {
      this.#runningLookUps.delete(key)
      // The registration of an absent name takes the reservation over.
      if (!Exit.isSuccess(exit) || exit.value !== "absent") unreserve?.()
      if (Exit.isSuccess(exit) && exit.value === "coming") store.recordWake(nowMs() - startMs)
      store.startsInProgress--
      return Deferred.done(result, exit)
    }))
    return outcomeOf(result)
  }

  /**
   * Begins to acquire a name whose process will run on this node, whatever the lookup finds. Returns a function that
   * cancels the acquisition.
   */
  #reserve(sworm: string, name: string, type: string): (() => void) | undefined {
    const { names, operations, parts: { authority } } = this.#core
    const isNeeded = this.#lives.beginsHere(sworm, name, type) && !operations.isUnderWay(sworm, name) &&
      checkName("name", name) === undefined
    return isNeeded ? authority?.reserve?.(sworm, name, names.nextEpoch(sworm, name)) : undefined
  }

  /** Reads the record of a name or an alias. */
  find(sworm: string, name: string): Effect.Effect<Sleeping | undefined, string> {
    return Effect.map(this.#read(sworm, name), ({ found }) => found)
  }

  /**
   * Prefetches the data for a registration, unless a lookup already has. On a strict backend, the reads run while the
   * name is being acquired.
   */
  readAhead(sworm: string, name: string): void {
    if (!this.#prefetchedLookUps.has(sworm, name)) {
      this.#core.parts.fork(Effect.ignore(this.#readAndCache(sworm, name, true)))
    }
  }

  /**
   * Reads a name, and caches its row for the start that may follow. The records are cached too, unless that start
   * `hasBegun`. `isHere` means that the start would be on this node.
   */
  #readAndCache(sworm: string, name: string, isHere: boolean, hasBegun = false): Effect.Effect<LookUpResult, string> {
    const result = Deferred.makeUnsafe<LookUpResult, string>()
    if (!hasBegun) this.#prefetchedLookUps.put(sworm, name, Deferred.await(result))
    const transactions = this.#rows?.transactions
    const lookUp = this.#durable.isIn(transactions?.names) ? transactions!.lookUp : undefined
    const withRow = lookUp !== undefined && this.#recall.needsRow(sworm, name, isHere)
    const load = (exit: Exit.Exit<LookUpResult, string>) =>
      this.#rows!.load({ sworm, name }, Exit.isSuccess(exit) ? exit.value.row : undefined)
    if (withRow) this.#recall.ahead.put(sworm, name, Effect.flatMap(Effect.exit(Deferred.await(result)), load))
    else this.#recall.readAhead(sworm, name, isHere)
    return Effect.onExit(this.#read(sworm, name, lookUp, withRow), (exit) => Deferred.done(result, exit))
  }

  readonly #read = Effect.fnUntraced({ self: this }, function* (
    this: Waking,
    sworm: string,
    name: string,
    lookUp?: LookUp,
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
   * Returns the sleeping process if it still exists, according to the store and to the tombstones that this node has.
   */
  #sleepingProcessOf(sworm: string, name: string, record: DurableName | undefined): Sleeping | undefined {
    const claim = record?.claim
    if (record === undefined || claim === undefined) return undefined
    const { tombed } = this.#core.parts.directory.view(sworm, name)
    return areEnded(claim.registrations, tombed) ? undefined : { name, record, claim }
  }

  #beginWake(sworm: string, sleeping: Sleeping): Effect.Effect<Woken> {
    const { authority } = this.#core.parts
    if (authority !== undefined) return this.#beginAtTarget(authority, sworm, sleeping)
    return Effect.map(this.#isClaimedByHolder(sworm, sleeping.name, sleeping.record.holder), (isKnown): Woken => {
      if (!isKnown) this.restore(sworm, sleeping)
      return "coming"
    })
  }

  /**
   * Delegates a wake to the node that placement selects. If no such node responds, the name is released, as for a
   * failover.
   */
  #beginAtTarget(authority: Authority, sworm: string, { claim, name }: Sleeping): Effect.Effect<Woken> {
    const { placing, parts: { node, processes, requests } } = this.#core
    const hosted = processes.hosted(sworm)
    const target = hosted && claim.spec && placing.target(hosted, name, claim.spec.type, node.id)?.id
    const beginHere = () => this.#beginOwned(authority, sworm, name, target === node.id ? node.section : undefined)
    if (target === node.id || !this.#durable.storeHostsOf(sworm).some(({ id }) => id === target)) return beginHere()
    return Effect.catch(requests.ask(target!, Method.wakeOwn, { sworm, name }, ASK_TIMEOUT_MS), beginHere)
  }

  /**
   * Acquires a name and restores its claim. `successor` is this node if it will start the process. The result doesn't
   * wait for `init`.
   */
  #beginOwned(authority: Authority, sworm: string, name: string, successor?: SectionId): Effect.Effect<Woken> {
    const { names, operations, parts: { directory, fork } } = this.#core
    // The process may have started during the look-up. An acquisition would raise the name's epoch in the store above
    // its claim.
    if (directory.isClaimed(sworm, name)) return comingResult
    const outcome = Deferred.makeUnsafe<Woken>()
    const record = Effect.suspend(() => this.#readOwned(sworm, name))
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
    fork(Deferred.into(operations.run(sworm, name, acquireAndRestore) ?? comingResult, outcome))
    return outcomeOf(outcome)
  }

  /**
   * Returns the record of a name that this node owns. The result of a look-up still holds if the name has had no owner
   * since.
   */
  #readOwned(sworm: string, name: string): Effect.Effect<DurableName | undefined, string> {
    const prefetched = this.#prefetchedLookUps.take(sworm, name)
    const readNow = () => this.#durable.read(sworm, name)
    return prefetched === undefined ? readNow() : Effect.matchEffect(prefetched, {
      onFailure: readNow,
      onSuccess: ({ record, wasVacant }) => wasVacant?.() === true ? Exit.succeed(record) : readNow()
    })
  }

  /** Whether the last holder still has a claim of the name, which has not arrived here yet. */
  #isClaimedByHolder(sworm: string, name: string, holder: SectionId): Effect.Effect<boolean> {
    const { members, node, requests } = this.#core.parts
    const id = nodeOf(holder)
    // Sections are compared instead of node ids, since an earlier boot of a member has no claims any more.
    const isPresent = members.view().present.some((member) => sectionOf(member) === holder)
    if (holder === node.section || !isPresent) return Exit.succeed(false)
    // A failure counts as "yes": before the caller retries, the holder either responds or is declared dead.
    return Effect.orElseSucceed(requests.ask(id, Method.claimed, { sworm, name }, ASK_TIMEOUT_MS), () => true)
  }

  /** Writes the stored claim into this node's section, for the successor or else the home of the name to start it. */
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
   * Runs before a registration starts a process. If a stored process has the name or alias, that process is woken.
   * Otherwise, the result is the name's stored deletion, or `undefined` if it was never registered. `isConditional`
   * means that the store rejects the registration if the record has changed, so that an earlier lookup is good enough.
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
      onSuccess: ({ found, record }) => found === undefined ? Exit.succeed(record && endOf(record)) : readNow()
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
      if (found === undefined) return Exit.succeed(record && endOf(record))
      this.restore(sworm, found, successor)
      if (successor !== undefined) return Exit.succeed("woken")
      // A strict backend must have accepted the claim before anyone can delete the process.
      const { authority, sections: { replica } } = this.#core.parts
      return Effect.as(authority?.accepted(replica.version(replica.own)) ?? Effect.void, "woken")
    })
  }
}
