// A fenced write whose answer is lost is repeated, and never reported as refused.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import type { PgRow } from "../../../adapters/postgres/connections.ts"
import { makeFencedStore } from "../../../adapters/postgres/fencedStore.ts"
import { PostgresError } from "../../../adapters/postgres/PostgresError.ts"
import { tablesOf } from "../../../adapters/postgres/tables.ts"

const written = { token: { epoch: 1, node: "a", boot: 1 }, value: 5 }

/** Writes through a connection that breaks, and then finds this row. */
const writeFinding = (stored: PgRow) => {
  const answers: Array<Effect.Effect<ReadonlyArray<PgRow>, PostgresError>> = [
    Effect.fail(new PostgresError({ reason: "Unreachable", operation: "write", detail: "the connection broke" })),
    Effect.succeed([]),
    Effect.succeed([stored])
  ]
  const connection = { run: () => Effect.suspend(() => answers.shift()!) }
  return makeFencedStore(connection, tablesOf("public", "sworm_"), Effect.void, 1000).write("a", written)
}

it.effect("a fenced write whose response is lost succeeds if its first attempt was stored", () =>
  Effect.map(
    writeFinding({ epoch: 1, copy: '["a",1]', value: "5" }),
    (stored) => assert.deepStrictEqual(stored, written)
  ))

it.effect("a fenced write whose response is lost has an unknown outcome if a later instance has written since", () =>
  Effect.map(
    Effect.flip(writeFinding({ epoch: 2, copy: '["b",1]', value: "5" })),
    ({ message }) => assert.include(message, "the connection broke")
  ))
