/** The result of one check of `sworm doctor`. */
export interface Finding {
  /** The subject of the check. */
  readonly of: "cluster" | "store" | "processes" | "states" | "network" | "clocks" | "load" | "settings" | "log"
  /** The name of the condition, if the finding reports a condition. */
  readonly condition?: string
  /** Whether the check has passed. */
  readonly isWell: boolean
  /** Set if processes are or soon will be affected. */
  readonly isCritical?: true
  /** Set if nothing is wrong, but the operator should read the text before taking some later step. */
  readonly isNotice?: true
  readonly text: string
  /** Advice for the operator. */
  readonly advice?: string
  /** For a logged warning, the time at which it was last logged. Its cause may have ended since. */
  readonly loggedMs?: number
}
