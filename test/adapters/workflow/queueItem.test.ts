// The leases, delays and attempts of an item in a queue.
import { expect } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { Memory, SnapshotStore } from "@sworm/sworm"
import { Item, layerItems, Queues } from "../../../adapters/workflow/queueItem.ts"
import { Retrier } from "../../../adapters/workflow/retry.ts"
import { logged } from "../../support/logged.ts"
import { stub } from "../../support/stubs.ts"
import { itVirtual } from "../../support/virtualTime.ts"

const openItem = Effect.map(Queues, (queues) => {
  const item = queues.ensure(Item, '"mail"/1', {})
  return {
    item,
    offer: (element: string, isRenewable = false, delayMs = 0) => item.Offer({ element, delayMs, isRenewable }),
    /** Takes the item after a pause, and returns its element and the number of the attempt. */
    take: (token: string, pauseMs = 0) =>
      Effect.delay(item.Take({ token, maxAttempts: 2 }), pauseMs).pipe(
        Effect.map((taken) => taken && `${taken.element} ${taken.attempts}`)
      )
  }
})

const test = (title: string, body: (parts: Effect.Success<typeof openItem>) => Effect.fn.Return<void, unknown>): void =>
  itVirtual(title, () =>
    Effect.provide(
      logged(Effect.flatMap(openItem, (parts) => Effect.gen(() => body(parts)))).effect,
      Queues.layer.pipe(
        Layer.provide(layerItems(new Retrier(), stub({}))),
        Layer.provide(Layer.provideMerge(Memory.layerTest, SnapshotStore.layerMemory))
      )
    ))

test(
  "A lease lasts 30 seconds from its owner's last renewal, and a lost worker uses up an attempt",
  function* ({ item, offer, take }) {
    yield* offer("job")
    expect([yield* take("a"), yield* take("a"), yield* take("b", 20_000)]).toEqual(["job 1", "job 1", null])
    yield* item.Renew({ token: "a" })
    expect(yield* take("b", 29_900)).toBe(null)
    yield* item.Renew({ token: "b" })
    expect(yield* take("b", 200)).toBe("job 2")
    yield* item.Settle({ token: "a", as: "Released", delayMs: 0 })
    expect([yield* take("c"), yield* take("c", 30_100)]).toEqual([null, null])
    yield* offer("again", true)
    expect(yield* take("c")).toBe("again 1")
  }
)

test(
  "Delays are kept, a release costs no attempt, and only a finished item can be renewed",
  function* ({ item, offer, take }) {
    yield* Effect.all([offer("job", false, 1000), offer("too early", true)])
    expect([yield* take("a", 900), yield* take("a", 200)]).toEqual([null, "job 1"])
    yield* item.Settle({ token: "a", as: "Released", delayMs: 0 })
    expect(yield* take("b")).toBe("job 1")
    yield* item.Settle({ token: "b", as: "Retried", delayMs: 1000 })
    expect([yield* take("c", 900), yield* take("c", 200)]).toEqual([null, "job 2"])
    yield* item.Settle({ token: "c", as: "Done", delayMs: 0 })
    // A cleanup that has seen an earlier round must not remove the item, or the duplicate would be accepted.
    yield* Effect.all([item.Forget({ round: 1 }), offer("duplicate")])
    expect(yield* take("d")).toBe(null)
  }
)
