// Journals with durations and the places of secrets, beside a release that knows neither. In virtual time.
import { assert, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { DurableDeferred } from "effect/workflow"
import { KEY, Notes, untilResult, workflowOf } from "../workflow/support.ts"
import { timeline } from "../workflow/timelines.ts"
import { Cluster, type Library } from "../workflow/world.ts"
import { importReleased } from "./version.ts"

const Flow = workflowOf("Flow")
const Approval = DurableDeferred.make("Approval", { success: Schema.String })

it("0.1.3 goes on with a journal of this version, and the values that it stores stay hidden", async () => {
  const released: Library = {
    Gossip: await importReleased("7753f74", "adapters/gossip/mod.js"),
    Workflows: await importReleased("7753f74", "adapters/workflow/mod.js")
  }
  const notes = new Notes()
  const program = Flow.toLayer(() =>
    Effect.andThen(notes.step("before"), Effect.tap(DurableDeferred.await(Approval), notes.step("after")))
  )
  const libraryOf = (id: string) => id === "old" ? released : undefined
  const cluster = await new Cluster((id) => id === "client" ? id : program, { libraryOf }).form("new1", "client")
  const executionId = await cluster.get("client", Flow.execute(KEY, { discard: true }))
  await cluster.get("client", untilResult(Flow, executionId, "Suspended"))
  const look = () => cluster.get("client", timeline("Flow", executionId))
  await cluster.form("old")
  await cluster.leave("new1")
  assert.deepStrictEqual((await look()).steps.map(({ outcome }) => outcome), ["succeeded", "waiting"])
  const token = DurableDeferred.tokenFromExecutionId(Approval, { workflow: Flow, executionId })
  await cluster.get("client", DurableDeferred.succeed(Approval, { token, value: "yes" }))
  assert.strictEqual(await cluster.get("client", Flow.execute(KEY)), "yes")
  assert.deepStrictEqual(notes.lines, ["before", "after"])
  await cluster.form("new2")
  await cluster.leave("old")
  const { result, steps } = await look()
  const texts = [...steps.map((step) => step.result!.text), result!.text]
  assert.deepStrictEqual(texts, ['"before"', undefined, undefined, undefined])
})
