/** The last line of a soak of the bank. */
import type { Setup } from "./commands.ts"
import type { Counts } from "./judge.ts"

export interface Summary extends Counts {
  readonly kind: "bank"
  readonly setup: Setup
  readonly minutes: number
  readonly seed: number
  /** The number of violations; `found` has it for each kind. */
  readonly failed: number
  readonly found: Readonly<Record<string, number>>
  readonly faults: Readonly<Record<string, number>>
}
