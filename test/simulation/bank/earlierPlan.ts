/** Plans for regression seeds of the bank. */
import { type Plan, planOf } from "./plan.ts"

/** The plan of a seed that has shown its fault without transfers and safes. */
export const earlierPlanOf = (seed: number, nodes: number): Plan =>
  planOf(seed, { nodes, without: ["transfers", "rivals", "safes", "groupCommit", "streams"] })
