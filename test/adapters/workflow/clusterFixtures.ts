/** The fixtures that the quick and long tests of workflows in a cluster share. */
import { Effect, Schema } from "effect"
import { DurableDeferred } from "effect/workflow"
import { KEY, workflowOf } from "./support.ts"

export const Flow = workflowOf("Flow")
export const Approval = DurableDeferred.make("Approval", { success: Schema.String })

export const start = Flow.execute(KEY, { discard: true })
export const approve = Effect.flatMap(
  DurableDeferred.tokenFromPayload(Approval, { workflow: Flow, payload: KEY }),
  (token) => DurableDeferred.succeed(Approval, { token, value: "yes" })
)
