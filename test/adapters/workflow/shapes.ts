/** Workflows that tempt a replay to take another path: whatever has timed out succeeds once its fallback has begun. */
import { Effect, Layer, Schedule, Schema, type Scope } from "effect"
import { Activity, DurableClock, DurableDeferred, DurableQueue, Workflow, type WorkflowEngine } from "effect/workflow"
import type { Engine } from "./engines.ts"
import { Notes, workflowOf } from "./support.ts"
import type { Cluster, Program } from "./world.ts"

export const Shape = workflowOf("Shape")
const Child = workflowOf("Child")
const Jobs = DurableQueue.make({ name: "Jobs", payload: { key: Schema.String }, idempotencyKey: ({ key }) => key })
const Late = DurableDeferred.make("Late")

/** The duration of a timeout that must not fire. It outlasts any fault, and is over before the last replay. */
const AMPLE_MS = 30_000

type Body = Effect.Effect<unknown, unknown, Engine | WorkflowEngine.WorkflowInstance | Scope.Scope>

const inTurn = (...parts: ReadonlyArray<Body>): Body => Effect.all(parts)
const together = (...parts: ReadonlyArray<Body>): Body => Effect.all(parts, { concurrency: "unbounded" })
const clock = (name: string, duration: number) => DurableClock.sleep({ name, duration, inMemoryThreshold: 0 })
const activity = (name: string, execute: Body): Body =>
  Activity.make({ name, error: Schema.Unknown, execute: Effect.asVoid(execute) })
const storedRace = (name: string, one: Body, other: Body): Body =>
  DurableDeferred.raceAll({
    name,
    success: Schema.Void,
    error: Schema.Unknown,
    effects: [Effect.asVoid(one), Effect.asVoid(other)]
  })
/** Runs a body beside an activity, since a suspension would cancel its timeouts. */
const awake = (body: Body): Body => together(activity("busy", Effect.sleep(4000)), body)
const signal = DurableDeferred.await(Late)

export const sendSignal = (key: string, workflow: typeof Shape | typeof Child = Shape) =>
  Effect.flatMap(
    DurableDeferred.tokenFromPayload(Late, { workflow, payload: { key } }),
    (token) => DurableDeferred.succeed(Late, { token, value: undefined })
  )

const partsOf = (key: string, notes: Notes) => {
  const step = (name: string): Body => notes.undoable(name)
  const fallback = inTurn(step("fallback"), sendSignal(key), sendSignal(key, Child))
  const orFallback = (body: Body): Body => Effect.catch(body, () => fallback)
  return {
    notes,
    step,
    fallback,
    orFallback,
    limit: (body: Body, ms = 2000): Body => orFallback(Effect.timeout(body, ms)),
    slow: activity("slow", Effect.suspend(() => notes.count("fallback") > 0 ? notes.note("slow") : Effect.never)),
    child: Child.execute({ key }),
    job: DurableQueue.process(Jobs, { key })
  }
}

type Plan = (parts: ReturnType<typeof partsOf>) => Body

