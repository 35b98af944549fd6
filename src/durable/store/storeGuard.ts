/**
 * Guards a snapshot store against use by two clusters, which would continue each other's processes and reject each
 * other's writes by their epochs. A heartbeat in the store names the cluster that uses the store. Other clusters don't
 * use the store until the heartbeat is removed or expires. The heartbeat only catches configuration mistakes: it is the
 * epochs that prevent older snapshots from replacing newer ones.
 */
import { Effect, Semaphore } from "effect"
import { undefinedOnFailure } from "../../model/rows/heartbeatRenewals.ts"
import type { Core } from "../../node/core.ts"
import type { SnapshotStore } from "../../SnapshotStore.ts"
import { info } from "../../util/log.ts"
import { isTestClock } from "../../util/time/clocks.ts"
import { twoBackendsMessage } from "./requireOneBackend.ts"
import {
  encodeHeartbeat,
  EXPIRY_MS,
  HEARTBEAT_KEY,
  heartbeatAge,
  readHeartbeat,
  RENEW_MS
} from "../../model/rows/storeHeartbeat.ts"

const MAX_RENEWALS_IN_TESTS = 120
/** A cluster that is locked out of the store checks at most once in this interval whether the store has become free. */
const RECHECK_MS = 1000

/** Whether a node has no network and no peers. Any other writer of its store is then a second program. */
export const isStandalone = ({ isAlone, isInMemoryCluster }: Core["parts"]): boolean => isInMemoryCluster && isAlone()

export const SECOND_PROGRAM_ADVICE: string =
  "Run one program at a time on this database, or join the programs with the options listen and peers of Setup"

/** Renews this cluster's heartbeat in the snapshot store, and detects another cluster's heartbeat. */
export class StoreGuard {
  readonly #core: Core
  readonly #store: SnapshotStore
  readonly #checkLock = Semaphore.makeUnsafe(1)
  #lastCheckMs = -Infinity
  /** The time of the last check to which the store has responded. */
  #lastAnswerMs = -Infinity
  /** True if this node's check has found that no other cluster uses the store. */
  #isUsedByOwnCluster = false
  /**
   * Whether this node has begun to check and renew the store's heartbeat periodically, which happens on the first use
   * of the store.
   */
  #isRenewing = false
  #lockoutReason: string | undefined
  #backend: string | undefined

  constructor(core: Core, store: SnapshotStore) {
    this.#core = core
    this.#store = store
  }

  /**
   * Sets the backend name that this node writes into the store's heartbeat. With `shouldMarkNow`, the heartbeats start
   * immediately instead of on the first use of the store.
   */
  setBackendNameInMark(backend: string, shouldMarkNow: boolean): void {
    this.#backend = backend
    if (shouldMarkNow) this.#core.parts.fork(this.lockoutReason)
  }

  /**
   * Returns why this cluster must not use the store, or `undefined` if it may. This runs before each use of the store,
   * so the usual case returns a finished `Exit`.
   */
  get lockoutReason(): Effect.Effect<string | undefined> {
    if (!this.#isRenewing) this.#startRenewing()
    const ms = this.#lockoutReason === undefined ? 2 * RENEW_MS : RECHECK_MS
    return this.#lockoutReason === undefined && this.#wasCheckedWithin(ms)
      ? Effect.undefined
      : this.#lockoutReasonUnless(() => this.#wasCheckedWithin(ms))
  }

  /**
   * Returns why this node must not use the snapshot store, or `undefined` if it may. The result comes from a fresh
   * check, since another cluster may have taken the store while this node stalled. A failed check doesn't count.
   */
  get freshLockoutReason(): Effect.Effect<string | undefined> {
    return this.#lockoutReasonUnless(() => this.#core.parts.nowMs() - this.#lastAnswerMs < RECHECK_MS)
  }

  #wasCheckedWithin(maxAgeMs: number): boolean {
    return this.#core.parts.nowMs() - this.#lastCheckMs < maxAgeMs
  }

