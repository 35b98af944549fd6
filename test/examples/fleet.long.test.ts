import { assert, describe, it, vi } from "@effect/vitest"
import { Duration, Effect, Fiber, Layer, Option, Queue, Stream } from "effect"
import { HttpServerRequest } from "effect/http"
import { TestClock } from "effect/testing"
import { SnapshotStore, States } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { TestCluster } from "@sworm/sworm/testing"
import { Fleet, provision as provisionAt } from "../../examples/fleet/app.ts"
import { serveDevice, type Uplink } from "../../examples/fleet/gateway.ts"
import { BUDGET, nightly, share, Sites, Twin, Twins } from "../../examples/fleet/model.ts"
import { Rollout } from "../../examples/fleet/rollout.ts"
import { overviewOf } from "../../examples/fleet/site.ts"
import { waitUntil } from "../cluster/wait.ts"
import { itVirtual } from "../support/virtualTime.ts"

const same = assert.deepStrictEqual
const inApp = Effect.provide(Layer.provideMerge(Fleet, Setup.layer({ database: ":memory:" })))

const HOUR_MS = 3_600_000
const reading = (hour: number) => ({ at: hour * HOUR_MS, tenths: 10, battery: 10, firmware: 1 })
const [A, OSLO] = ["acme/a", "acme/oslo"]
const provision = (name: string) =>
  Effect.andThen(provisionAt(name, "oslo"), Twins.use((twins) => Effect.succeed(twins.client(Twin, name))))

/** Connects a device, whose frames the test sends. */
const connect = Effect.fnUntraced(function* (name: string) {
  const [heard, frames] = [[] as Array<string>, yield* Queue.unbounded<string>()]
  const write = (text: string) => Effect.sync(() => heard.push(text))
  const upgrade = Effect.succeed({
    reader: Effect.succeed({ pull: Queue.takeAll(frames) }),
    writer: Effect.succeed({ write })
  })
  const session = yield* Effect.forkChild(
    Effect.provideService(serveDevice(name), HttpServerRequest.HttpServerRequest, { upgrade } as never)
  )
  const untilHeard = (text: string) => waitUntil(`it hears ${text}`, () => heard.join().includes(text))
  yield* untilHeard("desiredFirmware")
  return { heard, say: (message: Uplink) => Queue.offer(frames, JSON.stringify(message)), session, untilHeard }
})

const BLINK = { id: "1", action: "blink" }

