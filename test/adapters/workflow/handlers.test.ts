// Tests what each message does to the state, the journal and the timers of an execution.
import { describe, expect, it } from "@effect/vitest"
import { Clock, Deferred, Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { Log } from "@sworm/sworm"
import type { ExecutionState } from "../../../adapters/workflow/execution.ts"
import { handlers } from "../../../adapters/workflow/handlers.ts"
import { Journal } from "../../../adapters/workflow/journal.ts"
import { Retrier } from "../../../adapters/workflow/retry.ts"
import { append, changeState, type NewEntries } from "../../../adapters/workflow/stateChanges.ts"
import { VOID_EXIT } from "../../../adapters/workflow/valueCodecs.ts"
import { times } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"
import { ExecutionProcess, RETENTION_MS } from "./executionProcess.ts"

type State = Partial<ExecutionState>

const send = ({ self }: ExecutionProcess, tag: keyof typeof handlers, payload: object = {}) =>
  (handlers[tag] as (payload: object, self: object) => Effect.Effect<unknown>)(payload, self)
const signal = (execution: ExecutionProcess, key: string) => send(execution, "Signal", { key, text: VOID_EXIT })
const withEntries = (entries: NewEntries, state: State = {}) =>
  Effect.suspend(() => {
    const execution = new ExecutionProcess({ status: "Running" })
    return Effect.as(append(execution.self, entries, state), execution)
  })
const [mother, father] = [{ workflow: "A", id: "1" }, { workflow: "B", id: "1" }]
const clockKey = (name: number): string => `d/DurableClock/${name}`

describe("a signal", () => {
  const ofLength = (sealed: number) => ({ journal: { ...Log.empty, sealed } })

  it.effect.each<[string, State, boolean]>([
    ["99,999 entries", ofLength(99_999), true],
    ["100,000 entries", ofLength(100_000), false],
    ["100,000 entries, of which one is a mark", { ...ofLength(100_000), marks: 1 }, true],
    ["almost 64 MiB", { size: 2 ** 26 - 1 }, true],
    ["64 MiB", { size: 2 ** 26 }, false]
  ])(
    "needs room in a journal of %s, unless it is the result of a child",
    ([, state, hasRoom]) =>
      Effect.gen(function* () {
        const execution = new ExecutionProcess({ status: "Running", ...state })
        expect([yield* signal(execution, "d/paid"), yield* signal(execution, "c/Child/1")]).toEqual([hasRoom, true])
        expect(execution.keys).toEqual(hasRoom ? ["d/paid", "c/Child/1"] : ["c/Child/1"])
      })
  )

  it.effect.each<State>([{ size: 2 ** 26 }, { status: "Failed" }, { isExpired: true }])(
    "is acknowledged but not stored if it is a duplicate, or comes too late (%j)",
    (state) =>
      Effect.gen(function* () {
        const execution = yield* withEntries([["d/paid", VOID_EXIT]], state)
        expect([yield* signal(execution, "size" in state ? "d/paid" : "d/late"), execution.keys])
          .toEqual([true, ["d/paid"]])
      })
  )

  it.effect.each<[string, State, string]>([
    ["the second of two awaited results", { missed: ["d/a", "d/paid"] }, "Running"],
    ["none of 15 awaited results", { missed: times(15, String) }, "Suspended"],
    ["none of 16 listed results, since the list may be incomplete", { missed: times(16, String) }, "Running"],
    ["awaited by a stuck execution", { status: "Stuck", missed: ["d/paid"] }, "Stuck"]
  ])("wakes only an execution that may wait for it: it is %s", ([, state, status]) =>
    Effect.gen(function* () {
      const execution = new ExecutionProcess({ status: "Suspended", ...state })
      yield* signal(execution, "d/paid")
      expect([execution.state.status, execution.isBusy]).toEqual([status, status === "Running"])
    }))
})

it.effect("Repeated starts store the first payload, and each parent once", () =>
  Effect.gen(function* () {
    const execution = new ExecutionProcess()
    for (const parent of [mother, null, father, mother, { ...mother, id: "2" }]) {
      yield* send(execution, "Start", { payload: "{}", parent, span: null })
    }
    expect([execution.keys, execution.state.parents]).toEqual([["p"], [mother, father, { ...mother, id: "2" }]])
  }))

it.effect.each<State>([{ isExpired: true }, { status: "Succeeded" }])(
  "A start changes nothing in an execution with %j",
  (state) =>
    Effect.gen(function* () {
      const execution = new ExecutionProcess(state)
      yield* send(execution, "Start", { payload: "{}", parent: mother, span: null })
      expect(execution.state.revision).toBe(0)
    })
)

it.effect.each<[string, State, object, State]>([
  ["A resume retries lost children", { status: "Stuck", stuckAt: "step" }, {}, { review: "retry", stuckAt: "" }],
  ["A check wakes a suspended execution", { status: "Suspended" }, { isCheck: true }, { review: "check" }],
  ["A check leaves a stuck execution alone", { status: "Stuck" }, { isCheck: true }, { status: "Stuck", pokes: 0 }],
  ["A resume doesn't start an execution", {}, {}, { status: "NotStarted", pokes: 0 }],
  ["A resume doesn't undo an interrupt", { status: "Stuck", interrupt: "safe" }, {}, { interrupt: "safe" }],
  ["An interrupt keeps a pending retry", { status: "Running", review: "retry" }, { interrupt: "safe" }, {
    review: "retry",
    wasRunning: true
  }],
  ["An interrupt of a suspended execution cuts off no activity", { status: "Suspended" }, { interrupt: "safe" }, {
    wasRunning: false
  }],
  ["A second interrupt cuts off none either", { status: "Running", interrupt: "safe" }, { interrupt: "unsafe" }, {
    interrupt: "unsafe",
    wasRunning: false
  }],
  ["A safe interrupt doesn't weaken an unsafe one", { status: "Running", interrupt: "unsafe" }, { interrupt: "safe" }, {
    interrupt: "unsafe"
  }]
])("%s", ([, before, poke, after]) =>
  Effect.gen(function* () {
    const execution = new ExecutionProcess(before)
    yield* send(execution, "Poke", { interrupt: "no", ...poke })
    expect(execution.state).toMatchObject({ status: "Running", pokes: 1, ...after })
  }))

it.effect.each<[State, { isBusy: boolean; expires: boolean }]>([
  [{ status: "NotStarted" }, { isBusy: false, expires: true }],
  [{ status: "Running" }, { isBusy: true, expires: false }],
  [{ status: "Stuck" }, { isBusy: false, expires: false }],
  [{ status: "Succeeded" }, { isBusy: false, expires: true }],
  [{ status: "Failed", parents: [mother] }, { isBusy: true, expires: false }]
])(
  "An execution that changes from suspended to %j has %j",
  ([changes, { expires, isBusy }]) =>
    Effect.gen(function* () {
      const execution = new ExecutionProcess({ status: "Suspended" })
      execution.timers["Poke"] = 1
      yield* changeState(execution.self, changes)
      expect([execution.isBusy, execution.timers]).toEqual([isBusy, expires ? { Expire: RETENTION_MS } : {}])
      yield* send(execution, "Expire")
      expect([execution.state.isExpired, execution.isBusy, execution.timers]).toEqual([expires, isBusy || expires, {}])
    })
)

it.effect("Clocks ring in the order of their times, although the state holds only the next eight", () =>
  Effect.gen(function* () {
    const seconds = times(20, (at) => at + 1)
    const execution = yield* withEntries(seconds.toReversed().map((s) => [`b/${clockKey(s)}`, `${1000 * s}`]))
    expect([execution.state.clocks.length, execution.timers]).toEqual([8, { Ring: 1000 }])
    for (const [passedMs, timers] of [[1000, { Ring: 2000 }], [9999, { Ring: 11_000 }], [9001, {}]] as const) {
      yield* TestClock.adjust(passedMs)
      yield* send(execution, "Ring")
      expect(execution.timers).toEqual(timers)
    }
    expect(execution.keys.slice(20)).toEqual(seconds.map(clockKey))
    expect(execution.state).toMatchObject({
      marks: 20,
      received: 20,
      size: execution.state.journal.tail.join("").length
    })
  }))

it.effect("An overdue clock is stored before a signal, and so wins its race", () =>
  Effect.gen(function* () {
    const execution = yield* withEntries([[`b/${clockKey(1)}`, "1000"]])
    yield* TestClock.adjust(1000)
    yield* signal(execution, "d/paid")
    expect(execution.keys.slice(1)).toEqual([clockKey(1), "d/paid"])
  }))

it.effect("A caller waits until the execution settles, but for 30 seconds at most", () =>
  Effect.gen(function* () {
    const execution = new ExecutionProcess({ status: "Running" })
    const wait = forkNow(Effect.all([send(execution, "Await"), Clock.currentTimeMillis]))
    const first = yield* wait
    yield* TestClock.adjust(20_000)
    const second = yield* wait
    yield* TestClock.adjust(20_000)
    yield* Deferred.succeed(execution.self.held.settled, { status: "Failed", result: "" })
    expect(yield* Fiber.joinAll([first, second]))
      .toMatchObject([[{ status: "Running" }, 30_000], [{ status: "Failed" }, 40_000]])
  }))

it.effect.each<[ExecutionState["status"], string]>([
  ["Succeeded", "awaited,discarded,quick"],
  ["Failed", "awaited,discarded"],
  ["Interrupted", ""],
  ["Suspended", ""]
])("The orphans of an execution with the status %s are [%s]", ([status, ids]) =>
  Effect.gen(function* () {
    const child = (id: string): string => JSON.stringify({ workflow: "W", id })
    const execution = yield* withEntries([
      ["b/c/W/awaited", child("awaited")],
      ["b/c/W/detached", "null"],
      ["s/W/discarded", child("discarded")],
      ["c/W/quick", "{}"]
    ], { status })
    expect((yield* send(execution, "Orphans")) as object).toMatchObject(
      ids.split(",").flatMap((id) => id ? { id } : [])
    )
  }))

it.effect("A description has pages of 1,000 steps, without the payload and marks", () =>
  Effect.gen(function* () {
    const steps: NewEntries = times(1002, (at) => [`a/1/${at}`, VOID_EXIT])
    const execution = yield* withEntries([["p", "{}"], ["m/other", "null"], ...steps])
    for (const [from, length] of [[0, 1000], [1, 1000], [1000, 2]]) {
      const page = (yield* send(execution, "Describe", { from })) as { count: number; steps: Array<{ name: string }> }
      expect([page.count, page.steps.length, page.steps[0]!.name]).toEqual([1002, length, `${from}`])
    }
  }))

it.effect("A description finds the pending steps that the state has no room to list", () =>
  Effect.gen(function* () {
    const keys = times(20, clockKey)
    const execution = yield* withEntries(keys.map((key, at) => [`b/${key}`, `${at}`]), { missed: keys.slice(1, 17) })
    expect(yield* send(execution, "Describe", { from: 0 }))
      .toMatchObject({ pending: times(19, (at) => ({ kind: "clock", name: `${at + 1}`, untilMs: at + 1 })) })
  }))

describe("a journal", () => {
  const open = (commitMs: number) => {
    const execution = Object.assign(new ExecutionProcess({ status: "Running" }), { commitMs })
    const batches: Array<string> = []
    const journal = new Journal(execution.self, new Retrier(), (keys) => batches.push(keys.join("")))
    return { batches, execution, journal }
  }

  it.effect("shares a commit among the results that wait, until they exceed 1 MiB", () =>
    Effect.gen(function* () {
      const { batches, journal } = open(10)
      const text = "x".repeat(2 ** 19)
      yield* Effect.forEach("abcdef", (key) => forkNow(journal.record(key, text)))
      yield* TestClock.adjust(100)
      expect(batches).toEqual(["a", "bcd", "ef"])
    }))

  it.effect("returns the first result of a key, even if a message has appended that result", () =>
    Effect.gen(function* () {
      const { execution, journal } = open(0)
      yield* append(execution.self, [["a", "first"], ["a", "second"], ["b", "other"]])
      expect([yield* journal.record("a", "third"), yield* journal.record("c", "new")]).toEqual(["first", "new"])
      expect([execution.keys.join(""), journal.stored.count, journal.stored.indexes.get("c")]).toEqual(["aabc", 4, 2])
    }))

  it.effect.each([[1999, 100, false], [1999, 101, true], [2000, 0, true]] as const)(
    "confirms its ownership only if the last write was slow or is old (it took %i ms, %i ms ago: %s)",
    ([commitMs, ageMs, writes]) =>
      Effect.gen(function* () {
        const { execution, journal } = open(commitMs)
        yield* forkNow(journal.record("a", "null"))
        yield* TestClock.adjust(commitMs + ageMs)
        yield* forkNow(journal.confirm)
        expect(execution.commitCount).toBe(writes ? 2 : 1)
      })
  )
})
