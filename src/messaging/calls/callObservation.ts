/** Call metrics and tracing of this node's own calls. They cost nothing while nobody uses them. */
import { Context, Effect, type Exit } from "effect"
import type { Callee } from "../../Dispatch.ts"
import type { Message } from "../../model/hosted/hostedSworm.ts"
import { isCompleted } from "../../util/effect/exits.ts"
import type { CallEffect } from "./localCall.ts"

/** Whether messages to processes of the same node have spans, too. */
export const TracesLocalCalls: Context.Reference<boolean> = Context.Reference("sworm/TracesLocalCalls", {
  defaultValue: () => false
})

/**
 * A callback that runs when a process has admitted a stream that this fiber reads. That may be long before the first
 * element.
 */
export const OnStreamAdmitted: Context.Reference<(() => void) | undefined> = Context.Reference<
  (() => void) | undefined
>("sworm/OnStreamAdmitted", { defaultValue: () => undefined })

/** Totals of one kind of message. */
export interface CallCounts {
  answered: number
  readonly failed: (exit: Exit.Failure<unknown, unknown>) => void
  /**
   * Called with the duration of one call out of every `SAMPLE_INTERVAL` calls. Only a sample is timed, because reading
   * the clock is slow compared to a local call.
   */
  readonly took: (ms: number) => void
}

export interface CallObserver {
  readonly countsOf: (sworm: string, message: Message) => CallCounts
}

type BeginCall<C extends Callee> = (callee: C, message: Message, input: unknown) => CallEffect

const SAMPLE_INTERVAL = 64

export interface Observing {
  readonly set: (observer: CallObserver | undefined) => void
  /** Wraps the function that begins calls, so that the observer is notified of the end of each call. */
  readonly wrap: <C extends Callee>(begin: BeginCall<C>) => BeginCall<C>
}

export const makeCallObservation = (): Observing => {
  let observer: CallObserver | undefined
  let callsUntilSample = SAMPLE_INTERVAL
  // The counts of the last message are cached, because consecutive calls usually have the same message.
  let lastMessage: Message | undefined
  let counts: CallCounts | undefined

  const beginSample = (): number => {
    callsUntilSample = SAMPLE_INTERVAL
    return performance.now()
  }
  return {
    set: (next) => {
      observer = next
      lastMessage = undefined
    },
    wrap: (begin) => (callee, message, input) => {
      const beganMs = observer !== undefined && --callsUntilSample === 0 ? beginSample() : 0
      const call = begin(callee, message, input)
      if (observer === undefined) return call
      // The cache is checked after the call has begun, because a handler may have made another call meanwhile.
      if (message !== lastMessage) {
        lastMessage = message
        counts = observer.countsOf(callee.sworm, message)
      }
      // Most calls complete synchronously and are only counted. Comparing the tag is faster than `isSuccessExit`.
      if (beganMs !== 0 || (call as Partial<Exit.Success<unknown>>)._tag !== "Success") {
        return recordOutcome(counts!, call, beganMs)
      }
      counts!.answered++
      return call
    }
  }
}

const recordOutcome = (counts: CallCounts, call: CallEffect, beganMs: number): CallEffect => {
  const end = (exit: Exit.Exit<unknown, unknown>): Effect.Effect<void> => {
    if (exit._tag === "Success") counts.answered++
    else counts.failed(exit)
    if (beganMs !== 0) counts.took(performance.now() - beganMs)
    return Effect.void
  }
  if (!isCompleted(call)) return Effect.onExit(call, end)
  end(call)
  return call
}