describe("examples/fleet", () => {
  it.effect(
    "keeps six hours of readings, ignores a duplicate, and detects a silent device",
    () =>
      inApp(Effect.gen(function* () {
        const twin = yield* provision(A)
        for (const hour of [1, 2, 2, 8]) {
          yield* Effect.andThen(twin.Report(reading(hour)), TestClock.adjust("4 minutes"))
        }
        same(yield* twin.History(), [reading(8), reading(2)])
        same(yield* overviewOf(OSLO), {
          devices: 1,
          online: 1,
          lowBattery: [A],
          totals: { readings: 3, tenths: 30 }
        })
        yield* TestClock.adjust("2 minutes")
        same((yield* overviewOf(OSLO)).online, 0)
      }))
  )

  itVirtual(
    "sends waiting commands to a new socket, while one still waits for the old socket",
    () =>
      inApp(Effect.gen(function* () {
        const twin = yield* provision(A)
        const mute = yield* connect(A)
        yield* Effect.forkChild(twin.Command(BLINK))
        yield* mute.untilHeard("blink")
        const waiting = yield* Effect.forkChild(twin.Command({ id: "2", action: "beep" }))
        const later = yield* connect(A)
        yield* Effect.andThen(later.untilHeard("beep"), later.say({ done: "2", result: "ok" }))
        same([yield* Fiber.join(waiting), mute.heard.join().includes("beep")], ["ok", false])
      }))
  )

  itVirtual(
    "sends a command to the newest socket, and gets its reply although a reading is ahead of it",
    () =>
      inApp(Effect.gen(function* () {
        const twin = yield* provision(A)
        const [earlier, later] = [yield* connect(A), yield* connect(A)]
        yield* Fiber.join(earlier.session)
        const command = yield* Effect.forkChild(twin.Command(BLINK))
        yield* later.untilHeard("blink")
        yield* Effect.andThen(later.say({ reading: reading(1) }), later.say({ done: "1", result: "ok" }))
        same([yield* Fiber.join(command), earlier.heard.join().includes("blink")], ["ok", false])
        yield* later.untilHeard("stored")
        yield* (yield* Twins).unregister(A)
        yield* Fiber.await(later.session)
        same(yield* (yield* provision(A)).History(), [])
      }))
  )

  itVirtual(
    "says at once that an offline device has run nothing, and after a timeout that a mute one may have",
    () =>
      inApp(Effect.gen(function* () {
        const twin = yield* provision(A)
        const [duration, offline] = yield* Effect.timed(Effect.flip(twin.Command(BLINK)))
        same([Duration.toMillis(duration), offline._tag], [0, "Offline"])
        yield* connect(A)
        same((yield* Effect.flip(twin.Command(BLINK)))._tag, "NoReply")
      }))
  )

  itVirtual("stores no heartbeat, and ends a socket that falls silent", () =>
    inApp(Effect.gen(function* () {
      yield* provision(A)
      const { say, session } = yield* connect(A)
      const commits = vi.spyOn(yield* SnapshotStore.SnapshotStore, "commit")
      yield* Effect.replicateEffect(Effect.delay(say("heartbeat"), "1 second"), 360)
      assert.closeTo(commits.mock.calls.filter(([{ name }]) => name === A).length, 3, 2)
      same((yield* overviewOf(OSLO)).online, 1)
      yield* Effect.andThen(Fiber.await(session), Effect.sleep("5 minutes"))
      same((yield* overviewOf(OSLO)).online, 0)
    })))

  it("a site shares its budget, and notices a device that was deleted during its failover", () =>
    TestCluster.run(Fleet, { backend: "postgres", database: true }, function* (cluster) {
      const names = [..."abcdef"].map((id) => `acme/${id}`)
      yield* cluster.on("a", Effect.forEach([...names, "other/a"], provision))
      const siteNode = (yield* cluster.nodeOf(Sites, OSLO))!
      const [deleted] = yield* Effect.filter(
        names,
        (name) => Effect.map(cluster.nodeOf(Twins, name), (id) => id !== siteNode)
      )
      yield* cluster.advance("3 minutes")
      const survivor = siteNode === "a" ? "b" : "a"
      const shareNow = cluster.on(survivor, Sites.use((sites) => Stream.runHead(sites.follow(share, OSLO))))
      same(yield* shareNow, Option.some(BUDGET / 6))
      yield* cluster.partition([siteNode], [..."abc", "database"].filter((id) => id !== siteNode))
      yield* cluster.on(survivor, Twins.use((twins) => twins.unregister(deleted!)))
      yield* cluster.advance("30 seconds")
      same(yield* shareNow, Option.some(BUDGET / 5))
    }))

  it.effect("records the totals each night", () =>
    inApp(Effect.gen(function* () {
      yield* (yield* provision(A)).Report(reading(1))
      yield* TestClock.adjust("2 days")
      same((yield* Stream.runCollect(States.entries(Sites, nightly, OSLO))).map(({ value }) => value.tenths), [
        10,
        10
      ])
    })))

  itVirtual("halts a rollout whose first device doesn't come back", () =>
    inApp(Effect.gen(function* () {
      yield* Effect.forEach([A, "acme/b", "acme/c"], provision)
      same((yield* Effect.flip(Rollout.execute({ firmware: 2 }))).missing, [A])
      same((yield* Stream.runCollect(States.stream(Twins, Twin))).map(({ state }) => state.desiredFirmware), [2, 1, 1])
    })))
})
