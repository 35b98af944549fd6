// The workers' side of a queue, with stand-ins for the items.
import { expect, it } from "@effect/vitest"
import { Clock, Duration, Effect, Exit, Fiber, Stream } from "effect"
import { TestClock } from "effect/testing"
import { Queues } from "../../../adapters/workflow/queueItem.ts"
import { makeQueueStore } from "../../../adapters/workflow/queueStore.ts"
import { Retrier } from "../../../adapters/workflow/retry.ts"
import { logged } from "../../support/logged.ts"
import { stub } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"

const itemOf = (id: string, status: string, sinceMs: number) => {
  const name = `"mail"/${id}`
  return { name, ref: { name }, metadata: { status, sinceMs, round: 7 } }
}
type Listed = ReturnType<typeof itemOf>
type Responses = Record<string, (id: string) => Effect.Effect<unknown, unknown>>

const open = Effect.fnUntraced(function* (entries: Array<Listed>, responses: Responses = {}) {
  const calls: Array<{ tag: string; id: string; atMs: number; token?: string }> = []
  const respond: Responses = { Take: () => Effect.succeed({ element: "1", attempts: 1 }), ...responses }
  const client = (_: unknown, name: string) =>
    Object.fromEntries(
      ["Take", "Renew", "Settle", "Forget"].map((tag) => [tag, (payload: object) =>
        Effect.flatMap(Clock.currentTimeMillis, (atMs) => {
          const id = name.split("/")[1]!
          calls.push({ tag, id, atMs, ...payload })
          return respond[tag]?.(id) ?? Effect.void
        })]
      )
    )
  const store = yield* Effect.provideService(
    makeQueueStore(new Retrier()),
    Queues,
    stub({
      client,
      cast: () => Effect.void,
      watch: () => Stream.concat(Stream.succeed({ _tag: "Present", entries }), Stream.never),
      list: ({ where }: { where: (entry: Listed) => boolean }) => Stream.fromIterable(entries.filter(where))
    })
  )
  const take = store.take(stub({
    name: "mail",
    maxAttempts: 3,
    retryDelay: (attempts: number) => Effect.succeed(Duration.seconds(attempts))
  }))
  const work = (job: Effect.Effect<unknown, unknown>) =>
    Effect.exit(logged(Effect.scoped(Effect.tap(take, job))).effect)
  return { callsOf: (tag: string) => calls.filter((call) => call.tag === tag), store, work }
})

const oneItem = [itemOf("a", "Ready", 0)]

it.effect("A worker takes the oldest ready item that no other worker has", () =>
  Effect.gen(function* () {
    const items = [itemOf("new", "Ready", 9), itemOf("old", "Ready", 5), itemOf("gone", "Ready", 3)]
    const { callsOf, work } = yield* open([...items, itemOf("delayed", "Delayed", 1)], {
      Take: (id) => Effect.succeed(id === "gone" ? null : { element: "1", attempts: 1 })
    })
    expect([yield* work(Effect.void), yield* work(Effect.void)]).toMatchObject([{ value: { id: "old" } }, {
      value: { id: "new" }
    }])
    expect(callsOf("Take").map(({ id }) => id)).toEqual(["gone", "old", "new"])
  }))

it.effect("A lost response is requested again after 100 ms, with the same token", () =>
  Effect.gen(function* () {
    const responses = [Effect.fail("lost"), Effect.succeed({ element: "1", attempts: 1 })]
    const { callsOf, work } = yield* open(oneItem, { Take: () => responses.shift()! })
    yield* forkNow(work(Effect.void))
    yield* TestClock.adjust(1000)
    const { token } = callsOf("Settle")[0]!
    expect(callsOf("Take")).toMatchObject([{ atMs: 0, token }, { atMs: 100, token }])
  }))

it.effect.each<[string, number, Exit.Exit<unknown, unknown>, object]>([
  ["succeeds in its last attempt", 3, Exit.void, { as: "Done" }],
  ["is interrupted in its last attempt", 3, Exit.interrupt(), { as: "Released", delayMs: 0 }],
  ["fails in its second attempt", 2, Exit.fail("no"), { as: "Retried", delayMs: 2000 }],
  ["fails in its last attempt", 3, Exit.fail("no"), { as: "Failed" }]
])("An item is settled if its work %s", ([, attempts, exit, settlement]) =>
  Effect.gen(function* () {
    const { callsOf, work } = yield* open(oneItem, { Take: () => Effect.succeed({ element: "1", attempts }) })
    yield* work(exit)
    expect(callsOf("Settle")).toMatchObject([settlement])
  }))

it.effect("A worker renews its lease every 10 seconds despite failures, and tries to settle until the lease ends", () =>
  Effect.gen(function* () {
    const { callsOf, work } = yield* open(oneItem, { Renew: () => Effect.fail("lost"), Settle: () => Effect.never })
    const worker = yield* forkNow(Effect.andThen(work(Effect.sleep(35_000)), Clock.currentTimeMillis))
    yield* TestClock.adjust(100_000)
    expect(callsOf("Renew").map(({ atMs }) => atMs)).toEqual([10_000, 20_000, 30_000])
    expect(yield* Fiber.join(worker)).toBe(65_000)
  }))

it.effect.each([[Duration.millis(500), ["done", "failed"]], [undefined, ["done"]]] as const)(
  "A cleanup removes finished items at the end of their own retention (%#)",
  ([failedTimeToLive, ids]) =>
    Effect.gen(function* () {
      const { callsOf, store } = yield* open([
        itemOf("done", "Done", 900),
        itemOf("just done", "Done", 901),
        itemOf("failed", "Failed", 500),
        itemOf("just failed", "Failed", 501),
        itemOf("ready", "Ready", 0)
      ])
      yield* TestClock.adjust(1000)
      yield* store.cleanup(stub({ timeToLive: Duration.millis(100), failedTimeToLive }))
      expect(callsOf("Forget")).toMatchObject(ids.map((id) => ({ id, round: 7 })))
    })
)
