// Signals are not stored. They leave immediately, arrive at most once, and yield to events.
import { assert } from "@effect/vitest"
import { Duration, Effect, Fiber, Latch, Logger, Metric, Schema, Stream } from "effect"
import { Headers } from "effect/http"
import { droppedSignals, slowClients } from "../../../adapters/room/metrics.ts"
import type { ServedExtension } from "../../../adapters/web/extensions.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { protocols, until, Wire } from "../web/virtual/wire.ts"
import { declareStage, serveStage } from "./stage.ts"

const numbered = (count: number, length = 0) => Array.from({ length: count }, (_, at) => String(at).padStart(length))
const withOwnMetrics = <A, E, R>(test: Effect.Effect<A, E, R>) =>
  Effect.provideService(test, Metric.MetricRegistry, new Map())
const countDropped = (reason: string) =>
  Effect.map(Metric.value(Metric.withAttributes(droppedSignals, { reason })), ({ count }) => count)

/** Returns the events and signals in the text of frames. */
const contentsOf = (frames: ReadonlyArray<string>) =>
  Array.from(frames.join().matchAll(/"(?:event|signal)":"(.*?)"/g), ([, text]) => text)

/** Starts another web server, whose feed stalls while `flowing` is closed. Its `join` returns the frames of a new client. */
const startLaggingServer = Effect.fnUntraced(
  function* ({ room, StageApi }: Effect.Success<ReturnType<typeof serveStage>>) {
    const flowing = yield* Latch.make(true)
    const hidden = room as unknown as Record<"~Feed", (request: object) => Stream.Stream<object>>
    const client = Object.create(room, {
      "~Feed": { value: (request: object) => Stream.tap(hidden["~Feed"](request), () => flowing.await) }
    })
    const host = { services: yield* Effect.context<never>(), recheckEvery: Duration.seconds(15) }
    const handlers = (StageApi.extension as unknown as ServedExtension).serve(host)
    const join = Effect.fnUntraced(function* (secret: string, onWrite = (done: () => void): void => done()) {
      const frames: Array<string> = []
      const write = (text: string, done: () => void): void => (frames.push(text), onWrite(done))
      const stream = { headers: Headers.empty, write, setBacklog: () => {}, recheck: () => Effect.void }
      yield* Effect.forkScoped(handlers["join"]!({ name: "r", client, payload: { token: secret.padEnd(20) }, stream }))
      yield* until(() => frames.length > 0)
      return frames
    })
    return { flowing, join }
  }
)

for (const protocol of protocols) {
  itVirtual(
    `Signals from a handler and from the run hook reach their audience, and change no value (${protocol})`,
    () =>
      Effect.gen(function* () {
        const { inTurn, join, signal, wire } = yield* serveStage()
        const [ada, bob] = [yield* join(wire, protocol), yield* join(wire, protocol)]
        const value = yield* ada.value
        yield* inTurn(
          signal("to ada", { to: [ada.id] }),
          signal("not to ada", { except: [ada.id] }),
          signal("", { to: [] })
        )
        yield* signal("to all")
        yield* until(() => [ada, bob].every(({ heard }) => heard.includes("to all")))
        assert.deepStrictEqual([ada.heard, bob.heard], [["to ada", "to all"], ["not to ada", "to all"]])
        assert.deepStrictEqual(ada.seen, ["snapshot 0"])
        assert.strictEqual(yield* ada.value, value)
      })
  )
}

itVirtual("A handler that only sends signals writes nothing, unlike one that emits", () =>
  Effect.gen(function* () {
    const { emit, inTurn, join, signal, store } = yield* serveStage()
    const ada = yield* join()
    const row = store.get("Stages", "r")
    const before = yield* row
    for (const text of numbered(10)) yield* inTurn(signal(text))
    yield* until(() => ada.heard.length === 10)
    assert.deepStrictEqual(yield* row, before)
    yield* inTurn(emit("stored"))
    assert.notDeepEqual(yield* row, before)
  }))

