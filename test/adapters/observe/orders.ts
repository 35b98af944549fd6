/** A node with a completed, a waiting and a stuck execution. */
import { type Context, Effect, Layer } from "effect"
import { DurableDeferred } from "effect/workflow"
import * as Workflows from "@sworm/sworm/workflow"
import { Notes, untilResult, workflowOf } from "../workflow/support.ts"
import { start, type StartOptions } from "./support.ts"

const Order = workflowOf("Order")
const Shown = Order.annotate(Workflows.ShowsKey, true)
export const EVIL = `<img src=x onerror="document.title='broken'">`
export const PIN = "the pin of the card"

export const withOrders = Effect.fnUntraced(function* (options: StartOptions = {}) {
  const notes = new Notes()
  const orders = Order.toLayer(Effect.fnUntraced(function* ({ key }) {
    yield* notes.step(EVIL, Effect.succeed(key === "stuck" ? "x".repeat(600_000) : PIN))
    if (key === "waiting") yield* DurableDeferred.await(DurableDeferred.make("Approval"))
    return PIN
  }))
  const node = yield* start({ also: Layer.provideMerge(orders, Workflows.layer()), hasStore: true, ...options })
  const place = (key: string, tag: "Complete" | "Suspended") =>
    Effect.tap(
      (key === "done" ? Shown : Order).execute({ key }, { discard: true }),
      (id) => untilResult(Order, id, tag)
    )
  const all = Effect.all({
    done: place("done", "Complete"),
    waiting: place("waiting", "Suspended"),
    stuck: place("stuck", "Suspended")
  })
  return {
    ...node,
    notes,
    ids: yield* Effect.provideContext(all, node.services as unknown as Context.Context<Workflows.WorkflowServices>)
  }
})
