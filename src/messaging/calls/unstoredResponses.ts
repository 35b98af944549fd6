/**
 * Holds back the responses that came with a replica's snapshot, from which a durable host continues a process while its
 * cluster gets a database. A caller that retries such a call waits until the process has stored that state. Otherwise
 * the loss of all nodes would lose an acknowledged change.
 */
import type { MovedCall } from "../../protocol/rules/calls.ts"
import { CALL_ERROR } from "../../protocol/wire/callFrames.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"

/** Calls `settle` once, with whether the process's current state has been written to the store. */
export type OnceStored = (settle: (isStored: boolean) => void) => void

const OUTCOME_UNKNOWN_RESPONSE = [CALL_ERROR, [
  "OutcomeUnknown",
  "its process restarted, and could not confirm that its changes are stored"
]]

const keyOf = (caller: SectionId, seq: number): string => `${caller} ${seq}`

/** Holds back the responses that were restored from a replica, until the process has stored the restored state. */
export class UnstoredResponses {
  readonly #releaseResponse: (call: MovedCall, isAwaited: boolean) => void
  /**
   * The calls whose responses are held back, by caller and sequence number. The value says whether the caller has
   * retried the call meanwhile, and is waiting.
   */
  readonly #heldCalls = new Map<string, boolean>()

  /** `settle` is called with a call and its final response, when that response is no longer held back. */
  constructor(settle: (call: MovedCall, isAwaited: boolean) => void) {
    this.#releaseResponse = settle
  }

  hold(calls: ReadonlyArray<MovedCall>, onceStored: OnceStored): void {
    const added = calls.filter(({ caller, seq }) => !this.#heldCalls.has(keyOf(caller, seq)))
    for (const { caller, seq } of added) this.#heldCalls.set(keyOf(caller, seq), false)
    onceStored((isStored) => {
      for (const call of added) {
        const key = keyOf(call.caller, call.seq)
        const isAwaited = this.#heldCalls.get(key) === true
        this.#heldCalls.delete(key)
        if (isAwaited || !isStored) {
          this.#releaseResponse(isStored ? call : { ...call, reply: OUTCOME_UNKNOWN_RESPONSE }, isAwaited)
        }
      }
    })
  }

  /** Returns whether the response to this call is held back, and is sent later. */
  defers(caller: SectionId, seq: number): boolean {
    if (this.#heldCalls.size === 0 || !this.#heldCalls.has(keyOf(caller, seq))) return false
    this.#heldCalls.set(keyOf(caller, seq), true)
    return true
  }
}
