/** Prevents a workflow from suspending while one of its branches is storing something. */
import { Effect, Option } from "effect"
import { Workflow, WorkflowEngine } from "effect/workflow"

/**
 * Makes suspending branches wait for `effect`, as they wait for an activity. Otherwise they would interrupt the effect,
 * and a clock or a queue item would start only in the next pass.
 */
export const holdingSuspension = <A, E>(effect: Effect.Effect<A, E>): Effect.Effect<A, E> =>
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
