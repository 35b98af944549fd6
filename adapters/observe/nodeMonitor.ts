/**
 * Monitors one node: counts its calls, looks for stuck executions, and logs when a condition begins or ends. `Setup`
 * runs this monitor even without the option `observe`.
 */
import { Clock, Effect, type Scope } from "effect"
import { Membership } from "../../src/Membership.ts"
import {
  inspectedMembership,
  type NodeInternals,
  nodeInternalsOf
} from "../../src/services/inspection/nodeInternals.ts"
import type { Backend } from "../../src/Sworm.ts"
import { info, logWarning, warn } from "../../src/util/log.ts"
import { CallCounter, type MessageTotals } from "./callCounter.ts"
import { type ConditionFinding, conditionsOf, type NodeObstacles } from "./conditions.ts"
import { type ExecutionScan, makeExecutionScan } from "./executionScan.ts"
import { failingCalls } from "./failingCalls.ts"
import { inboxObstacles, type InboxScan, makeInboxScan } from "./inboxScan.ts"
import { stuckExecutions } from "./stuckExecutions.ts"
import { sharedByCopies } from "../../src/util/sharedByCopies.ts"

const CHECK_EVERY_MS = 10_000
const CHECKS_PER_MINUTE = 60_000 / CHECK_EVERY_MS
/** A warning is logged if the wall clock is set back by at least this much. */
const MIN_CLOCK_SETBACK_MS = 60_000

export interface NodeMonitor {
  readonly calls: CallCounter
  readonly executions: ExecutionScan
  readonly inboxes: InboxScan
  /** Returns the current problems of this node, and those of the workflows and inboxes of the whole cluster. */
  readonly ownObstacles: () => NodeObstacles
}

const logConditionChanges = Effect.fnUntraced(
  function* (before: ReadonlyArray<ConditionFinding>, now: ReadonlyArray<ConditionFinding>) {
    const [previousNames, currentNames] = [
      new Set(before.map((finding) => finding.condition)),
      new Set(now.map((finding) => finding.condition))
    ]
    for (const { advice, condition, text } of now) {
      if (!previousNames.has(condition)) yield* logWarning(`Condition ${condition}: ${text}. What to do: ${advice}`)
    }
    for (const condition of previousNames) {
      if (!currentNames.has(condition)) yield* info(`Condition ${condition} is over on this node`)
    }
  }
)

const logClockSetback = (setbackMs: number): Effect.Effect<void> =>
  setbackMs < MIN_CLOCK_SETBACK_MS ? Effect.void : warn(
    `This node's clock was set back by ${Math.round(setbackMs / 1000)} seconds. Timers keep their times, so even ` +
      "repeated ones may wait that much longer. To end the wait, cancel them and set them again"
  )

const checkPeriodically = Effect.fnUntraced(
  function* (node: string, nodeInternals: NodeInternals, { calls, ownObstacles }: NodeMonitor) {
    /** The call totals at each check of the last minute, oldest first. */
    const totals: Array<ReadonlyArray<MessageTotals>> = [[]]
    let loggedConditions: ReadonlyArray<ConditionFinding> = []
    while (true) {
      const expectedMs = (yield* Clock.currentTimeMillis) + CHECK_EVERY_MS
      yield* Effect.sleep(CHECK_EVERY_MS)
      yield* logClockSetback(expectedMs - (yield* Clock.currentTimeMillis))
      if (totals.push(calls.totals) > CHECKS_PER_MINUTE + 1) totals.shift()
      const callsObstacle = failingCalls(node, totals[0]!, totals.at(-1)!)
      nodeInternals.setObstacles(callsObstacle === undefined ? [] : [callsObstacle])
      const currentConditions = conditionsOf([ownObstacles()])
      yield* logConditionChanges(loggedConditions, currentConditions)
      loggedConditions = currentConditions
    }
  }
)

/** The monitor of each node. A program may put `Observe.layer` on top of `Setup`, and both must share one monitor. */
const watches = /* @__PURE__ */ sharedByCopies("observe/watches", () => new WeakMap<NodeInternals, NodeMonitor>())

/**
 * Returns the monitor of this node. If no monitor is running yet, this effect starts one that stops when the scope
 * closes.
 */
export const monitorNode: Effect.Effect<NodeMonitor, never, Membership | Backend | Scope.Scope> = Effect.gen(
  function* () {
    const membership = yield* inspectedMembership
    const { id } = yield* membership.self
    const nodeInternals = nodeInternalsOf(membership)
    const existingWatch = nodeInternals && watches().get(nodeInternals)
    if (existingWatch !== undefined) return existingWatch
    const executions = yield* makeExecutionScan
    const inboxes = yield* makeInboxScan(nodeInternals)
    const watch: NodeMonitor = {
      calls: new CallCounter(nodeInternals?.recordFailedCall),
      executions,
      inboxes,
      ownObstacles: () => ({
        node: id,
        obstacles: [
          ...nodeInternals?.obstacles() ?? [],
          ...stuckExecutions(executions.summaries()),
          ...inboxObstacles(inboxes.summaries())
        ]
      })
    }
    if (nodeInternals === undefined) return watch
    watches().set(nodeInternals, watch)
    nodeInternals.observeCalls(watch.calls)
    yield* Effect.addFinalizer(() =>
      Effect.sync(() => {
        watches().delete(nodeInternals)
        nodeInternals.observeCalls(undefined)
        nodeInternals.setObstacles([])
      })
    )
    yield* Effect.forkScoped(checkPeriodically(id, nodeInternals, watch))
    return watch
  }
)
