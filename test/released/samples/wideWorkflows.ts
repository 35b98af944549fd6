/** Executions that wait for more clocks, children or jobs than their states can list. */
import { Array as Arr, Effect, Layer, Option, Schema } from "effect"
import { DurableClock, DurableQueue, Workflow } from "effect/workflow"
import assert from "node:assert/strict"
import { becomes } from "../../cluster/wait.ts"
import { defineSample, DELAY_MS } from "../sample.ts"
import { WorkflowsLayer } from "./workflows.ts"

const payload = { key: Schema.String }
const keyed = { payload, success: Schema.String, idempotencyKey: ({ key }: { readonly key: string }) => key }
const Wide = Workflow.make("Wide", keyed)
const Part = Workflow.make("Part", keyed)
const Jobs = DurableQueue.make({ name: "Jobs", ...keyed })

const KEYS = Arr.range(1, 20).map(String)

const clock = (key: string) => Effect.as(DurableClock.sleep({ name: key, duration: DELAY_MS - Number(key) }), key)
const steps = {
  clocks: clock,
  children: (key: string) => Part.execute({ key }),
  jobs: (key: string) => DurableQueue.process(Jobs, { key })
}

const isSuspended = (workflow: typeof Wide | typeof Part, key: string) =>
  becomes(
    `"${key}" is suspended`,
    Effect.map(
      Effect.flatMap(workflow.executionId({ key }), (id) => workflow.poll(id)),
      (result) => Option.getOrNull(result)?._tag
    ),
    "Suspended"
  )

export const sample = defineSample({
  layer: ({ node }) =>
    Layer.mergeAll(
      Wide.toLayer(({ key }) =>
        Effect.map(
          Effect.all(KEYS.map((part) => steps[key as keyof typeof steps](part)), { concurrency: "unbounded" }),
          (results) => results.join()
        )
      ),
      Part.toLayer(({ key }) => clock(key)),
      node === "new" ? DurableQueue.worker(Jobs, ({ key }) => Effect.succeed(key)) : Layer.empty
    ).pipe(Layer.provideMerge(WorkflowsLayer)),
  *write() {
    for (const key of Object.keys(steps)) {
      yield* Wide.execute({ key }, { discard: true })
      yield* isSuspended(Wide, key)
    }
    for (const key of KEYS) yield* isSuspended(Part, key)
  },
  *read() {
    for (const key of Object.keys(steps)) assert.equal(yield* Wide.execute({ key }), KEYS.join())
  }
})
