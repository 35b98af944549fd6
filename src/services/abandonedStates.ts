/** Keeps a node from hosting a sworm in memory, and so from starting its processes afresh, while the store has them. */
import { Effect, Option, Stream } from "effect"
import { undeletedNames } from "../durable/storedProcesses.ts"
import type { Core } from "../node/core.ts"
import type { SnapshotStore } from "../SnapshotStore.ts"
import { InvalidInput } from "../SwormError.ts"
import { describe } from "../util/describe.ts"
import { warn } from "../util/log.ts"

/** How long the check waits for the store. A sworm in memory must be able to start during an outage. */
const TIMEOUT_MS = 5000

/**
 * Dies if the store has an undeleted process of a sworm in memory. While a cluster gets a database, another member hosts
 * the sworm with `durable: true`, and those processes are in its care.
 */
export const requireNoAbandonedStates = Effect.fnUntraced(function* (
  { hosts, initialSync, parts: { directory } }: Core,
  store: SnapshotStore,
  id: string
): Effect.fn.Return<void> {
  const found = yield* Effect.exit(Effect.timeout(Stream.runHead(undeletedNames(store, id)), TIMEOUT_MS))
  if (found._tag === "Failure") {
    return yield* warn(
      `This node keeps "${id}" in memory, and can't check whether the database has processes of that sworm, which ` +
        `would not continue: ${describe(found)}`
    )
  }
  if (Option.isNone(found.value)) return
  yield* initialSync.untilSyncedOrTimeout
  if (hosts.of(id).some(({ section }) => directory.storeOf(id, section) !== undefined)) return
  const detail = `it is kept in memory, but the database has processes of it, such as "${found.value.value}", which ` +
    "would not continue. To keep them, declare the sworm with durable: true. To delete them, run: " +
    `sworm drop DATABASE ${JSON.stringify(id)}`
  return yield* Effect.die(new InvalidInput({ what: `sworm "${id}"`, detail }))
})
