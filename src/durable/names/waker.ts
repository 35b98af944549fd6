/**
 * A wake: the start of a durable process that no node has in its registry, after a restart of the whole cluster or
 * because the process fell asleep.
 *
 * 1. Ask the waker (`wake`): one host of the sworm looks the name up on behalf of all nodes. Concurrent callers share that
 *    lookup. With the default placement, the waker is the process's home.
 * 2. Acquire: the node that is to run the process acquires the name, which also reads its state (`acquisitions.ts`). Without a
 *    record, the name is absent, and a call through `ensure` registers it (`registry/register.ts`).
 * 3. Start: the callers are told that the process is coming, and wait for its claim (`wakes.ts`).
 *
 * - The store is overloaded in step 1: a call that would time out is rejected before the lookup.
 * - The waker or the store doesn't respond, or the record can't be decoded: nobody knows whether the name exists. Callers
 *   retry, and get the reason if they time out.
 * - The claim of a running process has not arrived here yet, or several nodes run step 2 concurrently: the record has one
 *   owner, and all others wait for its claim.
 * - `init` fails in step 3, or no node can host the process: the claim stays released, and failovers retry the start.
 *   Callers get the reason if they time out.
 * - A caller gives up: the wake continues. If the waker shuts down, its callers retry with the next waker.
 */
import { Effect, Exit } from "effect"
import type { SleepingNames, WakeResult } from "../../kinds/sleepingNames.ts"
import { Method } from "../../messaging/requests/table.ts"
import type { Core } from "../../node/core.ts"
import type { Host } from "../../node/placement/hosts.ts"
import { QUICK_REQUEST_TIMEOUT_MS } from "../../node/retries.ts"
import { hash32, rendezvous } from "../../protocol/rules/hash.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import { keyOf } from "../../protocol/table/keyOf.ts"
import { SharedResult } from "../../util/concurrency/sharedResult.ts"
import type { Acquisitions } from "./acquisitions.ts"
import type { DurableNames } from "./durableNames.ts"
import type { NameLookups } from "./nameLookups.ts"
import { UNREADABLE_RECORD } from "./storeAccess.ts"
import { absentResult, comingResult, failedResult, type Wakes } from "./wakes.ts"
import * as Fiberless from "../../util/effect/fiberless.ts"

/**
 * The maximum number of names with unreadable records that a node remembers. At the limit, the set is cleared, and
 * callers that still wait add their names again.
 */
const MAX_UNREADABLE_NAMES = 10_000

const noHostReason = (sworm: string): string => `no node that hosts "${sworm}" is there`

const shutdownResult = failedResult("this node is shutting down")

export interface WakerParts {
  readonly acquisitions: Acquisitions
  readonly durable: DurableNames
  readonly nameLookups: NameLookups
  readonly wakes: Wakes
}

/** Looks up unknown names in the store, and wakes the sleeping processes that it finds. */
export class Waker implements SleepingNames {
  readonly #core: Core
  readonly #acquisitions: Acquisitions
  readonly #wakes: Wakes
  readonly #durable: DurableNames
  readonly #nameLookups: NameLookups
  readonly #runningLookUps = new Map<string, SharedResult<WakeResult>>()
  /** Sworms whose names are durable, as programs on this node have declared them. */
  readonly #declaredSworms = new Set<string>()
  /** For each sworm, the reason why its last lookup in the store failed. */
  readonly #lastFailures = new Map<string, string>()
  /** The names whose last lookup found an unreadable record. */
  readonly #unreadableNames = new Set<string>()

