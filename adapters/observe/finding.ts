/** The result of one check of `sworm doctor`. */
export interface Finding {
  readonly of: "cluster" | "store" | "processes" | "network" | "clocks" | "load" | "settings" | "log"
  /** The name of the condition, if this is one. */
  readonly condition?: string
  readonly isWell: boolean
  /** Set if processes are or soon will be affected. */
  readonly isCritical?: true
  /** Set if nothing is wrong, but the operator has to know it before some step. */
  readonly isNotice?: true
  readonly text: string
  /** Advice for the operator. */
  readonly advice?: string
}
