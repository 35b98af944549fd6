/** Keeps a workflow from suspending while one of its branches stores something. */
import { Effect, Option } from "effect"
import { Workflow, WorkflowEngine } from "effect/workflow"

/**
 * Makes branches that suspend wait for this effect, as for an activity. They would interrupt it otherwise, and a clock or an item
 * of a queue would begin only with the next pass.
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
