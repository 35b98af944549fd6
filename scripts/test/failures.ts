import { MinimalReporter } from "vitest/node"

/** A reporter for vitest that prints only the failed tests, with their logs and diffs. */
export default class Failures extends MinimalReporter {
  override reportTestSummary(): void {
    // `scripts/test.ts` prints the totals of all stages.
  }
}
