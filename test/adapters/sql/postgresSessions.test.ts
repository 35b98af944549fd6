// The round trips of transactions and their retries, on a scripted connection.
import { expect, it } from "@effect/vitest"
import { Clock, Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { failureOf, isLocked, isRowError, isTimedOut, storeError } from "../../../adapters/sql/errors.ts"
import { readInPostgres, sendToPostgres, settingsOf, writeInPostgres } from "../../../adapters/sql/postgresSessions.ts"
import type { Reserve } from "../../../adapters/sql/storeConnections.ts"
import { times } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"

const LIMITS = { lockMs: 100, statementMs: 2000, idleMs: 4500 }
const statementOf = (sql: string) => ({ sql, params: [] })
const errorOf = (cause: object): never => ({ message: "", reason: { _tag: "UnknownError", cause } }) as never
const [LOST, LOCKED] = [Effect.fail(errorOf({ code: "57P01" })), Effect.fail(errorOf({ code: "55P03" }))]

/** Each round trip takes the next outcome, and is recorded by the first words of its statements. */
const connectionOf = (...outcomes: Array<Effect.Effect<void, unknown>>) => {
  const trips: Array<string> = []
  const send = (texts: Array<string>) => {
    const words = texts.map((text) => /enable_sort|lock_timeout/.exec(text)?.[0] ?? text.split(" ")[0])
    trips.push(words.join(" "))
    return Effect.as(outcomes.shift() ?? Effect.void, texts)
  }
  const reserve = Effect.succeed({
    query: (text: string) => Effect.suspend(() => send([text])),
    batch: (statements: Array<[string]>) => Effect.suspend(() => send(statements.map(([text]) => text)))
  }) as unknown as Reserve
  return { reserve, trips }
}

const write = (reserve: Reserve, isConditional = false) =>
  writeInPostgres(reserve, [statementOf("UPDATE ?, ?"), statementOf("DELETE ?")], LIMITS, isConditional)
const OPEN = "BEGIN lock_timeout UPDATE DELETE"

it.effect.each(
  [
    ["commits in a round trip of its own", false, [], [OPEN, "COMMIT"]],
    ["commits in the same round trip if it is conditional", true, [], [`${OPEN} COMMIT`]],
    ["is repeated if its connection is lost before the commit", false, [LOST], [OPEN, "ROLLBACK", OPEN, "COMMIT"]],
    ["is always repeated if it is conditional", true, [LOST], [`${OPEN} COMMIT`, "ROLLBACK", `${OPEN} COMMIT`]]
  ] as const
)("A write %s", ([, isConditional, outcomes, expected]) =>
  Effect.gen(function* () {
    const { reserve, trips } = connectionOf(...outcomes)
    expect([yield* write(reserve, isConditional), trips]).toEqual([["UPDATE $1, $2", "DELETE $1"], expected])
  }))

it.effect.each(
  [
    ["its commit may have arrived", [Effect.void, LOST], 3],
    ["the server has rejected it", [LOCKED], 2],
    ["it has lost 33 connections", times(66, () => LOST), 66]
  ] as const
)("A write is rolled back and fails if %s", ([, outcomes, tripCount]) =>
  Effect.gen(function* () {
    const { reserve, trips } = connectionOf(...outcomes)
    expect([yield* Effect.isFailure(write(reserve)), trips.length, trips.at(-1)]).toEqual([true, tripCount, "ROLLBACK"])
  }))

it.effect("Neither a failure to connect nor a single statement is retried", () =>
  Effect.gen(function* () {
    const { reserve, trips } = connectionOf(LOST, LOST)
    let dialCount = 0
    yield* Effect.flip(sendToPostgres(reserve, statementOf("UPDATE")))
    yield* Effect.flip(write(Effect.suspend(() => dialCount++ === 0 ? reserve : LOST)))
    expect([trips, dialCount]).toEqual([["UPDATE", OPEN, "ROLLBACK"], 2])
  }))

it.effect("A rollback on a silent connection is given up after two seconds", () =>
  Effect.gen(function* () {
    const { reserve } = connectionOf(LOCKED, Effect.never)
    const failed = yield* forkNow(Effect.andThen(Effect.flip(write(reserve)), Clock.currentTimeMillis))
    yield* TestClock.adjust(10_000)
    expect(yield* Fiber.join(failed)).toBe(2000)
  }))

it.effect("Only a read of a page takes a transaction, which prefers the order of the index", () =>
  Effect.gen(function* () {
    const { reserve, trips } = connectionOf()
    yield* readInPostgres(reserve, statementOf("SELECT 1"))
    expect(yield* readInPostgres(reserve, statementOf("SELECT 1 LIMIT ?"))).toBe("SELECT 1 LIMIT $1")
    expect(trips).toEqual(["SELECT", "BEGIN enable_sort SELECT COMMIT"])
  }))

it("A transaction sets its limits and its durability only for itself", () => {
  const settings = settingsOf(LIMITS).sql.matchAll(/set_config\('(\w+)', '(\w+)', true\)/g)
  expect(Object.fromEntries(Array.from(settings, ([, name, value]) => [name, value]))).toEqual({
    synchronous_commit: "on",
    lock_timeout: "100",
    statement_timeout: "2000",
    idle_in_transaction_session_timeout: "4500",
    transaction_timeout: "6500",
    tcp_keepalives_idle: "5",
    tcp_keepalives_interval: "1"
  })
})

it.each([
  [{ errcode: 2067, code: "ERR_SQLITE_ERROR" }, ["row"]],
  [{ errno: 11, code: "SQLITE_CORRUPT" }, ["row"]],
  [{ errcode: 13 }, []],
  [{ code: "23505" }, ["row"]],
  [{ code: "54000" }, ["row"]],
  [{ code: "XX001" }, ["row"]],
  [{ code: "XX000" }, []],
  [{ code: "55P03" }, ["lock"]],
  [{ code: "57014" }, ["timeout"]],
  // The lowest byte of -237 is SQLite's code for a violated constraint.
  [{ errno: -237, code: "ECONNRESET" }, []]
])("The driver's error %j is blamed on %j", (cause, kinds) => {
  const error = storeError("write", failureOf(errorOf(cause)))
  const tests = { row: isRowError, lock: isLocked, timeout: isTimedOut }
  expect(Object.entries(tests).flatMap(([kind, test]) => test(error) ? kind : [])).toEqual(kinds)
})
