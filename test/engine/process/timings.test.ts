// The durations of calls and their parts, as a node reports them: in virtual time.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Membership, Process, SnapshotStore, Sworm } from "@sworm/sworm"
import type { Message } from "../../../src/model/hosted/hostedSworm.ts"
import { Timings } from "../../../src/process/load/callLatency.ts"
import { nodeTimesOf, receivedTimes } from "../../../src/services/inspection/callTimes.ts"
import * as Reports from "../../../src/messaging/requests/messages/reports.ts"
import { nodeInternalsOf } from "../../../src/services/inspection/nodeInternals.ts"
import { EngineCluster } from "../engineCluster.ts"
import { steer, TIMEOUT_MS } from "../support.ts"

const messageOf = (tag: string): Message => ({ type: "Room", tag, untimed: 0, timedEvery: 1 }) as Message

describe("the statistics of call durations", () => {
  const make = () => {
    let now = 0
    const timings = new Timings(() => now)
    /** Records successive calls that take this long. */
    const call = (message: Message, name: string, tookMs: number, times = 1): void => {
      for (let i = 0; i < times; i++) {
        if (message.untimed! > 0) {
          message.untimed!--
          now += tookMs
          continue
        }
        const timing = timings.begin(message, 0)
        timing.beganMs = now
        now += tookMs
        timing.handledMs = now
        timings.end(timing, { sworm: "Rooms", type: "Room", name }, message, 0)
      }
    }
    return { call, pass: (ms: number) => void (now += ms), timings }
  }

  it("are sampled for quick calls, and measured for each slow one", () => {
    const { call, timings } = make()
    const [quick, slow] = [messageOf("Get"), messageOf("Post")]
    call(quick, "one", 0.1, 64 * 50)
    call(slow, "one", 20, 7)
    const told = nodeTimesOf(timings.recent).messages
    assert.deepStrictEqual(told.map(({ message, mostly, ms }) => [message, ms, mostly]), [
      ["Post", 20, "handler"],
      ["Get", 0.1, "handler"]
    ])
    assert.strictEqual(told[0]!.calls, 7)
    assert.approximately(told[1]!.calls, 3200, 64)
  })

  it.each([[2, 5, 20], [100, 5, 156], [100, 500, 1000]])(
    "are sampled for calls that share a commit (ten rounds of %i calls, commit of %i ms, %i calls measured)",
    (callers, commitMs, expected) => {
      const { pass, timings } = make()
      const add = messageOf("Add")
      let measured = 0
      for (let round = 0; round < 10; round++) {
        const calls = Array.from({ length: callers }, () => {
          const timing = add.untimed! > 0 ? void add.untimed!-- : timings.begin(add, 0)
          if (timing !== undefined) {
            timing.beganMs = timing.handledMs = timings.nowMs
            timings.awaitsSnapshot(timing)
            measured++
          }
          return { timing, request: timings.blocked.begin() }
        })
        pass(commitMs)
        for (const { request, timing } of calls) {
          timings.blocked.end(request)
          if (timing !== undefined) timings.end(timing, { sworm: "Rooms", type: "Room", name: "one" }, add, commitMs)
        }
      }
      assert.approximately(measured, expected, 2)
      assert.approximately(timings.totals[0]!.calls, 10 * callers, 16)
    }
  )

  it("cover the last 30 to 60 seconds, and the time since the node's start", () => {
    const { call, pass, timings } = make()
    call(messageOf("Post"), "one", 10, 3)
    pass(31_000)
    assert.strictEqual(timings.recent.messages[0]?.calls, 3)
    pass(31_000)
    assert.deepStrictEqual(timings.recent.messages, [])
    call(messageOf("Post"), "one", 10, 2)
    assert.strictEqual(timings.recent.messages[0]?.calls, 2)
    assert.strictEqual(timings.totals[0]?.calls, 5)
  })

  it("are kept separately for the few processes with the slowest calls", () => {
    const { call, timings } = make()
    const post = messageOf("Post")
    for (let i = 0; i < 1000; i++) call(post, `room-${i}`, i === 500 ? 900 : 2)
    const { processes } = nodeTimesOf(timings.recent)
    assert.isAtMost(processes.length, 64)
    assert.deepStrictEqual([processes[0]?.name, processes[0]?.ms], ["room-500", 900])
  })

  it("rank messages and processes by the time of all their calls, including those that weren't timed", () => {
    const { call, timings } = make()
    call(messageOf("Post"), "slow", 20, 5)
    call(messageOf("Get"), "busy", 0.5, 2 + 64 * 4)
    const { messages, processes } = timings.recent
    assert.deepStrictEqual(messages.map(({ message, parts }) => [message, parts.handler]), [["Get", 129], [
      "Post",
      100
    ]])
    assert.deepStrictEqual(processes.map(({ calls, name }) => [name, calls]), [["busy", 258], ["slow", 5]])
  })

  it("add up both halves of a minute, and say how long the period is", () => {
    const { call, pass, timings } = make()
    const [get, post] = [messageOf("Get"), messageOf("Post")]
    call(post, "one", 30)
    call(post, "one", 10)
    pass(40_000)
    call(get, "one", 45)
    call(post, "one", 20)
    assert.deepInclude(timings.recent.messages[0], { message: "Post", calls: 3, longest: 30 })
    assert.strictEqual(timings.recent.forMs, 40_105)
    pass(60_000)
    assert.deepInclude(timings.recent, { forMs: 30_000, messages: [] })
  })

  it("drop the process with the least time for a 65th, unless the new one has no more", () => {
    const { call, timings } = make()
    const post = messageOf("Post")
    for (let i = 0; i < 64; i++) call(post, `room-${i}`, i === 30 ? 5 : 10)
    call(post, "equal", 5)
    assert.strictEqual(timings.recent.processes[63]?.name, "room-30")
    call(post, "greater", 6)
    assert.deepStrictEqual(timings.recent.processes.slice(63).map(({ name }) => name), ["greater"])
  })

  it("lose no untimed calls if the timed call is rejected", () => {
    const { call, timings } = make()
    const get = messageOf("Get")
    call(get, "one", 0.5, 64)
    timings.refused(get, timings.begin(get, 0))
    timings.catchUp()
    assert.deepInclude(timings.recorded.take(), { calls: 65, errors: 0 })
  })

  it("are kept per minute for an hour, and count every call", () => {
    const { call, pass, timings } = make()
    const get = messageOf("Get")
    const calls = (minutes: number): number => {
      timings.catchUp()
      return timings.recorded.recentMinutes(minutes).reduce((sum, { calls }) => sum + calls, 0)
    }
    call(get, "one", 0.1, 10)
    assert.strictEqual(calls(1), 10)
    call(get, "one", 0.1, 100)
    assert.strictEqual(calls(1), 110)
    pass(5 * 60_000)
    call(get, "one", 0.1, 1)
    assert.deepStrictEqual([calls(1), calls(10)], [1, 111])
    for (let n = 0; n < 200; n++) call(messageOf(`Get${n}`), "one", 0.1)
    assert.strictEqual(timings.recorded.recentMinutes(1).length, 100)
    pass(61 * 60_000)
    assert.strictEqual(calls(60), 0)
  })

  it("include the messages of timers, but don't count them as calls of the node", () => {
    const { pass, timings } = make()
    const settle = messageOf("Settle")
    const timing = timings.begin(settle, 0, true)
    pass(500)
    timings.end(timing, { sworm: "Rooms", type: "Room", name: "one" }, settle, 0)
    timings.failed("Rooms", settle, true)
    assert.deepInclude(timings.recorded.recentMinutes(1)[0], { message: "Settle", calls: 1, errors: 1 })
    assert.deepInclude(timings.recorded.take(), { calls: 0, errors: 0 })
  })

  it("are the same when another node reads them", () => {
    const { call, timings } = make()
    call(messageOf("Post"), "one", 12.34, 3)
    const told = nodeTimesOf(timings.recent, 5)
    assert.deepStrictEqual(
      receivedTimes(Reports.nodeTimes.decode(JSON.parse(JSON.stringify(Reports.nodeTimes.encode(told))))),
      told
    )
  })
})

