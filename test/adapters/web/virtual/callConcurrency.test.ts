// A page's calls to one process wait in the web server, so that they leave room in the mailbox for other clients.
import { assert } from "@effect/vitest"
import { Clock, Context, Effect, Fiber, Latch, Layer, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Memory, Process, Sworm } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Web from "@sworm/sworm/web"
import { CallTurns } from "../../../../adapters/remote/callOrder.ts"
import { CallConcurrency } from "../../../../adapters/web/callConcurrency.ts"
import { serveChat } from "../../room/served.ts"
import { itVirtual } from "../../../support/virtualTime.ts"
import { burst, numbers, officeWithPage, PAGE_HEADERS } from "./callConcurrencyFixtures.ts"
import { Last, office, reading, reasonOf } from "./desks.ts"
import { serverOf, until, Wire } from "./wire.ts"

const WINDOW = 64

const secondsSince = (startMs: number): Effect.Effect<number> =>
  Effect.map(Clock.currentTimeMillis, (nowMs) => Math.round((nowMs - startMs) / 1000))

for (const count of [90, 900]) {
  itVirtual(
    `another client waits for only one call window of a page's ${count} calls, which run in order`,
    () =>
      Effect.gen(function* () {
        const { handled, note, remote } = yield* officeWithPage()
        const calls = yield* burst(count, (text) => remote("a").Note({ text, ms: text === "0" ? 500 : 1 }))
        yield* until(() => handled.length > 0)
        yield* note("other")
        yield* Fiber.join(calls)
        assert.deepStrictEqual(handled, numbers(count).toSpliced(WINDOW, 0, "other"))
      })
  )
}

itVirtual("a server-side client's calls have no call window", () =>
  Effect.gen(function* () {
    const { handled, note, remote } = yield* office("websocket")
    yield* burst(90, (text) => remote("a").Note({ text, ms: text === "0" ? 500 : 0 }))
    yield* until(() => handled.length > 0)
    yield* note("other")
    assert.strictEqual(handled.indexOf("other"), 90)
  }))

itVirtual(
  "calls through a room's connection have a call window, even without an origin",
  () =>
    Effect.gen(function* () {
      const { join, room } = yield* serveChat()
      const { call, seen } = yield* join("ada")
      const blocker = yield* Effect.forkScoped(room.Say({ lines: [], hangs: true }), { startImmediately: true })
      yield* burst(70, (text) => call.Say({ lines: [text] }))
      yield* Effect.forkScoped(Effect.delay(room.Say({ lines: ["other"] }), 100))
      yield* Effect.delay(Fiber.interrupt(blocker), 200)
      yield* until(() => seen.includes("69") && seen.includes("other"))
      assert.deepStrictEqual(seen.slice(1), numbers(70).toSpliced(WINDOW, 0, "other"))
    })
)

itVirtual(
  "a full call window delays neither a read nor a call to another process",
  () =>
    Effect.gen(function* () {
      const { handled, remote } = yield* officeWithPage()
      const startMs = yield* Clock.currentTimeMillis
      const secondsAfter = (effect: Effect.Effect<unknown, unknown>) => Effect.andThen(effect, secondsSince(startMs))
      yield* burst(WINDOW, (text) => remote("a").Note({ text, ms: 60_000 }))
      yield* until(() => handled.length > 0)
      const waits = [remote("a").Notes(), remote("a").Notes(), remote("b").Note({ text: "b" })]
      assert.deepStrictEqual(yield* Effect.forEach(waits, secondsAfter, { concurrency: "unbounded" }), [0, 0, 0])
    })
)

const Gate = Process.make("Gate", { protocol: [Rpc.make("Wait").annotate(Process.Reads, true), Rpc.make("Open")] })
class Gates extends Sworm.Service<Gates>()("Gates", { processes: [Gate] }) {}

/** Serves a process with these handlers, and returns a page's client of that process. */
const gateWithPage = Effect.fnUntraced(function* (wait: Effect.Effect<void>, open: Effect.Effect<void> = Effect.void) {
  const GateLayer = Gates.toLayer(Gate, { init: () => Effect.void, handlers: { Wait: () => wait, Open: () => open } })
  const services = yield* Layer.build(Gates.layer.pipe(Layer.provide([GateLayer, Memory.layer])))
  yield* Context.get(services, Gates).register("a", Gate, {})
  const Api = Remote.expose(Gate, ["Wait", "Open"])
  const routes = Web.layer(Gates, Api, { path: "/rooms", allow: () => Effect.succeed(true), headers: ["origin"] })
  const wire = yield* Wire.make(yield* Effect.provide(serverOf(routes), services))
  return (yield* Remote.connect(Api, { ...wire.options("websocket"), headers: PAGE_HEADERS }))("a")
})

itVirtual(
  "a page's 500 long polls all begin, and a later call of that page releases them",
  () =>
    Effect.gen(function* () {
      const latch = Latch.makeUnsafe()
      const gate = yield* gateWithPage(latch.await, Effect.asVoid(latch.open))
      const startMs = yield* Clock.currentTimeMillis
      const polls = yield* burst(500, () => gate.Wait())
      yield* Effect.delay(gate.Open(), "1 second")
      assert.isEmpty((yield* Fiber.join(polls)).filter(({ _tag }) => _tag === "Failure"))
      assert.strictEqual(yield* secondsSince(startMs), 1)
    })
)

