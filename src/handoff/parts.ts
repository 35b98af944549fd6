/** Builds the parts that move processes. */
import type { Effect } from "effect"
import type { Core } from "../node/core.ts"
import type { SnapshotParts } from "../storage/snapshots/parts.ts"
import { Budget } from "./budget.ts"
import { Draining } from "./drain.ts"
import { awaitCastsAsLastHost } from "./lastCasts.ts"
import { makeLeaveBudget } from "./leaveBudget.ts"
import { makeLeave } from "./leaving.ts"
import { makeRedistribution, type Redistribution } from "./redistribution.ts"
import { Mover } from "./source.ts"
import { MoveTarget } from "./target.ts"

export interface HandoffParts {
  readonly mover: Mover
  readonly budget: Budget
  readonly redistribution: Redistribution
  readonly draining: Draining
  readonly awaitCastsAsLastHost: (sworm?: string) => Effect.Effect<unknown>
  readonly leave: Effect.Effect<void>
}

export const makeHandoff = (core: Core, { finalStates, heldReplicas }: SnapshotParts): HandoffParts => {
  const mover = new Mover(core, finalStates)
  // The target registers its request handlers in its constructor, and nothing else refers to it.
  new MoveTarget(core, mover.refusals)
  const budget = new Budget(core)
  const withinBudget = makeLeaveBudget(core)
  const redistribution = makeRedistribution(core, mover, budget, withinBudget, finalStates)
  return {
    mover,
    budget,
    redistribution,
    draining: new Draining(core, mover),
    awaitCastsAsLastHost: (sworm) => awaitCastsAsLastHost(core, withinBudget, sworm),
    leave: makeLeave(core, redistribution.handOffAll, withinBudget, heldReplicas.table)
  }
}
