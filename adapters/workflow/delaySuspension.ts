/** Prevents a workflow from suspending while one of its branches is storing something. */
import { Effect, Option } from "effect"
import { Workflow, WorkflowEngine } from "effect/workflow"

/**
 * Runs `effect`, and makes other branches of the workflow wait for it before they suspend, as they wait for an
 * activity. Otherwise the suspension would interrupt `effect`, and the clock or queue item that it stores would start
 * only in the next replay.
 */
export const delaySuspension = <A, E>(effect: Effect.Effect<A, E>): Effect.Effect<A, E> =>
  Effect.flatMap(
    Effect.serviceOption(WorkflowEngine.WorkflowInstance),
    Option.match({
      onNone: () => effect,
      onSome: (instance) =>
        Effect.provideService(
          Workflow.wrapActivityResult(effect, () => false),
          WorkflowEngine.WorkflowInstance,
          instance
        )
    })
  )
