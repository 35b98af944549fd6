// A finalizer can't be interrupted, so only the retry loop can end a call that keeps failing there.
import { assert, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { DurableDeferred } from "effect/workflow"
import { Handoff } from "@sworm/sworm"
import { KEY, Notes, workflowOf } from "./support.ts"
import { Cluster } from "./world.ts"

const Order = workflowOf("Order")
/** No node runs this workflow, so signals to it are retried. */
const Audit = workflowOf("Audit")
const Approval = DurableDeferred.make("Approval")
const approveAudit = DurableDeferred.succeed(Approval, {
  token: DurableDeferred.tokenFromExecutionId(Approval, { workflow: Audit, executionId: "audit" }),
  value: undefined
})

it("a failing call in a finalizer is no longer retried on a node once its execution has moved away", async () => {
  const notes = new Notes()
  const cluster = await new Cluster((node) => {
    const finalizer = Effect.onExit(
      Effect.andThen(notes.note(`calls on ${node}`), approveAudit),
      (exit) => notes.note(`${Exit.hasInterrupts(exit) ? "interrupted" : "ended"} on ${node}`)
    )
    return Order.toLayer(() => Effect.ensuring(Effect.succeed("done"), finalizer))
  }).form("a", "b")
  const id = await cluster.get("a", Order.execute(KEY, { discard: true }))
  await cluster.until("the call is retried", () => cluster.warnings.some((line) => line.includes("is tried again")))
  const [from, to] = notes.count("calls on a") > 0 ? ["a", "b"] : ["b", "a"]

  await cluster.get(from, Handoff.Handoff.use((handoff) => handoff.move("workflow/Order", id, to)))
  await cluster.until("the old node has given up its call", () => notes.lines.length === 3, 30_000)
  assert.sameMembers(notes.lines, [`calls on ${from}`, `interrupted on ${from}`, `calls on ${to}`])
})
