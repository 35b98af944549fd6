// An activity that has run to its end is compensated, whatever interrupts its branch while the result is stored.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Schema, type Scope } from "effect"
import { Activity, DurableClock, Workflow, WorkflowEngine } from "effect/workflow"
import * as Workflows from "@sworm/sworm/workflow"
import { KEY, Notes, untilResult, workflowOf } from "./support.ts"
import { Cluster } from "./world.ts"

const Trip = workflowOf("Trip").annotate(Workflows.ActivityConcurrency, 5)

type Body = Effect.Effect<
  unknown,
  unknown,
  WorkflowEngine.WorkflowEngine | WorkflowEngine.WorkflowInstance | Scope.Scope
>

const both = (...branches: ReadonlyArray<Body>): Body => Effect.all(branches, { concurrency: 2 })
const pause = DurableClock.sleep({ name: "pause", duration: 1000, inMemoryThreshold: 0 })
const replayed = (body: Body): Body => Effect.andThen(Effect.ignore(body), pause)

/** The hotel is booked after 1,000 ms, and a write takes 400 ms from then on. */
const stepsOf = (notes: Notes) => {
  const hotel = notes.step("hotel", Effect.delay(notes.note("booked"), 1000))
  const undoable = (step: Body): Body => Workflow.withCompensation(step, () => Effect.ignore(notes.step("cancel")))
  return {
    hotel,
    undoable,
    booking: undoable(hotel),
    flight: notes.step("flight", Effect.delay(Effect.fail("sold out"), 990)),
    train: notes.step("train", Effect.delay(Effect.succeed("train"), 990)),
    next: notes.step("next")
  }
}

type Plan = (steps: ReturnType<typeof stepsOf>) => Body

const travel = async (plan: Plan, whileStored?: (cluster: Cluster, id: string) => Promise<unknown>) => {
  const notes = new Notes()
  const body = () => Effect.andThen(Effect.ignore(plan(stepsOf(notes))), Effect.fail("failed"))
  const cluster = await new Cluster(() => Trip.toLayer(body), { backend: "strict" }).form("a")
  const id = await cluster.get("a", Trip.execute(KEY, { discard: true }))
  await cluster.until("it begins", () => notes.count("hotel") > 0)
  cluster.world.stores.change({ delay: { minMs: 200, maxMs: 200 } })
  await cluster.pass(980)
  await whileStored?.(cluster, id)
  await cluster.get("a", untilResult(Trip, id, "Complete"))
  return notes.lines.filter((line) => ["booked", "cancel", "next"].includes(line))
}

describe("an activity that has ended is compensated, and its branch goes no further,", () => {
  const plans: Readonly<Record<string, Plan>> = {
    "a sibling fails": ({ booking, flight, next }) => both(flight, Effect.andThen(booking, next), next),
    "code that is not a step fails": ({ booking }) => both(Effect.delay(Effect.fail("no"), 1200), booking),
    "the body ends before its fork": ({ booking, flight }) => Effect.andThen(Effect.forkChild(booking), flight),
    "it loses a race": ({ booking, next, train }) => replayed(Effect.race(train, Effect.andThen(booking, next))),
    "a timeout around the compensation is due": ({ booking }) => Effect.timeout(booking, 1200),
    "a timeout within the compensation is due": ({ hotel, undoable }) => undoable(Effect.timeout(hotel, 1200)),
    "it runs in a fiber of its own": ({ flight, hotel, undoable }) =>
      both(flight, undoable(Effect.timeout(hotel, 9000))),
    "it wins an Activity.raceAll": ({ flight, hotel, undoable }) =>
      replayed(both(flight, undoable(Activity.raceAll("any", [hotel])))),
    "it is nested": ({ booking, flight, next }) =>
      both(
        flight,
        Activity.make({ name: "outer", error: Schema.Unknown, execute: Effect.asVoid(Effect.andThen(booking, next)) })
      ),
    "a replay follows": ({ booking, flight, next }) => replayed(both(flight, Effect.andThen(booking, next))),
    "the branch never pauses": ({ booking, flight }) =>
      both(flight, Effect.andThen(booking, Effect.forever(Effect.void, { disableYield: true })))
  }

  it.each(Object.entries(plans))("if %s", async (_, plan) => {
    assert.deepStrictEqual(await travel(plan), ["booked", "cancel"])
  })

  it("after interruptUnsafe", async () => {
    const lines = await travel(
      ({ booking, next }) => Effect.andThen(booking, next),
      (cluster, id) => cluster.get("a", WorkflowEngine.WorkflowEngine.use((engine) => engine.interruptUnsafe(Trip, id)))
    )
    assert.deepStrictEqual(lines, ["booked", "cancel"])
  })

  it("after an outage of the store", async () => {
    const lines = await travel(({ booking, flight }) => both(flight, booking), async (cluster) => {
      await cluster.pass(300)
      cluster.world.stores.change({ away: "refusing" })
      await cluster.pass(3000)
      cluster.world.stores.heal()
    })
    assert.deepStrictEqual(lines, ["booked", "cancel"])
  })
})
