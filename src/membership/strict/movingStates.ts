/**
 * Stores the states of moving processes, so that they survive the loss of both nodes. The methods identify a name by
 * its `nameKey`.
 */
import { Effect, Exit } from "effect"
import type { Alarms } from "../../util/time/alarms.ts"
import type { NotKept } from "../backend.ts"
import type { Commits } from "./commits.ts"
import { decodeState, encodeState, type KeyLayout } from "./keyLayout.ts"
import type { KeyLookups } from "./keyLookups.ts"
import { deletingMoveState } from "./nameRules.ts"
import { leaseLost, type PendingStoreChanges } from "./pendingStoreChanges.ts"
import { withProgressTimeout } from "./progressTimeout.ts"
import type { Compare, Step } from "./sharedStore.ts"

const STORE_TIMEOUT_MS = 5000

export interface MovingStatesParts {
  /** The name of the store, for errors and logs. */
  readonly store: string
  /** Advice on how to make the store accept larger values, as a part of a sentence. */
  readonly raiseLimit: string
  readonly lookups: KeyLookups
  readonly layout: KeyLayout
  readonly commits: Commits
  readonly deadlines: Alarms
  readonly maxKeptBytes: number
}

const notStored = (reason: NotKept["reason"], detail: string): NotKept => ({ _tag: "NotKept", reason, detail })

/** Writes the states of moving processes to the store, and deletes a state when its move has failed. */
export class MovingStates {
  readonly #parts: MovingStatesParts
  readonly #pendingChanges: PendingStoreChanges
  /**
   * For each state that this node has stored, the condition under which this node may delete the state. The condition
   * fails if a later move has stored another state.
   */
  readonly #storedStates = new Map<string, { condition: Compare }>()

  constructor(parts: MovingStatesParts, pending: PendingStoreChanges) {
    this.#parts = parts
    this.#pendingChanges = pending
  }

  store(key: string, epoch: number, state: unknown, answers?: Uint8Array): Effect.Effect<void, NotKept> {
    const { commits, layout, maxKeptBytes, raiseLimit, store } = this.#parts
    const value = encodeState(epoch, state)
    if (value.byteLength > maxKeptBytes) {
      const detail = `its state takes ${value.byteLength} bytes in ${store}, more than maxKeptBytes (${maxKeptBytes})`
      return Effect.fail(notStored("StateTooLarge", detail))
    }
    // If the state and the responses for idempotency keys together exceed `maxKeptBytes`, only the state is stored,
    // which is better than failing the move.
    const hasAnswers = answers !== undefined && value.byteLength + answers.byteLength < maxKeptBytes
    const writes: ReadonlyArray<Step> = [
      { put: layout.state(key), value },
      ...hasAnswers ? [{ put: layout.answers(key), value: encodeState(epoch, answers) }] : []
    ]
    const entry: { condition: Compare } = { condition: { key: layout.state(key), value } }
    this.#storedStates.set(key, entry)
    const stored = this.#pendingChanges.send<void, NotKept>(
      () => notStored("Unreachable", leaseLost(store)),
      (done) => {
        let isWanted = true
        const detail = `${store} rejects its state: ${raiseLimit}, or lower maxKeptBytes`
        commits.add({
          requests: [],
          writes,
          isWanted: () => isWanted,
          onDone: (_owned, _deleted, revision) => {
            // From now on, the state may be deleted if its key has not been written since this revision. Unlike a
            // comparison of values, this condition holds if another node has deleted the state. A failing condition
            // would force all changes of its batch to be written one by one.
            entry.condition = { key: layout.state(key), modRevision: revision + 1, is: "<" }
            done(Exit.void)
          },
          onRefused: () => done(Exit.fail(notStored("StateTooLarge", detail)))
        })
        return () => void (isWanted = false)
      }
    )
    return withProgressTimeout(stored, {
      deadlines: this.#parts.deadlines,
      responseCount: () => commits.responseCount,
      limitMs: STORE_TIMEOUT_MS,
      orElse: (ms) => notStored("Unreachable", `${store} did not store its state within ${ms} ms`)
    })
  }

  forget(key: string, isStillNeeded: boolean): void {
    const { commits, layout } = this.#parts
    const stored = this.#storedStates.get(key)
    if (stored === undefined) return
    this.#storedStates.delete(key)
    if (isStillNeeded) return
    commits.add({ requests: [], when: [stored.condition], writes: deletingMoveState(layout, key) })
  }

  /** Reads the responses for idempotency keys that were stored with a state. */
  answersOf(name: string, epoch: number): Effect.Effect<Uint8Array | undefined> {
    const { layout, lookups } = this.#parts
    return Effect.match(lookups.read(layout.answers(name)), {
      onFailure: () => undefined,
      onSuccess: (found) => {
        const stored = found === undefined ? undefined : decodeState(found.value)
        return stored?.epoch === epoch && stored.state instanceof Uint8Array ? stored.state : undefined
      }
    })
  }

  /**
   * Forgets which states this node has stored. Called when this node has lost its lease, after which it must not delete
   * those states.
   */
  clear(): void {
    this.#storedStates.clear()
  }
}
