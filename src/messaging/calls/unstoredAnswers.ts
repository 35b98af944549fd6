/**
 * Responses that came with a replica's snapshot, which the snapshot store may lack. A caller that repeats such a call waits
 * until the process has stored that state: otherwise a loss of all nodes would take an acknowledged change along.
 */
import type { MovedCall } from "../../protocol/rules/calls.ts"
import { CALL_ERROR } from "../../protocol/wire/callFrames.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"

/** Calls back once: whether the present image has been stored. */
export type OnceStored = (settle: (isStored: boolean) => void) => void

const UNKNOWN = [CALL_ERROR, [
  "OutcomeUnknown",
  "its process restarted, and could not confirm that its changes are stored"
]]

const keyOf = (caller: SectionId, seq: number): string => `${caller} ${seq}`

export class UnstoredAnswers {
  readonly #settle: (call: MovedCall, isAsked: boolean) => void
  /** Whether the caller has asked for each meanwhile. */
  readonly #held = new Map<string, boolean>()

  /** `settle` gets each call with its final response. */
  constructor(settle: (call: MovedCall, isAsked: boolean) => void) {
    this.#settle = settle
  }

  hold(calls: ReadonlyArray<MovedCall>, onceStored: OnceStored): void {
    const added = calls.filter(({ caller, seq }) => !this.#held.has(keyOf(caller, seq)))
    for (const { caller, seq } of added) this.#held.set(keyOf(caller, seq), false)
    onceStored((isStored) => {
      for (const call of added) {
        const key = keyOf(call.caller, call.seq)
        const isAsked = this.#held.get(key) === true
        this.#held.delete(key)
        if (isAsked || !isStored) this.#settle(isStored ? call : { ...call, reply: UNKNOWN }, isAsked)
      }
    })
  }

  /** Returns whether the response to this call is held back, and is sent later. */
  defers(caller: SectionId, seq: number): boolean {
    if (this.#held.size === 0 || !this.#held.has(keyOf(caller, seq))) return false
    this.#held.set(keyOf(caller, seq), true)
    return true
  }
}
