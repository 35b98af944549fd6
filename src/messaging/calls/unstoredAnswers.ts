/**
 * Holds back the responses that came with a replica's snapshot, which the snapshot store may lack. A caller that
 * retries such a call waits until the process has stored that state. Otherwise the loss of all nodes would lose an
 * acknowledged change.
 */
import type { MovedCall } from "../../protocol/rules/calls.ts"
import { CALL_ERROR } from "../../protocol/wire/callFrames.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"

/** Calls `settle` once, with whether the current image has been stored. */
export type OnceStored = (settle: (isStored: boolean) => void) => void

const OUTCOME_UNKNOWN = [CALL_ERROR, [
  "OutcomeUnknown",
  "its process restarted, and could not confirm that its changes are stored"
]]

const keyOf = (caller: SectionId, seq: number): string => `${caller} ${seq}`

export class UnstoredResponses {
  readonly #settle: (call: MovedCall, isAwaited: boolean) => void
  /** The held responses. The value says whether the caller has retried the call meanwhile, and is waiting. */
  readonly #held = new Map<string, boolean>()

  /** `settle` gets each call with its final response. */
  constructor(settle: (call: MovedCall, isAwaited: boolean) => void) {
    this.#settle = settle
  }

  hold(calls: ReadonlyArray<MovedCall>, onceStored: OnceStored): void {
    const added = calls.filter(({ caller, seq }) => !this.#held.has(keyOf(caller, seq)))
    for (const { caller, seq } of added) this.#held.set(keyOf(caller, seq), false)
    onceStored((isStored) => {
      for (const call of added) {
        const key = keyOf(call.caller, call.seq)
        const isAwaited = this.#held.get(key) === true
        this.#held.delete(key)
        if (isAwaited || !isStored) this.#settle(isStored ? call : { ...call, reply: OUTCOME_UNKNOWN }, isAwaited)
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
