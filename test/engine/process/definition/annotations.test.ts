// Annotations of effect/cluster on the messages of a process.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Ref, Schema } from "effect"
import { ClusterSchema } from "effect/cluster"
import { Rpc } from "effect/rpc"
import { Memory, Process, Sworm } from "@sworm/sworm"
import { lastWarnings } from "../../../../src/util/log.ts"
import { itVirtual } from "../../../support/virtualTime.ts"
import { Stage } from "../../support.ts"

const Task = Process.make("Task", {
  state: Schema.Int,
  protocol: [
    Rpc.make("Finish").annotate(ClusterSchema.Uninterruptible, true),
    Rpc.make("Begin").annotate(ClusterSchema.Uninterruptible, "client"),
    Rpc.make("Save").annotate(ClusterSchema.Dynamic, (annotations) => annotations),
    Rpc.make("Pay", { payload: { id: Schema.String }, primaryKey: ({ id }) => id }),
    Rpc.make("Get", { success: Schema.Int })
  ]
})
class Tasks extends Sworm.Service<Tasks>()("Tasks", { processes: [Task] }) {}

describe("annotations of effect/cluster", () => {
  itVirtual("Uninterruptible: the handler finishes even if its caller stops waiting", () => {
    const stage = new Stage()
    const work = (_: unknown, { state }: { readonly state: Ref.Ref<number> }) =>
      Effect.andThen(stage.pass("work"), Ref.update(state, (n) => n + 1))
    const TaskLayer = Tasks.toLayer(Task, {
      init: () => Effect.succeed(0),
      handlers: {
        Finish: work,
        Begin: work,
        Save: () => Effect.void,
        Pay: () => Effect.void,
        Get: (_, { state }) => Ref.get(state)
      }
    })
    return Effect.gen(function* () {
      const tasks = yield* Tasks
      yield* tasks.register("one", Task, {})
      const hurried = tasks.client(Task, "one", { timeout: "20 millis" })
      assert.strictEqual((yield* Effect.flip(hurried.Begin())).reason, "Timeout")
      assert.strictEqual((yield* Effect.flip(hurried.Finish())).reason, "Timeout")
      yield* stage.open("work")
      assert.strictEqual(yield* tasks.client(Task, "one").Get(), 1)
      const warnings = lastWarnings().map(({ text }) => text).filter((text) => text.includes(`of "Task"`))
      assert.deepStrictEqual(warnings.map((text) => text.split(": ").slice(0, 2).join(": ")), [
        `Message "Save" of "Task": its annotation Dynamic has no effect here`
      ])
    }).pipe(Effect.provide(Tasks.layer.pipe(Layer.provide(TaskLayer), Layer.provide(Memory.layer))))
  })
})

it.each([
  ["its annotation Persisted", Rpc.make("Save").annotate(ClusterSchema.Persisted, true)],
  ["its annotation WithTransaction", Rpc.make("Save").annotate(ClusterSchema.WithTransaction, true)],
  ["its primaryKey", Rpc.make("Save", { payload: { id: Schema.String }, primaryKey: ({ id }) => id, stream: true })]
])("a message is rejected if %s asks for a guarantee that Sworm doesn't give", (what, message) => {
  const processes = [Process.make("Job", { protocol: [message] })]
  assert.throws(() => Sworm.Service()("Jobs", { processes }), `Message "Save" of "Job": ${what} has no effect`)
})
