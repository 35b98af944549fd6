// The pool of the stores, with scripted sessions. `pools.real.test.ts` has a server.
import { describe, expect } from "@effect/vitest"
import { Effect } from "effect"
import { CurrentServer } from "../../../adapters/postgres/CurrentServer.ts"
import type { Logins } from "../../../adapters/postgres/Logins.ts"
import { toPostgresError } from "../../../adapters/postgres/PostgresError.ts"
import { StorePool } from "../../../adapters/postgres/StorePool.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { driverError } from "./driverErrors.ts"

/** Each statement takes 100 ms, and returns the number of its session. A parameter is the error code to fail with. */
const openPool = Effect.fnUntraced(function* ({ backendRejectedMs = -Infinity, maxSessions = Infinity } = {}) {
  const open = new Set<number>()
  const current = new CurrentServer([])
  let count = 0
  const login = () =>
    Effect.suspend(() => {
      if (open.size >= maxSessions) return Effect.fail(toPostgresError("connect", driverError("53300")))
      const session = ++count
      open.add(session)
      const query = (_: string, [code]: ReadonlyArray<string>) =>
        Effect.delay(code === undefined ? Effect.succeed({ rows: [{ session }] }) : Effect.fail(driverError(code)), 100)
      return Effect.succeed({ driver: { query }, term: current.term, close: Effect.sync(() => open.delete(session)) })
    })
  const signal = { listen: () => {}, emit: () => {} }
  const logins = {
    first: login,
    next: login,
    current,
    backendRejectedMs,
    connectionLost: signal,
    storesRejected: signal
  }
  const pool = yield* StorePool.make(logins as unknown as Logins)
  const run = (...params: ReadonlyArray<string>) =>
    Effect.scoped(
      Effect.flatMap(pool.reserve, (loan) => Effect.map(loan.query("", params), ([row]) => row!["session"]))
    )
  const runConcurrently = (requests: number) => Effect.replicateEffect(run(), requests, { concurrency: "unbounded" })
  return { pool, run, runConcurrently, sessions: () => [...open] }
})

describe("the pool of the stores", () => {
  itVirtual(
    "reuses one session, grows to four under load, and closes all with its scope",
    () =>
      Effect.gen(function* () {
        const sessions = yield* Effect.scoped(Effect.gen(function* () {
          const { run, runConcurrently, sessions } = yield* openPool()
          expect([yield* run(), yield* run()]).toEqual([1, 1])
          expect(new Set(yield* runConcurrently(10))).toEqual(new Set([1, 2, 3, 4]))
          return sessions
        }))
        expect(sessions()).toEqual([])
      })
  )

  for (const [code, remaining] of [["23505", [1, 2]], ["25006", []], ["57P01", []], ["ETIMEDOUT", []]] as const) {
    itVirtual(
      `${remaining.length > 0 ? "keeps" : "replaces"} all its sessions after the error ${code}`,
      () =>
        Effect.gen(function* () {
          const { run, runConcurrently, sessions } = yield* openPool()
          yield* runConcurrently(2)
          yield* Effect.flip(run(code))
          expect(sessions()).toEqual(remaining)
          expect(yield* run()).toBe(remaining[0] ?? 3)
        })
    )
  }

  itVirtual(
    "shares its session if the server accepts no more, and fails only without any session",
    () =>
      Effect.gen(function* () {
        expect(yield* (yield* openPool({ maxSessions: 1 })).runConcurrently(3)).toEqual([1, 1, 1])
        expect((yield* Effect.flip((yield* openPool({ maxSessions: 0 })).run())).message).toContain("53300")
      })
  )

  itVirtual("doesn't grow while the backend lacks a connection", () =>
    Effect.gen(function* () {
      const { runConcurrently, sessions } = yield* openPool({ backendRejectedMs: Infinity })
      yield* runConcurrently(3)
      expect(sessions()).toEqual([1])
    }))

  itVirtual(
    "doesn't lend a session that still runs the statement of an interrupted request",
    () =>
      Effect.gen(function* () {
        const { run } = yield* openPool()
        yield* Effect.timeoutOption(run(), 50)
        expect(yield* run()).toBe(2)
        expect(yield* Effect.delay(run(), 100)).toBe(1)
      })
  )

  itVirtual("closes a lent session only when it is returned", () =>
    Effect.gen(function* () {
      const { pool, sessions } = yield* openPool()
      expect(yield* Effect.scoped(Effect.map(Effect.andThen(pool.reserve, pool.release), sessions))).toEqual([1])
      expect(sessions()).toEqual([])
    }))
})
