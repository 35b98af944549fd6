/**
 * Detects that the store has lost writes, as after a restore. The revision alone doesn't show that: a restore can raise it,
 * and so can the writes of other programs. But only this node writes its version key, so that key must still be the one
 * that the store has last accepted.
 */
import { Effect } from "effect"
import type { SectionId } from "../../protocol/rules/ids.ts"
import type { KeyLayout } from "./keyLayout.ts"
import type { Compare, SharedStore, Step, StoreError, TransactionResult } from "./sharedStore.ts"
import type { StoreMirror } from "./storeMirror.ts"

export interface LossCheckParts {
  readonly store: SharedStore
  readonly layout: KeyLayout
  readonly mirror: StoreMirror
  readonly self: SectionId
  readonly onLoss: (cause: string) => Effect.Effect<void>
}

/**
 * The status of this node's own keys in the store. They are `"ahead"` if a write has been applied although its response was
 * lost, and `"ended"` if the session is over, because the lease has ended or the store has lost writes.
 */
export type OwnKeysStatus = "intact" | "ahead" | "ended"

/** `verify` reads at most this many of the latest version keys. */
const OTHER_KEYS_MAX = 16

/** Compares this node's own keys in the store with its last accepted writes. */
export class LossCheck {
  readonly #parts: LossCheckParts
  readonly #memberKey: string
  readonly #versionKey: string
  #memberRevision = 0
  /** The revision of the last accepted write of the version key in this session, or 0 before the first. */
  #versionRevision = 0
  /** Reads the keys that `judge` needs. */
  readonly reads: ReadonlyArray<Step>

  constructor(parts: LossCheckParts) {
    this.#parts = parts
    this.#memberKey = parts.layout.member(parts.self)
    this.#versionKey = parts.layout.version(parts.self)
    this.reads = [{ range: { key: this.#memberKey } }, { range: { key: this.#versionKey } }]
  }

  beginSession(memberRevision: number): void {
    this.#memberRevision = memberRevision
    this.#versionRevision = 0
  }

  /** The conditions of each write. Without them, a write that precedes the next `verify` would hide the loss. */
  get conditions(): ReadonlyArray<Compare> {
    const isMember = { key: this.#memberKey, createRevision: this.#memberRevision }
    if (this.#versionRevision === 0) return [isMember]
    return [isMember, { key: this.#versionKey, modRevision: this.#versionRevision }]
  }

  noteWrite(steps: ReadonlyArray<Step>, revision: number): void {
    if (steps.some((step) => "put" in step && step.put === this.#versionKey)) this.#versionRevision = revision
  }

  /**
   * Reads this node's own keys, and reports a loss. It also reads the version keys of other nodes, which show the loss to a
   * node that has written nothing, or that has joined after the backup was made.
   */
  readonly verify: Effect.Effect<OwnKeysStatus, StoreError> = Effect.suspend(() => {
    const { layout, mirror, store } = this.#parts
    const judge = this.expect()
    const seen = [...mirror.versionRevisions].toSorted(([, a], [, b]) => b - a).slice(0, OTHER_KEYS_MAX)
    const then = [...this.reads, ...seen.map(([section]) => ({ range: { key: layout.version(section) } }))]
    return Effect.flatMap(store.txn({ then }), (response) => {
      // The key of a node that has ended is deleted, so a missing key proves nothing.
      const missed = seen.find(([, revision], index) =>
        (response.results[this.reads.length + index]?.kvs?.[0]?.modRevision ?? Infinity) < revision
      )
      return missed === undefined ? judge(response) : this.#lose(`it lacks the write of revision ${missed[1]}`)
    })
  })

  #lose(evidence: string): Effect.Effect<OwnKeysStatus> {
    const { onLoss, store } = this.#parts
    const cause = `${store.name} has lost writes, as after a restore or a start without its data: ${evidence}`
    return Effect.as(onLoss(cause), "ended")
  }

  /**
   * Call this before a request is sent, and the returned function with the results of `reads`. Writes that are accepted in
   * between prove nothing about that response.
   */
  expect(): (response: TransactionResult) => Effect.Effect<OwnKeysStatus> {
    const [knownRevision, memberRevision, versionRevision] = [
      this.#parts.mirror.knownRevision,
      this.#memberRevision,
      this.#versionRevision
    ]
    return ({ results: [member, version], revision }) => {
      if (revision < knownRevision) return this.#lose(`its revision has gone back from ${knownRevision} to ${revision}`)
      if (member?.kvs?.[0]?.createRevision !== memberRevision) return Effect.succeed("ended")
      const storedRevision = version?.kvs?.[0]?.modRevision ?? 0
      if (storedRevision < versionRevision) return this.#lose(`it lacks the write of revision ${versionRevision}`)
      if (versionRevision === 0 || storedRevision === versionRevision) return Effect.succeed("intact")
      this.#versionRevision = Math.max(this.#versionRevision, storedRevision)
      return Effect.succeed("ahead")
    }
  }
}
