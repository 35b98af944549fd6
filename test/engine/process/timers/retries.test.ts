import { expect, it } from "@effect/vitest"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"

const Reminder = Process.make("Reminder", {
  state: Schema.Int,
  protocol: [Rpc.make("Plan"), Rpc.make("Send"), Rpc.make("Sent", { success: Schema.Int })]
})
class Reminders extends Sworm.Service<Reminders>()("Reminders", { processes: [Reminder], durable: false }) {}

it("A timer of a process in memory outlasts an outage of several minutes", () => {
  let isDown = true
  const ReminderLayer = Reminders.toLayer(Reminder, {
    init: () => Effect.succeed(0),
    handlers: {
      Plan: (_, { timers }) => timers.after("Send", "1 second"),
      Send: (_, { state }) => isDown ? Effect.die("the mail server is down") : Ref.update(state, (count) => count + 1),
      Sent: (_, { state }) => Ref.get(state)
    }
  })
  return TestCluster.run(Layer.provide(Reminders.layer, ReminderLayer), { nodes: ["a"] }, function* (cluster) {
    const reminder = cluster.client(Reminders).ensure(Reminder, "one", {})
    yield* Effect.andThen(reminder.Plan(), cluster.advance("3 minutes"))
    isDown = false
    yield* cluster.advance("2 minutes")
    expect(yield* reminder.Sent()).toBe(1)
  })
})
