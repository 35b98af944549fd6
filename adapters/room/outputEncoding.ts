/** Encodes and checks the values that a room's code sends to clients. An invalid value rolls its turn back. */
import { Effect, type Schema } from "effect"
import { rejectTurn } from "../../src/services/extensionPoints.ts"
import { conversionOf } from "../remote/sender.ts"
import { type Audience, audienceBytes, bytesIn } from "./protocol.ts"
import type { RoomSelf } from "./records.ts"

const NOUNS = { event: "an event", signal: "a signal", snapshot: "a snapshot" } as const
type OutputKind = keyof typeof NOUNS

/** An event and its lists of receivers must fit into one value of a collection. */
const MAX_ADDRESSED_BYTES = 128 * 1024

/** Returns a value as JSON text. */
export type OutputEncoder = (self: RoomSelf, value: unknown) => Effect.Effect<string>

const reject = (self: RoomSelf, kind: OutputKind, detail: string): Effect.Effect<never> =>
  rejectTurn(self, `send ${NOUNS[kind]}`, detail)

/** Whether the detail of an error reports one of this file's size limits. Such a detail contains no user data. */
export const isSizeLimitDetail = (detail: string): boolean =>
  /^(an event|a signal) has \d+ bytes[a-zA-Z, ]+ allows \d+\. [a-zA-Z. ]+$/.test(detail)

export const encoderOf = (kind: OutputKind, schema: Schema.Top | undefined, maxBytes?: number): OutputEncoder => {
  if (schema === undefined) return (self) => reject(self, kind, `give Room.from the option ${kind}`)
  const encode = conversionOf("encode", schema, `${kind}: `)
  return (self, value) =>
    Effect.matchEffect(encode(self.name, value), {
      onFailure: ({ detail }) => reject(self, kind, detail),
      onSuccess: (encoded) => {
        const json = JSON.stringify(encoded ?? null)
        if (maxBytes === undefined || bytesIn(json) <= maxBytes) return Effect.succeed(json)
        return reject(
          self,
          kind,
          `${NOUNS[kind]} has ${bytesIn(json)} bytes, and maxEventBytes allows ${maxBytes}. Send smaller parts`
        )
      }
    })
}

export const checkAudience = (
  self: RoomSelf,
  kind: OutputKind,
  json: string,
  audience: Audience
): Effect.Effect<void> => {
  const ids = [...audience.to ?? [], ...audience.except ?? []]
  if (ids.length === 0) return Effect.void
  if (!ids.every(Number.isSafeInteger)) {
    return reject(self, kind, "to and except take the ids of connections, which are integers")
  }
  const bytes = bytesIn(json) + audienceBytes(audience)
  const detail = `${NOUNS[kind]} has ${bytes} bytes with its receivers, and a room allows ${MAX_ADDRESSED_BYTES}`
  return bytes > MAX_ADDRESSED_BYTES ? reject(self, kind, `${detail}. List fewer ids at a time`) : Effect.void
}
