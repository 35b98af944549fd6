/**
 * Keeps a node from hosting a sworm in memory, and so from starting its processes afresh, while the store has them.
 * Once they have been dropped, their claims are deleted, and the sworm no longer counts as durable.
 */
import { Effect, Option, Stream } from "effect"
import { undeletedNames } from "../durable/storedProcesses.ts"
import type { Core } from "../node/core.ts"
import { registrationsOf } from "../protocol/rules/claims.ts"
import { isTransactional } from "../protocol/rules/lives.ts"
import type { SnapshotStore } from "../SnapshotStore.ts"
import { InvalidInput } from "../SwormError.ts"
import { describe } from "../util/describe.ts"
import { warn } from "../util/log.ts"
import { polling } from "../util/time/pollingLoops.ts"

/** How long the check waits for the store. A sworm in memory must be able to start during an outage. */
const TIMEOUT_MS = 5000
/**
 * How often a host in memory checks whether the stored processes of a sworm without a durable host have been dropped.
 */
const POLL_MS = 5000

const firstUndeletedName = (store: SnapshotStore, id: string) =>
  Effect.timeout(Stream.runHead(undeletedNames(store, id)), TIMEOUT_MS)

/**
 * Dies if the store has an undeleted process of a sworm in memory. While a cluster gets a database, another member
 * hosts the sworm with `durable: true`, and those processes are in its care.
 */
export const requireNoAbandonedStates = Effect.fnUntraced(function* (
  { hosts, initialSync, parts: { directory } }: Core,
  store: SnapshotStore,
  id: string
): Effect.fn.Return<void> {
  const found = yield* Effect.exit(firstUndeletedName(store, id))
  if (found._tag === "Failure") {
    return yield* warn(
      `This node keeps "${id}" in memory, and can't check whether the database has processes of that sworm, which ` +
        `would not continue: ${describe(found)}`
    )
  }
  if (Option.isNone(found.value)) return
  yield* initialSync.untilSyncedOrTimeout
  if (hosts.of(id).some(({ section }) => directory.storeOf(id, section) !== undefined)) return
  const detail = `it is kept in memory, but the database has processes of it, such as "${found.value.value}", which ` +
    "would not continue. To keep them, declare the sworm with durable: true. To delete them, run: " +
    `sworm drop DATABASE ${JSON.stringify(id)}`
  return yield* Effect.die(new InvalidInput({ what: `sworm "${id}"`, detail }))
})

/** Releases the sworms in memory that have been durable, once the store has none of their processes. */
export class DroppedSworms {
  readonly #core: Core
  readonly #store: SnapshotStore
  readonly #poll = polling(
    POLL_MS,
    () => this.#blockedSworms().length > 0,
    () => Effect.forEach(this.#blockedSworms(), (id) => this.release(id), { discard: true })
  )

  constructor(core: Core, store: SnapshotStore) {
    this.#core = core
    this.#store = store
  }

  #blockedSworms(): ReadonlyArray<string> {
    const { directory, processes } = this.#core.parts
    return [...processes.sworms()]
      .flatMap(({ durable, id }) =>
        durable !== true && directory.isStored(id) && !directory.hasDurableHost(id) ? id : []
      )
  }

  clusterChanged(): void {
    if (this.#blockedSworms().length > 0) this.#poll(this.#core.parts.fork)
  }

  /** Deletes the claims of a sworm's dropped processes, unless a durable host or the store still has any process. */
  release(id: string): Effect.Effect<void> {
    const { hosts, names, parts: { directory } } = this.#core
    if (directory.hasDurableHost(id) || directory.storesOf(id).some((other) => other !== this.#store.names.id)) {
      return Effect.void
    }
    // The first host has searched all claims already, and a failover notes a claim that has arrived since.
    if (!directory.isStored(id) && hosts.of(id).length > 1) return Effect.void
    // Only the claims from before the read are known to have been dropped.
    const leftovers = [...directory.slots(id)].flatMap(({ name, view: { claims, highestEpoch: epoch } }) =>
      claims.some(({ claim }) => isTransactional(claim)) ? { name, epoch, registrations: registrationsOf(claims) } : []
    )
    if (leftovers.length === 0 && !directory.isStored(id)) return Effect.void
    const generation = directory.generation(id)
    return Effect.ignore(Effect.map(firstUndeletedName(this.#store, id), (found) => {
      if (Option.isSome(found) || directory.generation(id) !== generation || directory.hasDurableHost(id)) return
      for (const { name, ...end } of leftovers) names.apply(id, name, { _tag: "End", ...end, reason: "Unregistered" })
      directory.noteDropped(id)
      this.#core.parts.changed.emit()
    }))
  }
}