  /** Checks whether another cluster uses the store, unless the last check is recent enough. */
  #lockoutReasonUnless(isRecent: () => boolean): Effect.Effect<string | undefined> {
    return Effect.suspend(() => {
      if (isRecent()) return Effect.succeed(this.#lockoutReason)
      return this.#checkLock.withPermits(1)(Effect.suspend(() => {
        // The age is tested again, because the previous holder of the lock may have just checked the store.
        if (isRecent()) return Effect.succeed(this.#lockoutReason)
        // Errors are ignored here, because the request that uses the store next will report them.
        return Effect.map(undefinedOnFailure(() => this.#checkAndRenewHeartbeat), () => {
          this.#lastCheckMs = this.#core.parts.nowMs()
          return this.#lockoutReason
        })
      }))
    })
  }

  get #checkAndRenewHeartbeat(): Effect.Effect<void, unknown> {
    return Effect.flatMap(readHeartbeat(this.#store), (heartbeat) => {
      const { node, wallMs } = this.#core.parts
      this.#lastAnswerMs = this.#core.parts.nowMs()
      const nowMs = wallMs()
      const ageMs = heartbeatAge(heartbeat, nowMs)
      if (heartbeat !== undefined && heartbeat.cluster !== node.cluster && ageMs < EXPIRY_MS) {
        return Effect.sync(() => this.#recordLockout(heartbeat.cluster, heartbeat.node))
      }
      const wasLockedOut = this.#lockoutReason !== undefined
      this.#lockoutReason = undefined
      this.#isUsedByOwnCluster = true
      const backend = this.#backend
      if (
        ageMs < 2 * RENEW_MS && backend !== undefined && heartbeat?.backend !== undefined &&
        heartbeat.backend !== backend
      ) {
        this.#core.reports.warn(twoBackendsMessage(backend, heartbeat.backend, heartbeat.node), "two backends")
      }
      // One heartbeat is enough for the whole cluster, so this node skips its own if the stored one is recent.
      if (ageMs < RENEW_MS && heartbeat?.backend === backend) return Effect.void
      const ownHeartbeat = encodeHeartbeat({ cluster: node.cluster, node: node.id, atMs: nowMs, backend })
      const written = this.#store.put(...HEARTBEAT_KEY, ownHeartbeat)
      return wasLockedOut
        ? Effect.andThen(written, info("The snapshot store is free: this cluster uses it now"))
        : written
    })
  }

  #recordLockout(cluster: string, node: string): void {
    const ownCluster = this.#core.parts.node.cluster
    const reason =
      `the snapshot store is in use by another cluster, "${cluster}" (node "${node}"). Give "${ownCluster}" a store of its ` +
      `own, such as another directory or prefix, or stop "${cluster}"`
    if (reason === this.#lockoutReason) return
    this.#lockoutReason = reason
    this.#core.reports.warn(
      `Processes with snapshots can't start here, and their changes are not kept: ${reason}`,
      "store in use"
    )
  }

  #startRenewing(): void {
    this.#isRenewing = true
    const renew = Effect.andThen(Effect.sleep(RENEW_MS), this.freshLockoutReason)
    // Renewals are limited under a test clock, where advancing by a month would take half a million of them.
    const limitedRenewals = Effect.repeat(renew, { times: MAX_RENEWALS_IN_TESTS })
    this.#core.parts.fork(Effect.clockWith((clock) => isTestClock(clock) ? limitedRenewals : Effect.forever(renew)))
  }

  /**
   * Removes the cluster's heartbeat from the store when the last node leaves, so that another cluster may use the
   * store.
   */
  get end(): Effect.Effect<void> {
    return Effect.suspend(() => {
      const { members, node } = this.#core.parts
      const isLast = !members.view().present.some(({ id, status }) => id !== node.id && status === "alive")
      if (!this.#isUsedByOwnCluster || !isLast || this.#lockoutReason !== undefined) return Effect.void
      return undefinedOnFailure(() => this.#store.remove(...HEARTBEAT_KEY))
    })
  }
}
