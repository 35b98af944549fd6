/**
 * The last phase of an index build. A program without the index may have registered a process without storing its
 * state. Only `init` knows that state, so the process is woken, and then stores the state with its index entries.
 */
import { Effect, Predicate, Schedule } from "effect"
import type { StoredName } from "../../model/rows/nameRecords.ts"
import type { StoreRequestFailure } from "../store/storeRequests.ts"
import { BUILD_PAGE_SIZE, type BuiltIndex, MAX_CONCURRENT_READS } from "./builder.ts"
import type { Build } from "../../protocol/rules/builds.ts"
import { failureOf } from "./buildProgress.ts"

/** The schedule on which a build checks whether a woken process has stored its first state, for about five seconds. */
const POLLING_POLICY = { schedule: Schedule.exponential(20), times: 8 }

const NO_STATE_REASON = "it has no stored state, and has not started yet"

/** Wakes a process until it has stored a state. Fails with the name of the process if no state is stored in time. */
const awaitState = Effect.fnUntraced(
  function* (
    { durable, rows, sworm, type, waker }: BuiltIndex,
    stored: StoredName
  ): Effect.fn.Return<void, StoreRequestFailure | string> {
    const record = durable.access.decode(stored)
    if (record === "undecodable" || record.claim?.spec?.type !== type.name) return
    const checkStoredOrDeleted = Effect.gen(function* () {
      if ((yield* rows.read(stored))?.type === type.name) return true
      return durable.storesNamesOf(sworm) && (yield* waker.wake(sworm, stored.name)) === "absent"
    })
    if (!(yield* Effect.repeat(checkStoredOrDeleted, { ...POLLING_POLICY, until: (isDone) => isDone }))) {
      return yield* Effect.fail(stored.name)
    }
  }
)

/** Wakes the processes without a stored state in the next page of names, and returns the build's new progress. */
export const awaitFirstStates = Effect.fnUntraced(
  function* (index: BuiltIndex, build: Build): Effect.fn.Return<Build, StoreRequestFailure> {
    const { durable, sworm } = index
    const query = { after: build.from || undefined, limit: BUILD_PAGE_SIZE }
    const listNames = durable.access.use("list names", (store) => store.list(sworm, query))
    const page = yield* Effect.mapError(listNames, (detail) => ({ detail }))
    const progress = page.length < BUILD_PAGE_SIZE ? { from: "", phase: "whole" as const } : { from: page.at(-1)!.name }
    return yield* Effect.forEach(page, (stored) => awaitState(index, stored), { concurrency: MAX_CONCURRENT_READS })
      .pipe(
        Effect.as({ ...build, ...progress, failure: null }),
        Effect.catchIf(
          Predicate.isString,
          (name) => Effect.succeed({ ...build, failure: failureOf(index.declared, name, NO_STATE_REASON) })
        )
      )
  }
)
