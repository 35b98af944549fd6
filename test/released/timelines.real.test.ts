// Nightly only.
// The timelines of journals that other releases have written. 0.1.3 doesn't record where secrets are. These tests run in virtual time.
import { assert, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { DurableDeferred } from "effect/workflow"
import { KEY, Notes, untilResult, workflowOf } from "../adapters/workflow/support.ts"
import { timeline } from "../adapters/workflow/timelines.ts"
import { Cluster, type Library } from "../adapters/workflow/world.ts"
import { importReleased, latest, type Release } from "./version.ts"

const Flow = workflowOf("Flow")
const Approval = DurableDeferred.make("Approval", { success: Schema.String })

/** Runs an execution on the node `first` until it waits for its approval. A node runs this version unless its id is a release. */
const begin = async (first: string, ...releases: ReadonlyArray<Release>) => {
  const libraries = new Map<string, Library>()
  for (const release of releases) {
    libraries.set(release, {
      Gossip: await importReleased(release, "adapters/gossip/mod.js"),
      Workflows: await importReleased(release, "adapters/workflow/mod.js")
    })
  }
  const notes = new Notes()
  const program = Flow.toLayer(() =>
    Effect.andThen(notes.step("before"), Effect.tap(DurableDeferred.await(Approval), notes.step("after")))
  )
  const libraryOf = (id: string) => libraries.get(id)
  const cluster = await new Cluster((id) => id === "client" ? id : program, { libraryOf }).form(first)
  const executionId = await cluster.get(first, Flow.execute(KEY, { discard: true }))
  await cluster.get(first, untilResult(Flow, executionId, "Suspended"))
  const look = () => cluster.get("client", timeline("Flow", executionId))
  return {
    cluster,
    finishOn: async (id: string) => {
      const token = DurableDeferred.tokenFromExecutionId(Approval, { workflow: Flow, executionId })
      await cluster.get(id, DurableDeferred.succeed(Approval, { token, value: "yes" }))
      assert.strictEqual(await cluster.get(id, Flow.execute(KEY)), "yes")
      assert.deepStrictEqual(notes.lines, ["before", "after"])
    },
    outcomes: async () => (await look()).steps.map(({ outcome }) => outcome),
    shownValues: async () => {
      const { result, steps } = await look()
      return [...steps.map((step) => step.result!.text), result!.text]
    }
  }
}

it(`${latest} continues a journal of this version, and both show all values`, async () => {
  const { cluster, finishOn, outcomes, shownValues } = await begin("new1", latest)
  await cluster.form("client", latest)
  await cluster.leave("new1")
  assert.deepStrictEqual(await outcomes(), ["succeeded", "waiting"])
  await finishOn("client")
  const values = ['"before"', '"yes"', '"after"', '"yes"']
  assert.deepStrictEqual(await shownValues(), values)
  await cluster.form("new2")
  await cluster.leave(latest)
  // This waits until the client has noticed that the node has left.
  await cluster.form()
  assert.deepStrictEqual(await shownValues(), values)
})

it("[U2] this version continues a journal of 7753f74, and the timeline hides that release's values", async () => {
  const { cluster, finishOn, outcomes, shownValues } = await begin("7753f74", "7753f74")
  await cluster.restart("new", "client")
  assert.deepStrictEqual(await outcomes(), ["succeeded", "waiting"])
  await finishOn("client")
  assert.deepStrictEqual(await shownValues(), [undefined, '"yes"', '"after"', '"yes"'])
})

it("[U2] a journal that 22978dd has begun and 7753f74 has finished shows only the values of 22978dd", async () => {
  const { cluster, finishOn, shownValues } = await begin("22978dd", "22978dd", "7753f74")
  await cluster.restart("7753f74")
  await finishOn("7753f74")
  await cluster.restart("new", "client")
  assert.deepStrictEqual(await shownValues(), ['"before"', undefined, undefined, undefined])
})
