import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Layer, Stream } from "effect"
import { HttpServerRequest } from "effect/http"
import { TestClock } from "effect/testing"
import { States } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { Fleet } from "../../examples/fleet/app.ts"
import { serveDevice } from "../../examples/fleet/gateway.ts"
import { nightly, Sites, Twin, Twins } from "../../examples/fleet/model.ts"
import { Rollout } from "../../examples/fleet/rollout.ts"
import { overviewOf } from "../../examples/fleet/site.ts"
import { waitUntil } from "../cluster/wait.ts"
import { itVirtual } from "../support/virtualTime.ts"

const same = assert.deepStrictEqual
const inApp = Effect.provide(Layer.provideMerge(Fleet, Setup.layer({ database: ":memory:" })))

const HOUR_MS = 3_600_000
const reading = (hour: number) => ({ at: hour * HOUR_MS, tenths: 10, battery: 10, firmware: 1 })
const provision = (id: string) =>
  Effect.flatMap(Twins, (twins) => Effect.as(twins.register(id, Twin, { site: "oslo" }), twins.client(Twin, id)))

/** Connects a device that only listens. */
const connect = Effect.fnUntraced(function* (id: string) {
  const heard: Array<string> = []
  const write = (text: string) => Effect.sync(() => heard.push(text))
  const upgrade = Effect.succeed({ reader: Effect.succeed({ pull: Effect.never }), writer: Effect.succeed({ write }) })
  const session = yield* Effect.forkChild(
    Effect.provideService(serveDevice(id), HttpServerRequest.HttpServerRequest, { upgrade } as never)
  )
  yield* waitUntil("it has its orders", () => heard.length === 1)
  return { heard, session }
})

describe("examples/fleet", () => {
  it.effect(
    "keeps six hours of readings, ignores a duplicate, and detects a silent device",
    () =>
      inApp(Effect.gen(function* () {
        const twin = yield* provision("a")
        for (const hour of [1, 2, 2, 8]) {
          yield* Effect.andThen(twin.Report(reading(hour)), TestClock.adjust("4 minutes"))
        }
        same(yield* twin.History(), [reading(8), reading(2)])
        same(yield* overviewOf("oslo"), {
          devices: 1,
          online: 1,
          lowBattery: ["a"],
          totals: { readings: 3, tenths: 30 }
        })
        yield* TestClock.adjust("2 minutes")
        same((yield* overviewOf("oslo")).online, 0)
      }))
  )

  itVirtual(
    "pushes to the newest socket only, until the device is decommissioned",
    () =>
      inApp(Effect.gen(function* () {
        const twin = yield* provision("a")
        yield* twin.Report(reading(1))
        const [earlier, later] = [yield* connect("a"), yield* connect("a")]
        yield* Fiber.join(earlier.session)
        yield* twin.Command({ id: "1", action: "blink" })
        yield* waitUntil("the command arrives", () => later.heard.join().includes("blink"))
        assert.lengthOf(earlier.heard, 1)
        yield* (yield* Twins).unregister("a")
        yield* Fiber.await(later.session)
        same(yield* (yield* provision("a")).History(), [])
      }))
  )

  it.effect("records the totals each night", () =>
    inApp(Effect.gen(function* () {
      yield* (yield* provision("a")).Report(reading(1))
      yield* TestClock.adjust("2 days")
      same((yield* Stream.runCollect(States.entries(Sites, nightly, "oslo"))).map(({ value }) => value.tenths), [
        10,
        10
      ])
    })))

  itVirtual("halts a rollout whose first device doesn't come back", () =>
    inApp(Effect.gen(function* () {
      yield* Effect.forEach(["a", "b", "c"], provision)
      same((yield* Effect.flip(Rollout.execute({ firmware: 2 }))).missing, ["a"])
      same((yield* Stream.runCollect(States.stream(Twins, Twin))).map(({ state }) => state.desiredFirmware), [2, 1, 1])
    })))
})
