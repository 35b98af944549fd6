/**
 * A wake: the start of a durable process that no node has in its registry, after a restart of the whole cluster or
 * because the process fell asleep. `WakeBackend` has what the kind of backend adds to the steps.
 *
 * 1. Ask the waker (`wake`): one host of the sworm looks the name up on behalf of all nodes.
 * 2. Look up (`#wakeHere`): the waker reads the name's record (`nameLookups.ts`). Concurrent callers share that lookup.
 *    Without a record, the name is absent, and a call through `ensure` registers it (`registry/register.ts`). A strict
 *    backend reserves the name for such a call meanwhile, and its next sweep frees a reservation that nothing has used.
 * 3. Restore: the record's claim is published as released (`WakeBackend.wake`). The callers are told that the process is
 *    coming, and wait for its claim.
 * 4. Start: the process starts from its stored state, as in a failover (`supervisor/takeover.ts`).
 *
 * - The store is overloaded in step 2: a call that would time out is rejected before the lookup.
 * - The waker or the store doesn't respond, or the record can't be decoded: nobody knows whether the name exists. Callers
 *   retry, and get the reason if they time out.
 * - The claim of a running process has not arrived here yet, or several nodes run step 3 concurrently: one process runs.
 *   On gossip, the last holder is asked first, and all wakers write the same claim. A strict backend lets one node acquire
 *   the name.
 * - `init` fails in step 4, or no node can host the process: the claim stays released, and failovers retry the start.
 *   Callers get the reason if they time out.
 * - A caller gives up: the wake continues. If the waker shuts down, its callers retry with the next waker.
 */
import { Effect, Exit } from "effect"
import type { SleepingNames, WakeResult } from "../../kinds/sleepingNames.ts"
import { Method } from "../../messaging/requests/table.ts"
import type { Core } from "../../node/core.ts"
import type { Host } from "../../node/placement/hosts.ts"
import { QUICK_REQUEST_TIMEOUT_MS } from "../../node/retries.ts"
import { deletionOf } from "../../protocol/rules/durableNames.ts"
import { hash32, rendezvous } from "../../protocol/rules/hash.ts"
import type { RowDeletion } from "../../protocol/rules/rows.ts"
import { keyOf } from "../../protocol/table/keyOf.ts"
import { SharedResult } from "../../util/concurrency/sharedResult.ts"
import { errorOf } from "../../util/effect/exits.ts"
import type { DurableNames } from "./durableNames.ts"
import type { LookUpResult, NameLookups } from "./nameLookups.ts"
import { UNREADABLE_RECORD } from "./storeAccess.ts"
import {
  absentResult,
  comingResult,
  failedResult,
  restoreClaim,
  shutdownResult,
  type WakeBackend
} from "./wakeBackend.ts"
import * as Fiberless from "../../util/effect/fiberless.ts"

/**
 * The maximum number of names with unreadable records that a node remembers. At the limit, the set is cleared, and
 * callers that still wait add their names again.
 */
const MAX_UNREADABLE_NAMES = 10_000

const noHostReason = (sworm: string): string => `no node that hosts "${sworm}" is there`

/** What the store had for a name: a process, which has now been woken, a deletion, or nothing. */
type StoredOutcome = "woken" | RowDeletion | undefined

/** Looks up unknown names in the store, and wakes the sleeping processes that it finds. */
export class Waker implements SleepingNames {
  readonly #core: Core
  readonly #backend: WakeBackend
  readonly #durable: DurableNames
  readonly #nameLookups: NameLookups
  readonly #runningLookUps = new Map<string, SharedResult<WakeResult>>()
  /** Sworms whose names are durable, as programs on this node have declared them. */
  readonly #declaredSworms = new Set<string>()
  /** For each sworm, the reason why its last lookup in the store failed. */
  readonly #lastFailures = new Map<string, string>()
  /** The names whose last lookup found an unreadable record. */
  readonly #unreadableNames = new Set<string>()

