/**
 * This node as the owner of durable names. It tells other nodes whether it still has a name, and gives up the names of
 * processes that have fallen asleep or been deleted. A name that stays owned in vain only costs the next node a request.
 */
import { Effect, Exit } from "effect"
import { Method, type ReplyOf } from "../../messaging/requests/table.ts"
import type { Core } from "../../node/core.ts"
import { QUICK_REQUEST_TIMEOUT_MS } from "../../node/retries.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import { keyOf } from "../../protocol/table/keyOf.ts"
import { SharedResult } from "../../util/concurrency/sharedResult.ts"
import { repeatWhile } from "../../util/time/pollingLoops.ts"
import type { DurableNames } from "./durableNames.ts"
import type { OwnerBackend } from "./ownerBackend.ts"
import type { UnstartedLives } from "./unstartedLives.ts"

/**
 * An owner's response about a name. `"registering"` means that its first `init` is running, so the name doesn't count as
 * registered yet. `"claimed"` means that the owner has no instance, but knows a claim. `"left"` means that it has neither, and
 * that all its writes of the name are stored.
 */
export type Ownership = ReplyOf<typeof Method.owns>

const HELD = Exit.succeed<Ownership>("held")

export class OwnedNames {
  readonly #core: Core
  readonly #backend: OwnerBackend
  readonly #durable: DurableNames
  readonly #unstarted: UnstartedLives
  /** The names that this node is acquiring. The first operation that waits for an acquisition creates its result. */
  readonly #acquiring = new Map<string, SharedResult<void> | undefined>()
  readonly #registering = new Set<string>()

  constructor(core: Core, backend: OwnerBackend, durable: DurableNames, unstarted: UnstartedLives) {
    this.#core = core
    this.#backend = backend
    this.#durable = durable
    this.#unstarted = unstarted
    core.parts.requests.answer(Method.owns, ({ name, sworm }) => this.#ownership(sworm, name))
  }

  /** Marks a name as being acquired. The returned function ends the mark. */
  beginAcquisition(sworm: string, name: string): () => void {
    const key = keyOf(sworm, name)
    this.#acquiring.set(key, undefined)
    return () => {
      const ended = this.#acquiring.get(key)
      this.#acquiring.delete(key)
      // The waiters resume after the acquisition's result has been acted on.
      if (ended !== undefined) queueMicrotask(() => ended.complete(Exit.void))
    }
  }

  isAcquiring(sworm: string, name: string): boolean {
    return this.#acquiring.size > 0 && this.#acquiring.has(keyOf(sworm, name))
  }

  /** Waits for the end of the running acquisition of a name. */
  awaitAcquisition(sworm: string, name: string): Effect.Effect<void> {
    const key = keyOf(sworm, name)
    if (!this.#acquiring.has(key)) return Exit.void
    const ended = this.#acquiring.get(key) ?? new SharedResult<void>()
    this.#acquiring.set(key, ended)
    return ended.await()
  }

  /** Marks a name as being registered. The returned function ends the mark. */
  beginRegistration(sworm: string, name: string): () => void {
    const key = keyOf(sworm, name)
    this.#registering.add(key)
    return () => void this.#registering.delete(key)
  }

  isRegistering(sworm: string, name: string): boolean {
    return this.#registering.size > 0 && this.#registering.has(keyOf(sworm, name))
  }

  /** Asks a living owner about a name. An owner that doesn't respond still has the name. */
  ask(owner: SectionId, sworm: string, name: string): Effect.Effect<Ownership> {
    const { node, requests } = this.#core.parts
    if (owner === node.section) return this.#ownership(sworm, name)
    return Effect.catch(requests.ask(nodeOf(owner), Method.owns, { sworm, name }, QUICK_REQUEST_TIMEOUT_MS), () => HELD)
  }

  #ownership(sworm: string, name: string): Effect.Effect<Ownership> {
    if (this.isRegistering(sworm, name)) return Exit.succeed("registering")
    if (this.isAcquiring(sworm, name)) {
      return Effect.flatMap(this.awaitAcquisition(sworm, name), () => this.#ownership(sworm, name))
    }
    if (this.#isInUse(sworm, name)) return HELD
    if (this.#core.parts.directory.isClaimed(sworm, name)) return Exit.succeed("claimed")
    return Effect.map(this.#confirmUnused(sworm, name), (isUnused) => isUnused ? "left" : "held")
  }

  /**
   * Waits until the store and the backend have what this node has last done to a name. Otherwise the backend could still
   * have the claim of an earlier life while the next one runs.
   */
  awaitEarlierWrites(sworm: string, name: string): Effect.Effect<unknown, string> {
    const inStore = Effect.flatMapEager(
      this.#unstarted.settle(sworm, name),
      () => this.#durable.awaitPendingWrites(sworm, name)
    )
    return Effect.flatMapEager(inStore, () => this.#backend.awaitOwnWrites(sworm, name))
  }

  #isInUse(sworm: string, name: string): boolean {
    const { closingProcesses, nameLocks, parts: { processes } } = this.#core
    return this.isAcquiring(sworm, name) || nameLocks.isLocked(sworm, name) ||
      processes.get(sworm, name) !== undefined || closingProcesses.closed(sworm, name) !== undefined
  }

  /** Waits for this node's earlier writes, and returns whether the name is unused then. */
  #confirmUnused(sworm: string, name: string): Effect.Effect<boolean> {
    return Effect.map(
      Effect.isSuccess(this.awaitEarlierWrites(sworm, name)),
      (isStored) => isStored && !this.#isInUse(sworm, name) && !this.#core.parts.directory.isClaimed(sworm, name)
    )
  }

  /** Called before this node changes its claim. A process that moves keeps its owner until the next holder writes the record. */
  claimChanges(sworm: string, name: string, claim: Claim | undefined, before: Claim | undefined): void {
    if (claim === undefined && before?.mode === "live" && this.#durable.storesNamesOf(sworm)) this.release(sworm, name)
  }

  /**
   * Gives a name up once its instance has closed, unless the name is in use again. A node that loses its lease keeps its
   * records, by which their processes fail over.
   */
  release(sworm: string, name: string): void {
    const term = this.#backend.term()
    if (typeof term === "string") return
    const { closingProcesses, nameLocks, parts: { fork } } = this.#core
    const nextWait = (): Effect.Effect<void> | undefined =>
      closingProcesses.closed(sworm, name) ??
        (nameLocks.isLocked(sworm, name) ? nameLocks.unlocked(sworm, name) : undefined)
    const untilIdle = repeatWhile(() => nextWait() !== undefined, () => Effect.andThen(nextWait()!, Effect.yieldNow))
    fork(Effect.yieldNow.pipe(
      Effect.andThen(untilIdle),
      Effect.flatMap(() => this.#confirmUnused(sworm, name)),
      Effect.map((isUnused) => isUnused && this.#backend.term() === term && this.#durable.release(sworm, name))
    ))
  }
}
