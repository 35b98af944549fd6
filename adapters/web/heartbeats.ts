/** Signs of life for clients that ask for them, so that they can tell a quiet or slow connection from a dead one. */
import { Effect, type Scope, Semaphore, Stream } from "effect"
import { HEARTBEAT, HEARTBEAT_MS, PART } from "../remote/frames.ts"

/** Characters in a part of a message. A client waits 15 seconds for each, so a link needs about 1 KB/s. */
const PART_LENGTH = 8192

interface Wishes {
  readonly _tag?: unknown
  readonly heartbeats?: unknown
  readonly parts?: unknown
}

export const asksForHeartbeats = (message: unknown): boolean => (Object(message) as Wishes).heartbeats === true

/** Adds heartbeats to the lines of a response over HTTP. The first line is one. */
export const withHeartbeats = <E>(lines: Stream.Stream<string, E>): Stream.Stream<string, E> => {
  const beat = `${HEARTBEAT}\n`
  const later = Stream.fromEffectRepeat(Effect.as(Effect.sleep(HEARTBEAT_MS), beat))
  return Stream.concat(Stream.succeed(beat), Stream.merge(lines, later, { haltStrategy: "left" }))
}

/** Splits a long text, and never within a surrogate pair: UTF-8 can't encode one half. */
function* partsOf(text: string): Generator<string> {
  for (let start = 0; start < text.length;) {
    const cut = start + PART_LENGTH
    const end = (text.codePointAt(cut - 1) ?? 0) > 0xffff ? cut - 1 : cut
    yield (start === 0 ? PART.first : end < text.length ? PART.middle : PART.last) + text.slice(start, end)
    start = end
  }
}

/** Writes to one WebSocket in the form that its client has asked for. */
export interface PacedWriter {
  readonly write: (text: string) => Effect.Effect<void>
  /** Looks at a message of the client. Heartbeats go on until the scope closes. */
  readonly notice: (message: unknown) => Effect.Effect<void, never, Scope.Scope>
}

export const makePacedWriter = (write: (text: string) => Effect.Effect<void>): PacedWriter => {
  const splitting = Semaphore.makeUnsafe(1)
  let wishes: Wishes | undefined
  return {
    write: (text) =>
      wishes?.parts !== true || text.length <= PART_LENGTH
        ? write(text)
        : splitting.withPermit(Effect.forEach(partsOf(text), write, { discard: true })),
    notice: (message) => {
      if (wishes !== undefined || (Object(message) as Wishes)._tag !== "Accept") return Effect.void
      wishes = message as Wishes
      const beating = Effect.forever(Effect.andThen(write(HEARTBEAT), Effect.sleep(HEARTBEAT_MS)))
      return asksForHeartbeats(message)
        ? Effect.asVoid(Effect.forkScoped(beating, { startImmediately: true }))
        : Effect.void
    }
  }
}
