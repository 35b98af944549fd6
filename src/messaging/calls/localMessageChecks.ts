/**
 * Checks messages between the processes of one node. A message to another node is encoded, so an invalid message fails.
 * A local message is only copied, which takes a fraction of the time, and lets values pass that can't be encoded. But a
 * program that is tested on one node should already reveal what would happen in a cluster.
 */
import { Context, Effect, Exit, Stream } from "effect"
import type { Dispatch } from "../../Dispatch.ts"
import { labelOf, type Message, type PlainCodec } from "../../model/hosted/hostedSworm.ts"
import { describeDifference } from "../../model/schemas/roundTripDifferences.ts"
import { copyValue } from "../../process/messages/copiedValues.ts"
import { notRun, wasCallUndelivered } from "../../process/messages/notRunErrors.ts"
import { asRepeatable } from "../../process/messages/repeatableErrors.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { CallError } from "../../SwormError.ts"
import { describe } from "../../util/describe.ts"
import { catchAsFailure, errorOf } from "../../util/effect/exits.ts"
import { decodeResponse, describeUndeclaredError, encodeExit, encodingError } from "./responses.ts"
import { type Report, type SendableChecks, withSendableChecks } from "./sendableChecks.ts"

/**
 * How messages are passed within a node.
 *
 * - `"direct"`: as a copy.
 * - `"checked"`: as a copy, with a warning if a message would be rejected or changed on its way to another node. The
 *   first hundred messages with each tag are checked, and each tag gets at most one warning.
 * - `"encoded"`: encoded and decoded, as if sent to another node. This mode is for tests.
 */
export type LocalMessages = "direct" | "checked" | "encoded"

export const LocalMessages: Context.Reference<LocalMessages> = Context.Reference<LocalMessages>("sworm/LocalMessages", {
  defaultValue: () => "direct"
})

type Replies = Stream.Stream<unknown, unknown>
type MessageDispatch = Pick<Dispatch, "call" | "cast">

/** The functions that the modes `"checked"` and `"encoded"` need. */
interface CheckFunctions {
  /** Returns the registered name for a name or an alias, if this node knows the process. */
  readonly resolve: (sworm: string, name: string) => string | undefined
  /** Whether this node runs a process. */
  readonly isHere: (sworm: string, name: string) => boolean
  readonly warn: Report
  /** The value of `SendableChecks`, and the size limit of the transport. Only the mode `"checked"` uses them. */
  readonly sendable: (SendableChecks & { readonly maxFrameBytes: number }) | undefined
}

/** Wraps `direct`, which passes copies of messages, with the checks of the given mode. */
export const withLocalMessageChecks = (
  mode: LocalMessages,
  direct: MessageDispatch,
  checks: CheckFunctions
): MessageDispatch => {
  if (mode !== "checked") return mode === "direct" ? direct : withEncoding(direct, checks)
  const { sendable, warn } = checks
  const checked = withChecks(direct, checks)
  return sendable === undefined
    ? checked
    : { ...checked, call: withSendableChecks(checked.call, { ...sendable, warn }) }
}

/** Returns the value as it would arrive on another node. */
const roundTrip = (codec: PlainCodec, value: unknown): Exit.Exit<unknown, unknown> => {
  const encoded = codec.encode(value)
  return encoded._tag === "Success" ? codec.decode(msgpack.decode(msgpack.encode(encoded.value))) : encoded
}

// ---- encoded

const withEncoding = (direct: MessageDispatch, { resolve, warn }: CheckFunctions): MessageDispatch => {
  const sendEncoded = <A, E>(
    name: string,
    message: Message,
    input: unknown,
    send: (payload: unknown) => Effect.Effect<A, E>
  ): Effect.Effect<A, E | CallError> =>
    Effect.suspend((): Effect.Effect<A, E | CallError> => {
      const constructed = catchAsFailure(() => Exit.succeed(message.make(input)))
      // An invalid input is passed on unencoded, since the wrapped dispatcher rejects it with the usual error.
      if (constructed._tag === "Failure") return send(input)
      const payload = roundTrip(message.payload, constructed.value)
      return payload._tag === "Success" ? send(payload.value) : Effect.fail(notRun(name, "Encoding", describe(payload)))
    })
  return {
    call: (callee, message, input) => {
      const { name, sworm } = callee
      const call = (payload: unknown) => {
        // An alias is resolved both before and after the call, because the call may wake or delete its process.
        const earlierName = resolve(sworm, name)
        return Effect.flatMap(
          Effect.exit(direct.call(callee, message, payload)),
          (exit) => {
            const arrived = roundTripResponse([name, earlierName ?? resolve(sworm, name) ?? name], message, exit, warn)
            return Exit.mapError(arrived, (error) => asRepeatable(error, message, payload))
          }
        )
      }
      return sendEncoded(name, message, input, call)
    },
    cast: (sworm, name, message, input, publication) =>
      sendEncoded(name, message, input, (payload) => direct.cast(sworm, name, message, payload, publication))
  }
}

