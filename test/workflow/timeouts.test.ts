// A timeout outlasts a suspension, and a resume repeats its step only if nothing has run in its place.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, type Scope } from "effect"
import { DurableClock, DurableDeferred, Workflow, type WorkflowEngine } from "effect/workflow"
import { KEY, Notes, untilResult, workflowOf } from "./support.ts"
import { Cluster } from "./world.ts"

const Order = workflowOf("Order").annotate(Workflow.SuspendOnFailure, true)
const Approval = DurableDeferred.make("Approval")
const approval = Effect.as(DurableDeferred.await(Approval), "approved")
const approve = Effect.flatMap(
  DurableDeferred.tokenFromPayload(Approval, { workflow: Order, payload: KEY }),
  (token) => DurableDeferred.succeed(Approval, { token, value: undefined })
)
const clock = (duration: number) => DurableClock.sleep({ name: "pause", duration, inMemoryThreshold: 0 })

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
  const cluster = await new Cluster(program, { backend: "strict", transactions: true }).form("a")
  const id = await cluster.get("a", Order.execute(KEY, { discard: true }))
  await cluster.get("a", untilResult(Order, id, "Suspended"))
  const end = async (withinMs = 1000) => (await cluster.get("a", untilResult(Order, id, "Complete"), withinMs)).exit
  return { cluster, id, end }
}

describe("a timeout around a wait", () => {
  it("fires at its first deadline, although the execution has woken in between", async () => {
    const { end } = await start(limit(Effect.andThen(clock(2000), approval)))
    assert.deepStrictEqual(await end(3500), Exit.succeed("late"))
  })

  it("wins against a signal that comes after an outage", async () => {
    const { cluster, end } = await start(Effect.delay(limit(approval), 500))
    cluster.world.crash("a")
    await cluster.pass(4000)
    await cluster.form("a")
    await cluster.get("a", approve)
    assert.deepStrictEqual(await end(), Exit.succeed("late"))
  })

  it("loses against a signal in time, also in a replay after its deadline", async () => {
    const { cluster, end } = await start(Effect.tap(limit(Effect.tap(approval, Effect.sleep(100))), clock(4000)))
    await cluster.get("a", approve)
    assert.deepStrictEqual(await end(5000), Exit.succeed("approved"))
  })

  it("lets a short sleep end, and keeps its deadline after an activity that has waited", async () => {
    const notes = new Notes()
    const steps = Effect.all([notes.step("a", Effect.as(clock(2000), "")), Effect.sleep(100), notes.step("b")])
    const wake = DurableClock.sleep({ name: "wake", duration: 100, inMemoryThreshold: 0 })
    const { end } = await start(limit(steps.pipe(Effect.andThen(wake), Effect.andThen(approval))))
    assert.deepStrictEqual([await end(3500), notes.count("b")], [Exit.succeed("late"), 1])
  })

  it("doesn't delay an interrupt", async () => {
    const { cluster, end, id } = await start(limit(approval))
    await cluster.get("a", Order.interrupt(id))
    assert.isTrue(Exit.hasInterrupts(await end()))
  })

  it("begins anew after a resume, if it has made the execution stuck", async () => {
    const { cluster, end, id } = await start(Effect.timeout(Effect.andThen(clock(1000), approval), 3000))
    await cluster.pass(4000)
    await cluster.get("a", Effect.andThen(Order.resume(id), Effect.delay(approve, 2000)))
    assert.deepStrictEqual(await end(), Exit.succeed("approved"))
  })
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