describe("a blocked event loop", () => {
  /** Times a call whose reply waits for the store, while `wait` lets time pass. */
  const partsOf = (wait: (loop: { idle: (ms: number) => void; block: (ms: number) => void }) => void) => {
    let now = 0
    let timer: { readonly run: () => void; readonly atMs: number } | undefined
    const timings = new Timings(() => now, (run, ms) => void (timer = { run, atMs: now + ms }))
    const idle = (ms: number): void => {
      for (const end = now + ms; now < end; now++) {
        const due = timer
        if (due === undefined || due.atMs > now) continue
        timer = undefined
        due.run()
      }
    }
    const message = messageOf("Bid")
    const timing = timings.begin(message, 0)
    timing.beganMs = timing.handledMs = now
    timings.awaitsSnapshot(timing)
    const since = timings.unblockedMs
    wait({ idle, block: (ms) => void (now += ms) })
    timings.end(timing, { sworm: "Rooms", type: "Room", name: "one" }, message, timings.unblockedMs - since)
    idle(20)
    assert.isUndefined(timer, "an idle node has no timer")
    return nodeTimesOf(timings.recent).messages[0]!.parts
  }

  it("is not counted as latency of the store", () => {
    const { busy, replicas, store } = partsOf(({ block, idle }) => {
      block(300)
      idle(2)
      block(300)
    })
    assert.approximately(busy, 600, 20)
    assert.deepStrictEqual([replicas, store], [0, 602 - busy])
  })

  it("isn't reported when the store is what is slow", () => {
    const { busy, store } = partsOf(({ idle }) => idle(500))
    assert.deepStrictEqual([busy, store], [0, 500])
  })

  it("is reported as waiting time to older nodes that lack the busy field", () => {
    const parts = { waiting: 1, handler: 2, replicas: 3, store: 4, busy: 50 }
    const sent = Reports.phaseTimesFormat.encode(parts) as ReadonlyArray<number>
    assert.deepStrictEqual(Reports.phaseTimesFormat.decode(sent), parts)
    assert.deepStrictEqual(Reports.phaseTimesFormat.decode(sent.slice(0, 4)), { ...parts, waiting: 51, busy: 0 })
  })
})

