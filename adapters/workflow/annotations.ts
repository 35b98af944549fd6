/** Annotations of workflows that this engine reads. */
import { Context } from "effect"

/**
 * Limits how many of a workflow's activities run concurrently on a node. Additional activities wait. Nested activities
 * and clocks don't count toward the limit. Default: no limit.
 *
 * With `Workflow.make(…).annotate(Workflows.ActivityConcurrency, 20)`, each node runs at most 20 of them.
 */
export const ActivityConcurrency: Context.Reference<number> = Context.Reference("sworm/workflow/ActivityConcurrency", {
  defaultValue: () => Infinity
})

/**
 * Whether lists show the idempotency keys of a workflow's executions. Default `false`, since keys can be private.
 *
 * To show the keys, add `.annotate(Workflows.ShowsKey, true)` to your `Workflow.make(…)`.
 */
export const ShowsKey: Context.Reference<boolean> = Context.Reference("sworm/workflow/ShowsKey", {
  defaultValue: () => false
})
