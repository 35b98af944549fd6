/**
 * Manages the name store beside a strict backend. The backend has the names that are in memory, and decides which node
 * runs them. The name store has a record of every name, so that idle processes can leave the backend.
 *
 * A host uses its name store for a sworm if it has the option `sleepingNames`, if another host uses that store, or if
 * the store already has names of the sworm, from a cluster on gossip or from nodes that had the option. Otherwise, the
 * host never writes to the store.
 *
 * While any member lacks the option, no process goes to sleep, and one host wakes all sleeping processes.
 */
import { Effect, Schedule } from "effect"
import type { NameEntry } from "../../protocol/rules/claims.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import { parseKey } from "../../protocol/wire/wire.ts"
import type { Core } from "../../node/core.ts"
import { info } from "../../util/log.ts"
import type { DurableNames } from "./durableNames.ts"
import { makeSleepSupportCheck } from "./sleepSupport.ts"
import type { WakeLimiter } from "./wakeLimiter.ts"

const POLL_MS = 1000
const PAGE_SIZE = 500
/** How long the start of a sworm waits for the store's first response. */
const FIRST_RESPONSE_MS = 10_000

export interface StrictBackendSyncParts {
  readonly core: Core
  readonly durable: DurableNames
  readonly wakeLimiter: WakeLimiter
  /** Is called when this node begins to store the names of a sworm. */
  readonly onDurable: (sworm: string) => void
}

/** Decides for which sworms a node with a strict backend uses its name store, and keeps that store up to date. */
export class StrictBackendSync {
  readonly #parts: StrictBackendSyncParts
  readonly #doAllSupportSleeping: Effect.Effect<boolean | undefined>
  /** The hosted sworms with durable names for which this node doesn't use its store yet. */
  readonly #notYetDurable = new Set<string>()

  constructor(parts: StrictBackendSyncParts) {
    this.#parts = parts
    this.#doAllSupportSleeping = makeSleepSupportCheck(parts.core)
  }

  clusterChanged(): void {
    for (const sworm of this.#notYetDurable) if (this.#isUsedByOthers(sworm)) this.#makeDurable(sworm)
  }

  /**
   * Decides whether this node uses its name store for a sworm with durable names. This is called before the node hosts
   * the sworm, and only if the node has a name store.
   */
  host(sworm: string, letsSleep: boolean): Effect.Effect<void> {
    const { core, durable } = this.#parts
    this.#notYetDurable.add(sworm)
    if (letsSleep || this.#isUsedByOthers(sworm)) return Effect.sync(() => this.#makeDurable(sworm))
    const checkStore = durable.access.use("list names", (store) => store.list(sworm, { limit: 1 })).pipe(
      Effect.retry({ schedule: Schedule.spaced(POLL_MS), while: () => this.#notYetDurable.has(sworm) }),
      Effect.map((records) => records.length > 0 ? this.#makeDurable(sworm) : undefined),
      Effect.ignore
    )
    const awaitCheck = Effect.callback<void>((resume) =>
      core.parts.fork(Effect.map(checkStore, () => resume(Effect.void)))
    )
    return Effect.asVoid(Effect.timeoutOption(awaitCheck, FIRST_RESPONSE_MS))
  }

  unhost(sworm: string): void {
    this.#notYetDurable.delete(sworm)
  }

  #isUsedByOthers(sworm: string): boolean {
    const { core: { hosts, parts: { directory } }, durable } = this.#parts
    return hosts.of(sworm).some(({ section }) => directory.storeOf(sworm, section) === durable.access.id)
  }

  #makeDurable(sworm: string): void {
    if (!this.#notYetDurable.delete(sworm)) return
    const { core, durable, onDurable } = this.#parts
    durable.host(sworm)
    this.#storeKnownEntries(sworm)
    onDurable(sworm)
    core.parts.fork(this.#watchMembers(sworm))
  }

  /**
   * Writes to the name store what happened before this node began to use that store for the sworm: this node's claims,
   * and all tombstones, which their nodes may not have stored.
   */
  #storeKnownEntries(sworm: string): void {
    const { core: { parts: { sections: { replica } } }, durable } = this.#parts
    for (const section of replica.sections()) {
      for (const key of replica.keysOf(section)) {
        const parsed = parseKey(key)
        if (parsed?._tag !== "Name" || parsed.sworm !== sworm) continue
        const { claim, tombstone } = replica.get(section, key) as NameEntry | undefined ?? {}
        if (tombstone !== undefined) durable.ended(sworm, parsed.name, tombstone.registrations, tombstone.epoch)
        if (section === replica.own) durable.claimed(sworm, parsed.name, claim)
      }
    }
  }

  /**
   * Writes a tombstone to the name store if it comes from a node that doesn't use that store. Otherwise, the deleted
   * process would come back.
   */
  onEntry(section: SectionId, key: string, value: unknown): void {
    const { core, durable } = this.#parts
    const tombstone = key.startsWith("n") ? (value as NameEntry | undefined)?.tombstone : undefined
    const parsed = tombstone === undefined ? undefined : parseKey(key)
    if (parsed?._tag !== "Name" || core.parts.directory.storeOf(parsed.sworm, section) !== undefined) return
    durable.ended(parsed.sworm, parsed.name, tombstone!.registrations, tombstone!.epoch)
  }

  #watchMembers(sworm: string): Effect.Effect<void> {
    const { core, durable } = this.#parts
    return Effect.gen({ self: this }, function* () {
      yield* core.initialSync.untilSyncedOrTimeout
      for (let isComplete = false; durable.storesNamesOf(sworm); yield* Effect.sleep(POLL_MS)) {
        if (!durable.isScannerOfSworm(sworm) || (yield* this.#doAllSupportSleeping) === true) isComplete = false
        else if (!isComplete) {
          isComplete = yield* Effect.orElseSucceed(this.#wakeAll(sworm), () => false)
          if (isComplete) {
            yield* info(`All names of "${sworm}" are in memory, since a node lacks the option sleepingNames`)
          }
        }
      }
    })
  }

  /**
   * Wakes every process in the name store, and returns whether all were already in memory. Only then is the work
   * complete, since a process may fall asleep again after this scan has passed it.
   */
  #wakeAll(sworm: string): Effect.Effect<boolean, string> {
    const { core, durable, wakeLimiter } = this.#parts
    const { directory } = core.parts
    return Effect.gen({ self: this }, function* () {
      let isComplete = true
      for (let after: string | undefined, hasMore = true; hasMore;) {
        if ((yield* this.#doAllSupportSleeping) !== false || !durable.isScannerOfSworm(sworm)) return false
        const page = yield* durable.access.use("list names", (store) => store.list(sworm, { after, limit: PAGE_SIZE }))
        const sleepingNames = page.map(({ name }) => name).filter((name) => !directory.isClaimed(sworm, name))
        yield* wakeLimiter.each(sworm, sleepingNames, (_, outcome) =>
          Effect.sync(() => {
            if (outcome._tag === "Running" || (outcome._tag === "Failed" && !outcome.isLasting)) isComplete = false
          }))
        after = page.at(-1)?.name
        hasMore = page.length === PAGE_SIZE
      }
      return isComplete
    })
  }
}
