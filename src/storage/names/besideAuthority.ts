/**
 * The store of names beside a strict backend. That backend has the names that are in memory, and decides who runs them; the
 * store of names has a record of every name, so that idle ones can leave the backend.
 *
 * A host uses its store of names for a sworm if it has the option `sleepingNames`, if another host uses that store, or if the
 * store has names of the sworm: from a cluster on gossip, or from nodes that had the option. Otherwise it never writes there.
 *
 * While a member lacks the option, no name leaves memory, and one host brings back those that have.
 */
import { Effect, Schedule } from "effect"
import type { NameEntry } from "../../protocol/rules/claims.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import { parseKey } from "../../protocol/wire/wire.ts"
import type { Core } from "../../node/core.ts"
import { info } from "../../util/log.ts"
import type { DurableNames } from "./durableNames.ts"
import type { PacedWaking } from "./pacedWaking.ts"
import { allLetSleep } from "./sleepAbility.ts"

const LOOK_MS = 1000
const PAGE = 500
/** How long a start waits for the store's first answer. */
const FIRST_ANSWER_MS = 10_000

export interface BesideAuthorityParts {
  readonly core: Core
  readonly durable: DurableNames
  readonly paced: PacedWaking
  /** Called when this node begins to keep the names of a sworm. */
  readonly onDurable: (sworm: string) => void
}

export class BesideAuthority {
  readonly #parts: BesideAuthorityParts
  /** Hosted sworms with durable names for which this node doesn't use its store. */
  readonly #notYetDurable = new Set<string>()

  constructor(parts: BesideAuthorityParts) {
    this.#parts = parts
  }

  clusterChanged(): void {
    for (const sworm of this.#notYetDurable) if (this.#isUsedByOthers(sworm)) this.#makeDurable(sworm)
  }

  /** Called before this node hosts a sworm with durable names, if it has a store of names. */
  host(sworm: string, letsSleep: boolean): Effect.Effect<void> {
    const { core, durable } = this.#parts
    this.#notYetDurable.add(sworm)
    if (letsSleep || this.#isUsedByOthers(sworm)) return Effect.sync(() => this.#makeDurable(sworm))
    const look = durable.access.use("list names", (store) => store.list(sworm, { limit: 1 })).pipe(
      Effect.retry({ schedule: Schedule.spaced(LOOK_MS), while: () => this.#notYetDurable.has(sworm) }),
      Effect.map((found) => found.length > 0 ? this.#makeDurable(sworm) : undefined),
      Effect.ignore
    )
    const answered = Effect.callback<void>((resume) => core.parts.fork(Effect.map(look, () => resume(Effect.void))))
    return Effect.asVoid(Effect.timeoutOption(answered, FIRST_ANSWER_MS))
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
    this.#writeKnown(sworm)
    onDurable(sworm)
    core.parts.fork(this.#watchMembers(sworm))
  }

  /** Writes what has happened before: this node's claims, and all ends, which their nodes may not have stored. */
  #writeKnown(sworm: string): void {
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

  /** Stores an end that a node has written which doesn't use the store: otherwise the name would come back. */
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
      yield* core.warming.untilSyncedOrTimeout
      for (let isComplete = false; durable.storesNamesOf(sworm); yield* Effect.sleep(LOOK_MS)) {
        if (!durable.isScannerOf(sworm) || (yield* allLetSleep(core)) === true) isComplete = false
        else if (!isComplete) {
          isComplete = yield* Effect.orElseSucceed(this.#wakeAll(sworm), () => false)
          if (isComplete) {
            yield* info(`All names of "${sworm}" are in memory, since a node lacks the option sleepingNames`)
          }
        }
      }
    })
  }

  /** Wakes every stored name; returns whether all were in memory already. One may fall asleep behind the cursor. */
  #wakeAll(sworm: string): Effect.Effect<boolean, string> {
    const { core, durable, paced } = this.#parts
    const { directory } = core.parts
    return Effect.gen(function* () {
      let isComplete = true
      for (let after: string | undefined, isMore = true; isMore;) {
        if ((yield* allLetSleep(core)) !== false || !durable.isScannerOf(sworm)) return false
        const page = yield* durable.access.use("list names", (store) => store.list(sworm, { after, limit: PAGE }))
        const asleep = page.map(({ name }) => name).filter((name) => !directory.isClaimed(sworm, name))
        yield* paced.each(sworm, asleep, (_, outcome) =>
          Effect.sync(() => {
            if (outcome._tag === "Running" || (outcome._tag === "Failed" && !outcome.isLasting)) isComplete = false
          }))
        after = page.at(-1)?.name
        isMore = page.length === PAGE
      }
      return isComplete
    })
  }
}
