// A replay keeps the outcome of a timeout or a defect of the body, although neither is the result of a step.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Schema, type Scope } from "effect"
import { DurableClock, DurableDeferred, DurableQueue, Workflow, type WorkflowEngine } from "effect/workflow"
import type * as Workflows from "@sworm/sworm/workflow"
import { KEY, Notes, untilResult, workflowOf } from "./support.ts"
import { Cluster } from "./world.ts"

const Order = workflowOf("Order")
const Parcel = workflowOf("Parcel")
const Mails = DurableQueue.make({ name: "Mails", payload: { key: Schema.String }, idempotencyKey: ({ key }) => key })

type Services = WorkflowEngine.WorkflowEngine | WorkflowEngine.WorkflowInstance | Scope.Scope | Workflows.QueueServices
type Plan = (notes: Notes) => Effect.Effect<unknown, string, Services>

/** Charges, and fails by `first`. The replay has `second`, and follows a crash during the refund, or a resume after it. */
const replay = async (first: Plan, second: Plan, by: "crash" | "resume" = "crash") => {
  const notes = new Notes()
  let plan = first
  const refund = Effect.ignore(notes.step("refund", Effect.delay(notes.note("refunded"), 500)))
  const charge = Workflow.withCompensation(notes.step("charge"), () => refund)
  const program = () =>
    Layer.mergeAll(
      Order.toLayer(() => Effect.as(Effect.andThen(charge, plan(notes)), "shipped")),
      Parcel.toLayer(() => notes.note("parcel")),
      DurableQueue.worker(Mails, () => Effect.asVoid(notes.note("mail")))
    )
  const cluster = await new Cluster(program, { backend: "strict" }).form("a")
  const id = await cluster.get("a", Order.execute(KEY, { discard: true }))
  await cluster.until("the refund begins", () => notes.count("refund") > 0)
  plan = second
  if (by === "crash") await cluster.restart("a")
  else await cluster.get("a", Effect.andThen(untilResult(Order, id, "Suspended"), Order.resume(id)))
  const { exit } = await cluster.get("a", untilResult(Order, id, "Complete"))
  return { exit, lines: notes.lines.filter((line) => line !== "refund") }
}

describe("an execution whose compensations have begun", () => {
  it("times out again in a replay, and doesn't rerun the interrupted activity", async () => {
    const ship = (ms: number): Plan => (notes) =>
      Effect.mapError(Effect.timeout(notes.step("ship", Effect.delay(Effect.succeed(""), ms)), 3000), () => "late")
    const { exit, lines } = await replay(ship(9000), ship(0))
    assert.deepStrictEqual([exit, lines], [Exit.fail("late"), ["charge", "ship", "refunded"]])
  })

  const corrections: Readonly<Record<string, Plan>> = {
    "its end": () => Effect.void,
    "an activity": (notes) => notes.step("ship"),
    "a child": () => Parcel.execute(KEY),
    "a job": () => DurableQueue.process(Mails, KEY),
    "a wait": () => DurableDeferred.await(DurableDeferred.make("Approval"))
  }

  it.each(Object.entries(corrections))("fails if a corrected program gets to %s", async (_, corrected) => {
    const { exit, lines } = await replay(() => Effect.die("a bug"), corrected)
    assert.include(String(exit), "its compensations have begun")
    assert.deepStrictEqual(lines, ["charge", "refunded"])
  })

  it("fails after a resume, if its error could not be stored", async () => {
    const { exit, lines } = await replay(() => Effect.fail(42 as never), (notes) => notes.step("ship"), "resume")
    assert.deepStrictEqual([exit._tag, lines], ["Failure", ["charge", "refunded"]])
  })
})

describe("an activity that has timed out twice", () => {
  it.each(["a suspension", "a crash", "an interrupt"])(
    "doesn't run again after %s, and its fallback is compensated",
    async (what) => {
      const notes = new Notes()
      const card = notes.step("card", Effect.suspend(() => notes.count("card") > 2 ? Effect.succeed("") : Effect.never))
      const body = Effect.timeout(card, 2000).pipe(
        Effect.retry({ times: 1 }),
        Effect.catch(() => notes.undoable("invoice")),
        Effect.andThen(DurableClock.sleep({ name: "pause", duration: 3000, inMemoryThreshold: 0 })),
        Effect.andThen(Effect.fail("sold out"))
      )
      const cluster = await new Cluster(() => Order.toLayer(() => body), { backend: "strict" })
        .form("a")
      const id = await cluster.get("a", Order.execute(KEY, { discard: true }))
      await cluster.get("a", untilResult(Order, id, "Suspended"))
      if (what === "a crash") await cluster.restart("a")
      if (what === "an interrupt") await cluster.get("a", Order.interrupt(id))
      await cluster.get("a", untilResult(Order, id, "Complete"))
      assert.deepStrictEqual(notes.lines, ["card", "card", "invoice", "undo invoice"])
    }
  )
})

it("a resume repeats an activity whose timeout has made its execution stuck", async () => {
  const notes = new Notes()
  const card = notes.step("card", Effect.suspend(() => notes.count("card") > 1 ? Effect.succeed("paid") : Effect.never))
  const program = () =>
    Order.annotate(Workflow.SuspendOnFailure, true).toLayer(() => Effect.orDie(Effect.timeout(card, 2000)))
  const cluster = await new Cluster(program, { backend: "strict" }).form("a")
  const id = await cluster.get("a", Order.execute(KEY, { discard: true }))
  await cluster.get("a", Effect.andThen(untilResult(Order, id, "Suspended"), Order.resume(id)))
  assert.deepStrictEqual((await cluster.get("a", untilResult(Order, id, "Complete"))).exit, Exit.succeed("paid"))
})
