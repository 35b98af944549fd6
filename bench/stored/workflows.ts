/** Steps of workflows a second, beside effect's `ClusterWorkflowEngine` on the same database. The activities do nothing. */
import { Effect, Layer, Schema } from "effect"
import { ClusterWorkflowEngine, SingleRunner } from "effect/cluster"
import { Digest } from "effect/crypto"
import { SqlClient } from "effect/sql"
import { Activity, Workflow, type WorkflowEngine } from "effect/workflow"
import * as Workflows from "@sworm/sworm/workflow"
import { start } from "../counters.ts"
import { eachWanted, type Figures, measure, type Options } from "../measure.ts"
import { type Database, FLUSHED_SQLITE, type Kind, openDatabases } from "./databases.ts"
import { CALLERS, expectAnswer, timedRound } from "./load.ts"
import { alone } from "./program.ts"

const ROUNDS = 5

const Steps = Workflow.make("Steps", {
  payload: { id: Schema.Int, steps: Schema.Int, bytes: Schema.Int },
  success: Schema.Int,
  idempotencyKey: ({ id }) => `${id}`
})

const StepsLive = Steps.toLayer(Effect.fnUntraced(function* ({ bytes, steps }) {
  const execute = Effect.succeed("x".repeat(bytes))
  let total = 0
  for (let n = 0; n < steps; n++) {
    total += (yield* Activity.make({ name: `step ${n}`, success: Schema.String, execute })).length
  }
  return total
}))

interface Shape {
  readonly callers: number
  readonly steps: number
  readonly bytes: number
  readonly roundMs: number
}

type StepRound = (shape: Shape) => Promise<number>

const startEngine = async (engine: Layer.Layer<WorkflowEngine.WorkflowEngine, unknown>): Promise<StepRound> => {
  const { run } = await start(Layer.provideMerge(StepsLive, engine))
  let executions = 0
  return async ({ bytes, callers, roundMs, steps }) => {
    const execute = async (): Promise<void> =>
      expectAnswer("an execution", await run(Steps.execute({ id: executions++, steps, bytes })), steps * bytes)
    return steps * (await timedRound(callers, roundMs, execute)).perSecond
  }
}

const startYardstick = ({ client, kind }: Database): Promise<StepRound> | undefined => {
  const database = client()
  if (database === undefined) return undefined
  const flushing = SqlClient.SqlClient.use((sql) =>
    Effect.forEach(kind === "sqlite" ? FLUSHED_SQLITE : [], (text) => sql.unsafe(text))
  )
  return startEngine(ClusterWorkflowEngine.layer.pipe(
    Layer.provide(SingleRunner.layer({ runnerStorage: "memory" })),
    Layer.provide([Layer.provideMerge(Layer.effectDiscard(flushing), database), Digest.layerWebCrypto])
  ))
}

/** A round ends with the executions that have begun within its time, so the last shape makes one, and many callers need long rounds. */
const shapesOf = ({ quick }: Options): Readonly<Record<string, Shape>> => ({
  "workflow": { callers: 1, steps: 10, bytes: 1, roundMs: quick ? 200 : 1000 },
  "workflow.100": { callers: CALLERS, steps: 10, bytes: 1, roundMs: quick ? 200 : 5000 },
  "workflow.long": { callers: 1, steps: quick ? 100 : 1000, bytes: 1000, roundMs: 1 }
})

export const workflowFigures = (kind: Kind): Figures => async (wanted, options) => {
  const newDatabase = await openDatabases(kind)
  const own = await startEngine(Workflows.layer().pipe(Layer.provide(alone), Layer.provide(newDatabase().stores)))
  const database = newDatabase()
  const other = await startYardstick(database)
  const figureOf = ([name, shape]: readonly [string, Shape]) => {
    const id = `stored.${kind}.${name}`
    const yardsticks = other === undefined ? [] : [{ name: "ClusterWorkflowEngine", round: () => other(shape) }]
    const params = { ...shape, database: database.version }
    return [
      id,
      () => measure({ id, unit: "ops/s", params, rounds: ROUNDS, round: () => own(shape), yardsticks }, options)
    ] as const
  }
  await eachWanted(wanted, Object.fromEntries(Object.entries(shapesOf(options)).map(figureOf)))
}
