/** Annotations of workflows that this engine reads. */
import { Context } from "effect"

/**
 * Limits how many of a workflow's activities run concurrently on a node. Additional activities wait. Nested activities
 * and clocks don't count toward the limit. Default: no limit.
 */
export const ActivityConcurrency: Context.Reference<number> = Context.Reference("sworm/workflow/ActivityConcurrency", {
  defaultValue: () => Infinity
})

/** Whether lists show the idempotency keys of a workflow's executions. Default `false`, since keys can be private. */
export const ShowsKey: Context.Reference<boolean> = Context.Reference("sworm/workflow/ShowsKey", {
  defaultValue: () => false
})
