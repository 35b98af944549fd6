import { expect, it } from "@effect/vitest"
import { isSignalFor } from "../../../adapters/room/hubSignals.ts"

it.each([[undefined, true], [[2, 4], true], [[2, 5], false], [[1, 9], true], [[3, 0], false]] as const)(
  "The signal [2,5] reaches an addressee that joined at %j: %s",
  (joinedAt, isReached) => {
    const frame = { signal: { stamp: [2, 5], to: [1, 2], except: [2] } } as never
    expect([1, 2, 3].map((id) => isSignalFor(frame, id, joinedAt))).toEqual([isReached, false, false])
  }
)
