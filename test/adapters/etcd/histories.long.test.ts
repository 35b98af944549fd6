// Random histories on etcd: results of clients are linearizable, and no two copies of a process act at once, whatever
// faults occur.
import { assert, describe } from "@effect/vitest"
import { Effect, References } from "effect"
import { itVirtual } from "../../support/virtualTime.ts"
import { memoryBed } from "./beds.ts"
import { play } from "./histories.ts"

/** `npm run soak -- etcd` does many more. */
const SEEDS = [1, 2, 3, 4, 5]

describe("random histories on the in-memory etcd", () => {
  for (const seed of SEEDS) {
    itVirtual(
      `of seed ${seed} are linearizable, and fenced`,
      () =>
        Effect.scoped(Effect.gen(function* () {
          const { findings, operations, writes } = yield* play(seed, yield* memoryBed)
          assert.deepStrictEqual(findings, [])
          assert.isAbove(Math.min(operations, writes), 0)
        })).pipe(Effect.provideService(References.MinimumLogLevel, "None"))
    )
  }
})
