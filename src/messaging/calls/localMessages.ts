/**
 * Checks messages between processes of one node. Messages to another node are encoded, so that invalid ones fail and
 * their receiver gets a copy. Within a node they are passed as they are, which takes a tenth of the time; but a program
 * that is tried on one node should learn there what will happen in a cluster.
 */
import { Context, Effect, Exit, Stream } from "effect"
import type { Dispatch } from "../../Dispatch.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { CallError } from "../../SwormError.ts"
import { describeDifference } from "../../model/schemas/arrivals.ts"
import type { Message, PlainCodec } from "../../model/hosted/hosted.ts"
import { describe } from "../../util/describe.ts"
import { encodeExit, encodingError, readAnswer } from "./responses.ts"
import { notRun, wasUntaken } from "../../process/untaken.ts"
import { catchAsFailure } from "../../util/done.ts"
import { asRepeatable } from "./repeatable.ts"

/**
 * - `"direct"`: as they are.
 * - `"checked"`: as they are; but if one would be refused on its way to another node, or changed, the log says so. The
 *   first hundred of each message are looked at, and there is one line for each message at most.
 * - `"encoded"`: as to another node. For tests.
 */
export type LocalMessages = "direct" | "checked" | "encoded"

export const LocalMessages: Context.Reference<LocalMessages> = Context.Reference<LocalMessages>("sworm/LocalMessages", {
  defaultValue: () => "direct"
})

type Replies = Stream.Stream<unknown, unknown>
type MessageDispatch = Pick<Dispatch, "call" | "cast">

/** For checked messages: whether this node runs a process, and the logger. */
interface Checks {
  readonly isHere: (sworm: string, name: string) => boolean
  readonly warn: (kind: string, text: string) => void
}

/** `direct` sends messages as they are. */
export const sendingAs = (how: LocalMessages, direct: MessageDispatch, checks: Checks): MessageDispatch =>
  how === "direct" ? direct : how === "encoded" ? encoding(direct) : checking(direct, checks)

/** The value as it would arrive on another node. */
const arrive = (codec: PlainCodec, value: unknown): Exit.Exit<unknown, unknown> => {
  const encoded = codec.encode(value)
  return encoded._tag === "Success" ? codec.decode(msgpack.decode(msgpack.encode(encoded.value))) : encoded
}

// ---- encoded

const encoding = (direct: MessageDispatch): MessageDispatch => {
  const sent = <A, E>(
    name: string,
    message: Message,
    input: unknown,
    send: (payload: unknown) => Effect.Effect<A, E>
  ): Effect.Effect<A, E | CallError> =>
    Effect.suspend((): Effect.Effect<A, E | CallError> => {
      const made = catchAsFailure(() => Exit.succeed(message.make(input)))
      // rejected in any case
      if (made._tag === "Failure") return send(input)
      const payload = arrive(message.payload, made.value)
      return payload._tag === "Success" ? send(payload.value) : Effect.fail(notRun(name, "Encoding", describe(payload)))
    })
  return {
    call: (callee, message, input) => {
      const { name } = callee
      const call = (payload: unknown) =>
        Effect.flatMap(Effect.exit(direct.call(callee, message, payload)), (exit) => answered(name, message, exit))
      return sent(name, message, input, call)
    },
    cast: (sworm, name, message, input) =>
      sent(name, message, input, (payload) => direct.cast(sworm, name, message, payload))
  }
}

const answered = (name: string, message: Message, exit: Exit.Exit<unknown, unknown>): Exit.Exit<unknown, unknown> => {
  if (exit._tag === "Success" && message.isStream) return Exit.succeed(elements(name, message, exit.value as Replies))
  if (wasUntaken(exit) || (exit._tag === "Failure" && exit.cause.reasons[0]?._tag !== "Fail")) return exit
  const [kind, value] = encodeExit(name, message, exit)
  const arrived = readAnswer(name, message, { kind, value: msgpack.decode(msgpack.encode(value)) })
  return message.hasKey === true ? Exit.mapError(arrived, asRepeatable) : arrived
}

const elements = (name: string, message: Message, stream: Replies): Replies =>
  stream.pipe(
    Stream.catch((error) => Stream.fromEffect(answered(name, message, Exit.fail(error)))),
    Stream.mapEffect((item) => {
      const arrived = arrive(message.success, item)
      return arrived._tag === "Success" ? arrived : Effect.fail(encodingError(name, arrived))
    })
  )

// ---- checked

const checking = (direct: MessageDispatch, { isHere, warn }: Checks): MessageDispatch => {
  const check = (message: Message, what: string, codec: PlainCodec, value: unknown): void => {
    if (!message.unchecked) return
    const exit = catchAsFailure(() => arrive(codec, value))
    const changed = exit._tag === "Success" ? describeDifference(value, exit.value, codec.schema) : undefined
    if (exit._tag === "Success" && changed === undefined) return
    message.unchecked = 0
    const found = changed === undefined ? `refused: ${describe(exit)}` : `changed: in its ${what}, ${changed}`
    const text = `On its way to another node "${message.tag}" of "${message.type}" would be ${found}`
    warn(`${message.type} ${message.tag}`, `${text}. Within this node it is delivered unchanged`)
  }
  const checkAnswer = (message: Message, exit: Exit.Exit<unknown, unknown>): void => {
    if (exit._tag === "Success") {
      return message.isStream ? undefined : check(message, "reply", message.success, exit.value)
    }
    const reason = exit.cause.reasons[0]
    if (reason?._tag !== "Fail" || reason.error instanceof CallError) return
    check(message, "error", message.error, reason.error)
  }
  const checkPayload = (message: Message, input: unknown): void => {
    message.unchecked = Math.max(0, (message.unchecked ?? 0) - 1)
    const made = catchAsFailure(() => Exit.succeed(message.make(input)))
    if (made._tag === "Success") check(message, "payload", message.payload, made.value)
  }
  return {
    call: (callee, message, input) => {
      const call = direct.call(callee, message, input)
      if (!message.unchecked || !isHere(callee.sworm, callee.name)) return call
      return Effect.suspend(() => {
        checkPayload(message, input)
        return Effect.onExit(call, (exit) => Effect.sync(() => checkAnswer(message, exit)))
      })
    },
    cast: (sworm, name, message, input) => {
      const cast = direct.cast(sworm, name, message, input)
      if (!message.unchecked || !isHere(sworm, name)) return cast
      return Effect.suspend(() => {
        checkPayload(message, input)
        return cast
      })
    }
  }
}
