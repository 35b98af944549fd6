/** Annotations of workflows that this engine reads. */
import { Context } from "effect"

/**
 * How many activities of a workflow run at once on a node; the others wait. Nested activities and clocks take no slot. Default:
 * no limit.
 */
export const ActivityConcurrency: Context.Reference<number> = Context.Reference("sworm/workflow/ActivityConcurrency", {
  defaultValue: () => Infinity
})

/** Whether lists show the idempotency keys of a workflow's executions. Default `false`, since keys can be private. */
export const ShowsKey: Context.Reference<boolean> = Context.Reference("sworm/workflow/ShowsKey", {
  defaultValue: () => false
})
