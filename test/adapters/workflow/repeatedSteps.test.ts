// An execution that reaches an activity or a clock twice gets stuck, instead of reusing the first result.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Exit, Layer, Schedule, type Scope } from "effect"
import { Activity, DurableClock, DurableDeferred, type WorkflowEngine } from "effect/workflow"
import { KEY, Notes, untilResult, workflowOf } from "./support.ts"
import { Cluster } from "./world.ts"

type Body = Effect.Effect<
  unknown,
  unknown,
  WorkflowEngine.WorkflowEngine | WorkflowEngine.WorkflowInstance | Scope.Scope
>

const [Order, Child] = [workflowOf("Order"), workflowOf("Child")]
const Approval = DurableDeferred.make("Approval")
const approve = Effect.flatMap(
  DurableDeferred.tokenFromPayload(Approval, { workflow: Order, payload: KEY }),
  (token) => DurableDeferred.succeed(Approval, { token, value: undefined })
)
const twice = (step: Body, between: Body = Effect.void): Body => Effect.all([step, between, step])
const pause = (minutes: number): Body => DurableClock.sleep({ name: "pause", duration: `${minutes} minutes` })

/** Runs two rounds with a suspension between them, after which a replay skips the steps inside the first one. */
const inRounds = (round: (number: number) => Body): Body =>
  Effect.all([round(1), DurableClock.sleep({ name: "between", duration: "61 seconds" }), round(2)])

/** Runs a body for 150 seconds. `deploy` replaces the body for the next replay. */
const start = async (bodyOf: (notes: Notes) => Body) => {
  const notes = new Notes()
  let body = bodyOf(notes)
  const program = () =>
    Layer.merge(Order.toLayer(() => Effect.as(Effect.orDie(body), "done")), Child.toLayer(() => Effect.succeed("")))
  const cluster = await new Cluster(program, { backend: "strict" }).form("a")
  const id = await cluster.get("a", Order.execute(KEY, { discard: true }))
  await cluster.pass(150_000)
  const end = async () => (await cluster.get("a", untilResult(Order, id, "Complete"), 1000)).exit
  const isStuck = async () => (await cluster.get("a", untilResult(Order, id, "Suspended"), 1000)).failed === true
  return { cluster, deploy: (next: Body) => void (body = next), end, id, isStuck, notes }
}

describe("an execution gets stuck, also after a resume,", () => {
  it.each<[string, string, (notes: Notes) => Body]>([
    ["in a loop", 'activity "charge"', (notes) => twice(notes.step("charge"))],
    [
      "in concurrent branches",
      'activity "charge"',
      (notes) => Effect.all([notes.step("charge"), notes.step("charge")], { concurrency: 2 })
    ],
    [
      "under Effect.retry",
      'activity "charge"',
      (notes) => Effect.retry(notes.step("charge", Effect.fail("no")), { times: 1 })
    ],
    [
      "inside an activity",
      'activity "charge"',
      (notes) => notes.step("all", Effect.as(Effect.orDie(twice(notes.step("charge"))), ""))
    ],
    ["after a suspension", 'activity "charge"', (notes) => twice(notes.step("charge"), pause(2))],
    [
      "after nested steps",
      'activity "charge"',
      (notes) => twice(notes.step("charge"), notes.step("outer", notes.step("inner")))
    ],
    [
      "after a discarded child",
      'activity "charge"',
      (notes) => twice(notes.step("charge"), Child.execute(KEY, { discard: true }))
    ],
    [
      "inside two activities",
      'activity "charge"',
      (notes) => inRounds((round) => notes.step(`bill ${round}`, notes.step("charge")))
    ],
    [
      "inside two races",
      'activity "charge"',
      (notes) => inRounds((round) => Activity.raceAll(`race ${round}`, [notes.step("charge")]))
    ],
    [
      "at a long clock inside two activities",
      'clock "pause"',
      (notes) => inRounds((round) => notes.step(`wait ${round}`, Effect.as(Effect.orDie(pause(1.1)), "")))
    ],
    ["at a short clock", 'clock "pause"', () => twice(pause(1))],
    ["at a long clock", 'clock "pause"', () => twice(pause(2))]
  ])("%s", async (_, step, bodyOf) => {
    const { cluster, id, isStuck } = await start(bodyOf)
    expect(await isStuck()).toBe(true)
    expect(cluster.warnings.join()).toMatch(new RegExp(`reached the ${step} twice.*Activity\\.retry`))
    await cluster.get("a", Order.resume(id))
    await cluster.pass(5000)
    expect(await isStuck()).toBe(true)
  })
})

