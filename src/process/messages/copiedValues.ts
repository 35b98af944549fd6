/**
 * Copies the values that pass between a process and a caller on the same node, so that a call has the same result
 * wherever its process runs (`model/schemas/copier.ts`).
 */
import { Cause, Effect, Exit, Stream } from "effect"
import { labelOf, type Message, type PlainCodec } from "../../model/hosted/hostedSworm.ts"
import { copyData } from "../../model/schemas/copyData.ts"
import { CallError } from "../../SwormError.ts"
import { describe } from "../../util/describe.ts"
import { catchAsFailure } from "../../util/effect/exits.ts"

type CopyExit = Exit.Exit<unknown, unknown>

/** Copies a value. If the copier rejects the value, the codec decides, and says what doesn't match the schema. */
export const copyValue = (codec: PlainCodec, value: unknown): CopyExit => {
  try {
    return Exit.succeed(codec.copy === undefined ? value : codec.copy(value))
  } catch {
    return copyByCodec(codec, value)
  }
}

const copyByCodec = (codec: PlainCodec, value: unknown): CopyExit =>
  catchAsFailure(() => {
    const encoded = codec.encode(value)
    return encoded._tag === "Success" ? codec.decode(copyData(encoded.value)) : encoded
  })

/** The end of the error for a handler that has failed with an error which its message doesn't declare. */
export const UNDECLARED_ERROR: string =
  ". The handler has failed with an error that doesn't fit its message. Catch the error, " +
  "or add its schema to the option error of Rpc.make. The handler's node logs the original error"

/** The process whose response is copied. */
interface Responder {
  readonly name: string
  readonly sworm: string
  warn(text: string, kind: string): void
}

/** Copies a response, or the elements and the error of a stream. */
export const copyResponse = (process: Responder, message: Message, exit: CopyExit): CopyExit => {
  if (exit._tag === "Failure") return copyError(process, message, exit)
  if (!message.isStream) return copyResult(process, message, exit.value)
  return message.success.copy === undefined
    ? exit
    : Exit.succeed(copyStream(process, message, exit.value as Stream.Stream<unknown, unknown>))
}

const copyStream = (
  process: Responder,
  message: Message,
  stream: Stream.Stream<unknown, unknown>
): Stream.Stream<unknown, unknown> =>
  stream.pipe(
    Stream.catch((error) => Stream.fromEffect(copyResponse(process, message, Exit.fail(error)))),
    Stream.mapArrayEffect((elements) => Effect.forEach(elements, (element) => copyResult(process, message, element)))
  )

const copyResult = (process: Responder, message: Message, value: unknown): CopyExit => {
  const copy = copyValue(message.success, value)
  return copy._tag === "Success" ? copy : unsendable(process, message, describe(copy))
}

const copyError = (process: Responder, message: Message, exit: Exit.Failure<unknown, unknown>): CopyExit => {
  const failure = exit.cause.reasons.find(Cause.isFailReason)
  if (failure === undefined || failure.error instanceof CallError) return exit
  const copy = copyValue(message.error, failure.error)
  return copy._tag === "Success"
    ? Exit.mapError(exit, () => copy.value)
    : unsendable(process, message, describe(copy) + UNDECLARED_ERROR, `: ${describe(exit)}`)
}

/** Only the log gets the original error, which may contain data that the caller must not see. */
const unsendable = (process: Responder, message: Message, detail: string, original = ""): CopyExit => {
  const { name, sworm } = process
  process.warn(
    `"${name}" of "${sworm}" can't answer "${labelOf(message)}": ${detail}${original}`,
    `${sworm} ${message.type} ${message.tag}`
  )
  return Exit.fail(new CallError({ name, code: "Encoding", detail }))
}
