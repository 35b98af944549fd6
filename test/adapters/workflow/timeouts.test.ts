// A suspension restarts a timeout, and a resume repeats its step only if nothing has run in its place.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Schema, type Scope } from "effect"
import { DurableDeferred, Workflow, type WorkflowEngine } from "effect/workflow"
import { KEY, Notes, untilResult, workflowOf } from "./support.ts"
import { Cluster } from "./world.ts"

const Order = workflowOf("Order").annotate(Workflow.SuspendOnFailure, true)
const Approval = DurableDeferred.make("Approval")
const approval = Effect.as(DurableDeferred.await(Approval), "approved")
const approve = Effect.flatMap(
  DurableDeferred.tokenFromPayload(Approval, { workflow: Order, payload: KEY }),
  (token) => DurableDeferred.succeed(Approval, { token, value: undefined })
)

type Body = Effect.Effect<
  string,
  unknown,
  WorkflowEngine.WorkflowEngine | WorkflowEngine.WorkflowInstance | Scope.Scope
>

const limit = (body: Body, fallback: Body = Effect.succeed("late")): Body =>
  Effect.timeoutOrElse(body, { duration: 3000, orElse: () => fallback })

/** Runs a body until it is suspended or stuck. */
const start = async (body: Body) => {
  const program = () => Order.toLayer(() => Effect.orDie(body))
  const cluster = await new Cluster(program, { backend: "strict" }).form("a")
  const id = await cluster.get("a", Order.execute(KEY, { discard: true }))
  await cluster.get("a", untilResult(Order, id, "Suspended"))
  const end = async (withinMs = 1000) => (await cluster.get("a", untilResult(Order, id, "Complete"), withinMs)).exit
  return { cluster, id, end }
}

it("a suspension cancels a timeout, and a replay starts it over", async () => {
  const { cluster, end, id } = await start(limit(Effect.andThen(approval, Effect.never)))
  await cluster.pass(4000)
  await cluster.get("a", untilResult(Order, id, "Suspended"), 1000)
  const approvedMs = cluster.nowMs
  await cluster.get("a", approve)
  assert.deepStrictEqual(await end(4000), Exit.succeed("late"))
  assert.isAtLeast(cluster.nowMs - approvedMs, 3000)
})

it("a resume restarts the timeout of a stored race, if it has made the execution stuck", async () => {
  const notes = new Notes()
  const card = notes.step("card", Effect.suspend(() => notes.count("card") > 1 ? Effect.succeed("card") : Effect.never))
  const race = DurableDeferred.raceAll({
    name: "race",
    success: Schema.String,
    error: Schema.String,
    effects: [approval, card]
  })
  const { cluster, end, id } = await start(Effect.timeout(race, 3000))
  await cluster.get("a", Order.resume(id))
  assert.deepStrictEqual(await end(), Exit.succeed("card"))
})

describe("a resume after the timeout of an activity", () => {
  const secondTime = (notes: Notes, name: string, first: Effect.Effect<never, string>): Body =>
    notes.step(name, Effect.suspend(() => notes.count(name) > 1 ? Effect.succeed(name) : first))

  it("repeats only the fallback that has failed, and doesn't wait for the timeout", async () => {
    const notes = new Notes()
    const [card, invoice] = [secondTime(notes, "card", Effect.never), secondTime(notes, "invoice", Effect.fail("no"))]
    const { cluster, end, id } = await start(limit(card, Effect.andThen(invoice, Effect.succeed("billed"))))
    await cluster.get("a", Order.resume(id))
    assert.deepStrictEqual([await end(), notes.lines], [Exit.succeed("billed"), ["card", "invoice", "invoice"]])
  })

  it("runs the activity if a deploy has removed the timeout", async () => {
    const card = secondTime(new Notes(), "card", Effect.never)
    let body = limit(card, approval)
    const { cluster, end, id } = await start(Effect.suspend(() => body))
    body = card
    await cluster.get("a", Order.resume(id))
    assert.deepStrictEqual(await end(), Exit.succeed("card"))
  })
})