itVirtual("only one window of a page's 500 quick reads runs at a time", () =>
  Effect.gen(function* () {
    let [running, mostRunning] = [0, 0]
    const gate = yield* gateWithPage(Effect.suspend(() => {
      mostRunning = Math.max(mostRunning, ++running)
      return Effect.delay(Effect.sync(() => void running--), 5)
    }))
    assert.isEmpty((yield* Fiber.join(yield* burst(500, () => gate.Wait()))).filter(({ _tag }) => _tag === "Failure"))
    assert.strictEqual(mostRunning, WINDOW)
  }))

itVirtual("a read and a new view wait only a second behind a page's slow calls", () =>
  Effect.gen(function* () {
    const { handled, remote } = yield* officeWithPage()
    yield* burst(200, (text) => remote("a").Note({ text, ms: 150 }))
    yield* until(() => handled.length > 0)
    const startMs = yield* Clock.currentTimeMillis
    yield* Effect.all([remote("a").Notes(), Stream.runHead(remote.follow(Last, "a"))], { concurrency: "unbounded" })
    assert.strictEqual(yield* secondsSince(startMs), 1)
    yield* until(() => handled.length === 200)
    assert.deepStrictEqual(handled, numbers(200))
  }))

itVirtual("a read waits for an earlier call whose `allow` is slow", () =>
  Effect.gen(function* () {
    const { remote } = yield* officeWithPage({
      allow: ({ tag }) => Effect.delay(Effect.succeed(true), tag === "Note" ? 3000 : 0)
    })
    yield* Effect.forkScoped(remote("a").Note({ text: "first" }), { startImmediately: true })
    assert.deepStrictEqual(yield* remote("a").Notes(), ["first"])
  }))

itVirtual("streams don't overtake waiting calls, and take no slot", () =>
  Effect.gen(function* () {
    const { handled, remote } = yield* officeWithPage()
    const startMs = yield* Clock.currentTimeMillis
    yield* burst(70, (text) => remote("a").Note({ text, ms: text === "0" ? 200 : 0 }))
    yield* until(() => handled.length > 0)
    yield* Effect.forEach(numbers(70), () => reading(remote("a").Ticks({ ms: 60_000 })))
    yield* until(() => handled.length === 140)
    yield* remote("a").Notes()
    assert.deepStrictEqual([handled.indexOf("ticks"), yield* secondsSince(startMs)], [70, 0])
  }))

for (const [timeout, timeoutMs] of [[2000, 2000], [undefined, 20_000]] as const) {
  itVirtual(
    `with the timeout ${timeout}, calls to a stuck process all fail within ${timeoutMs} ms`,
    () =>
      Effect.gen(function* () {
        const { handled, remote } = yield* officeWithPage({ timeout })
        yield* remote("a").Notes()
        const startMs = yield* Clock.currentTimeMillis
        const results = yield* Fiber.join(yield* burst(200, (text) => remote("a").Note({ text, ms: 60_000 })))
        assert.strictEqual(yield* secondsSince(startMs), timeoutMs / 1000)
        for (const result of results.slice(WINDOW)) {
          assert(result._tag === "Failure")
          assert.deepStrictEqual([reasonOf(result.failure), Remote.isRetryable(result.failure)], ["Timeout", true])
        }
        yield* remote("a").Note({ text: "later" })
        assert.isEmpty(handled.filter((text) => Number(text) >= WINDOW))
      })
  )
}

itVirtual("the wait for an earlier call's `allow` doesn't count towards the timeout", () =>
  Effect.gen(function* () {
    let checks = 0
    const allow = () => Effect.delay(Effect.succeed(true), checks++ === 0 ? 3000 : 0)
    const { handled, remote } = yield* officeWithPage({ allow, timeout: 1000 })
    yield* Fiber.join(yield* burst(70, (text) => remote("a").Note({ text, ms: 1 })))
    assert.deepStrictEqual(handled, numbers(70))
  }))

itVirtual(
  "cancelled calls don't begin, free only their own slots, and leave no window behind",
  () =>
    Effect.gen(function* () {
      const [turns, windows] = [new CallTurns(), new CallConcurrency(() => 0)]
      const begun: Array<string> = []
      const call = (text: string) =>
        windows.use("key", (enter) =>
          turns.use("key", (turn) =>
            Effect.map(enter(turn, 5000), () => begun.push(text))).pipe(
              Effect.andThen(Effect.never)
            ))
      const fibers = yield* Effect.forEach(numbers(WINDOW + 4), (text) =>
        Effect.forkScoped(call(text)))
      yield* until(() => begun.length === WINDOW)
      for (const index of [WINDOW + 1, WINDOW, 0]) {
        yield* Fiber.interrupt(fibers[index]!)
      }
      yield* until(() => begun.length > WINDOW)
      assert.deepStrictEqual(begun.slice(WINDOW), [`${WINDOW + 2}`])
      yield* Fiber.interruptAll(fibers)
      assert.strictEqual(windows.size, 0)
    })
)
