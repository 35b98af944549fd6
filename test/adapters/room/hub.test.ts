import { expect, it } from "@effect/vitest"
import { Context, Duration, Effect, Fiber, Metric, Stream } from "effect"
import { TestClock } from "effect/testing"
import { AsyncLocalStorage } from "node:async_hooks"
import { SwormError } from "@sworm/sworm"
import { serveRooms } from "../../../adapters/room/hub.ts"
import type { JoinRequest, Welcome } from "../../../adapters/room/protocol.ts"
import { stub } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"
import { outcomeOf } from "../remote/support.ts"

const settle = Effect.andThen(TestClock.adjust(0), TestClock.adjust(0))

/** Returns a web server whose rooms are at position 5 of their logs. */
const start = Effect.gen(function* () {
  const services = Context.add(yield* Effect.context(), Metric.MetricRegistry, new Map())
  const handlers = serveRooms(stub({ maxLagBytes: 1e6 }), { services, recheckEvery: Duration.seconds(15) })
  const [events, claims, joins] = [[] as Array<string>, [] as Array<unknown>, [] as Array<JoinRequest>]
  const welcomes = new Map<string, Partial<Welcome>>()
  const join = (name: string, id: number, fields: Partial<Welcome> = {}, replayError?: SwormError.CallFailure) => {
    welcomes.set(`token ${id}`, { id, ...fields })
    const client = {
      "~Feed": () => {
        events.push(`open ${name}`)
        const items = Stream.concat(Stream.make({ head: 5, room: name }), Stream.never)
        return Stream.ensuring(items, Effect.sync(() => events.push(`close ${name}`)))
      },
      "~Claim": ({ ids }: { readonly ids: unknown }) => Effect.sync(() => claims.push(ids)),
      "~Join": (request: JoinRequest) =>
        joins.push(request) && replayError !== undefined && request.after !== undefined
          ? Effect.fail(new SwormError.CallError({ name, reason: replayError, detail: "" }))
          : Effect.succeed({ room: name, seq: 5, frames: "welcome", ...welcomes.get(request.token) })
    }
    const stream = { setBacklog: () => {}, write: (_: string, done: () => void) => done(), recheck: () => Effect.void }
    const served = handlers["join"]!(stub({ client, name, stream, payload: { token: `token ${id}`, after: 1 } }))
    return Effect.tap(forkNow(served as Effect.Effect<unknown, unknown>), settle)
  }
  return { claims, events, join, joins }
})

it.effect("The clients of a room share one feed, which closes with the last of them", () =>
  Effect.gen(function* () {
    const { events, join } = yield* start
    const [first, second] = [yield* join("a", 1), yield* join("a", 2), yield* join("b", 9)]
    yield* Effect.all([Fiber.interrupt(first), settle])
    expect(events).toEqual(["open a", "open b"])
    yield* Effect.all([Fiber.interrupt(second), settle, join("a", 3)])
    expect(events.slice(2)).toEqual(["close a", "open a"])
  }))

it.effect("A room learns of each socket that comes or goes within 250 ms", () =>
  Effect.gen(function* () {
    const { claims, join } = yield* start
    const first = yield* join("a", 1)
    yield* Effect.all([TestClock.adjust(1000), join("a", 2)])
    expect(claims.at(-1)).toEqual([1, 2])
    yield* Effect.all([Fiber.interrupt(first), TestClock.adjust(250)])
    expect(claims.at(-1)).toEqual([2])
  }))

it.effect.each<[Partial<Welcome>, ReadonlyArray<boolean>]>([
  [{ seq: 5 }, [false, false]],
  [{ seq: 4 }, [false, true]],
  [{ room: "other" }, [true, true]]
])(
  "An outdated welcome makes its own client resume, and another room's makes all resume: %j",
  ([welcome, resumes]) =>
    Effect.gen(function* () {
      const { join } = yield* start
      expect([yield* join("a", 1), yield* join("a", 2, welcome)].map(outcomeOf))
        .toMatchObject(resumes.map((mustResume) => mustResume ? { reason: "Stopped" } : "pending"))
    })
)

it.effect.each<[SwormError.CallFailure, Array<number | undefined>]>([["Encoding", [1, undefined]], ["Timeout", [1]]])(
  "Only a replay that is too large is requested again as a snapshot: %j",
  ([reason, positions]) =>
    Effect.gen(function* () {
      const { join, joins } = yield* start
      yield* join("a", 1, {}, reason)
      expect(joins.map(({ after }) => after)).toEqual(positions)
    })
)

it.effect("A hub reads its feed outside any request, and checks each client again in that client's own context", () =>
  Effect.gen(function* () {
    const [services, user] = [yield* Effect.context(), new AsyncLocalStorage<string>()]
    const handlers = serveRooms(stub({ maxLagBytes: 1e6 }), { services, recheckEvery: Duration.seconds(15) })
    const sightings: Array<string> = []
    const look = (place: string) => void sightings.push(`${place} sees ${user.getStore() ?? "nothing"}`)
    for (const [id, who] of ["ada", "bo"].entries()) {
      const client = {
        "~Feed": () => (look("the feed"), Stream.concat(Stream.make({ head: 5, room: "r" }), Stream.never)),
        "~Claim": () => Effect.void,
        "~Join": ({ token }: JoinRequest) => Effect.succeed({ room: "r", seq: 5, frames: "welcome", id: Number(token) })
      }
      const recheck = () => Effect.sync(() => look(`the check of ${who}`))
      const stream = { setBacklog: () => {}, write: (_: string, done: () => void) => done(), recheck }
      const served = handlers["join"]!(stub({ client, name: "r", stream, payload: { token: `${id}` } }))
      const fiber = user.run(who, () => Effect.runForkWith(services)(served as Effect.Effect<unknown, unknown>))
      yield* Effect.andThen(Effect.addFinalizer(() => Fiber.interrupt(fiber)), settle)
    }
    yield* TestClock.adjust("15 seconds")
    expect(sightings).toEqual(["the feed sees nothing", "the check of ada sees ada", "the check of bo sees bo"])
  }))
