import { expect, it } from "@effect/vitest"
import { Effect, Option, Stream } from "effect"
import { makeExecutions } from "../../../adapters/workflow/Executions.ts"

const stored = ({ after = "" }) =>
  Stream.fromIterable(
    [{ name: "a" }, { name: "b", metadata: { status: "Running" } }, { name: "c" }].filter(({ name }) => name > after)
  )
const client = () => ({ Describe: Effect.succeed })
const executions = makeExecutions(() => Effect.succeed({ list: stored, client } as never))

it.effect("A list filters by position and status, and an execution without metadata has not started", () =>
  Effect.gen(function* () {
    expect(yield* Stream.runCollect(executions.list("Order", { after: "a", status: "NotStarted" }))).toEqual([{
      id: "c",
      status: "NotStarted"
    }])
  }))

it.effect("A description starts at a whole, non-negative position", () =>
  Effect.gen(function* () {
    for (const [given, from] of [[-1, 0], [2.9, 2]]) {
      expect(yield* executions.describe("Order", "a", { from: given })).toEqual(Option.some({ from }))
    }
  }))
