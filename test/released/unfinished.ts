/** Work that a released node leaves unfinished when it is killed, and the end that it must reach on this version. */
import { assert } from "@effect/vitest"
import { Effect, type Scope } from "effect"
import { TIMINGS } from "../../adapters/setup/defaultTimings.ts"
import { waitUntil } from "../cluster/harness.ts"
import { becomes, failureOf } from "./banks.ts"
import { DELAY_MS } from "./orders.ts"
import { type Backend, haveBegun, haveStatus, linesOf, makeShops, type Shop } from "./shops.ts"
import { type Release, releasesSince } from "./version.ts"

/** One kind of stored data. The node "old" writes it, and the node "new" reads it, `DELAY_MS` later by its clock. */
interface Kind {
  readonly write: (old: Shop) => Effect.fn.Return<void, unknown, Scope.Scope>
  readonly read: (today: Shop) => Effect.fn.Return<void, unknown>
}

const sends: Kind = {
  *write(old) {
    for (const name of ["ada", "bo", "cy", "di", "ed"]) yield* old.ask("open", name)
    const held = ["bo: second from ada", "cy: nobody is NotRegistered", "ed: first from di", "di: blocked"]
    for (const step of held) yield* old.ask("hold", step)
    // one send is delivered, and two are pending
    yield* old.ask("pay", { name: "ada", order: "first", to: "bo" })
    yield* becomes("it has arrived", linesOf(old, "bo"), ["first from ada"])
    for (const order of ["second", "third"]) yield* old.ask("pay", { name: "ada", order, to: "bo" })
    // one is about to come back
    yield* old.ask("pay", { name: "cy", order: "first", to: "nobody" })
    // one is handled, while a turn of its sender keeps that from storing the receipt
    yield* old.ask("pay", { name: "di", order: "first", to: "ed" })
    yield* Effect.forkScoped(Effect.ignore(old.ask("note", { name: "di", line: "blocked" })))
    yield* haveBegun(old, ...held)
    yield* old.ask("release", "ed: first from di")
    yield* becomes("it has arrived", linesOf(old, "ed"), ["first from di"])
  },
  *read(today) {
    yield* haveBegun(today, "bo: third from ada", "cy: nobody is NotRegistered")
    assert.strictEqual(yield* today.ask("pay", { name: "ada", order: "third", to: "bo" }), "old")
    // sends arrive in order, so a duplicate would come before these
    yield* today.ask("pay", { name: "ada", order: "last", to: "bo" })
    yield* today.ask("pay", { name: "di", order: "last", to: "ed" })
    yield* haveBegun(today, "bo: last from ada", "ed: last from di")
    const expected = {
      ada: ["first to bo", "second to bo", "third to bo", "last to bo"],
      bo: ["first from ada", "second from ada", "third from ada", "last from ada"],
      cy: ["first to nobody", "nobody is NotRegistered"],
      di: ["first to ed", "last to ed"],
      ed: ["first from di", "last from di"]
    }
    for (const [name, lines] of Object.entries(expected)) assert.deepStrictEqual(yield* linesOf(today, name), lines)
  }
}

const entries = Array.from({ length: 16 }, (_, at) => `${at} "ünï"\n🔑 `.repeat(250))

const logs: Kind = {
  *write(old) {
    yield* old.ask("open", "diary")
    for (const line of entries.slice(0, 8)) yield* old.ask("note", { name: "diary", line })
    assert.strictEqual((yield* old.ask("read", "diary")).parts, 2)
  },
  *read(today) {
    assert.deepStrictEqual(yield* linesOf(today, "diary"), entries.slice(0, 8))
    for (const line of entries.slice(8)) yield* today.ask("note", { name: "diary", line })
    assert.deepStrictEqual(yield* linesOf(today, "diary"), entries)
  }
}

const isAsleep = (shop: Shop, name: string) =>
  becomes(
    `only the store has "${name}"`,
    Effect.all([shop.ask("isInMemory", name), shop.ask("storedIn", `group of ${name}`)]),
    [false, [{ names: [name, `alias of ${name}`], metadata: { by: "old" }, isAsleep: true }]]
  )

const sleepers = ["timed", "sl/ash ünïcödé 🔑"] as const

