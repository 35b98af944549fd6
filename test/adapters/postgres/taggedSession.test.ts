import { expect, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { TaggedSession } from "../../../adapters/postgres/TaggedSession.ts"
import { stub } from "../../support/stubs.ts"

it.effect("behind a pooler, every statement is tagged and none is prepared", () =>
  Effect.gen(function* () {
    const driver = { query: (...args: Array<unknown>) => Effect.succeed({ rows: args }) }
    const session = yield* TaggedSession.of(stub({ driver, isDirect: false }), "tag ", false)
    expect(yield* session.query("a", [1])).toEqual(["tag a", [1], false])
    expect(yield* session.batch([["b", []], ["c", [2]]])).toEqual([["tag b", [], false], ["tag c", [2], false]])
  }))

it.effect("an interrupted caller doesn't cancel its statement on a pinned connection", () =>
  Effect.gen(function* () {
    const completed: Array<string> = []
    const query = (sql: string) => Effect.map(Effect.sleep(10), () => completed.push(sql))
    const session = yield* TaggedSession.of(stub({ driver: { pin: Effect.succeed({ query }) } }), "", true)
    yield* Fiber.interrupt(yield* Effect.forkChild(session.query("commit"), { startImmediately: true }))
    yield* TestClock.adjust(10)
    expect(completed).toEqual(["commit"])
  }))
