// The children of a workflow end together, and their parent stores their signals more slowly than they come.
import { Effect, Latch, Layer } from "effect"
import { Activity } from "effect/workflow"
import { expect, it } from "vitest"
import { KEY, workflowOf } from "./support.ts"
import { Cluster } from "./world.ts"

const [Parent, Child] = [workflowOf("Parent"), workflowOf("Child")]
const keys = Array.from({ length: 150 }, (_, n) => ({ key: `${n}` }))

it("a parent with a slow store finishes without warnings when its 150 children end at once", async () => {
  const mayEnd = Latch.makeUnsafe(false)
  const program = Layer.merge(
    Parent.toLayer(() =>
      Effect.as(Effect.forEach(keys, (key) => Child.execute(key), { concurrency: "unbounded" }), "done")
    ),
    Child.toLayer(() => Effect.as(Activity.make({ name: "Work", execute: mayEnd.await }), ""))
  )
  const cluster = await new Cluster(() => program, { backend: "strict" }).form("a")
  await cluster.get("a", Parent.execute(KEY, { discard: true }))
  await cluster.pass(5000)
  cluster.world.stores.change({ delay: { minMs: 40, maxMs: 40 } })
  await cluster.get("a", mayEnd.open)
  await cluster.pass(30_000)
  expect(await cluster.get("a", Parent.execute(KEY))).toBe("done")
  expect(cluster.warnings).toEqual([])
})
