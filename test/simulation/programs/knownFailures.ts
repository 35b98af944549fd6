/**
 * Bugs of the engine that the generated programs find, and that await a redesign. Each entry matches only the circumstances of its
 * bug. A test fails as soon as the seed of an entry passes: delete the entry then.
 */
import type { Facts } from "./model/facts.ts"
import type { Finding } from "./model/rule.ts"

export interface KnownFailure {
  readonly id: string
  /** A seed that finds the bug. */
  readonly seed: number
  /** The rules that the bug breaks. */
  readonly rules: ReadonlyArray<string>
  readonly matches: (finding: Finding, facts: Facts) => boolean
}

export const knownFailures: ReadonlyArray<KnownFailure> = []
