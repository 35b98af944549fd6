/**
 * Watches one node: counts its calls, looks for stuck executions, and logs when its conditions begin and end. `Setup` runs this
 * also without `observe`.
 */
import { Clock, Effect, type Scope } from "effect"
import { Membership } from "../../src/Membership.ts"
import type { Registry } from "../../src/Registry.ts"
import { type Inside, inspectedMembership, lookInside } from "../../src/services/inspection/inside.ts"
import { info, logWarning, warn } from "../../src/util/log.ts"
import { CallCounter, type MessageTotals } from "./calls.ts"
import { type ConditionFinding, conditionsOf, type NodeObstacles } from "./conditions.ts"
import { type ExecutionScan, makeExecutionScan } from "./executionScan.ts"
import { failingCalls } from "./failingCalls.ts"
import { stuckExecutions } from "./stuckExecutions.ts"

const LOOK_MS = 10_000
const LOOKS_IN_A_MINUTE = 60_000 / LOOK_MS
/** A wall clock that goes back by less is not logged. */
const MIN_SETBACK_MS = 60_000

export interface NodeWatch {
  readonly calls: CallCounter
  readonly executions: ExecutionScan
  /** The obstacles of this node, and the stuck executions of the cluster. */
  readonly own: () => NodeObstacles
}

const logChanges = Effect.fnUntraced(
  function* (before: ReadonlyArray<ConditionFinding>, now: ReadonlyArray<ConditionFinding>) {
    const [held, holds] = [new Set(before.map((one) => one.condition)), new Set(now.map((one) => one.condition))]
    for (const { advice, condition, text } of now) {
      if (!held.has(condition)) yield* logWarning(`Condition ${condition}: ${text}. What to do: ${advice}`)
    }
    for (const condition of held) if (!holds.has(condition)) yield* info(`Condition ${condition} is over on this node`)
  }
)

const logSetback = (backMs: number): Effect.Effect<void> =>
  backMs < MIN_SETBACK_MS ? Effect.void : warn(
    `This node's clock was set back by ${Math.round(backMs / 1000)} seconds. Timers keep their times, so even ` +
      "repeated ones may wait that much longer. To end the wait, cancel them and set them again"
  )

const lookPeriodically = Effect.fnUntraced(function* (node: string, inside: Inside, { calls, own }: NodeWatch) {
  /** The totals at each look of the last minute. */
  const totals: Array<ReadonlyArray<MessageTotals>> = [[]]
  let logged: ReadonlyArray<ConditionFinding> = []
  while (true) {
    const expectedMs = (yield* Clock.currentTimeMillis) + LOOK_MS
    yield* Effect.sleep(LOOK_MS)
    yield* logSetback(expectedMs - (yield* Clock.currentTimeMillis))
    if (totals.push(calls.totals) > LOOKS_IN_A_MINUTE + 1) totals.shift()
    const failing = failingCalls(node, totals[0]!, totals.at(-1)!)
    inside.setObstacles(failing === undefined ? [] : [failing])
    const found = conditionsOf([own()])
    yield* logChanges(logged, found)
    logged = found
  }
})

/** A node has one watch, although a program may put `Observe.layer` on top of `Setup`. */
const watches = new WeakMap<Inside, NodeWatch>()

/** Returns the watch of this node. If it has none, starts one that ends with the scope. */
export const watchNode: Effect.Effect<NodeWatch, never, Membership | Registry | Scope.Scope> = Effect.gen(function* () {
  const membership = yield* inspectedMembership
  const { id } = yield* membership.self
  const inside = lookInside(membership)
  const known = inside && watches.get(inside)
  if (known !== undefined) return known
  const executions = yield* makeExecutionScan
  const watch: NodeWatch = {
    calls: new CallCounter(),
    executions,
    own: () => ({ node: id, obstacles: [...inside?.obstacles() ?? [], ...stuckExecutions(executions.summaries())] })
  }
  if (inside === undefined) return watch
  watches.set(inside, watch)
  inside.observeCalls(watch.calls)
  yield* Effect.addFinalizer(() =>
    Effect.sync(() => {
      watches.delete(inside)
      inside.observeCalls(undefined)
      inside.setObstacles([])
    })
  )
  yield* Effect.forkScoped(lookPeriodically(id, inside, watch))
  return watch
})
