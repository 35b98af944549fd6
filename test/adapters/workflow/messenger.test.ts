// How a node paces and repeats its messages to executions.
import { expect, it } from "@effect/vitest"
import { Clock, Effect, Fiber, Stream } from "effect"
import { TestClock } from "effect/testing"
import { ShowsKey } from "../../../adapters/workflow/annotations.ts"
import { Messenger } from "../../../adapters/workflow/messenger.ts"
import { Retrier } from "../../../adapters/workflow/retry.ts"
import { stub, times } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"
import { workflowOf } from "./support.ts"

const [Flow, Other] = [workflowOf("Flow"), workflowOf("Other")]
const messengerOf = (sworm: object) => new Messenger((() => Effect.succeed(sworm)) as never, new Retrier())
const start = (messenger: Messenger, workflow: typeof Flow | typeof Other, key = "key") =>
  messenger.start(workflow, stub({ executionId: "1", payload: { key } }), null)

/** Runs effects together, and returns the times at which they end. */
const endTimesOf = Effect.fnUntraced(function* (effects: ReadonlyArray<Effect.Effect<unknown>>) {
  const fibers = yield* Effect.forEach(effects, (effect) => forkNow(Effect.andThen(effect, Clock.currentTimeMillis)))
  yield* TestClock.adjust(1000)
  return yield* Fiber.joinAll(fibers)
})

it.effect("At most 200 starts of one workflow are in flight, and other workflows don't wait for them", () =>
  Effect.gen(function* () {
    let count = 0
    const messenger = messengerOf({ ensure: () => ({ Start: () => Effect.suspend(() => (count++, Effect.never)) }) })
    yield* Effect.forEach(times(201, () => start(messenger, Flow)), forkNow)
    expect(count).toBe(200)
    yield* forkNow(start(messenger, Other))
    expect(count).toBe(201)
  }))

it.effect("At most 16 signals to one execution are in flight, and other executions don't wait for them", () =>
  Effect.gen(function* () {
    const messenger = messengerOf({ ensure: () => ({ Signal: () => Effect.sleep(10) }) })
    const signal = (id: string) => messenger.signal({ workflow: "Flow", id }, "d/paid", "null", [])
    expect(yield* endTimesOf([...times(17, () => signal("1")), signal("2")])).toEqual([...times(16, () => 10), 20, 10])
  }))

it.effect("A start is repeated every 100 ms while an expired execution has its id", () =>
  Effect.gen(function* () {
    const statuses = ["NotStarted", "NotStarted", "Running"]
    const messenger = messengerOf({ ensure: () => ({ Start: () => Effect.succeed({ status: statuses.shift() }) }) })
    expect(yield* endTimesOf([start(messenger, Flow)])).toEqual([200])
  }))

it.effect("A listed key is cut to 200 characters, and never ends in half a character", () =>
  Effect.gen(function* () {
    let options: unknown
    const ensure = (...args: Array<unknown>) => (options = args[3], { Start: () => Effect.succeed({}) })
    yield* start(messengerOf({ ensure }), Flow.annotate(ShowsKey, true), `${"x".repeat(199)}🔑`)
    expect(options).toMatchObject({ metadata: { key: `${"x".repeat(199)}\ufffd` } })
  }))

it.effect("A caller polls until the execution settles, with a timeout that outlasts each poll", () =>
  Effect.gen(function* () {
    const [statuses, timeouts] = [["Running", "Running", "Suspended"], [] as Array<number>]
    const client = (_type: unknown, _id: string, { timeout }: { timeout: number }) => {
      timeouts.push(timeout)
      return { Await: () => Effect.succeed({ status: statuses.shift() }) }
    }
    const settled = messengerOf({ client }).awaitSettled({ workflow: "Flow", id: "1" }, stub({ status: "Running" }))
    expect([yield* settled, timeouts]).toEqual([{ status: "Suspended" }, [60_000, 60_000, 60_000]])
  }))

it.effect.each<[string, Array<object>, string, boolean]>([
  ["no stored name", [], "Running", false],
  ["only a longer name", [{ name: "10", metadata: { status: "Running" } }], "Running", false],
  ["metadata that shows its start", [{ name: "1", metadata: { status: "Failed" } }], "NotStarted", true],
  ["only a signal", [{ name: "1" }], "NotStarted", false],
  ["outdated metadata", [{ name: "1", metadata: { status: "NotStarted" } }], "Running", true]
])("An execution exists once it has started: it has %s", ([, names, status, exists]) =>
  Effect.gen(function* () {
    const messenger = messengerOf({
      list: () => Stream.fromIterable(names),
      client: () => ({ Poll: () => Effect.succeed({ status }) })
    })
    expect(yield* messenger.exists({ workflow: "Flow", id: "1" })).toBe(exists)
  }))