itVirtual(
  "Signals are sent during their turn, and skip a kicked client unless the kick is rolled back",
  () =>
    Effect.gen(function* () {
      const { inTurn, join, kick, signal } = yield* serveStage()
      const [ada, eve] = [yield* join(), yield* join()]
      const turn = yield* Effect.forkScoped(inTurn(kick(eve.id), signal("in the turn"), Effect.never))
      yield* until(() => ada.heard.length === 1)
      yield* signal("beside the turn")
      yield* Fiber.interrupt(turn)
      yield* inTurn(signal("after the rollback"), kick(eve.id), signal("before the commit", { to: [ada.id, eve.id] }))
      yield* signal("after the commit")
      yield* until(() => ada.heard.length === 5 && eve.seen.includes("ended Kicked"))
      assert.deepStrictEqual(eve.heard, ["after the rollback"])
    })
)

itVirtual(
  "A client gets the signals from its snapshot on, and none if `connect` kicks it",
  () =>
    Effect.gen(function* () {
      const stage = yield* serveStage()
      const { code, kick, signal } = stage
      const { join } = yield* startLaggingServer(stage)
      code.connect = () => Effect.as(signal("connect"), { seat: 1 })
      code.snapshot = Effect.as(signal("snapshot"), 0)
      const ada = yield* join("ada")
      code.connect = (id) => Effect.as(kick(id), { seat: 2 })
      const eve = yield* join("eve")
      yield* until(() => eve.join().includes("Kicked"))
      assert.deepStrictEqual([ada, eve].map(contentsOf), [["snapshot", "snapshot"], []])
    })
)

itVirtual("A resume replays events but no signals, and signals continue after a crash", () =>
  Effect.gen(function* () {
    const { emit, inTurn, join, signal, wire } = yield* serveStage()
    const ada = yield* join()
    wire.cut()
    yield* inTurn(signal("missed"), emit("replayed"))
    yield* until(() => ada.seen.includes("replayed"))
    yield* Effect.flip(inTurn(Effect.die("on purpose")))
    yield* inTurn(emit("restarted"))
    yield* until(() => ada.seen.includes("restarted"))
    yield* signal("online")
    yield* until(() => ada.heard.length > 0)
    assert.deepStrictEqual(ada.heard, ["online"])
  }))

itVirtual("A client that resumes on a server whose feed lags gets no signal twice", () =>
  Effect.gen(function* () {
    const stage = yield* serveStage()
    const [first, second] = [yield* startLaggingServer(stage), yield* startLaggingServer(stage)]
    const [before, bob] = [yield* first.join("ada"), yield* second.join("bob")]
    yield* second.flowing.close
    yield* stage.signal("early")
    yield* until(() => contentsOf(before).includes("early"))
    const after = yield* second.join("ada")
    yield* Effect.andThen(stage.signal("late"), second.flowing.open)
    yield* until(() => contentsOf(bob).length === 2)
    assert.deepStrictEqual(contentsOf(after), ["late"])
  }))

itVirtual(
  "A resuming client whose first write outlasts a restart of the room gets no signal twice",
  () =>
    Effect.gen(function* () {
      const stage = yield* serveStage()
      const { join } = yield* startLaggingServer(stage)
      const bob = yield* join("bob")
      const before = yield* join("ada")
      stage.code.login = stage.signal("early").pipe(
        Effect.andThen(until(() => contentsOf(before).length > 0)),
        Effect.as("ada")
      )
      let finishWrite!: () => void
      const after = yield* join("ada", (done: () => void) => void (finishWrite = done))
      yield* Effect.flip(stage.inTurn(Effect.die("on purpose")))
      yield* until(() => bob.join().includes('"reachable":true'))
      yield* stage.signal("late")
      yield* until(() => contentsOf(bob).includes("late"))
      finishWrite()
      assert.deepStrictEqual([before, after].map(contentsOf), [["early"], ["late"]])
    })
)

