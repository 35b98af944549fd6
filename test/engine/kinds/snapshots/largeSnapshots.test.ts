// [H23] Large states with snapshots after each call: only changes are sent, and all of the state survives the loss of its
// node.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Latch } from "effect"
import type { Requests } from "../../../../src/messaging/requests/requests.ts"
import { sectionId } from "../../../../src/protocol/rules/ids.ts"
import { SnapshotSender } from "../../../../src/replicas/snapshotSender.ts"
import { TIMEOUT_MS } from "../../support.ts"
import { Book, filled, NAME, type Shop, sum } from "./largeSnapshotsFixtures.ts"

/** How many bytes all nodes send while it is written. */
const writing = async (cluster: Shop, at: number, line: string): Promise<number> => {
  let bytes = 0
  let isOn = true
  cluster.world.network.trace(({ body }) => void (isOn && (bytes += body.byteLength)))
  await cluster.get("a", (books) => books.client(Book, NAME).Write({ at, line }))
  isOn = false
  return bytes
}

describe("[H23] a large state that is stored with each call", { timeout: TIMEOUT_MS }, () => {
  it("causes little traffic for a small change anywhere in it, and is complete after a failover", async () => {
    const cluster = await filled(20_000, ["b"], { isOnLoopback: true })
    for (const at of [0, 10_000, 19_999, 20_000]) {
      assert.isBelow(await writing(cluster, at, `changed ${at}`), 10_000, `at ${at}, of some 4 MB`)
    }
    const before = await sum(cluster, "a")
    assert.match(before, /^20001 \d{7} changed 20000$/)
    cluster.world.crash("a")
    await cluster.until("b goes on", () => cluster.running().join() === `${NAME} on b`)
    assert.strictEqual(await sum(cluster, "b"), before)
  })

  it("is sent completely to a new replica", async () => {
    const cluster = await filled(5000, ["b"], { isOnLoopback: true })
    cluster.start("c")
    await cluster.together()
    cluster.world.crash("b")
    await cluster.until("that is known", () => cluster.status("a", "b") === "dead")
    await writing(cluster, 10, "after b")
    const before = await sum(cluster, "a")
    cluster.world.crash("a")
    await cluster.until("c goes on", () => cluster.running().join() === `${NAME} on c`)
    assert.strictEqual(await sum(cluster, "c"), before)
  })
})

it.effect("the sender of large states keeps nothing in memory about a node once the transfers to it have ended", () =>
  Effect.gen(function* () {
    const arrived = Latch.makeUnsafe()
    const requests = { ask: () => Effect.as(arrived.await, [{ outcome: "kept" }]) } as unknown as Requests
    const sender = new SnapshotSender(requests, 256 * 1024)
    const sending = { whole: () => ({}) as never, changes: undefined, bytes: 10 * 1024 * 1024 }
    const all = ["a", "b", "b"].map((id) => sender.send(sectionId(id, 1), sending))
    const fibers = yield* Effect.forEach(all, (one) => Effect.forkChild(one))
    // The snapshots are sent in a microtask.
    yield* Effect.andThen(Effect.yieldNow, Effect.promise(() => Promise.resolve()))
    assert.strictEqual(sender.size, 2)
    yield* Fiber.interrupt(fibers[0]!)
    yield* arrived.open
    yield* Effect.forEach(fibers.slice(1), (fiber) => Fiber.join(fiber))
    yield* Effect.yieldNow
    assert.strictEqual(sender.size, 0)
  }))
