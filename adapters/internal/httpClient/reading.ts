/** Reads response bodies as text up to a size limit, and extracts the cause of a failed request. */
import { Effect, Stream } from "effect"

type Bytes<E> = Stream.Stream<Uint8Array, E>
type TooLarge<E> = (maxBytes: number) => E

/** The whole body. */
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

/** Streams the lines of a body; empty ones are skipped. */
export const linesOf = <E>(bytes: Bytes<E>, maxBytes: number, tooLarge: TooLarge<E>): Stream.Stream<string, E> =>
  bytes.pipe(
    Stream.decodeText(),
    Stream.mapAccumEffect(() => noLine, (line: PartialLine, text) => {
      const [next, whole] = add(line, text)
      return next.size > maxBytes || whole.some((one) => one.length > maxBytes)
        ? Effect.fail(tooLarge(maxBytes))
        : Effect.succeed([next, whole] as const)
    })
  )

/** The part of a line received so far. */
interface PartialLine {
  readonly pieces: ReadonlyArray<string>
  readonly size: number
}

const noLine: PartialLine = { pieces: [], size: 0 }

const add = (line: PartialLine, text: string): readonly [PartialLine, ReadonlyArray<string>] => {
  const [head = "", ...rest] = text.split("\n")
  const last = rest.pop()
  if (last === undefined) return [{ pieces: [...line.pieces, head], size: line.size + head.length }, []]
  const whole = [[...line.pieces, head].join(""), ...rest].filter((one) => one !== "")
  return [{ pieces: [last], size: last.length }, whole]
}

export const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null

/**
 * Extracts the cause of a failed request. The runtimes put it in different places: in a code or a message, of the error
 * or of a nested cause.
 */
export const describe = (error: unknown): { readonly text: string; readonly detail: string } => {
  const texts: Array<string> = []
  let at = error
  for (let depth = 0; depth < 5 && isRecord(at); depth++) {
    for (const part of [at["code"], at["message"]]) if (typeof part === "string" && part !== "") texts.push(part)
    at = at["cause"]
  }
  return { text: texts.join(" "), detail: texts.at(-1) ?? "the connection failed" }
}