itVirtual(
  "A client that is a little behind gets signals and stored events in their order",
  () =>
    Effect.gen(function* () {
      const { emit, inTurn, join, signal, wire } = yield* serveStage()
      yield* join()
      wire.bytesPerSecond = 5000
      const texts = numbered(60, 500)
      for (const [at, text] of texts.entries()) yield* inTurn(at % 3 === 0 ? emit(text) : signal(text))
      yield* until(() => contentsOf(wire.received).length === 60)
      assert.deepStrictEqual(contentsOf(wire.received), texts)
    })
)

itVirtual(
  "A slow client loses signals but no events, and the metric counts each lost signal",
  () =>
    withOwnMetrics(Effect.gen(function* () {
      const { emit, inTurn, join, signal, wire } = yield* serveStage({ maxLagBytes: 40_000 })
      const slowWire = yield* Wire.make(wire.server!)
      const [fast, slow] = [yield* join(), yield* join(slowWire)]
      slowWire.bytesPerSecond = 200
      for (const text of numbered(50)) {
        yield* Effect.delay(inTurn(signal(text.padEnd(1000)), signal(text, { to: [fast.id] }), emit(text)), 10)
      }
      slowWire.bytesPerSecond = Infinity
      yield* until(() => slow.seen.includes("49"))
      assert.deepStrictEqual([slow.seen, fast.heard.length], [["snapshot 0", ...numbered(50)], 100])
      assert.isBelow(slow.heard.length, 10)
      assert.strictEqual(yield* countDropped("SlowClient"), 50 - slow.heard.length)
      assert.strictEqual((yield* Metric.value(slowClients)).count, 0)
    }))
)

itVirtual("A slow web server loses signals, and keeps its feed", () =>
  withOwnMetrics(Effect.gen(function* () {
    const stage = yield* serveStage()
    const { flowing, join } = yield* startLaggingServer(stage)
    const frames = yield* join("ada")
    yield* flowing.close
    yield* stage.inTurn(...Array(400).fill(stage.signal("x".repeat(100_000))), stage.emit("last"))
    yield* flowing.open
    yield* until(() => frames.at(-1)!.includes("last"))
    assert.isBelow(contentsOf(frames).length, 200)
    assert.strictEqual(yield* countDropped("SlowServer"), 401 - contentsOf(frames).length)
    assert.notInclude(frames.join(), "reachable")
  })))

itVirtual(
  "A page skips the signals that its program doesn't know, and warns once on one line",
  () =>
    Effect.gen(function* () {
      const { emit, inTurn, join, signal, wire } = yield* serveStage({}, "two\nlines")
      const logs: Array<string> = []
      const pages = yield* Effect.forEach(
        [undefined, Schema.Literal("known")],
        (signal) => join(wire, "websocket", declareStage({ signal }).StageApi)
      ).pipe(Effect.provide(Logger.layer([Logger.make(({ message }) => logs.push(String(message)))])))
      yield* inTurn(signal("new"), signal("newer"), signal("known"), emit("last"))
      yield* until(() => pages.every(({ seen }) => seen[1] === "last"))
      assert.deepStrictEqual(pages.map(({ heard }) => heard), [[], ["known"]])
      assert.match(logs.join("\n"), /^The room "two\\nlines" has sent an unknown signal.*$/)
    })
)

itVirtual(
  "A late reader of signals needs no new snapshot, and fails when its client is kicked",
  () =>
    Effect.gen(function* () {
      const { emit, inTurn, join, kick } = yield* serveStage()
      const ada = yield* join()
      yield* inTurn(emit("first"))
      yield* until(() => ada.seen.includes("first"))
      const reader = yield* Effect.forkScoped(Stream.runDrain(ada.signals))
      yield* Effect.delay(inTurn(kick(ada.id)), "1 second")
      assert.strictEqual((yield* Effect.flip(Fiber.join(reader)))._tag, "Kicked")
      assert.deepStrictEqual(ada.seen.filter((text) => text.startsWith("snapshot")), ["snapshot 0"])
    })
)
