/** Builds the parts that move processes. */
import type { Effect } from "effect"
import type { Duty } from "../Handoff.ts"
import type { Kinds } from "../kinds/kind.ts"
import type { Core } from "../node/core.ts"
import { awaitCastsAsLastHost } from "./awaitQueuedCasts.ts"
import { Drainer } from "./drain.ts"
import { makeLeave } from "./gracefulLeave.ts"
import { makeLeaveBudget } from "./leaveBudget.ts"
import { ManualMoves } from "./manualMoves.ts"
import { moveOnGossip } from "./moveOnGossip.ts"
import { moveOnStrictBackend } from "./moveOnStrictBackend.ts"
import { makeRebalancer, type Rebalancer } from "./rebalancer.ts"
import { RebalancingBudget } from "./rebalancingBudget.ts"
import { Mover } from "./source.ts"
import { MoveTarget } from "./target.ts"

export interface HandoffParts {
  readonly mover: Mover
  readonly manualMoves: ManualMoves
  readonly budget: RebalancingBudget
  readonly rebalancer: Rebalancer
  readonly draining: Drainer
  readonly awaitCastsAsLastHost: (sworm?: string) => Effect.Effect<unknown>
  readonly leave: Effect.Effect<void>
}

/** What a drain and a leave ask of the other modules. */
export interface HandoffQuestions {
  readonly replicaDuties: () => ReadonlyArray<Duty>
  readonly isRegistering: () => boolean
}

export const makeHandoff = (
  core: Core,
  kinds: Kinds,
  { isRegistering, replicaDuties }: HandoffQuestions
): HandoffParts => {
  const { authority } = core.parts
  const backend = authority === undefined ? moveOnGossip(core) : moveOnStrictBackend(core, authority, kinds)
  const mover = new Mover(core, backend, kinds.exits)
  const manualMoves = new ManualMoves(core.hosts)
  // The target registers its request handlers in its constructor, and nothing else refers to it.
  new MoveTarget(core, backend, mover.rejectedOffers, manualMoves)
  const budget = new RebalancingBudget(core)
  const withinBudget = makeLeaveBudget(core)
  const rebalancer = makeRebalancer(core, mover, manualMoves, budget, withinBudget, kinds)
  return {
    mover,
    manualMoves,
    budget,
    rebalancer,
    draining: new Drainer(core, mover, replicaDuties),
    awaitCastsAsLastHost: (sworm) => awaitCastsAsLastHost(core, withinBudget, sworm),
    leave: makeLeave(core, rebalancer.handOffAll, withinBudget, kinds, isRegistering)
  }
}