it("call timings include the messages of timers", async () => {
  const Auction = Process.make("Auction", { state: Schema.Int, protocol: [Rpc.make("Settle")] })
  class Auctions extends Sworm.Service<Auctions>()("Auctions", { processes: [Auction] }) {}
  const layer = Layer.provide(
    Auctions.layer,
    Auctions.toLayer(Auction, {
      init: ({ timers }) => Effect.as(timers.every("Settle", "1 second"), 0),
      handlers: { Settle: () => Effect.sleep("500 millis") }
    })
  )
  const cluster = new EngineCluster<Auctions, Sworm.SwormClient<typeof Auction>>({ service: Auctions, layer })
  await cluster.form("a")
  await cluster.get("a", (auctions) => auctions.register("one", Auction, {}))
  await cluster.pass(10_900)
  const inside = cluster.look("a", Effect.map(Membership.Membership, nodeInternalsOf), undefined)!
  const listed = inside.times().messages.map((
    { calls, message, mostly, ms }
  ) => [message, calls, Math.round(ms), mostly])
  assert.deepStrictEqual(listed, [["Settle", 10, 500, "handler"]])
}, TIMEOUT_MS)

const Room = Process.make("Room", {
  state: Schema.Int,
  protocol: [Rpc.make("Post", { payload: { takesMs: Schema.Int } }), Rpc.make("Clear")],
  snapshot: "eachCall"
})

it.each([false, true])(
  "call timings are divided into waiting, handler, replicas and store (durable: %s)",
  async (durable) => {
    const memory = SnapshotStore.makeMemory()
    const store: SnapshotStore.SnapshotStore = {
      ...memory,
      commit: (commit) => Effect.delay(memory.commit(commit), 70)
    }
    class Rooms extends Sworm.Service<Rooms>()("Rooms", { processes: [Room], placement: steer, durable }) {}
    const layer = Layer.provide(
      Rooms.layer,
      Rooms.toLayer(Room, {
        init: () => Effect.succeed(0),
        handlers: {
          Post: ({ takesMs }, { state }) => Effect.delay(Ref.update(state, (n) => n + 1), takesMs),
          Clear: (_, { state }) => Ref.set(state, -1)
        }
      })
    )
    const cluster = new EngineCluster<Rooms, Sworm.SwormClient<typeof Room>>({ service: Rooms, layer }, {
      store,
      weather: { delay: { minMs: 15, maxMs: 15 } }
    })
    await cluster.form("a", "b")
    await cluster.get("a", (rooms) => rooms.register("one@b", Room, {}))
    // The first change also waits for the majority to confirm the replicas.
    await cluster.get("a", (rooms) => rooms.client(Room, "one@b").Clear())
    const post = () => cluster.begin("a", (rooms) => rooms.client(Room, "one@b").Post({ takesMs: 100 }))
    const calls = [post(), post()]
    await cluster.until("both are answered", () => calls.every(({ exit }) => exit?._tag === "Success"))
    const times = cluster.look(
      "b",
      Effect.map(Membership.Membership, (membership) => nodeInternalsOf(membership)!.times()),
      {
        forMs: 0,
        messages: [],
        processes: []
      }
    )
    const found = times.messages.find(({ message }) => message === "Post")
    assert.deepStrictEqual([found?.sworm, found?.message, found?.calls], ["Rooms", "Post", 2])
    // The second call waits for the whole of the first: 100 ms, and 70 ms for the store or 30 ms for the replica.
    const { handler, replicas, store: stored, waiting } = found!.parts
    assert.approximately(waiting, durable ? 85 : 65, 5)
    assert.approximately(handler, 100, 2)
    assert.approximately(replicas, durable ? 0 : 30, 2)
    assert.approximately(stored, durable ? 70 : 0, 2)
    assert.strictEqual(times.processes[0]?.name, "one@b")
  },
  TIMEOUT_MS
)
