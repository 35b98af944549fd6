/**
 * Turns that a process begins itself, with `Process.commit`. Their code can't be sent to another node, so they are
 * never forwarded. A process that stops serving removes them from its mailbox instead.
 */
import { Context, Effect, Exit, Schema } from "effect"
import type { Message, PlainCodec } from "../../model/hosted/hostedSworm.ts"
import { type CallError, InvalidInput } from "../../SwormError.ts"
import type { Alarms } from "../../util/time/alarms.ts"
import { within } from "../../util/time/timeLimit.ts"
import type { ProcessBase } from "../processBase.ts"
import { CurrentWriter } from "../state/processImage.ts"
import { callError, type Envelope, NO_CHAIN, rejectedCall } from "./envelope.ts"

/** The interval at which waits within a process check their condition, such as whether a commit can begin. */
export const POLL_MS = 10

const FAILING_CODEC: PlainCodec = { encode: Exit.fail, decode: Exit.fail, schema: Schema.Never.ast }

/**
 * The internal message by which `Process.commit` runs a turn. Its payload is a function that returns the effect to run.
 */
export const ExplicitCommit: Message = {
  type: "~own",
  tag: "Commit",
  make: (input) => input,
  payload: FAILING_CODEC,
  success: FAILING_CODEC,
  error: FAILING_CODEC,
  isStream: false,
  untimed: Infinity
}

/** A process that can run turns of its own. */
export interface CommittingProcess extends ProcessBase {
  readonly owner: { readonly deadlines?: Alarms | undefined }
}

/** The reply to a commit that was removed from the mailbox before its turn began, and has to be retried. */
export const RECALLED: unique symbol = Symbol("recalled")

/** The `forward` function of messages that never leave their node. */
export const cannotForward = (): never => {
  throw new Error("a commit or a timer can't be forwarded")
}

/** The message by which a process runs `change` as a turn of its own. */
export const selfEnvelope = (change: () => Effect.Effect<unknown, unknown>, answer: Envelope["answer"]): Envelope => ({
  message: ExplicitCommit,
  payload: change,
  from: undefined,
  chain: NO_CHAIN,
  answer,
  forward: cannotForward,
  expectsResponse: false
})

const requestTurn = (
  process: CommittingProcess,
  change: () => Effect.Effect<unknown, unknown>,
  isOfStream: boolean,
  deliver = (envelope: Envelope): void => process.receive(envelope)
): Effect.Effect<unknown, unknown> =>
  Effect.suspend(() => {
    const { hasRun, isServing, lifecycle, status } = process
    // A commit is rejected if a move or a shutdown may be waiting for the code that has requested it, such as the
    // finalizer of a stream or of `run`. Waiting until the process serves again would be a deadlock.
    const mayBlockFreeze = isOfStream ? lifecycle.step === "streams" : !hasRun
    if (status === "closed" || (status === "frozen" && mayBlockFreeze)) {
      return rejectedCall(process, "Stopped", "it moves or ends")
    }
    const retryLater = () => Effect.delay(requestTurn(process, change, isOfStream, deliver), POLL_MS)
    if (!isServing) return retryLater()
    const awaitReply = Effect.callback<unknown, unknown>((answer) => {
      const envelope = selfEnvelope(change, answer)
      deliver(envelope)
      return Effect.sync(() => void process.cancel(envelope))
    })
    return Effect.flatMap(awaitReply, (value) => value === RECALLED ? retryLater() : Effect.succeed(value))
  })

/** Runs `change` as a turn, and waits until it is stored. A stream passes `deliver` to replace the usual admission. */
export const runExplicitCommit = <A, E, R>(
  process: CommittingProcess,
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
    const changeWithContext = Effect.flatMap(
      CurrentWriter,
      (turn) => Effect.provideContext(change, Context.add(context, CurrentWriter, turn))
    )
    const timeoutError = Effect.suspend(() =>
      callError(process, "OutcomeUnknown", `its commit was not stored within ${timeoutMs} ms`)
    )
    const writer = Context.get(context, CurrentWriter)
    const isOfStream = deliver === undefined && writer?.kind === "stream" && writer.isOpen
    const storedTurn = requestTurn(process, () => changeWithContext, isOfStream, deliver)
    return within(deadlines, timeoutMs, storedTurn, timeoutError) as Effect.Effect<A, E | CallError>
  })
