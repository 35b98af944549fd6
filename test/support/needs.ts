/** Tests that are skipped where the machine or the runtime lacks something. The report of a run counts them by reason. */
import { describe, it } from "@effect/vitest"
import type { Effect, Scope } from "effect"
import process from "node:process"
import type { TestContext } from "vitest"
import { currentRuntimeName } from "../../scripts/runtimes.ts"

declare module "vitest" {
  interface TaskMeta {
    /** The reason why a test is skipped. */
    skipped?: string
  }
}

export interface Need {
  readonly isMet: boolean
  /** The reason for skipping, with the way to meet the need if there is one. */
  readonly otherwise: string
}

/** For tests that would do the same on the other runtimes, as those that start nodes on all three. */
export const onNode: Need = { isMet: currentRuntimeName === "node", otherwise: "only in the run on Node" }
export const onLinux: Need = { isMet: process.platform === "linux", otherwise: "needs Linux" }

export interface Tests {
  readonly describe: (title: string, tests: () => void) => void
  readonly it: (title: string, test: (context: TestContext) => unknown, timeout?: number) => void
  readonly live: (
    title: string,
    test: (context: TestContext) => Effect.Effect<unknown, unknown, Scope.Scope>,
    timeout?: number
  ) => void
}

/** Defines tests that run only if all needs are met. */
export const needing = (...needs: ReadonlyArray<Need>): Tests => {
  const unmet = needs.find(({ isMet }) => !isMet)
  const options = (timeout?: number) => ({
    ...unmet === undefined ? {} : { skip: true, meta: { skipped: unmet.otherwise } },
    ...timeout === undefined ? {} : { timeout }
  })
  return {
    describe: (title, tests) => void describe(title, options(), tests),
    it: (title, test, timeout) => it(title, options(timeout), test),
    live: (title, test, timeout) => it.live(title, test, options(timeout))
  }
}