describe("no repeat is", () => {
  const failsOnce = (notes: Notes, name: string, failure: Effect.Effect<never, string>) =>
    Effect.suspend(() => notes.count(name) > 1 ? Effect.succeed(name) : failure)

  it.each<[string, ReadonlyArray<string>, (notes: Notes) => Body]>([
    ["a replay", ["one", "two"], (notes) => Effect.all([notes.step("one"), pause(2), notes.step("two")])],
    [
      "an attempt of Activity.retry",
      ["card", "card"],
      (notes) =>
        Activity.retry(notes.step("card", failsOnce(notes, "card", Effect.fail("no"))), {
          schedule: Schedule.spaced(10)
        })
    ],
    [
      "a retried step inside such an attempt",
      ["outer", "inner", "outer"],
      (notes) =>
        Activity.retry(
          notes.step(
            "outer",
            Effect.andThen(
              Activity.retry(notes.step("inner"), { times: 1 }),
              failsOnce(notes, "outer", Effect.fail("no"))
            )
          ),
          { times: 1 }
        )
    ],
    [
      "a clock in such an attempt",
      ["card", "card"],
      (notes) =>
        Activity.retry(Effect.andThen(pause(2), notes.step("card", failsOnce(notes, "card", Effect.fail("no")))), {
          times: 1
        })
    ],
    [
      "an activity that a timeout has interrupted",
      ["card", "card"],
      (notes) =>
        Effect.retry(Effect.timeout(notes.step("card", failsOnce(notes, "card", Effect.never)), 100), { times: 1 })
    ],
    [
      "a step of an activity that is rerun after an interruption",
      ["outer", "inner", "outer"],
      (notes) => notes.step("outer", Effect.andThen(notes.step("inner"), failsOnce(notes, "outer", Effect.interrupt)))
    ]
  ])("%s", async (_, lines, bodyOf) => {
    const { end, notes } = await start(bodyOf)
    expect([await end(), notes.lines]).toEqual([Exit.succeed("done"), lines])
  })
})

it("a stuck execution continues once a deploy has renamed the later step", async () => {
  const { cluster, deploy, end, id, notes } = await start((notes) => twice(notes.step("charge")))
  deploy(Effect.andThen(notes.step("charge"), notes.step("charge 2")))
  await cluster.get("a", Order.resume(id))
  expect([await end(), notes.lines]).toEqual([Exit.succeed("done"), ["charge", "charge 2"]])
})

it("a stuck execution can be interrupted, and runs its compensations", async () => {
  const { cluster, end, id, notes } = await start((notes) => twice(notes.undoable("charge")))
  await cluster.get("a", Order.interrupt(id))
  expect([Exit.hasInterrupts(await end()), notes.lines]).toEqual([true, ["charge", "undo charge"]])
})

it("an execution whose journal has a later step passes the repeat", async () => {
  const rest = (notes: Notes): Body => Effect.andThen(notes.step("ship"), DurableDeferred.await(Approval))
  // This is the journal that an earlier release has left for the body of the deploy.
  const { cluster, deploy, end, notes } = await start((notes) => Effect.andThen(notes.step("charge"), rest(notes)))
  deploy(Effect.andThen(twice(notes.step("charge")), rest(notes)))
  await cluster.get("a", approve)
  expect([await end(), notes.lines]).toEqual([Exit.succeed("done"), ["charge", "ship"]])
})