/** Each shape has the steps that it takes. It then sleeps and fails, which undoes them in reverse. */
export const shapes: Readonly<Record<string, readonly [steps: string, plan: Plan]>> = {
  "an activity": ["fallback", ({ limit, slow }) => limit(slow)],
  "a signal": ["fallback", ({ limit }) => awake(limit(signal))],
  "a child": ["fallback", ({ child, limit }) => awake(limit(child))],
  "a job": ["fallback", ({ job, limit }) => awake(limit(job))],
  "a clock": ["fallback", ({ limit }) => awake(limit(clock("long", AMPLE_MS)))],
  "a signal in an activity": ["fallback", ({ limit }) => awake(limit(activity("outer", signal)))],
  "several steps": ["fallback", ({ child, limit, slow }) => limit(together(signal, child, slow))],
  "a stored race": ["fallback", ({ child, limit }) => awake(limit(storedRace("race", signal, child)))],
  "a later step": [
    "a b fallback",
    ({ limit, slow, step }) => limit(inTurn(step("a"), Effect.sleep(500), step("b"), slow))
  ],
  "a second wait": ["fallback", ({ limit }) => awake(limit(inTurn(clock("first", 1000), signal)))],
  "a pause": ["fallback", ({ limit, notes }) => {
    const pause = Effect.suspend(() => Effect.sleep(notes.count("fallback") > 0 ? 1 : 3000))
    return limit(inTurn(activity("first", Effect.void), pause))
  }],
  "twelve timeouts": [
    "fallback",
    ({ orFallback, slow }) => orFallback(Effect.retry(Effect.timeout(slow, 200), { times: 11 }))
  ],
  "nested timeouts": [
    "fallback",
    ({ limit, slow }) => limit(Effect.retry(Effect.timeout(slow, 400), Schedule.spaced(350)))
  ],
  "a second try": ["fallback slow!", ({ limit, slow }) => inTurn(limit(slow), limit(slow))],
  "a reminder": [
    "fallback a",
    ({ limit, step }) => awake(together(limit(inTurn(signal, step("a")), AMPLE_MS), limit(signal)))
  ],
  "a wait in time": [
    "a",
    ({ limit, step }) => limit(inTurn(clock("short", 1000), Effect.sleep(500), step("a")), AMPLE_MS)
  ],
  "a race with a sleep": [
    "fallback",
    ({ fallback }) =>
      awake(
        Effect.flatMap(Effect.race(signal, Effect.as(Effect.sleep(2000), "late")), (is) => is ? fallback : Effect.void)
      )
  ],
  "a timeout in a race": [
    "a",
    ({ step }) => awake(inTurn(Effect.race(Effect.timeout(signal, 1000), clock("other", 3000)), step("a")))
  ],
  "a wait after a stored race": [
    "fallback",
    ({ limit }) => awake(inTurn(storedRace("race", signal, Effect.sleep(1000)), limit(signal)))
  ],
  "a sibling that fails": [
    "fallback",
    ({ orFallback, slow }) => orFallback(together(slow, Effect.delay(Effect.fail("no"), 2000)))
  ],
  "a failure that a replay lacks": ["a", ({ notes, step }) =>
    inTurn(
      Workflow.addFinalizer(() => clock("undoing", 3000)),
      step("a"),
      Effect.suspend(() => notes.count("undo a") > 0 ? step("b") : Effect.fail("no"))
    )]
}

/** The effects of a shape. A step with `!` has no compensation. */
export const expectedOf = (key: string): ReadonlyArray<string> => {
  const steps = shapes[key]![0].split(" ")
  const undone = steps.filter((name) => !name.endsWith("!")).reverse()
  return [...steps.map((name) => name.replace("!", "")), ...undone.map((name) => `undo ${name}`), "Failure"]
}

/** One execution of each of some shapes. */
export class ShapeRuns {
  readonly #notes: ReadonlyMap<string, Notes>

  constructor(keys: ReadonlyArray<string>) {
    this.#notes = new Map(keys.map((key) => [key, new Notes()]))
  }

  readonly program = (): Program =>
    Layer.mergeAll(
      Shape.toLayer(({ key }) =>
        inTurn(shapes[key]![1](partsOf(key, this.#notes.get(key)!)), clock("last", AMPLE_MS)).pipe(
          Effect.mapError(String),
          Effect.andThen(Effect.fail("no"))
        )
      ),
      Child.toLayer(() => Effect.as(signal, "child")),
      DurableQueue.worker(Jobs, ({ key }) => this.#notes.get(key)!.has("fallback"))
    )

  forEach<A>(cluster: Cluster, act: (key: string, id: string) => Effect.Effect<A, never, Engine>): Promise<Array<A>> {
    const one = (key: string) => Effect.flatMap(Shape.executionId({ key }), (id) => act(key, id))
    return cluster.get("a", Effect.forEach(this.#notes.keys(), one, { concurrency: "unbounded" }))
  }

  /** Waits for all, and returns the effects and the outcome of each. */
  async finish(cluster: Cluster): Promise<Record<string, ReadonlyArray<string>>> {
    const isUndone = ({ lines }: Notes): boolean => lines.at(-1)?.startsWith("undo") === true
    await cluster.world.timeline.pass(cluster.nowMs + 3 * AMPLE_MS, () => [...this.#notes.values()].every(isUndone))
    await cluster.pass(1000)
    return Object.fromEntries(
      await this.forEach(cluster, (key, id) =>
        Effect.map(Shape.poll(id), (result) => {
          const outcome = result._tag === "Some" && result.value._tag === "Complete" ? result.value.exit._tag : "no end"
          return [key, [...this.#notes.get(key)!.lines, outcome]] as const
        }))
    )
  }
}
