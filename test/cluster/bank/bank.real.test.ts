// Nightly only.
// The bank of `npm run soak` for some seconds, with each of its faults once.
import { afterAll, assert } from "@effect/vitest"
import { Effect } from "effect"
import { needing, onNode } from "../../support/needs.ts"
import { survivors, timeout_ms } from "../harness.ts"
import { runBank } from "./bank.ts"
import { judge } from "./judge.ts"
import { brief } from "./pace.ts"

needing(onNode).live(
  "a bank on three runtimes and SQLite loses nothing, doubles nothing and fires every timer under faults",
  () =>
    Effect.map(runBank({ setup: "sqlite", seed: 0, forMs: 5000, pace: brief }), (run) => {
      const { violations } = judge(run, { deposits: 20, timers: 1, transfers: 5 })
      // "overslept" needs a longer time without calls than this test has
      assert.deepStrictEqual(violations.filter(({ kind }) => kind !== "overslept"), [], `see ${run.journal}`)
    }),
  timeout_ms
)

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
