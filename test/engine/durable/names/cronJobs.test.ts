import { expect, it, vi } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { CronJobs, MAX_CRON_JOBS } from "../../../../src/durable/names/cronJobs.ts"
import { stub, timeParts, times } from "../../../support/stubs.ts"

/** A node that has requested these names while the hosts were "a" and "b". A name selects its claim and its outcome. */
const start = Effect.fnUntraced(function* (...names: ReadonlyArray<string>) {
  let hosts = ["a", "b"]
  const woken: Array<string> = []
  const warnAbout = vi.fn()
  const claimOf = (name: string) => ({ extras: { timers: [{}, name === "noCron" ? {} : { cron: "@daily" }] } })
  const outcomes: Record<string, object> = {
    deleted: { _tag: "Absent" },
    unreachable: { _tag: "Failed", isLasting: false },
    broken: { _tag: "Failed", isLasting: true }
  }
  const directory = {
    isStored: (sworm: string) => sworm === "Stored",
    firstClaim: (_: string, name: string) => name === "asleep" ? undefined : claimOf(name)
  }
  const jobs = new CronJobs(
    stub({
      parts: { ...yield* timeParts, directory },
      hosts: { of: () => hosts.map((section) => ({ section })) },
      reports: { warnAbout }
    }),
    stub({ storesNamesOf: () => true, read: (_: string, name: string) => Effect.succeed({ claim: claimOf(name) }) }),
    stub({
      each: (_: string, due: Array<string>, onOutcome: (name: string, outcome: object) => Effect.Effect<void>) => {
        woken.push(...due)
        return Effect.forEach(due, (name) => onOutcome(name, outcomes[name] ?? {}))
      }
    })
  )
  for (const name of names) jobs.found("Stored", name)
  yield* TestClock.adjust(0)
  const wokenWithin = (ms: number) => Effect.map(TestClock.adjust(ms), () => woken.splice(0))
  const wokenWithHosts = (next: Array<string>, ms = 10_000) => {
    hosts = next
    jobs.clusterChanged()
    return wokenWithin(ms)
  }
  return { jobs, warnAbout, wokenWithHosts, wokenWithin }
})

it.effect("Jobs wake once, ten seconds after each departure of a host", () =>
  Effect.gen(function* () {
    const { wokenWithHosts, wokenWithin } = yield* start("job")
    expect(yield* wokenWithHosts(["a", "b", "c"])).toEqual([])
    expect(yield* wokenWithHosts(["a", "b"], 9999)).toEqual([])
    expect(yield* wokenWithin(1)).toEqual(["job"])
    expect(yield* wokenWithHosts(["a", "d"])).toEqual(["job"])
    expect(yield* wokenWithHosts(["a", "d"])).toEqual([])
  }))

it.effect("A job is a durable name with a cron timer in its claim or its record", () =>
  Effect.gen(function* () {
    const { jobs, wokenWithHosts } = yield* start("job", "noCron", "asleep")
    jobs.found("InMemory", "other")
    expect(yield* wokenWithHosts(["a"])).toEqual(["job", "asleep"])
  }))

it.effect("Only a temporary failure is retried, and only a deleted job is forgotten", () =>
  Effect.gen(function* () {
    const { wokenWithHosts, wokenWithin } = yield* start("deleted", "unreachable", "broken")
    expect(yield* wokenWithHosts(["a"])).toHaveLength(3)
    expect(yield* wokenWithin(10_000)).toEqual(["unreachable"])
    expect(yield* wokenWithHosts(["c"])).toEqual(["unreachable", "broken"])
  }))

it.effect("A node remembers the first jobs, and warns once about further jobs", () =>
  Effect.gen(function* () {
    const first = times(MAX_CRON_JOBS, String)
    const { warnAbout, wokenWithHosts } = yield* start(...first, "0", "late", "later")
    expect(warnAbout.mock.calls.map(([subject]) => subject)).toEqual([{ sworm: "Stored", name: "late" }])
    expect(yield* wokenWithHosts(["a"])).toEqual(first)
  }))
