// The work for one name must not grow with the number of other names.
import { assert, describe, it, vi } from "@effect/vitest"
import { PendingCalls } from "../../../src/messaging/calls/pendingCalls.ts"
import { PageCache } from "../../../src/durable/collections/pageCache.ts"
import type { LocalProcess } from "../../../src/process/localProcess.ts"
import { Passivation } from "../../../src/process/lifecycle/passivation.ts"
import { TimerQueue } from "../../../src/process/timers/queue.ts"
import { CastNumbers } from "../../../src/protocol/rules/casts.ts"
import { NO_EXTRAS } from "../../../src/protocol/rules/claimExtras.ts"
import type { Claim } from "../../../src/protocol/rules/claims.ts"
import { NO_HEAD } from "../../../src/protocol/rules/rows.ts"
import { Leases } from "../../../src/registry/leases.ts"
import { Alarms } from "../../../src/util/time/alarms.ts"
import { RateLimit } from "../../../src/util/time/rateLimit.ts"

/** Counts the steps of iterators and generators. Adding a deleted key to a `Map` again costs V8 up to a step for each entry. */
const stepsOf = (work: () => void): number => {
  let steps = 0
  const { delete: remove, set } = Map.prototype
  const deleted = new WeakMap<object, Set<unknown>>()
  const iterators: Array<Iterator<unknown>> = [new Map().keys(), function* () {}.prototype].map(Object.getPrototypeOf)
  const spies = iterators.map((prototype) => vi.spyOn(prototype, "next"))
  Map.prototype.delete = function (key) {
    if (this.has(key)) deleted.set(this, (deleted.get(this) ?? new Set()).add(key))
    return remove.call(this, key)
  }
  Map.prototype.set = function (key, value) {
    if (deleted.get(this)?.delete(key) === true) steps += this.size
    return set.call(this, key, value)
  }
  try {
    for (let round = 0; round < 3; round++) work()
    return spies.reduce((sum, { mock }) => sum + mock.calls.length, steps)
  } finally {
    Object.assign(Map.prototype, { delete: remove, set })
    for (const spy of spies) spy.mockRestore()
  }
}

const processOf = (maxResident = Infinity, isIdle = true): LocalProcess =>
  ({
    sworm: "s",
    isIdle,
    isServing: true,
    options: { idleTimeoutMs: isIdle ? 1000 : 0 },
    hosted: { maxResident },
    timerScheduler: { isBusy: false },
    code: { hasReadStreams: false },
    lifecycle: { sleep: () => {} }
  }) as unknown as LocalProcess

const residencyOf = (processes: ReadonlyArray<LocalProcess>): Passivation => {
  const residency = new Passivation(() => 0, () => {})
  for (const process of processes) residency.markUsed(process)
  residency.sweep()
  return residency
}

/** Each case sets up the other names, and returns the work to count. */
const cases: Record<string, (names: ReadonlyArray<string>) => () => void> = {
  "using a process": (names) => {
    const [residency, busy] = [residencyOf(names.map(() => processOf())), processOf()]
    return () => residency.markUsed(busy)
  },
  "evicting a process at maxResident": (names) => {
    const residency = residencyOf(names.map(() => processOf(names.length)))
    return () => {
      residency.markUsed(processOf(names.length))
      residency.sweep()
    }
  },
  "sweeping processes that stay busy": (names) => {
    const residency = residencyOf(names.map(() => processOf(Infinity, false)))
    return () => residency.sweep()
  },
  "setting and cancelling a timer": (names) => {
    const [queue, busy] = [new TimerQueue(new Alarms(() => 0, () => {}), () => 0), processOf()]
    for (const name of names) queue.replace(processOf(), new Map([[name, 1]]))
    return () => {
      queue.replace(busy, new Map([["timer", 1]]))
      queue.replace(busy, new Map())
    }
  },
  "looking for expired leases": (names) => {
    const leases = new Leases(() => 0)
    for (const name of names) {
      leases.onClaimChange("s", name, { mode: "live", extras: { ...NO_EXTRAS, leaseMs: 100 } } as Claim)
    }
    return () => [...leases.expired()]
  },
  "expiring the counters of casts": (names) => {
    const numbers = new CastNumbers()
    for (const name of names) numbers.next("s", name, 0)
    return () => numbers.expire(1)
  },
  "a call beside slow calls": (names) => {
    const calls = new PendingCalls(() => 0)
    for (const name of names) calls.reserve(calls.next(), name)
    while (calls.openCallsTo("busy", calls.watermark()) === undefined) calls.next()
    return () => {
      const seq = calls.next()
      calls.reserve(seq, "busy")
      calls.openCallsTo("busy", calls.watermark())
      calls.delete(seq)
    }
  },
  "caching an entry of a collection": (names) => {
    const cache = new PageCache()
    cache.advance(NO_HEAD, NO_HEAD, names.map((name) => [name, undefined]))
    return () => cache.advance(NO_HEAD, NO_HEAD, [["busy", undefined]])
  },
  "refreshing an entry of an LRU cache": (names) => {
    const limit = new RateLimit(0, () => 0)
    for (const name of names) limit.take(name)
    return () => limit.take("busy")
  }
}

describe("with ten times as many other names on a node", () => {
  for (const [what, setUp] of Object.entries(cases)) {
    it(`an operation takes the same number of steps: ${what}`, () => {
      const stepsAmong = (length: number): number => stepsOf(setUp(Array.from({ length }, (_, at) => `name-${at}`)))
      assert.strictEqual(stepsAmong(3000), stepsAmong(300))
    })
  }
})
