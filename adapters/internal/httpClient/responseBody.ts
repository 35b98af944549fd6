/** Reads response bodies as text up to a size limit, and extracts the cause of a failed request. */
import { Effect, Stream } from "effect"

type Bytes<E> = Stream.Stream<Uint8Array, E>
type TooLarge<E> = (maxBytes: number) => E

/** Reads the whole body as a string, and fails if the body exceeds `maxBytes`. */
export const textOf = <E>(bytes: Bytes<E>, maxBytes: number, tooLarge: TooLarge<E>): Effect.Effect<string, E> =>
  bytes.pipe(
    Stream.mapAccumEffect(() => 0, (before: number, chunk) => {
      const size = before + chunk.byteLength
      return size > maxBytes ? Effect.fail(tooLarge(maxBytes)) : Effect.succeed([size, [chunk]] as const)
    }),
    Stream.decodeText(),
    Stream.runFold(() => [] as Array<string>, (texts, text) => (texts.push(text), texts)),
    Effect.map((texts) => texts.join(""))
  )

/** Streams the non-empty lines of a body. */
export const linesOf = <E>(bytes: Bytes<E>, maxBytes: number, tooLarge: TooLarge<E>): Stream.Stream<string, E> =>
  bytes.pipe(
    Stream.decodeText(),
    Stream.mapAccumEffect(() => emptyLine, (line: PartialLine, text) => {
      const [next, completeLines] = appendText(line, text)
      return next.size > maxBytes || completeLines.some((completeLine) => completeLine.length > maxBytes)
        ? Effect.fail(tooLarge(maxBytes))
        : Effect.succeed([next, completeLines] as const)
    })
  )

/** The part of a line received so far. */
interface PartialLine {
  readonly pieces: ReadonlyArray<string>
  readonly size: number
}

const emptyLine: PartialLine = { pieces: [], size: 0 }

const appendText = (line: PartialLine, text: string): readonly [PartialLine, ReadonlyArray<string>] => {
  const [head = "", ...rest] = text.split("\n")
  const last = rest.pop()
  if (last === undefined) return [{ pieces: [...line.pieces, head], size: line.size + head.length }, []]
  const completeLines = [[...line.pieces, head].join(""), ...rest].filter((completeLine) => completeLine !== "")
  return [{ pieces: [last], size: last.length }, completeLines]
}

export const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null

/**
 * Extracts the cause of a failed request. Depending on the runtime, the cause is in the code or the message of either
 * the error or a nested cause.
 */
export const detailOf = (error: unknown): string => {
  let detail = "the connection failed"
  let current = error
  for (let depth = 0; depth < 5 && isRecord(current); depth++) {
    for (const part of [current["code"], current["message"]]) {
      if (typeof part === "string" && part !== "") detail = part
    }
    current = current["cause"]
  }
  return detail
}
