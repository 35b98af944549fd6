import { expect, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { findOrphans, terminateAbandoned } from "../../../adapters/postgres/orphanedSessions.ts"
import { stub } from "../../support/stubs.ts"

const driverOf = (query: (sql: string) => Effect.Effect<unknown, unknown>) =>
  stub<Parameters<typeof findOrphans>[0]>({ query })
const denied = Effect.fail({ message: "denied", reason: { _tag: "AuthorizationError", cause: { code: "42501" } } })
const found = Effect.succeed({
  rows: [{ tag: "idle", wait: "ClientRead", idle: true }, { tag: "busy", wait: "Lock", idle: false }]
})

it.effect("a role waits only for the orphans that it can see, and that are busy or were terminated", () =>
  Effect.gen(function* () {
    const tagsOf = (query: Parameters<typeof driverOf>[0]) =>
      Effect.map(findOrphans(driverOf(query), "", []), (orphans) => [...orphans.keys()])
    expect(yield* tagsOf(() => found)).toEqual(["idle", "busy"])
    expect(yield* tagsOf((sql) => sql.includes("pg_terminate_backend") ? denied : found)).toEqual(["busy"])
    expect(yield* tagsOf(() => denied)).toEqual([])
  }))

it.effect("terminating abandoned transactions fails only on a timeout", () =>
  Effect.gen(function* () {
    yield* terminateAbandoned(driverOf(() => denied), "")
    const failure = yield* Effect.forkChild(Effect.flip(terminateAbandoned(driverOf(() => Effect.never), "")))
    yield* TestClock.adjust(5000)
    expect((yield* Fiber.join(failure)).reason).toEqual("Timeout")
  }))
