/** Runs the application's functions on a `Y.Doc`. */
import { Cause, Effect, Metric, Predicate } from "effect"
import * as Y from "yjs"
import { asLine } from "../../src/protocol/wire/sanitizeText.ts"
import { warnOfProcess } from "../../src/services/extensionPoints.ts"
import type { TimerSelf } from "./serverProtocol.ts"
import { encodeIntegrated, MAX_MERGED_UPDATES } from "./updates.ts"

/**
 * A function of the application. If it returns an effect or a promise, Sworm waits for the result.
 *
 * `initial` and `onChange` run on the document's node, with the services of the layer, and without a user. A call that
 * takes more than a minute is interrupted, and counts as failed. The node logs a function's failures at most every 10
 * seconds, and counts them all in `sworm_document_hook_failures_total`.
 */
export type DocumentCallback<Args extends ReadonlyArray<unknown>, E, R> =
  | ((...args: Args) => Effect.Effect<unknown, E, R>)
  | ((...args: Args) => void)

/** Interrupts a call of `initial` or `onChange` that takes too long, and fails it. */
export const withHookTimeout = <A, E>(call: Effect.Effect<A, E>): Effect.Effect<A, E | Cause.TimeoutError> =>
  Effect.timeoutOrElse(call, {
    duration: "1 minute",
    orElse: () => Effect.fail(new Cause.TimeoutError("it has taken more than a minute"))
  })

const hookFailures = /* @__PURE__ */ Metric.counter("sworm_document_hook_failures_total", {
  description: "Calls of a document's initial or onChange that have failed, by type and hook"
})

/** A hook of a document type, such as `initial` or `onChange`. */
export interface DocumentHook {
  readonly type: string
  readonly hook: "initial" | "onChange"
}

/** Counts and logs the failure of a hook, and returns its reason. An outage makes the hook fail for all documents at once. */
export const reportHookFailure = (
  { hook, type }: DocumentHook,
  self: TimerSelf,
  consequence: string,
  cause: Cause.Cause<unknown>
): Effect.Effect<string> =>
  Effect.map(Metric.update(Metric.withAttributes(hookFailures, { type, hook }), 1), () => {
    const reason = asLine(Cause.prettyErrors(cause)[0]?.message ?? "it was interrupted")
    const warning = `The function ${hook} has failed for the document "${asLine(self.name)}": ${reason}. ${consequence}`
    warnOfProcess(self, `${hook} of ${type}`, warning, cause)
    return reason
  })

export const runCallback = <E, R>(call: () => unknown): Effect.Effect<unknown, E, R> =>
  Effect.suspend(() => {
    const result = call()
    if (Effect.isEffect(result)) return result as Effect.Effect<unknown, E, R>
    return Predicate.isPromiseLike(result) ? Effect.promise(() => result) : Effect.void
  })

/** Returns the edits that a function makes in a document as one update, or `undefined` if the function changes nothing. */
export const recordEdits = <E, R>(
  doc: Y.Doc,
  change: DocumentCallback<[doc: Y.Doc], E, R>
): Effect.Effect<Uint8Array | undefined, E, R> =>
  Effect.suspend(() => {
    const updates: Array<Uint8Array> = []
    let since: Map<number, number> | undefined
    doc.on("update", (update, _origin, _doc, { beforeState }) => {
      since ??= beforeState
      if (updates.length <= MAX_MERGED_UPDATES) updates.push(update)
    })
    const changeInTransaction = (transaction: Y.Transaction): unknown => {
      const result = change(doc)
      // `Y.applyUpdate` marks the transaction as remote, and Yjs would then take the function's own edits for a conflict.
      transaction.local = true
      return result
    }
    return Effect.map(runCallback<E, R>(() => doc.transact(changeInTransaction)), () => {
      if (since === undefined) return undefined
      return updates.length <= MAX_MERGED_UPDATES ? Y.mergeUpdates(updates) : encodeIntegrated(doc, since)
    })
  })
