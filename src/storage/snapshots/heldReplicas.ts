/**
 * Snapshots that this node keeps as a replica for processes on other nodes (H23), until nobody can need them any more.
 */
import { Effect } from "effect"
import type { Held } from "../../protocol/rules/claims.ts"
import { extrasOf } from "../../protocol/rules/claimExtras.ts"
import { nodeOf } from "../../protocol/rules/ids.ts"
import { includesState, isNewer, type Snapshot, SnapshotTable } from "../../protocol/rules/snapshots.ts"
import { PatchedBytes } from "../../protocol/wire/patchedBytes.ts"
import { checkPatch, checkSplitPatch } from "../../protocol/wire/patches.ts"
import type { Core } from "../../node/core.ts"
import { keyOf } from "../../util/keyOf.ts"
import { makeRescan } from "../../util/slices.ts"
import { Method } from "../../messaging/requests/table.ts"
import type { PatchedSnapshot, ReplicaReply } from "../../messaging/requests/messages/images.ts"
import { isLeft } from "./formerHolders.ts"
import type { Slot } from "../../node/directory/nameEntries.ts"

/** Grace period: a claim is updated shortly after another copy's state was merged. */
const OWED_AFTER_MS = 500

const OWED_TIMEOUT_MS = 5000

/** Merges a snapshot that is kept here into the process, if that runs on this node. */
type TakeIn = (sworm: string, name: string, unmerged: Snapshot) => Effect.Effect<unknown>

/** Answers the requests of holders, and drops snapshots that are no longer needed. */
export class HeldReplicas {
  readonly #core: Core
  readonly table: SnapshotTable
  readonly #takeIn: TakeIn
  /** Names whose holder is being notified of a snapshot that it may not have merged. */
  readonly #notifying = new Set<string>()
  /** Checks all snapshots after a change of members. */
  readonly look: () => void