const sleepingNames: Kind = {
  *write(old) {
    for (const name of [...sleepers, "closed"]) {
      yield* old.ask("open", name)
      yield* old.ask("note", { name, line: "keyed" })
    }
    yield* old.ask("remind", { name: "timed", inMs: DELAY_MS, bell: "rung" })
    for (const name of [...sleepers, "closed"]) yield* isAsleep(old, name)
    yield* old.ask("close", "closed")
  },
  *read(today) {
    yield* haveBegun(today, "timed: rung")
    for (const name of sleepers) {
      yield* isAsleep(today, name)
      assert.strictEqual(yield* today.ask("note", { name: `alias of ${name}`, line: "keyed" }), "old")
      assert.deepInclude(yield* today.ask("read", name), {
        owner: `owner of ${name}`,
        lines: name === "timed" ? ["keyed", "rung"] : ["keyed"]
      })
      assert.strictEqual(yield* failureOf(today.ask("open", name)), "NameTaken")
    }
    assert.strictEqual(yield* failureOf(today.ask("read", "closed")), "NotRegistered")
  }
}

const cronTimers: Kind = {
  *write(old) {
    // This daily timer is not due for the writer, and is overdue for the reader.
    const due = new Date(Date.now() + DELAY_MS)
    const cron = `${due.getUTCMinutes()} ${due.getUTCHours()} * * *`
    yield* old.ask("open", "scheduled")
    yield* old.ask("repeat", { name: "scheduled", cron, bell: "daily" })
    yield* isAsleep(old, "scheduled")
  },
  *read(today) {
    yield* haveBegun(today, "scheduled: daily")
    yield* isAsleep(today, "scheduled")
    assert.deepStrictEqual(yield* linesOf(today, "scheduled"), ["daily"])
  }
}

const halfDoneCalls: Kind = {
  *write(old) {
    for (const name of ["called", "timed"]) {
      yield* old.ask("openErrand", name)
      yield* old.ask("hold", `errand ${name}: old`)
    }
    yield* Effect.forkScoped(Effect.ignore(old.ask("runErrand", { name: "called", key: "old" })))
    yield* old.ask("runErrandByTimer", { name: "timed", key: "old" })
    yield* haveBegun(old, "errand called: old", "errand timed: old")
  },
  *read(today) {
    assert.strictEqual(yield* failureOf(today.ask("runErrand", { name: "called", key: "old" })), "OutcomeUnknown")
    const isReported = (line: string) => /Timer "Run" of .*"timed".* is not tried again/.test(line)
    yield* waitUntil("the timer is reported", () => today.warnings().some(isReported))
    for (const name of ["called", "timed"]) {
      yield* today.ask("runErrand", { name, key: "new" })
      assert.deepStrictEqual(yield* today.ask("readErrand", name), ["old begun", "new begun", "new finished"])
    }
  }
}

const shipped = (awaited: string): string => `reserve on old, ${awaited}, ship on new`
const SHIPPED_BEFORE = "reserve on old, pack on old, ship on old"

/** The result of each order, and the steps that this version runs for it. */
const ends: Readonly<Record<string, readonly [result: string, ...steps: Array<string>]>> = {
  "activity ended": [SHIPPED_BEFORE],
  "activity": [shipped("pack on new"), "pack", "ship"],
  "clock": [shipped("rung"), "ship"],
  "deferred": [shipped("approved on new"), "ship"],
  "deferred early": ["reserve on new, approved on old, ship on new", "reserve", "ship"],
  "deferred refused": ["refused on new", "undo reserve on old"],
  "deferred interrupted": ["interrupted", "undo reserve on old"],
  "deferred compensating": ["refused on old", "undo reserve on old"],
  "race": [shipped("rung"), "ship"],
  "race decided": [shipped("approved on old"), "ship"],
  "longRace": [shipped("approved on new"), "ship"],
  "children": [shipped(`(${SHIPPED_BEFORE}) (${shipped("approved on new")})`), "ship"],
  "activity of children": [SHIPPED_BEFORE],
  "deferred of children": [shipped("approved on new"), "ship"],
  "queue taken": [shipped("invoice on new"), "invoice", "ship"],
  "queue ready": [shipped("invoice on new"), "invoice", "ship"]
}
const awaitingSignal = ["deferred", "deferred refused", "deferred interrupted", "longRace", "children"]

