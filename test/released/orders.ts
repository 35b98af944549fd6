/** The workflows of `shop.ts`. The result of an execution names the node that has run each of its steps. */
import { Effect, Layer, Schema } from "effect"
import { Activity, DurableClock, DurableDeferred, DurableQueue, Workflow } from "effect/workflow"
import type { Step } from "./wallets.ts"

/** The delay of clocks, timers and items: longer than any wait of a test, and shorter than the ten minutes of a key. */
export const DELAY_MS = 240_000

const success = Schema.String
const keyed = { payload: { id: Schema.String }, success, idempotencyKey: ({ id }: { readonly id: string }) => id }

/** The first word of an order's id selects what it waits for. */
export const Order = Workflow.make("Order", { ...keyed, error: Schema.String })
export const Approval = DurableDeferred.make("Approval", { success, error: Schema.String })
const Invoices = DurableQueue.make({ name: "Invoices", ...keyed })

/** Results are large enough to fill parts of the journal's log. */
const PADDING = " ".repeat(9000)

export const layerOrders = (step: Step) => {
  const work = (id: string, name: string) => Effect.map(step(`${id}: ${name}`), (node) => `${name} on ${node}`)
  const activity = (id: string, name: string) =>
    Effect.map(
      Activity.make({ name, success, execute: Effect.map(work(id, name), (result) => result + PADDING) }),
      (result) => result.trim()
    )
  const approval = DurableDeferred.await(Approval)
  const clock = (duration: number) => Effect.as(DurableClock.sleep({ name: "limit", duration }), "rung")
  const race = (limitMs: number) =>
    DurableDeferred.raceAll({ name: "race", success, error: Schema.String, effects: [approval, clock(limitMs)] })
  const waits = {
    activity: (id: string) => activity(id, "pack"),
    clock: () => clock(DELAY_MS),
    deferred: () => approval,
    race: () => race(DELAY_MS),
    longRace: () => race(100 * DELAY_MS),
    queue: (id: string) => DurableQueue.process(Invoices, { id }),
    children: (id: string) =>
      Effect.map(
        Effect.forEach(["activity", "deferred"], (kind) => Order.execute({ id: `${kind} of ${id}` }), {
          concurrency: 2
        }),
        (results) => results.map((result) => `(${result})`).join(" ")
      )
  }
  const orders = Order.toLayer(Effect.fnUntraced(function* ({ id }) {
    const undo = (result: string) => Effect.asVoid(activity(id, `undo ${result}`))
    const reserved = yield* Order.withCompensation(activity(id, "reserve"), undo)
    const awaited = yield* waits[id.split(" ")[0] as keyof typeof waits](id)
    return [reserved, awaited, yield* activity(id, "ship")].join(", ")
  }))
  return Layer.merge(orders, DurableQueue.worker(Invoices, ({ id }) => work(id, "invoice")))
}
