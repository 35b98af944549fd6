/**
 * Guards a snapshot store against use by two clusters, which would continue each other's processes and reject each
 * other's writes by their epochs. A mark in the store names the cluster that uses it; others stay out until it is removed
 * or expires. The mark prevents mistakes only: epochs keep older snapshots from replacing newer ones.
 */
import { Effect, Semaphore } from "effect"
import type { Core } from "../../node/core.ts"
import type { SnapshotStore } from "../../SnapshotStore.ts"
import { info } from "../../util/log.ts"
import { isTestClock } from "../../util/clocks.ts"
import { orUnknown, twoBackends } from "./oneBackend.ts"
import { ageOfMark, encodeMark, EXPIRY_MS, MARK_KEY, readMark, RENEW_MS } from "./storeMark.ts"

const TEST_RENEWALS = 120
/** How often a cluster that is kept out checks the mark, at most. */
const LOOK_MS = 1000

export class StoreUse {
  readonly #core: Core
  readonly #store: SnapshotStore
  readonly #turn = Semaphore.makeUnsafe(1)
  #lookedMs = -Infinity
  /** Whether this node has found the store free, or used by its own cluster. */
  #isOurs = false
  /** Set with the first use: from then on the mark is checked and renewed. */
  #isRenewed = false
  #refusal: string | undefined
  #backend: string | undefined

  constructor(core: Core, store: SnapshotStore) {
    this.#core = core
    this.#store = store
  }

  /** Names this node's backend in the mark. `isNow`: renews the mark without waiting for the first use. */
  markAs(backend: string, isNow: boolean): void {
    this.#backend = backend
    if (isNow) this.#core.parts.fork(this.refusal)
  }

  /** Returns why this cluster must not use the store, if so. Called before each use; it usually returns an exit. */
  get refusal(): Effect.Effect<string | undefined> {
    if (!this.#isRenewed) this.#renew()
    const ms = this.#refusal === undefined ? 2 * RENEW_MS : LOOK_MS
    return this.#refusal === undefined && this.#isKnown(ms) ? Effect.undefined : this.#refusalWithin(ms)
  }

  /** Checks the mark again if another cluster may have taken the store while this node did not run. */
  get refusalNow(): Effect.Effect<string | undefined> {
    return this.#refusalWithin(LOOK_MS)
  }

  #isKnown(maxAgeMs: number): boolean {
    return this.#core.parts.nowMs() - this.#lookedMs < maxAgeMs
  }

  /** Returns the refusal by a mark that was read at most this long ago. */
  #refusalWithin(ms: number): Effect.Effect<string | undefined> {
    return Effect.suspend(() => {
      if (this.#isKnown(ms)) return Effect.succeed(this.#refusal)
      return this.#turn.withPermits(1)(Effect.suspend(() => {
        // the previous caller may have just read it
        if (this.#isKnown(ms)) return Effect.succeed(this.#refusal)
        // errors of the store are reported where it is used
        return Effect.map(orUnknown(() => this.#claim), () => {
          this.#lookedMs = this.#core.parts.nowMs()
          return this.#refusal
        })
      }))
    })
  }

  get #claim(): Effect.Effect<void, unknown> {
    return Effect.flatMap(readMark(this.#store), (mark) => {
      const { node, wallMs } = this.#core.parts
      const nowMs = wallMs()
      const ageMs = ageOfMark(mark, nowMs)
      if (mark !== undefined && mark.cluster !== node.cluster && ageMs < EXPIRY_MS) {
        return Effect.sync(() => this.#refuse(mark.cluster, mark.node))
      }
      const wasRefused = this.#refusal !== undefined
      this.#refusal = undefined
      this.#isOurs = true
      const backend = this.#backend
      if (ageMs < 2 * RENEW_MS && backend !== undefined && mark?.backend !== undefined && mark.backend !== backend) {
        this.#core.reports.warn(twoBackends(backend, mark.backend, mark.node), "two backends")
      }
      // one node renews the mark for the whole cluster
      if (ageMs < RENEW_MS && mark?.backend === backend) return Effect.void
      const own = encodeMark({ cluster: node.cluster, node: node.id, atMs: nowMs, backend })
      const written = this.#store.put(...MARK_KEY, own)
      return wasRefused
        ? Effect.andThen(written, info("The snapshot store is free: this cluster uses it now"))
        : written
    })
  }

  #refuse(cluster: string, node: string): void {
    const own = this.#core.parts.node.cluster
    const refusal =
      `the snapshot store is in use by another cluster, "${cluster}" (node "${node}"). Give "${own}" a store of its ` +
      `own, such as another directory or prefix, or stop "${cluster}"`
    if (refusal === this.#refusal) return
    this.#refusal = refusal
    this.#core.reports.warn(
      `Processes with snapshots can't start here, and their changes are not kept: ${refusal}`,
      "store in use"
    )
  }

  #renew(): void {
    this.#isRenewed = true
    const renew = Effect.andThen(Effect.sleep(RENEW_MS), this.refusalNow)
    // a month of a test would take half a million renewals
    const inTest = Effect.repeat(renew, { times: TEST_RENEWALS })
    this.#core.parts.fork(Effect.clockWith((clock) => isTestClock(clock) ? inTest : Effect.forever(renew)))
  }

  /** Removes the mark when the last node of the cluster leaves. */
  get end(): Effect.Effect<void> {
    return Effect.suspend(() => {
      const { members, node } = this.#core.parts
      const isLast = !members.view().present.some(({ id, status }) => id !== node.id && status === "alive")
      if (!this.#isOurs || !isLast || this.#refusal !== undefined) return Effect.void
      return orUnknown(() => this.#store.remove(...MARK_KEY))
    })
  }
}
