/** Reads the stored parts of logs. */
import { Effect, Option, Schema } from "effect"
import { SnapshotStoreError } from "../../SwormError.ts"

const decodePart = Schema.decodeUnknownOption(Schema.fromJsonString(Schema.Array(Schema.String)))

export const readPart = (
  store: { readonly get: (key: string) => Effect.Effect<Uint8Array | undefined, SnapshotStoreError> },
  name: string,
  key: string
): Effect.Effect<ReadonlyArray<string>, SnapshotStoreError> =>
  Effect.flatMap(store.get(key), (bytes) => {
    const part = bytes === undefined ? Option.none() : decodePart(new TextDecoder().decode(bytes))
    if (Option.isSome(part)) return Effect.succeed(part.value)
    const detail = `the part "${key}" of a log of "${name}" is missing or damaged. Restore the store from a backup`
    return Effect.fail(new SnapshotStoreError({ detail, isDamaged: true }))
  })