  constructor(core: Core, backend: WakeBackend, durable: DurableNames, nameLookups: NameLookups) {
    this.#core = core
    this.#backend = backend
    this.#durable = durable
    this.#nameLookups = nameLookups
    const { directory, processes, requests } = core.parts
    // A visitor can't register, so no name is reserved for it.
    requests.answer(
      Method.wake,
      ({ ensures, name, sworm, timeoutMs }, { visitor }) =>
        this.#wakeHere(sworm, name, timeoutMs, visitor === undefined ? ensures : undefined)
    )
    requests.answer(
      Method.wakeOwn,
      ({ name, sworm }) =>
        (durable.storesNamesOf(sworm) && backend.wakeOwn?.(sworm, name)) || this.#wakeHere(sworm, name)
    )
    // A process that is still starting counts as registered, because its registration reaches the store before it
    // reaches the registry.
    requests.answer(
      Method.claimed,
      ({ name, sworm }) =>
        Exit.succeed(directory.isClaimed(sworm, name) || processes.get(sworm, name)?.status === "starting")
    )
    requests.answer(Method.clock, () => Exit.succeed(core.parts.wallMs()))
  }

  /** Records that a program on this node uses a sworm with durable names. */
  declare(sworm: string): void {
    this.#declaredSworms.add(sworm)
  }

  /** Whether a program on this node has declared the names of a sworm as durable. */
  isDurable(sworm: string): boolean {
    return this.#declaredSworms.has(sworm)
  }

  maySleep(sworm: string): boolean {
    return this.isDurable(sworm) || this.#core.parts.directory.isStored(sworm)
  }

  lacksHost(sworm: string): boolean {
    return this.maySleep(sworm) && !this.#durable.storesNamesOf(sworm) && this.#durable.storeHostsOf(sworm).length === 0
  }

  whyNoHost(sworm: string): string | undefined {
    return this.lacksHost(sworm) ? noHostReason(sworm) : undefined
  }

  /** Returns why it is unknown whether a name exists, if its last lookup failed. */
  lookupError(sworm: string, name: string): string | undefined {
    return this.#unreadableNames.has(keyOf(sworm, name)) ? UNREADABLE_RECORD : this.#lastFailures.get(sworm)
  }

  /** Returns the host that looks this name up in the store on behalf of all nodes that can reach it. */
  wakingHostOfName(sworm: string, name: string): Host | undefined {
    const hosts = this.#durable.storeHostsOf(sworm)
    const waker = rendezvous(hash32(name), hosts)
    const cutOffIds = this.#core.parts.members.cutOff?.ids()
    if (waker === undefined || cutOffIds?.includes(waker.id) !== true) return waker
    return rendezvous(hash32(name), hosts.filter(({ id }) => !cutOffIds.includes(id))) ?? waker
  }

  /** True if this node is reading the record of a name for a caller, or waking its process. */
  isLookingUp(sworm: string, name: string): boolean {
    return this.#runningLookUps.has(keyOf(sworm, name))
  }

  /** Looks up a name that no node knows, and wakes its process if it exists. */
  wake(sworm: string, name: string): Effect.Effect<WakeResult> {
    return Effect.suspend(() => this.beginWake(sworm, name))
  }

  /**
   * Begins a `wake` immediately. `timeoutMs` is the timeout of a call that may be rejected under overload. `ensures` is
   * the process type that the call registers if the name is absent.
   */
  beginWake(sworm: string, name: string, timeoutMs?: number, ensures?: string): Effect.Effect<WakeResult> {
    const { node, requests } = this.#core.parts
    const waker = this.wakingHostOfName(sworm, name)
    const woken = waker === undefined
      ? this.maySleep(sworm) ? this.#lookUpWithoutHost(sworm, name, ensures) : absentResult
      : waker.id === node.id
      ? this.#wakeHere(sworm, name, timeoutMs, ensures)
      : Effect.catch(
        requests.ask(waker.id, Method.wake, { sworm, name, timeoutMs, ensures }, QUICK_REQUEST_TIMEOUT_MS),
        // The caller retries later. By then, the host will respond, or will have been declared dead.
        ({ detail }) => failedResult(`"${waker.id}" does not answer: ${detail}`)
      )
    return Fiberless.flatMap(woken, (result) => {
      this.#recordOutcome(sworm, name, result)
      return Exit.succeed(result)
    })
  }

