/** Makes a workflow of a tree. */
import { Duration, Effect, Layer, Schedule, Schema, type Scope } from "effect"
import { Activity, DurableClock, DurableDeferred, DurableQueue, Workflow, type WorkflowEngine } from "effect/workflow"
import type { Engine } from "../engines.ts"
import { type Notes, workflowOf } from "../support.ts"
import { flatten, type Tree } from "./trees.ts"

/** All writes of an execution together take less than half of this. */
export const TICK_MS = 1000

/** The beginning of the note that an activity has run to its end. */
export const ENDED = "ended "

export const Flow = workflowOf("Flow")
const success = Schema.String
const payload = { name: Schema.String, ms: Schema.Number }
const Jobs = DurableQueue.make({ name: "Jobs", payload, success, idempotencyKey: ({ name }) => name })

export const signal = Effect.fnUntraced(function* (key: string, name: string) {
  const deferred = DurableDeferred.make(name, { success })
  const token = yield* DurableDeferred.tokenFromPayload(deferred, { workflow: Flow, payload: { key } })
  yield* DurableDeferred.succeed(deferred, { token, value: name })
})

type Body = Effect.Effect<string, string, Engine | WorkflowEngine.WorkflowInstance | Scope.Scope>

const bodyOf = (tree: Tree, notes: Notes): Body => {
  const { kind, name } = tree
  const ms = "ticks" in tree ? tree.ticks * TICK_MS : 0
  const parts = "parts" in tree ? tree.parts.map((part) => bodyOf(part, notes)) : []
  const failing = (times: number) =>
    notes.step(
      name,
      Effect.delay(
        Effect.flatMap(Activity.CurrentAttempt, (n) =>
          n > times ? Effect.as(notes.note(ENDED + name), name) : Effect.fail(name)),
        ms
      )
    )
  switch (kind) {
    case "activity":
      return failing(0)
    case "failure":
      return failing(1)
    case "retry":
      return Activity.retry(failing(1), { schedule: Schedule.spaced(TICK_MS) }).pipe(
        Effect.provideService(DurableClock.InMemoryThreshold, Duration.zero)
      )
    case "nap":
    case "clock":
      return Effect.as(DurableClock.sleep({ name, duration: ms, inMemoryThreshold: kind === "nap" ? ms : 0 }), name)
    case "signal":
      return DurableDeferred.await(DurableDeferred.make(name, { success }))
    case "job":
      return DurableQueue.process(Jobs, { name, ms })
    case "sequence":
    case "all":
      return Effect.map(Effect.all(parts, { concurrency: kind === "all" ? "unbounded" : 1 }), String)
    case "race":
      return DurableDeferred.raceAll({ name, success, error: Schema.String, effects: [parts[0]!, ...parts.slice(1)] })
    case "plainRace":
      return Effect.raceAll(parts)
    case "child":
      return Flow.execute({ key: name })
    case "discarded":
    case "detached":
      return Effect.as(Flow.execute({ key: name }, { discard: true, detached: kind === "detached" }), name)
    case "caught":
      return Effect.catch(parts[0]!, () => Effect.succeed(name))
    case "undoable":
      return Workflow.withCompensation(parts[0]!, () => Effect.ignore(parts[1]!))
  }
}

export const layerOf = (root: Tree, notes: Notes): Layer.Layer<never, never, Engine> => {
  const all = flatten(root)
  const concurrency = 1 + all.filter(([{ kind }]) => kind === "job").length
  return Layer.merge(
    Flow.toLayer(({ key }) => bodyOf(all.find(([, owner]) => owner === key)![0], notes)),
    DurableQueue.worker(Jobs, ({ ms, name }) => Effect.tap(notes.note(name), Effect.sleep(ms)), { concurrency })
  )
}
