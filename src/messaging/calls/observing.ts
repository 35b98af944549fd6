/** Call metrics and tracing of this node's own calls. They cost nothing while nobody uses them. */
import { Context, Effect, type Exit } from "effect"
import type { Callee } from "../../Dispatch.ts"
import type { Message } from "../../model/hosted/hosted.ts"
import { isOver } from "../../util/done.ts"
import type { CallEffect } from "./localCall.ts"

/** Whether messages to processes of the same node have spans, too. */
export const TracesLocalCalls: Context.Reference<boolean> = Context.Reference("sworm/TracesLocalCalls", {
  defaultValue: () => false
})

/** Is called when a process has admitted a stream that this fiber reads, which may be long before its first element. */
export const OnStreamAdmitted: Context.Reference<(() => void) | undefined> = Context.Reference<
  (() => void) | undefined
>("sworm/OnStreamAdmitted", { defaultValue: () => undefined })

/** Totals of one kind of message. */
export interface CallCounts {
  answered: number
  readonly failed: (exit: Exit.Failure<unknown, unknown>) => void
  /** Called with the duration of one call in `MEASURED`, since reading the clock takes time, too. */
  readonly took: (ms: number) => void
}

export interface CallObserver {
  readonly countsOf: (sworm: string, message: Message) => CallCounts
}

type BeginCall<C extends Callee> = (callee: C, message: Message, input: unknown) => CallEffect

const MEASURED = 64

export interface Observing {
  readonly set: (observer: CallObserver | undefined) => void
  /** Wraps the function that begins calls, so that the observer is notified of the end of each call. */
  readonly of: <C extends Callee>(begin: BeginCall<C>) => BeginCall<C>
}

export const makeObserving = (): Observing => {
  let observer: CallObserver | undefined
  let untilMeasured = MEASURED
  // caches the last call: consecutive calls mostly have the same message
  let last: Message | undefined
  let counts: CallCounts | undefined

  const measure = (): number => {
    untilMeasured = MEASURED
    return performance.now()
  }
  return {
    set: (next) => {
      observer = next
      last = undefined
    },
    of: (begin) => (callee, message, input) => {
      const beganMs = observer !== undefined && --untilMeasured === 0 ? measure() : 0
      const made = begin(callee, message, input)
      if (observer === undefined) return made
      // another call may have been made meanwhile, by a handler
      if (message !== last) {
        last = message
        counts = observer.countsOf(callee.sworm, message)
      }
      // most calls are answered synchronously and only counted; comparing the tag is faster than `isDone`
      if (beganMs !== 0 || (made as Partial<Exit.Success<unknown>>)._tag !== "Success") {
        return told(counts!, made, beganMs)
      }
      counts!.answered++
      return made
    }
  }
}

const told = (counts: CallCounts, made: CallEffect, beganMs: number): CallEffect => {
  const end = (exit: Exit.Exit<unknown, unknown>): Effect.Effect<void> => {
    if (exit._tag === "Success") counts.answered++
    else counts.failed(exit)
    if (beganMs !== 0) counts.took(performance.now() - beganMs)
    return Effect.void
  }
  if (!isOver(made)) return Effect.onExit(made, end)
  end(made)
  return made
}