  constructor(core: Core, table: SnapshotTable, takeIn: TakeIn) {
    this.#core = core
    this.#takeIn = takeIn
    this.table = table
    this.look = makeRescan(() => this.table.names(), (name) => this.#lookAtName(...name), core.parts.fork)
    const { requests } = core.parts
    requests.answer(
      Method.keep,
      ({ name, snapshot, sworm }) => Effect.sync(() => this.#onSnapshot(sworm, name, snapshot))
    )
    requests.answer(Method.patch, (body) => Effect.sync(() => this.#onPatch(body)))
    requests.answer(Method.patchParts, (body) => Effect.sync(() => this.#onPatch(body)))
    requests.answer(
      Method.recall,
      ({ epoch, name, sworm }) => Effect.sync(() => this.table.promise(keyOf(sworm, name), epoch))
    )
  }

  #onSnapshot(sworm: string, name: string, snapshot: Snapshot): ReplicaReply {
    const { directory } = this.#core.parts
    const { claims: [top], endedEpoch } = directory.view(sworm, name)
    const isSuperseded = top !== undefined && !directory.isGone(top.section) && top.claim.epoch > snapshot.epoch
    if (isSuperseded || snapshot.epoch <= endedEpoch) return { outcome: "superseded", promised: 0 }
    if (this.#core.parts.memory.isFull(snapshot.state.byteLength)) return { outcome: "full", promised: 0 }
    const key = keyOf(sworm, name)
    const result = this.table.put(key, snapshot)
    if (result === "full") return { outcome: "full", promised: 0 }
    const promised = this.table.promised(key)
    return result === "stale" && promised > snapshot.epoch
      ? { outcome: "promised", promised }
      : { outcome: "kept", promised: 0 }
  }

  /** Keeps the snapshot that results from a patch, if its base is here. */
  #onPatch({ epoch, name, patch, seq, snapshot, sworm }: PatchedSnapshot): ReplicaReply {
    const before = this.table.of(keyOf(sworm, name)).find((held) =>
      held.holder === snapshot.holder && held.epoch === epoch && held.seq === seq
    )?.state
    if (before === undefined) return { outcome: "no base", promised: 0 }
    const base = before instanceof Uint8Array ? new PatchedBytes([before]) : before
    const maxBytes = 2 * this.#core.parts.options.maxStateBytes
    const state = "at" in patch
      ? base.patchSplit(checkSplitPatch(patch, before.byteLength, maxBytes))
      : base.patch(checkPatch(patch, before.byteLength, maxBytes))
    return this.#onSnapshot(sworm, name, { ...snapshot, state })
  }

  #lookAtName(sworm: string, name: string): void {
    const slot = this.#core.parts.directory.slot(sworm, name)
    if (slot !== undefined) this.lookAt(slot)
  }

  /** Checks, after a change of the name, whether its snapshots are still needed. */
  lookAt(slot: Slot): void {
    if (this.table.isEmpty) return
    const { name, sworm } = slot
    const key = keyOf(sworm, name)
    if (!this.table.has(key)) return
    const { directory } = this.#core.parts
    const { view } = slot
    const top = view.claims[0]
    if (top === undefined) return this.table.drop(key)
    for (const held of this.table.of(key)) {
      if (held.epoch <= view.endedEpoch || (!directory.isGone(top.section) && this.#isSpent(held, top, sworm))) {
        this.table.drop(key, held.holder)
      } else if (this.#isUnmerged(slot, held)) {
        this.#notifySoon(slot)
      }
    }
    // writes that the promise was to reject are rejected by the claim's epoch now
    const isEmpty = this.table.of(key).length === 0
    if (isEmpty && !directory.isGone(top.section) && top.claim.epoch >= this.table.promised(key)) this.table.drop(key)
  }

  /**
   * Whether nobody needs the snapshot: the replicas that the claim lists have its content, or the live process takes
   * none.
   */
  #isSpent(held: Snapshot, { claim, section }: Held, sworm: string): boolean {
    const { node, processes } = this.#core.parts
    const listed = extrasOf(claim).replicas
    if (listed === undefined) {
      const type = processes.hosted(sworm)?.types.get(claim.spec?.type ?? "")
      // a process with snapshots lists its replicas soon
      return type?.options.snapshot === undefined && claim.mode === "live" && claim.epoch >= held.epoch
    }
    return held.holder === section
      ? !isNewer(held, listed) && !listed.nodes.includes(node.section)
      : includesState(listed.after, held)
  }

  /** Whether the live copy may lack this snapshot, and nobody else will merge it. */
  #isUnmerged({ view }: Slot, { holder }: Snapshot): boolean {
    const { directory } = this.#core.parts
    const top = view.claims[0]
    if (top?.claim.mode !== "live" || top.section === holder || directory.isGone(top.section)) return false
    return isLeft(view, holder, directory.isGone(holder))
  }

  #notifySoon({ name, sworm }: Slot): void {
    const key = keyOf(sworm, name)
    if (this.#notifying.has(key)) return
    this.#notifying.add(key)
    const { directory, fork, node, requests } = this.#core.parts
    fork(Effect.gen({ self: this }, function* () {
      yield* Effect.sleep(OWED_AFTER_MS)
      const slot = directory.slot(sworm, name)
      const top = slot?.view.claims[0]
      const unmerged = this.table.of(key).find((held) => slot !== undefined && this.#isUnmerged(slot, held))
      if (top === undefined || unmerged === undefined) return void this.#notifying.delete(key)
      const { epoch, holder, seq } = unmerged
      const notified: Effect.Effect<unknown, unknown> = top.section === node.section
        ? this.#takeIn(sworm, name, unmerged)
        : requests.ask(nodeOf(top.section), Method.owed, { sworm, name, holder, epoch, seq }, OWED_TIMEOUT_MS)
      const lookAgain = Effect.sync(() => {
        this.#notifying.delete(key)
        this.#lookAtName(sworm, name)
      })
      yield* Effect.ensuring(Effect.ignore(notified), lookAgain)
    }))
  }
}
