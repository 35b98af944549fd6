/**
 * Copies a stored state that no node can decode to another place in the snapshot store, before `reset` lets its process
 * overwrite it. Sworm neither reads nor removes the copy: it is for an operator who finds that the reset was a mistake.
 */
import { Effect, Exit } from "effect"
import { msgpack } from "../protocol/wire/codec.ts"
import { keyedHash } from "../protocol/table/keyedHash.ts"
import { encodeSnapshot } from "../protocol/rules/snapshots.ts"
import type { SnapshotStore } from "../SnapshotStore.ts"
import { describe } from "../util/describe.ts"
import { isEndMarker } from "./endMarker.ts"
import type { Stored } from "./stored.ts"
import type { NamedProcess } from "./storedAnswers.ts"

const TIMEOUT_MS = 10_000

/** Returns a sentence that says where the copy is, or `undefined` if there is nothing to copy. Fails with the reason. */
export type SetAside = (process: NamedProcess) => Effect.Effect<string | undefined, string>

/** The name of the copy, under the sworm "". With the hash, a repeated attempt makes no second copy, and replaces no other. */
const nameOfCopy = ({ name, sworm }: NamedProcess, bytes: Uint8Array): string =>
  `unreadable ${(keyedHash([0, 0], 0, bytes, 0, bytes.length) >>> 0).toString(16)} ${sworm}/${name}`

export const makeSetAside = (store: SnapshotStore | undefined, stored: Stored): SetAside => (process) => {
  if (store === undefined) return Effect.undefined
  const { name, sworm } = process
  // a store returns no bytes of a record whose checksum is wrong
  const asStored = Effect.catchIf(
    Effect.suspend(() => store.get(sworm, name)),
    ({ isDamaged }) => isDamaged === true,
    () => Effect.undefined
  )
  // read as a snapshot if possible, which includes the answers that are stored beside it
  const read = Effect.matchEffect(stored.get(sworm, name), {
    onSuccess: (found) =>
      Effect.succeed(
        found === undefined || isEndMarker(found) ? undefined : new Uint8Array(msgpack.encode(encodeSnapshot(found)))
      ),
    onFailure: ({ detail, isDamaged }): Effect.Effect<Uint8Array | undefined, unknown> =>
      isDamaged === true ? asStored : Effect.fail(detail)
  })
  return read.pipe(
    Effect.flatMap((bytes): Effect.Effect<string | undefined, unknown> => {
      if (bytes === undefined) return Effect.undefined
      const copy = nameOfCopy(process, bytes)
      const where = `A copy of the stored state stays in the snapshot store, under the sworm "" and the name "${copy}"`
      return Effect.as(store.put("", copy, bytes), where)
    }),
    Effect.timeoutOrElse({ duration: TIMEOUT_MS, orElse: () => Effect.fail(`no answer within ${TIMEOUT_MS} ms`) }),
    Effect.catchCause((cause) =>
      Effect.fail(
        `The snapshot store failed to keep a copy of "${name}" for its reset: ${describe(Exit.failCause(cause))}`
      )
    )
  )
}