  constructor(core: Core, { acquisitions, durable, nameLookups, wakes }: WakerParts) {
    this.#core = core
    this.#acquisitions = acquisitions
    this.#durable = durable
    this.#nameLookups = nameLookups
    this.#wakes = wakes
    const { requests } = core.parts
    requests.answer(Method.wake, ({ name, sworm, timeoutMs }) => this.#wakeHere(sworm, name, timeoutMs))
    requests.answer(
      Method.wakeOwn,
      ({ name, sworm }) => this.#failIfUnhosted(sworm) ?? wakes.wakeHere(sworm, name, true)
    )
    requests.answer(Method.reserveName, ({ name, owner, sworm }) => this.#reserveHere(sworm, name, owner))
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

  /** Looks up a name that no node knows, and wakes its process if it exists. */
  wake(sworm: string, name: string): Effect.Effect<WakeResult> {
    return Effect.suspend(() => this.beginWake(sworm, name))
  }

  beginWake(sworm: string, name: string, timeoutMs?: number, ensures?: boolean): Effect.Effect<WakeResult> {
    const { node, requests } = this.#core.parts
    const waker = this.wakingHostOfName(sworm, name)
    const woken = waker === undefined
      ? this.maySleep(sworm) ? this.#lookUpWithoutHost(sworm, name, ensures) : absentResult
      : waker.id === node.id
      ? this.#wakeHere(sworm, name, timeoutMs)
      : Effect.catch(
        requests.ask(waker.id, Method.wake, { sworm, name, timeoutMs }, QUICK_REQUEST_TIMEOUT_MS),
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
  #lookUpWithoutHost(sworm: string, name: string, ensures = false): Effect.Effect<WakeResult> {
    const noHost = failedResult(noHostReason(sworm))
    if (ensures || !this.#durable.mayHaveNamesOf(sworm)) return noHost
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
  #wakeHere(sworm: string, name: string, timeoutMs?: number, hasWaited = false): Effect.Effect<WakeResult> {
    if (this.#core.parts.directory.isClaimed(sworm, name)) return comingResult
    const noHost = this.#failIfUnhosted(sworm)
    if (noHost !== undefined) return noHost
    const key = keyOf(sworm, name)
    const runningLookUp = this.#runningLookUps.get(key)
    if (runningLookUp !== undefined) {
      // An "absent" result isn't reused, since the name may have been registered after that lookup read its record.
      const retryIfStale = (woken: WakeResult) =>
        woken !== "absent" || hasWaited ? Exit.succeed(woken) : this.#wakeHere(sworm, name, undefined, true)
      return Effect.flatMap(runningLookUp.await(), retryIfStale)
    }
    const { fork, nowMs, loadMonitor: { store } } = this.#core.parts
    const lookupError = timeoutMs && store.whyStartRejected(timeoutMs)
    if (lookupError) return Exit.succeed({ lookupError, isRefused: true })
    const result = new SharedResult<WakeResult>()
    this.#runningLookUps.set(key, result)
    store.startsInProgress++
    const startMs = nowMs()
    const finish = (exit: Exit.Exit<WakeResult>): void => {
      this.#runningLookUps.delete(key)
      if (Exit.isSuccess(exit) && exit.value === "coming") store.recordWake(nowMs() - startMs)
      store.startsInProgress--
      result.complete(Exit.hasInterrupts(exit) ? shutdownResult : exit)
    }
    fork(Effect.onExit(this.#wakes.wake(sworm, name), (woken) => Exit.succeed(finish(woken))))
    return result.await()
  }

  #failIfUnhosted(sworm: string): Exit.Exit<WakeResult> | undefined {
    return this.#durable.storesNamesOf(sworm)
      ? undefined
      : failedResult(`"${this.#core.parts.node.id}" has stopped hosting "${sworm}"`)
  }

  /** Takes a name from an owner that has ended, and leaves its process asleep. */
  reclaim(sworm: string, name: string): Effect.Effect<void, string> {
    return this.#wakes.reclaim(sworm, name)
  }

  reserve(sworm: string, name: string, aliasOf?: string): Effect.Effect<WakeResult> {
    const { node: { section: owner }, requests } = this.#core.parts
    // A host uses its own store, so that the reservation follows its earlier writes of the name.
    if (this.#durable.storesNamesOf(sworm)) return this.#reserveHere(sworm, name, owner, aliasOf)
    const waker = this.wakingHostOfName(sworm, name)
    return waker === undefined ? absentResult : Effect.catch(
      requests.ask(waker.id, Method.reserveName, { sworm, name, owner }, QUICK_REQUEST_TIMEOUT_MS),
      ({ detail }) => failedResult(`"${waker.id}" does not answer: ${detail}`)
    )
  }

  #reserveHere(sworm: string, name: string, owner: SectionId, aliasOf?: string): Effect.Effect<WakeResult> {
    return this.#failIfUnhosted(sworm) ?? Effect.matchEffect(this.#acquisitions.reserve(sworm, name, owner, aliasOf), {
      onFailure: failedResult,
      onSuccess: (isReserved) => isReserved ? absentResult : comingResult
    })
  }
}
