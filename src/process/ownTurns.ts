/**
 * Turns that a process begins itself, by `Process.commit`. Their code can't travel, so they are never forwarded: a process that
 * ceases to serve takes them out of its mailbox.
 */
import { Context, Effect, Exit, Schema } from "effect"
import type { Message, PlainCodec } from "../model/hosted/hosted.ts"
import { type CallError, InvalidInput } from "../SwormError.ts"
import type { Alarms } from "../util/alarms.ts"
import { within } from "../util/timeLimit.ts"
import { callError, type Envelope, NO_CHAIN, refusedCall } from "./envelope.ts"
import { CurrentWriter } from "./processImage.ts"
import type { ProcessBasics } from "./basics.ts"

/** How often a commit looks whether it can begin. */
export const LOOK_MS = 10

const NOT_ENCODED: PlainCodec = { encode: Exit.fail, decode: Exit.fail, schema: Schema.Never.ast }

/** The message of a commit. Its payload is a function that returns the change. */
export const OwnTurn: Message = {
  type: "~own",
  tag: "Commit",
  make: (input) => input,
  payload: NOT_ENCODED,
  success: NOT_ENCODED,
  error: NOT_ENCODED,
  isStream: false,
  untimed: Infinity
}

export interface TurnTaker extends ProcessBasics {
  readonly owner: { readonly deadlines?: Alarms | undefined }
}

/** The answer to a commit that has left the mailbox without a turn. */
export const RECALLED: unique symbol = Symbol("recalled")

export const cannotForward = (): never => {
  throw new Error("a commit or a timer can't be forwarded")
}

/** The message by which a process runs `change` as a turn of its own. */
export const ownEnvelope = (change: () => Effect.Effect<unknown, unknown>, answer: Envelope["answer"]): Envelope => ({
  message: OwnTurn,
  payload: change,
  from: undefined,
  chain: NO_CHAIN,
  answer,
  forward: cannotForward,
  isAnswered: false
})

const attempt = (
  process: TurnTaker,
  change: () => Effect.Effect<unknown, unknown>,
  isOfStream: boolean,
  deliver = (envelope: Envelope): void => process.receive(envelope)
): Effect.Effect<unknown, unknown> =>
  Effect.suspend(() => {
    const { hasRun, isServing, lifecycle, status } = process
    // A stop waits for the finalizers of streams and then for those of `run`, so their commits can't wait for the stop.
    const mayBeAwaited = isOfStream ? lifecycle.step === "streams" : !hasRun
    if (status === "closed" || (status === "frozen" && mayBeAwaited)) {
      return refusedCall(process, "Stopped", "it moves or ends")
    }
    const again = () => Effect.delay(attempt(process, change, isOfStream, deliver), LOOK_MS)
    if (!isServing) return again()
    const answered = Effect.callback<unknown, unknown>((answer) => {
      const envelope = ownEnvelope(change, answer)
      deliver(envelope)
      return Effect.sync(() => void process.cancel(envelope))
    })
    return Effect.flatMap(answered, (value) => value === RECALLED ? again() : Effect.succeed(value))
  })

/** `deliver` replaces the usual admission, for the commit of a stream's changes. */
export const commitOwnTurn = <A, E, R>(
  process: TurnTaker,
  change: Effect.Effect<A, E, R>,
  timeoutMs: number,
  deliver?: (envelope: Envelope) => void
): Effect.Effect<A, E | CallError, R> =>
  Effect.contextWith((context: Context.Context<R>) => {
    const { deadlines } = process.owner
    if (!process.isAtomic || deadlines === undefined) {
      const detail = `"${process.name}" doesn't store each turn. Declare its type with snapshot: "eachCall"`
      return Effect.die(new InvalidInput({ what: "commit", detail }))
    }
    const provided = Effect.flatMap(
      CurrentWriter,
      (own) => Effect.provideContext(change, Context.add(context, CurrentWriter, own))
    )
    const late = Effect.suspend(() =>
      callError(process, "OutcomeUnknown", `its commit was not stored within ${timeoutMs} ms`)
    )
    const writer = Context.get(context, CurrentWriter)
    const isOfStream = deliver === undefined && writer?.kind === "stream" && writer.isOpen
    const stored = attempt(process, () => provided, isOfStream, deliver)
    return within(deadlines, timeoutMs, stored, late) as Effect.Effect<A, E | CallError>
  })