  /**
   * Without a host nothing can wake, but this node's own store still tells whether the name exists. A call through
   * `ensure` needs a host in either case.
   */
  #lookUpWithoutHost(sworm: string, name: string, ensures: string | undefined): Effect.Effect<WakeResult> {
    const noHost = failedResult(noHostReason(sworm))
    if (ensures !== undefined || !this.#durable.mayHaveNamesOf(sworm)) return noHost
    return Effect.matchEffect(this.#nameLookups.find(sworm, name), {
      onFailure: failedResult,
      onSuccess: (found) => found === undefined ? absentResult : noHost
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
    // The lack of a host is no failure of the store, and `whyNoHost` reports it.
    const hasFailed = typeof woken === "object" && woken.lookupError !== noHostReason(sworm)
    if (hasFailed) this.#lastFailures.set(sworm, woken.lookupError)
    else if (this.#lastFailures.size > 0) this.#lastFailures.delete(sworm)
  }

  /**
   * Looks a name up in this node's store, and wakes its process. Concurrent callers share one lookup. `hasWaited`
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
      return Effect.flatMap(runningLookUp.await(), retryIfStale)
    }
    const { context, fork, nowMs, loadMonitor: { store } } = this.#core.parts
    const lookupError = timeoutMs && store.whyStartRejected(timeoutMs)
    if (lookupError) return Exit.succeed({ lookupError, isRefused: true })
    const result = new SharedResult<WakeResult>()
    this.#runningLookUps.set(key, result)
    store.startsInProgress++
    const startMs = nowMs()
    const cancelReservation = ensuredType === undefined ? undefined : this.#backend.reserve?.(sworm, name, ensuredType)
    const finish = (exit: Exit.Exit<WakeResult>): void => {
      this.#runningLookUps.delete(key)
      // If the name is absent, the registration that follows uses the reservation.
      if (!Exit.isSuccess(exit) || exit.value !== "absent") cancelReservation?.()
      if (Exit.isSuccess(exit) && exit.value === "coming") store.recordWake(nowMs() - startMs)
      store.startsInProgress--
      result.complete(Exit.hasInterrupts(exit) ? shutdownResult : exit)
    }
    const onLookUp = (exit: Exit.Exit<LookUpResult, string>): void => {
      if (exit._tag === "Failure") {
        const error = errorOf(exit)
        return finish(typeof error === "string" ? failedResult(error) : exit as Exit.Exit<never>)
      }
      const { found } = exit.value
      if (found === undefined) return finish(absentResult)
      // The reservation is cancelled if the name is an alias, or its process has another type. The reservation would
      // block that process from registering the alias, or from starting on its own home node.
      if (found.name !== name || found.claim.spec?.type !== ensuredType) cancelReservation?.()
      fork(
        Effect.onExit(Effect.suspend(() => this.#backend.wake(sworm, found)), (woken) => Exit.succeed(finish(woken)))
      )
    }
    Fiberless.start(context, this.#nameLookups.begin(sworm, name, false), undefined, onLookUp, undefined)
    return result.await()
  }

  /**
   * Checks the store before a registration starts a process. If a stored process has the name or alias, that
   * process is woken. Otherwise, the result is the name's stored deletion, or `undefined` if the name was never
   * registered. The store rejects the registration if the record has changed, so an earlier lookup is good enough.
   */
  beforeStart(sworm: string, name: string): Effect.Effect<StoredOutcome, string> {
    const { directory } = this.#core.parts
    if (directory.isClaimed(sworm, name)) return Exit.succeed(undefined)
    const wakeIfFound = ({ found, record }: LookUpResult): Effect.Effect<StoredOutcome> => {
      if (found !== undefined && found.name !== name) return Effect.as(this.#backend.wake(sworm, found), "woken")
      if (directory.isClaimed(sworm, name)) return Exit.succeed(undefined)
      if (found === undefined) return Exit.succeed(record && deletionOf(record))
      restoreClaim(this.#core, sworm, found)
      return Effect.as(this.#backend.awaitRestoredClaim(), "woken")
    }
    const readNow = (): Effect.Effect<StoredOutcome, string> => {
      const lookUp = this.#nameLookups.begin(sworm, name, true)
      // The lookup is for this start, so no later step may reuse it.
      void this.#nameLookups.takeRecent(sworm, name)
      return Effect.flatMap(lookUp, wakeIfFound)
    }
    const recent = this.#nameLookups.takeRecent(sworm, name)
    return recent === undefined ? readNow() : Effect.matchEffect(recent, {
      onFailure: readNow,
      onSuccess: ({ found, record }) => found === undefined ? Exit.succeed(record && deletionOf(record)) : readNow()
    })
  }
}
