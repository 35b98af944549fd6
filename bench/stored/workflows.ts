/** Steps of workflows a second, beside effect's `ClusterWorkflowEngine` and Temporal. The activities do nothing. */
import { Effect, Layer, Schema } from "effect"
import { ClusterWorkflowEngine, SingleRunner } from "effect/cluster"
import { Digest } from "effect/crypto"
import { SqlClient } from "effect/sql"
import { Activity, Workflow, type WorkflowEngine } from "effect/workflow"
import * as Workflows from "@sworm/sworm/workflow"
import { eachWanted, type Figures, measure, type Options, type Yardstick } from "../measure.ts"
import { start } from "../program.ts"
import { type Execute, startTemporal } from "../yardsticks/temporal.ts"
import { type Database, FLUSHED_SQLITE, type Kind, openDatabases } from "./databases.ts"
import { CALLERS, expectAnswer, timedRound, warmUpMsOf } from "./load.ts"
import { nodeAt } from "./program.ts"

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

let executions = 0

const stepRate = async (execute: Execute, { bytes, callers, roundMs, steps }: Shape): Promise<number> => {
  const checked = async (): Promise<void> =>
    expectAnswer("an execution", await execute({ id: executions++, steps, bytes }), steps * bytes)
  return steps * (await timedRound(callers, roundMs, checked)).perSecond
}

const startEngine = async (engine: Layer.Layer<WorkflowEngine.WorkflowEngine, unknown>): Promise<Execute> => {
  const { run } = await start(Layer.provideMerge(StepsLive, engine))
  return (payload) => run(Steps.execute(payload))
}

const startYardstick = ({ client, kind }: Database): Promise<Execute> | undefined => {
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
const shapesOf = ({ quick, roundMs }: Options): Readonly<Record<string, Shape>> => ({
  "workflow": { callers: 1, steps: 10, bytes: 1, roundMs: roundMs ?? (quick ? 200 : 1000) },
  "workflow.100": { callers: CALLERS, steps: 10, bytes: 1, roundMs: quick ? 200 : 5000 },
  "workflow.long": { callers: 1, steps: quick ? 100 : 1000, bytes: 1000, roundMs: 1 }
})

export const workflowFigures = (kind: Kind): Figures => async (wanted, options) => {
  const newDatabase = await openDatabases(kind)
  const own = await startEngine(Layer.provide(Workflows.layer(), nodeAt(newDatabase().place)))
  const database = newDatabase()
  const other = await startYardstick(database)
  // Temporal's development server stores in SQLite only
  const temporal = kind === "sqlite" ? await startTemporal() : undefined
  const figure = (id: string, shape: Shape): Promise<void> => {
    const roundsOf = (execute: Execute): () => Promise<number> => {
      const warmUp = { ...shape, roundMs: Math.max(shape.roundMs, warmUpMsOf(options)) }
      let rounds = 0
      return () => stepRate(execute, rounds++ === 0 ? warmUp : shape)
    }
    const beside = (name: string, suffix: string, execute: Execute | undefined): ReadonlyArray<Yardstick> =>
      execute === undefined ? [] : [{ name, suffix, round: roundsOf(execute) }]
    const yardsticks = [
      ...beside("ClusterWorkflowEngine", "cluster", other),
      ...beside("Temporal's development server", "temporal", temporal?.withActivities),
      ...beside("the same with local activities", "temporal-local", temporal?.withLocalActivities)
    ]
    const params = { ...shape, database: database.version }
    return measure({ id, unit: "ops/s", params, rounds: ROUNDS, round: roundsOf(own), yardsticks }, options)
  }
  for (const [name, shape] of Object.entries(shapesOf(options))) {
    const id = `stored.${kind}.${name}`
    await eachWanted(wanted, { [id]: () => figure(id, shape) })
  }
}
