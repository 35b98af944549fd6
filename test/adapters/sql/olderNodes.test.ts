// The version of the tables is raised only once the store has shown that no older node uses it.
import { Clock, Effect, Logger } from "effect"
import { expect } from "vitest"
import { SnapshotStore, SwormError } from "../../../mod.ts"
import { requireNoOtherRelease } from "../../../src/model/rows/heartbeatRenewals.ts"
import { encodeHeartbeat, HEARTBEAT_KEY, RENEW_MS } from "../../../src/model/rows/storeHeartbeat.ts"
import { itVirtual } from "../../support/virtualTime.ts"

const OTHER_RELEASE = /"old" runs a release of Sworm that can't be in one cluster/
const outage = Effect.fail(new SwormError.SnapshotStoreError({ detail: "no connection" }))

/** The fault before the third read of the heartbeat, and the error that keeps the tables as they are. */
const cases: Record<string, readonly [Effect.Effect<void, SwormError.SnapshotStoreError>, RegExp]> = {
  "responds at once": [Effect.void, OTHER_RELEASE],
  "responds slowly": [Effect.sleep("3 seconds"), OTHER_RELEASE],
  "fails once": [outage, /no connection/]
}

for (const [title, [disturbance, expected]] of Object.entries(cases)) {
  itVirtual(
    `a running node of an older release isn't locked out if the database ${title}`,
    () =>
      Effect.gen(function* () {
        const memory = SnapshotStore.makeMemory()
        const renew = Effect.flatMap(
          Clock.currentTimeMillis,
          (atMs) => memory.put(...HEARTBEAT_KEY, encodeHeartbeat({ cluster: "default", node: "old", atMs }))
        )
        yield* Effect.forkScoped(Effect.forever(Effect.andThen(renew, Effect.sleep(RENEW_MS))), {
          startImmediately: true
        })
        let reads = 0
        const store: SnapshotStore.SnapshotStore = {
          ...memory,
          get: (...key) =>
            Effect.suspend(() => Effect.andThen(++reads === 3 ? disturbance : Effect.void, memory.get(...key)))
        }
        const outcome = Effect.match(requireNoOtherRelease(store), { onSuccess: () => "raised", onFailure: String })
        expect(yield* Effect.provide(outcome, Logger.layer([]))).toMatch(expected)
      })
  )
}
