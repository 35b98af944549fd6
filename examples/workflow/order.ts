/** An order in four steps. If no courier takes it, its payment is refunded. */
import { Console, Effect, Schema } from "effect"
import { Activity, DurableClock, Workflow } from "effect/workflow"

export const Order = Workflow.make("Order", {
  payload: { number: Schema.Int },
  success: Schema.Literal("shipped"),
  error: Schema.Literal("no courier"),
  idempotencyKey: ({ number }) => `${number}`
})

/** Stands for a call to another service. It may be repeated, so a real one passes `Activity.idempotencyKey`. */
const call = (number: number, name: string) =>
  Activity.make({ name, execute: Effect.andThen(Console.log(`order ${number}: ${name}`), Effect.sleep("200 millis")) })

export const OrderLive = Order.toLayer(Effect.fnUntraced(function* ({ number }) {
  yield* Order.withCompensation(call(number, "charge"), () => call(number, "refund"))
  yield* call(number, "pack")
  // without the threshold, a clock of up to a minute sleeps in memory, and begins anew after a crash
  yield* DurableClock.sleep({ name: "until the pickup", duration: "500 millis", inMemoryThreshold: 0 })
  if (number % 3 === 0) return yield* Effect.fail("no courier" as const)
  yield* call(number, "ship")
  return "shipped" as const
}))
