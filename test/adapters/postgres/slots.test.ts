// The rules of a slot, without a server. `sessions.real.test.ts` has what they mean for one.
import { assert, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { CurrentServer } from "../../../adapters/postgres/CurrentServer.ts"
import type { Logins } from "../../../adapters/postgres/Logins.ts"
import { SessionSlot } from "../../../adapters/postgres/SessionSlot.ts"

it.effect("a connection slot cancels no statement, and waits until its abandoned session has ended", () =>
  Effect.gen(function* () {
    const events: Array<string> = []
    const note = (event: string) => Effect.sync(() => void events.push(event))
    const query = () => Effect.onInterrupt(Effect.andThen(note("sent"), Effect.never), () => note("cancelled"))
    const login = (kind: string) => () =>
      Effect.as(note(kind), { driver: { pin: Effect.succeed({ query }) }, close: note("closed"), term: 0 })
    const logins = { first: login("first"), next: login("next"), current: new CurrentServer([]) } as unknown as Logins
    const slot = yield* SessionSlot.make(logins, { mayListen: true })
    const session = yield* slot.session
    yield* Fiber.interrupt(yield* Effect.forkChild(session.query("commit"), { startImmediately: true }))
    yield* Effect.replicateEffect(Effect.andThen(slot.closeSession(session), slot.session), 2)
    assert.deepStrictEqual(events, ["first", "sent", "closed", "next"])
  }))