/** The name that the caller has given, and the registered name of the process. They differ for a call by an alias. */
type CalleeNames = readonly [given: string, registered: string]

const roundTripResponse = (
  names: CalleeNames,
  message: Message,
  exit: Exit.Exit<unknown, unknown>,
  warn: CheckFunctions["warn"]
): Exit.Exit<unknown, unknown> => {
  if (exit._tag === "Success" && message.isStream) {
    return Exit.succeed(roundTripElements(names, message, exit.value as Replies, warn))
  }
  if (wasCallUndelivered(exit) || (exit._tag === "Failure" && exit.cause.reasons[0]?._tag !== "Fail")) return exit
  // An error of the caller's node has the given name, and an error of the process has the registered name.
  const error = errorOf(exit)
  const name = error instanceof CallError && error.name === names[1] ? names[1] : names[0]
  const [kind, value] = encodeExit(name, message, exit)
  const undeclaredError = describeUndeclaredError([kind, value], exit)
  if (undeclaredError !== undefined) {
    warn(`${message.type} ${message.tag}`, `"${name}" can't answer "${labelOf(message)}": ${undeclaredError}`)
  }
  return decodeResponse(name, message, { kind, value: msgpack.decode(msgpack.encode(value)) })
}

const roundTripElements = (
  names: CalleeNames,
  message: Message,
  stream: Replies,
  warn: CheckFunctions["warn"]
): Replies =>
  stream.pipe(
    Stream.catch((error) => Stream.fromEffect(roundTripResponse(names, message, Exit.fail(error), warn))),
    Stream.mapEffect((item) => {
      const arrived = roundTrip(message.success, item)
      return arrived._tag === "Success" ? arrived : Effect.fail(encodingError(names[0], arrived))
    })
  )

// ---- checked

const withChecks = (direct: MessageDispatch, { isHere, sendable, warn }: CheckFunctions): MessageDispatch => {
  const check = (message: Message, part: string, codec: PlainCodec, value: unknown): void => {
    if (!message.unchecked) return
    const exit = catchAsFailure(() => roundTrip(codec, value))
    const changed = exit._tag === "Success" ? describeDifference(value, exit.value, codec.schema) : undefined
    // With `sendable`, a rejected value fails its call, and so needs no warning.
    if (changed === undefined && (exit._tag === "Success" || sendable !== undefined)) return
    message.unchecked = 0
    const problem = changed === undefined ? `refused: ${describe(exit)}` : `changed: in its ${part}, ${changed}`
    const text = `On its way to another node "${labelOf(message)}" of "${message.type}" would be ${problem}`
    warn(`${message.type} ${message.tag}`, `${text}. Within this node it is delivered`)
  }
  const checkResponse = (message: Message, exit: Exit.Exit<unknown, unknown>): void => {
    if (exit._tag === "Success") {
      return message.isStream ? undefined : check(message, "reply", message.success, exit.value)
    }
    const reason = exit.cause.reasons[0]
    if (reason?._tag !== "Fail" || reason.error instanceof CallError) return
    check(message, "error", message.error, reason.error)
  }
  const checkPayload = (message: Message, input: unknown): void => {
    message.unchecked = Math.max(0, (message.unchecked ?? 0) - 1)
    const constructed = catchAsFailure(() => copyValue(message.payload, message.make(input)))
    if (constructed._tag === "Success") check(message, "payload", message.payload, constructed.value)
  }
  return {
    call: (callee, message, input) => {
      const call = direct.call(callee, message, input)
      if (!message.unchecked || !isHere(callee.sworm, callee.name)) return call
      return Effect.suspend(() => {
        checkPayload(message, input)
        return Effect.onExit(call, (exit) => Effect.sync(() => checkResponse(message, exit)))
      })
    },
    cast: (sworm, name, message, input, publication) => {
      const cast = direct.cast(sworm, name, message, input, publication)
      if (!message.unchecked || !isHere(sworm, name)) return cast
      return Effect.suspend(() => {
        checkPayload(message, input)
        return cast
      })
    }
  }
}
