// A timeout has the outcome that it would have without suspensions, whatever it limits, and keeps it in a replay.
import { assert, it } from "@effect/vitest"
import { Effect, Exit, Fiber, Layer, Schema, type Scope } from "effect"
import { DurableClock, DurableDeferred, Workflow, type WorkflowEngine } from "effect/workflow"
import { KEY, Notes, untilResult, workflowOf } from "./support.ts"
import { Cluster } from "./world.ts"

type Body<A = string> = Effect.Effect<
  A,
  string,
  WorkflowEngine.WorkflowEngine | WorkflowEngine.WorkflowInstance | Scope.Scope
>

const Order = workflowOf("Order").annotate(Workflow.SuspendOnFailure, true)
const Child = workflowOf("Child")
const unsent = DurableDeferred.await(DurableDeferred.make("Unsent"))
const step = (name: string, then?: Body): Body => new Notes().step(name, then)
const clock = (name: string, duration = 1000): Body =>
  Effect.as(DurableClock.sleep({ name, duration, inMemoryThreshold: 0 }), name)
const race = (name: string, branch: Body): Body =>
  DurableDeferred.raceAll({
    name,
    success: Schema.String,
    error: Schema.String,
    effects: [Effect.as(unsent, ""), branch]
  })
const rounds = (round: (name: string) => Body): Body<unknown> => Effect.forEach(["1", "2", "3", "4"], round)
const limit = (body: Body<unknown>, duration = 3000): Body =>
  Effect.timeoutOrElse(Effect.as(body, "in time"), { duration, orElse: () => Effect.succeed("late") })
const pausing = (ms: number): Body => limit(Effect.all([clock("1"), step("a"), Effect.sleep(ms), step("b")]))

const start = async (body: Body) => {
  const program = () => Layer.merge(Order.toLayer(() => body), Child.toLayer(() => Effect.as(unsent, "")))
  const cluster = await new Cluster(program, { backend: "strict", transactions: true }).form("a")
  return { cluster, id: await cluster.get("a", Order.execute(KEY, { discard: true })) }
}

it.each<readonly [string, string, Body]>([
  ["a short sleep after a wait", "in time", pausing(200)],
  ["a long sleep after a wait", "late", pausing(2500)],
  [
    "a sleep beside a waiting branch",
    "in time",
    Effect.zipWith(pausing(200), clock("2", 4000), (first) => first, { concurrent: true })
  ],
  ["polling in a race", "in time", limit(Effect.race(unsent, rounds((name) => Effect.delay(step(name), 200))))],
  ["a loop of stored races", "late", limit(rounds((name) => race(name, clock(name))))],
  ["a loop of waiting activities", "late", limit(rounds((name) => step(name, clock(name))))],
  [
    "a second wait beside a forked one",
    "in time",
    Effect.andThen(
      Effect.all([Effect.forkChild(unsent), step("a"), limit(clock("1"), 1500)]),
      limit(clock("2"))
    )
  ],
  [
    "a second join",
    "in time",
    Effect.flatMap(
      Effect.forkChild(clock("1")),
      (fiber) => Effect.andThen(limit(Fiber.join(fiber), 300), limit(Fiber.join(fiber)))
    )
  ]
])("under a timeout, %s is %s", async (_, expected, body) => {
  const { cluster, id } = await start(Effect.tap(body, clock("replay", 4000)))
  assert.deepStrictEqual((await cluster.get("a", untilResult(Order, id, "Complete"))).exit, Exit.succeed(expected))
})

it.each<readonly [string, Body<unknown>]>([
  ["a child", Child.execute(KEY)],
  ["a stored race", race("1", clock("1", 9000))],
  ["a waiting activity", step("a", clock("1", 9000))],
  ["a wait beside a sleep", Effect.all([unsent, Effect.sleep(500)], { concurrency: 2 })],
  ["a failure after a wait", Effect.andThen(clock("1"), step("a", Effect.fail("no")))]
])("under a timeout, %s suspends the execution", async (_, body) => {
  const { cluster, id } = await start(limit(body, 9000))
  await cluster.pass(2000)
  assert.strictEqual((await cluster.get("a", untilResult(Order, id, "Suspended"), 1000))._tag, "Suspended")
})

it("a resume begins the timeout of a stored race anew", async () => {
  const timed = Effect.timeout(Effect.andThen(race("1", clock("1", 4500)), clock("2")), 3000)
  const { cluster, id } = await start(Effect.orDie(timed))
  await cluster.pass(4000)
  await cluster.get("a", Order.resume(id))
  assert.deepStrictEqual((await cluster.get("a", untilResult(Order, id, "Complete"), 3000)).exit, Exit.succeed("2"))
})
