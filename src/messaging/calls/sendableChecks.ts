/**
 * Makes the result of a test independent of where its processes run: a value that can't be sent to another node fails
 * within a node, too. All other local values are copied, as in production.
 */
import { Context, Effect, Exit, Stream } from "effect"
import type { Dispatch } from "../../Dispatch.ts"
import { labelOf, type Message } from "../../model/hosted/hostedSworm.ts"
import { notRun } from "../../process/messages/notRunErrors.ts"
import { exceedsFrame, type FramedPart } from "../../protocol/wire/callFrames.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { CallError } from "../../SwormError.ts"
import { describe } from "../../util/describe.ts"
import { catchAsFailure, errorOf } from "../../util/effect/exits.ts"
import type { CallEffect } from "./localCall.ts"
import { encodePayload } from "./payloads.ts"
import { decodeResponse, describeUndeclaredError, encodeExit, encodingError } from "./responses.ts"

/** Reports a problem. Problems of the same `kind` concern the same message of the same process type. */
export type Report = (kind: string, text: string) => void

export interface SendableChecks {
  /**
   * Reports a local value that doesn't fit into a frame. Such a value doesn't fail, because the program may raise
   * `maxFrameBytes` in production.
   */
  readonly onTooLarge: Report
}

/** Turns the checks on, for a node whose `LocalMessages` are `"checked"`. */
export const SendableChecks: Context.Reference<SendableChecks | undefined> = Context.Reference<
  SendableChecks | undefined
>("sworm/SendableChecks", { defaultValue: () => undefined })

type ResponseStream = Stream.Stream<unknown, unknown>
type CheckedExit = Exit.Exit<unknown, unknown>

interface SendableCheckOptions extends SendableChecks {
  readonly maxFrameBytes: number
  readonly warn: Report
}

/** Wraps `call`, so that it fails with `Encoding` if a value wouldn't reach another node. Casts are always encoded. */
export const withSendableChecks = (
  call: Dispatch["call"],
  { maxFrameBytes, onTooLarge, warn }: SendableCheckOptions
): Dispatch["call"] => {
  const reportTooLarge = (message: Message, detail: string): void =>
    onTooLarge(
      `${message.type} ${message.tag}`,
      `"${labelOf(message)}" of "${message.type}" works only within a node, because ${detail}`
    )

  /** Returns the plain value that another node would receive. Throws if the value can't be serialized. */
  const transmit = (message: Message, part: FramedPart, encoded: unknown): unknown => {
    const bytes = msgpack.encode(encoded)
    if (bytes.byteLength >= maxFrameBytes) reportTooLarge(message, exceedsFrame(part, bytes.byteLength, maxFrameBytes))
    return msgpack.decode(bytes)
  }

  const checkPayload = (name: string, message: Message, input: unknown, send: CallEffect): CallEffect =>
    Effect.suspend(() => {
      const constructed = catchAsFailure(() => Exit.succeed(message.make(input)))
      // The wrapped dispatcher rejects an invalid input with the usual error.
      if (constructed._tag === "Failure") return send
      const payload = constructed.value
      const arrived = catchAsFailure(() => {
        const encoded = message.payload.encode(payload)
        return encoded._tag === "Failure"
          ? encoded
          : message.payload.decode(msgpack.decode(msgpack.encode(encoded.value)))
      })
      if (arrived._tag === "Failure") return Effect.fail(notRun(name, "Encoding", describe(arrived)))
      const sizeError = errorOf(
        encodePayload(name, { headers: undefined, message, payload, span: undefined }, maxFrameBytes)
      )
      if (!(sizeError instanceof CallError)) return send
      // A large payload for another node has failed by itself.
      return Effect.onExit(
        send,
        (exit) =>
          Effect.sync(() => errorOf(exit) instanceof CallError ? undefined : reportTooLarge(message, sizeError.detail))
      )
    })

  /** Returns `exit` itself, unless the caller on another node would get an `Encoding` error instead. */
  const checkResponse = (name: string, message: Message, exit: CheckedExit): CheckedExit => {
    if (exit._tag === "Failure" && (exit.cause.reasons[0]?._tag !== "Fail" || errorOf(exit) instanceof CallError)) {
      return exit
    }
    const [kind, value] = encodeExit(name, message, exit)
    const undeclaredError = describeUndeclaredError([kind, value], exit)
    if (undeclaredError !== undefined) {
      warn(`${message.type} ${message.tag}`, `"${name}" can't answer "${labelOf(message)}": ${undeclaredError}`)
    }
    const received = catchAsFailure(() => Exit.succeed(transmit(message, "the reply is", value)))
    const error = received._tag === "Failure"
      ? encodingError(name, received)
      : errorOf(decodeResponse(name, message, { kind, value: received.value }))
    if (!(error instanceof CallError)) return exit
    return Exit.fail(error)
  }

  const checkElements = (name: string, message: Message, stream: ResponseStream): ResponseStream =>
    stream.pipe(
      Stream.catch((error) => Stream.fromEffect(checkResponse(name, message, Exit.fail(error)))),
      Stream.mapArrayEffect((elements) => {
        for (const element of elements) {
          const arrived = catchAsFailure(() => {
            const encoded = message.success.encode(element)
            if (encoded._tag === "Failure") return encoded
            return message.success.decode(transmit(message, "an element is", encoded.value))
          })
          if (arrived._tag === "Failure") return Effect.fail(encodingError(name, arrived))
        }
        return Effect.succeed(elements)
      })
    )

  return (callee, message, input) => {
    const { name } = callee
    const checkOutcome = (exit: CheckedExit): CheckedExit =>
      exit._tag === "Success" && message.isStream
        ? Exit.succeed(checkElements(name, message, exit.value as ResponseStream))
        : checkResponse(name, message, exit)
    return checkPayload(name, message, input, Effect.flatMap(Effect.exit(call(callee, message, input)), checkOutcome))
  }
}
