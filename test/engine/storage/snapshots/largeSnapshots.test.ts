// [H23] Large states with snapshots after each call: only changes are sent, and all of the state survives the loss of its
// node.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Latch, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Handoff, Process, Supervisor, Sworm } from "@sworm/sworm"
import type { Requests } from "../../../../src/messaging/requests/requests.ts"
import { sectionId } from "../../../../src/protocol/rules/ids.ts"
import { SnapshotSender } from "../../../../src/storage/snapshots/snapshotSender.ts"
import { EngineCluster, type EngineClusterOptions } from "../../engineCluster.ts"
import { steer, TIMEOUT_MS } from "../../support.ts"

const Book = Process.make("Book", {
  state: Schema.Array(Schema.String),
  protocol: [
    Rpc.make("Fill", { payload: { lines: Schema.Int } }),
    Rpc.make("Write", { payload: { at: Schema.Int, line: Schema.String } }),
    Rpc.make("Sum", { success: Schema.String })
  ],
  snapshot: "eachCall"
})
class Books extends Sworm.Service<Books>()("Books", { processes: [Book], placement: steer }) {}
const layer = Books.layer.pipe(Layer.provide(Books.toLayer(Book, {
  init: () => Effect.succeed([]),
  handlers: {
    Fill: ({ lines }, { state }) => Ref.set(state, Array.from({ length: lines }, (_, at) => `line ${at} `.repeat(20))),
    Write: ({ at, line }, { state }) => Ref.update(state, (lines) => lines.toSpliced(at, 1, line)),
    Sum: (_, { state }) =>
      Effect.map(Ref.get(state), (lines) => `${lines.length} ${lines.join("").length} ${lines.at(-1)}`)
  }
})))

const NAME = "diary@a"

const filled = async (lines: number, others: ReadonlyArray<string> = ["b"], options: EngineClusterOptions = {}) => {
  const cluster = new EngineCluster({ service: Books, layer }, options)
  await cluster.form("a", ...others)
  await cluster.get("a", (books) => books.register(NAME, Book, {}))
  await cluster.get("a", (books) => books.client(Book, NAME, { timeout: "30 seconds" }).Fill({ lines }))
  return cluster
}
type Shop = Awaited<ReturnType<typeof filled>>

/** How many bytes all nodes send while it is written. */
const writing = async (cluster: Shop, at: number, line: string): Promise<number> => {
  let bytes = 0
  let isOn = true
  cluster.world.network.trace(({ body }) => void (isOn && (bytes += body.byteLength)))
  await cluster.get("a", (books) => books.client(Book, NAME).Write({ at, line }))
  isOn = false
  return bytes
}
const sum = (cluster: Shop, id: string) => cluster.get(id, (books) => books.client(Book, NAME).Sum())

describe("[H23] a large state that is stored with each call", { timeout: TIMEOUT_MS }, () => {
  it("causes little traffic for a small change anywhere in it, and is complete after a failover", async () => {
    const cluster = await filled(20_000)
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
    const cluster = await filled(5000)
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

  it("is fetched by the process's next node, even one that is far from the replica", async () => {
    const cluster = await filled(20_000, ["b", "c"], { weather: { delay: { minMs: 150, maxMs: 151 } } })
    const before = await sum(cluster, "a")
    const explained = Effect.flatMap(Supervisor.Supervisor, (supervisor) => supervisor.explain("Books", NAME))
    const [replica] = cluster.look("a", Effect.map(explained, ({ keptBy }) => keptBy), [])
    // cordons the replica, which would otherwise continue from its own copy
    await cluster.get("a", () => Effect.flatMap(Handoff.Handoff, (handoff) => handoff.cordon(replica)))
    await cluster.pass(1000)
    cluster.world.crash("a")
    await cluster.until("the third goes on", () => cluster.running().length === 1)
    assert.notInclude(cluster.running(), `${NAME} on ${replica}`)
    assert.strictEqual(await sum(cluster, replica!), before)
  })
})

it.effect("the sender of large states keeps nothing in memory about a node once the transfers to it have ended", () =>
  Effect.gen(function* () {
    const arrived = Latch.makeUnsafe()
    const requests = { ask: () => arrived.await } as unknown as Requests
    const sender = new SnapshotSender(requests)
    const sending = { whole: () => ({}) as never, changes: undefined, bytes: 10 * 1024 * 1024 }
    const all = ["a", "b", "b"].map((id) => sender.send(sectionId(id, 1), sending))
    const fibers = yield* Effect.forEach(all, (one) => Effect.forkChild(one))
    yield* Effect.yieldNow
    assert.strictEqual(sender.size, 2)
    yield* Fiber.interrupt(fibers[0]!)
    yield* arrived.open
    yield* Effect.forEach(fibers.slice(1), (fiber) => Fiber.join(fiber))
    assert.strictEqual(sender.size, 0)
  }))
