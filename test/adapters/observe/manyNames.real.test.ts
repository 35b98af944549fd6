// Nightly only.
// The page's dashboard on a node with ten thousand names.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import type { EventHistoryResponse, OverviewResponse } from "../../../adapters/observe/responses.ts"
import { Counter, start } from "./support.ts"

it.live("the dashboard summarizes 10,000 names as a count and a few events", () =>
  Effect.gen(function* () {
    const { counters, read } = yield* start()
    const names = Array.from({ length: 10_000 }, (_, n) => `counter-${n}`)
    for (let i = 0; i < names.length; i += 1000) {
      yield* counters.registerAll(Counter, names.slice(i, i + 1000).map((name) => ({ name, args: {} })))
    }
    const { nodes } = (yield* read("/overview")) as unknown as OverviewResponse
    assert.strictEqual(nodes[0]!.names, 10_000)
    const { events } = (yield* read("/happened?kinds=Started")) as unknown as EventHistoryResponse
    assert.isBelow(events.length, 10)
    assert.strictEqual(events.reduce((sum, { count }) => sum + count, 0), 10_000)
  }), 60_000)
