/** Finds out whether a projection's table has received the changes up to some moment. */
import { Effect } from "effect"
import type { ChangeMarker } from "./rules.ts"
import type { StoreRequestFailure } from "../store/storeRequests.ts"
import { PROJECTION_PAGE_SIZE, type StoredProjection } from "./storedProjection.ts"

/** Returns the marker of a change that the table still lacks, if there is one. */
export type MarkerCheck = Effect.Effect<ChangeMarker | undefined, StoreRequestFailure>

/** All runs of the check together read each page of markers only once, so later changes can't keep a caller waiting. */
export const makeMarkerCheck = (stored: StoredProjection): MarkerCheck => {
  let page: ReadonlyArray<ChangeMarker> | undefined
  let waiting: ChangeMarker | undefined
  return Effect.gen(function* () {
    for (page ??= yield* stored.markers(); page.length > 0; page = yield* stored.markers(page.at(-1))) {
      if (waiting === undefined || !(yield* stored.rows.item(waiting.key))) waiting = (yield* stored.remaining(page))[0]
      if (waiting !== undefined) return waiting
      if (page.length < PROJECTION_PAGE_SIZE) break
    }
    return undefined
  })
}
