// Nightly only.
import { assert, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { Workflow } from "effect/workflow"
import * as Observe from "@sworm/sworm/observe"
import * as Setup from "@sworm/sworm/setup"
import * as Workflows from "@sworm/sworm/workflow"
import { timeout_ms, waitUntil } from "../../cluster/harness.ts"
import { workflowOf } from "../workflow/support.ts"
import { loggingTo, newFile } from "./support.ts"

const Refund = workflowOf("Refund").annotate(Workflow.SuspendOnFailure, true)

const logsOnce = Effect.fnUntraced(function* (above: Layer.Layer<never, never, Observe.Observed>) {
  const lines: Array<string> = []
  const logged = (): number => lines.filter((line) => line.startsWith("Warn Condition ExecutionsStuck:")).length
  const node = yield* Layer.build(
    Layer.merge(Refund.toLayer(() => Effect.fail("declined")), above).pipe(
      Layer.provideMerge(Workflows.layer()),
      Layer.provide(Setup.layer({ database: yield* newFile })),
      Layer.provide(loggingTo(lines)),
      Layer.fresh
    )
  )
  yield* Effect.provide(Refund.execute({ key: "one" }, { discard: true }), node)
  yield* waitUntil("the condition is logged", Effect.sync(() => logged() > 0))
  // a second watch would log a moment later
  yield* Effect.sleep(500)
  assert.strictEqual(logged(), 1)
})

it.live(
  "a setup logs its conditions once, with or without an Observe layer",
  () => Effect.forEach([Layer.empty, Observe.metrics], logsOnce, { concurrency: "unbounded" }),
  timeout_ms
)