const workflows: Kind = {
  *write(old) {
    const held = [
      "activity: pack",
      "race decided: ship",
      "deferred compensating: undo reserve on old",
      "queue taken: invoice"
    ]
    for (const step of held) yield* old.ask("hold", step)
    const suspended = [...awaitingSignal, "clock", "race", "race decided", "deferred compensating", "queue taken"]
    for (const id of [...suspended, "activity", "activity ended"]) yield* old.ask("order", id)
    yield* haveStatus(old, "Succeeded", "activity ended", "activity of children")
    yield* haveStatus(old, "Suspended", ...suspended, "deferred of children")
    for (const id of ["race decided", "deferred early"]) yield* old.ask("approve", id)
    yield* old.ask("refuse", "deferred compensating")
    yield* haveBegun(old, ...held)
    // the only worker is busy now
    yield* old.ask("order", "queue ready")
    yield* haveStatus(old, "Suspended", "queue ready")
    // a status is listed before it is stored
    for (const id of [...awaitingSignal, "clock", "race", "queue taken", "queue ready"]) {
      yield* becomes(`"${id}" is suspended`, old.ask("result", id), "suspended")
    }
  },
  *read(today) {
    // these end without a call
    yield* haveStatus(today, "Succeeded", "activity", "clock", "race", "race decided", "queue taken", "queue ready")
    yield* haveStatus(today, "Failed", "deferred compensating")
    yield* haveStatus(today, "Suspended", ...awaitingSignal)
    for (const id of ["deferred", "longRace", "deferred of children"]) yield* today.ask("approve", id)
    yield* haveStatus(today, "Succeeded", "children")
    yield* today.ask("refuse", "deferred refused")
    yield* today.ask("interrupt", "deferred interrupted")
    for (const id of ["deferred early", "activity ended"]) yield* today.ask("order", id)
    for (const [id, [result, ...steps]] of Object.entries(ends)) {
      yield* becomes(`"${id}" has ended`, today.ask("result", id), result)
      const begun = (yield* today.ask("begun", undefined)).filter((step) => step.startsWith(`${id}: `))
      assert.deepStrictEqual(begun, steps.map((step) => `${id}: ${step}`))
    }
  }
}

const queueItems: Kind = {
  *write(old) {
    yield* old.ask("offer", { id: "done" })
    yield* old.ask("take", undefined)
    yield* old.ask("hold", "mail: taken of old")
    yield* old.ask("offer", { id: "taken" })
    yield* Effect.forkScoped(Effect.ignore(old.ask("take", undefined)))
    yield* haveBegun(old, "mail: taken of old")
    yield* old.ask("offer", { id: "ready" })
    yield* old.ask("offer", { id: "delayed", delay: DELAY_MS })
  },
  *read(today) {
    const take = today.ask("take", undefined)
    // the queue knows this id, and ignores the offer
    yield* today.ask("offer", { id: "done" })
    assert.sameMembers(
      yield* Effect.replicateEffect(take, 3),
      ["ready of old, attempt 1", "taken of old, attempt 2", "delayed of old, attempt 1"]
    )
    yield* today.ask("offer", { id: "last" })
    assert.strictEqual(yield* take, "last of new, attempt 1")
  }
}

/** All kinds share the two nodes, since starting those takes most of the time. */
export const finishesWorkOf = Effect.fnUntraced(function* (release: Release, backend: Backend) {
  const kinds = [sends, logs, sleepingNames, workflows, queueItems]
  if (releasesSince("22978dd").includes(release)) kinds.push(cronTimers)
  if (releasesSince("a32353db").includes(release)) kinds.push(halfDoneCalls)
  const start = yield* makeShops(backend)
  const old = yield* start(release, "old")
  yield* Effect.forEach(kinds, ({ write }) => Effect.gen(() => write(old)), { concurrency: "unbounded" })
  yield* old.kill
  // The calls of queues and workflows have the node's timeout, so the node gets that of `Setup`.
  const today = yield* start("today", "new", { aheadMs: DELAY_MS, callTimeoutMs: TIMINGS.callTimeout })
  // On a busy machine, a call would time out while it waits for the failover. A pending send shows that the failover has happened.
  yield* haveBegun(today, "bo: third from ada")
  yield* Effect.forEach(kinds, ({ read }) => Effect.gen(() => read(today)), { concurrency: "unbounded" })
  assert.deepStrictEqual(yield* today.terminate, { code: 0, signal: null })
  assert.strictEqual(today.stderr(), "")
})
