// Discovery by multicast, on the loopback interface with a port for each test.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Logger, Metric, Scope } from "effect"
import { Discovery } from "@sworm/sworm"
import * as Discover from "@sworm/sworm/discovery"
import { signing } from "../../../adapters/websocket/signing.ts"
import { waitUntil } from "../../cluster/harness.ts"
import { freePort, socketAt } from "./udpSockets.ts"

const GROUP = "239.255.41.1"

interface Seeker {
  readonly sees: Effect.Effect<string>
  readonly log: ReadonlyArray<string>
}

/** Addresses that a node finds which listens on this port of loopback. */
const seeker = (
  listens: number,
  options: Discover.MulticastOptions,
  { cluster = "blue", secret = "secret" } = {}
): Effect.Effect<Seeker, never, Scope.Scope> => {
  const log: Array<string> = []
  const logging = Logger.layer([
    Logger.make(({ message }) => void log.push([message].flat().map(String).join(" ")))
  ])
  const self: Discovery.Self = { cluster, address: `127.0.0.1:${listens}`, ...signing([secret]) }
  return Discover.from(Discover.multicast(options)).pipe(
    Effect.map(({ addresses }) => ({
      sees: Effect.provide(Effect.map(addresses, (found) => [...found].sort().join(" ")), logging),
      log
    })),
    Effect.provideService(Discovery.Self, self),
    Effect.provide(logging)
  )
}

const untilSeen = ({ sees }: Seeker, addresses: string) =>
  waitUntil(`${addresses} is found`, Effect.map(sees, (found) => found === addresses), "20 seconds")

const dropped = Metric.counter("sworm_multicast_dropped", {
  description: "Ignored datagrams: malformed, of another version or cluster, or signed with another secret"
})

const droppedFor = (kind: string): Effect.Effect<number> =>
  Effect.map(Metric.value(Metric.withAttributes(dropped, { kind })), ({ count }) => Number(count))

describe("discovery in the local network", () => {
  for (const broadcast of [false, true]) {
    it.live(`finds all others, ${broadcast ? "by broadcast" : "by multicast"}, also later ones`, () =>
      Effect.gen(function* () {
        const options = { port: yield* freePort, broadcast }
        const first = yield* seeker(1, options)
        const second = yield* seeker(2, options)
        yield* Effect.all([untilSeen(first, "127.0.0.1:2"), untilSeen(second, "127.0.0.1:1")])
        yield* seeker(3, options)
        yield* Effect.all([
          untilSeen(first, "127.0.0.1:2 127.0.0.1:3"),
          untilSeen(second, "127.0.0.1:1 127.0.0.1:3")
        ])
        assert.deepStrictEqual([...first.log, ...second.log], [])
      }))
  }

  it.live("ignores nodes with another secret, with one log line, and those of another cluster without one", () =>
    Effect.gen(function* () {
      const options = { port: yield* freePort }
      const before = yield* Effect.all([droppedFor("secret"), droppedFor("cluster")])
      const first = yield* seeker(1, options)
      const stranger = yield* seeker(2, options, { secret: "another" })
      const other = yield* seeker(3, options, { cluster: "green" })
      yield* waitUntil(
        "both are refused several times",
        Effect.map(
          Effect.all([droppedFor("secret"), droppedFor("cluster")]),
          (now) => now.every((count, at) => count >= before[at]! + 3)
        )
      )
      yield* seeker(4, options)
      yield* untilSeen(first, "127.0.0.1:4")
      assert.deepStrictEqual([yield* stranger.sees, yield* other.sees], ["", ""])
      assert.lengthOf(first.log, 1)
      assert.include(first.log[0], "a node at 127.0.0.1 has the same cluster and another secret")
      assert.notInclude(first.log[0], 'another"')
      assert.deepStrictEqual(other.log, [])
    }))

  it.live("ignores replayed announcements, and finds others among many invalid datagrams", () =>
    Effect.gen(function* () {
      const options = { port: yield* freePort }
      const recorded: Array<Buffer> = []
      yield* Effect.scoped(Effect.gen(function* () {
        const recorder = yield* socketAt(options.port, true)
        recorder.addMembership(GROUP, "127.0.0.1")
        recorder.on("message", (bytes) => void recorded.push(Buffer.from(bytes)))
        const [a, b] = [yield* seeker(1, options), yield* seeker(2, options)]
        yield* Effect.all([untilSeen(a, "127.0.0.1:2"), untilSeen(b, "127.0.0.1:1")])
      }))
      assert.isAtLeast(recorded.length, 3)
      const sender = yield* socketAt(0, false)
      sender.setMulticastInterface("127.0.0.1")
      const again = Effect.sync(() => {
        for (const bytes of recorded) {
          const noise = Buffer.from(bytes)
          noise[noise.length - 2]! ^= 1
          for (const sent of [bytes, noise, noise.subarray(0, 20)]) sender.send(sent, options.port, GROUP)
        }
      })
      yield* Effect.forkScoped(Effect.forever(Effect.andThen(again, Effect.sleep(10))))
      const third = yield* seeker(3, options)
      const before = yield* droppedFor("malformed")
      yield* waitUntil("the flood is there", Effect.map(droppedFor("malformed"), (count) => count > before + 50))
      yield* seeker(4, options)
      yield* untilSeen(third, "127.0.0.1:4")
    }))

  it.live("logs once why it doesn't work, and continues as soon as it does", () =>
    Effect.gen(function* () {
      const options = { port: yield* freePort }
      const first = yield* seeker(1, options)
      const lost = yield* seeker(2, { ...options, interface: "none" })
      assert.strictEqual(yield* lost.sees, "")
      assert.strictEqual(yield* lost.sees, "")
      assert.lengthOf(lost.log, 1)
      assert.include(lost.log[0], `there is no network interface "none"`)
      yield* seeker(3, { ...options, interface: "127.0.0.1" })
      yield* untilSeen(first, "127.0.0.1:3")

      const scope = yield* Effect.scope
      const taken = yield* freePort
      const late = yield* Effect.scoped(Effect.gen(function* () {
        yield* socketAt(taken, false)
        // outlives the other program
        const late = yield* Scope.provide(seeker(4, { port: taken }), scope)
        yield* waitUntil("it says so", Effect.map(late.sees, () => late.log.length > 0))
        return late
      }))
      assert.include(late.log[0], "another program has its port")
      yield* seeker(5, { port: taken })
      yield* untilSeen(late, "127.0.0.1:5")
    }))
})
