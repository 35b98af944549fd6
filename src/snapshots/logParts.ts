/** Stores the full parts of logs (`src/Log.ts`), in places that no process can have. */
import { Effect } from "effect"
import type { LogParts } from "../hosted/ownCode.ts"
import type { SectionId } from "../protocol/rules/ids.ts"
import type { SnapshotStore } from "../SnapshotStore.ts"
import { SnapshotStoreError } from "../SwormError.ts"

/** Runs an operation of the store with a time limit. */
type Trying = <A, E>(what: string, ask: () => Effect.Effect<A, E>) => Effect.Effect<A, { readonly detail: string }>

export const makeLogParts = (section: SectionId, store: SnapshotStore, trying: Trying): LogParts => {
  let logs = 0
  const use = <A, E>(what: string, ask: () => Effect.Effect<A, E>): Effect.Effect<A, SnapshotStoreError> =>
    Effect.mapError(trying(`${what} a part of a log`, ask), ({ detail }) => new SnapshotStoreError({ detail }))
  return {
    put: (key, part) => use("write", () => store.put("", `log ${key}`, part)),
    get: (key) => use("read", () => store.get("", `log ${key}`)),
    remove: (key) => use("remove", () => store.remove("", `log ${key}`)),
    newId: () => `${section}/${++logs}`
  }
}
