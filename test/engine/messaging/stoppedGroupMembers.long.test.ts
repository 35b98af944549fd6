// `publish` to a group that has one member whose `init` fails or is slow.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Registry, Sworm } from "@sworm/sworm"
import { steer, TIMEOUT_MS } from "../support.ts"
import { EngineCluster } from "../engineCluster.ts"

const Reader = Process.make("Reader", {
  state: Schema.Int,
  mailboxCapacity: 40,
  protocol: [
    Rpc.make("Tell", { payload: { n: Schema.Int } }),
    Rpc.make("Post", { payload: { n: Schema.Int } }),
    Rpc.make("Close")
  ]
})
const [HEALTHY, ABSENT] = ["healthy@a", "absent@c"]

interface Setup {
  readonly isStrict: boolean
  readonly durable: boolean
}

const numbers = (from: number, to: number): Array<number> => Array.from({ length: to - from }, (_, n) => from + n)

/** A cluster whose member `ABSENT` can start only while `device.status` is "online". */
const groupOn = async (
  { durable, isStrict }: Setup,
  ids: ReadonlyArray<string>,
  options: Sworm.RegisterOptions = {}
) => {
  const device = { status: "online" as "online" | "slow" | "offline" }
  const received: Record<string, Array<number>> = { [HEALTHY]: [], [ABSENT]: [] }
  const connect = Effect.gen(function* () {
    while (device.status === "slow") yield* Effect.sleep(10)
    if (device.status === "offline") return yield* Effect.fail("the device is offline")
  })
  class News extends Sworm.Service<News>()("News", { processes: [Reader], durable, placement: steer }) {}
  const implementation = News.toLayer(Reader, {
    init: ({ name }) => Effect.as(name === ABSENT ? connect : Effect.void, 0),
    handlers: {
      Tell: ({ n }, { name }) => Effect.map(Effect.sleep(1), () => void received[name]!.push(n)),
      Post: ({ n }) => Effect.ignore(News.use((news) => news.publish(Reader, "all", "Tell", { n }))),
      Close: (_, self) => self.stop
    }
  })
  const cluster = new EngineCluster({ service: News, layer: Layer.provide(News.layer, implementation) }, {
    strict: () => isStrict ? { leaseTtl: 3000 } : undefined,
    database: durable,
    settings: { shutdownTimeout: "8 seconds" }
  })
  await cluster.form(...ids)
  for (const name of [HEALTHY, ABSENT]) {
    await cluster.get("a", (news) => Effect.andThen(news.register(name, Reader, {}, options), news.join("all", name)))
  }
  const drops: Array<string> = []
  for (const id of ids) {
    cluster.begin(
      id,
      ({ events }) =>
        Stream.runForEach(
          events,
          (event) => Effect.sync(() => event._tag === "CastDropped" && drops.push(event.detail))
        )
    )
  }
  /** Publishes each number, and returns how long each `publish` has taken. */
  const publish = async (id: string, all: ReadonlyArray<number>, pauseMs = 20): Promise<Array<number>> => {
    const durations: Array<number> = []
    for (const n of all) {
      const sinceMs = cluster.nowMs
      await cluster.get(id, (news) => news.publish(Reader, "all", "Tell", { n }))
      durations.push(cluster.nowMs - sinceMs)
      await cluster.pass(pauseMs)
    }
    return durations
  }
  const loseMember = async (status: "slow" | "offline"): Promise<void> => {
    device.status = status
    await cluster.pass(1000)
    cluster.world.crash("c")
    await cluster.untilLasting("no node runs the member", () => ids.every((id) => !cluster.whereis(id, ABSENT)))
  }
  const returnAfter = (millis: number): void =>
    void cluster.begin("a", () => Effect.delay(Effect.sync(() => device.status = "online"), millis))
  return { cluster, device, drops, received, publish, loseMember, returnAfter }
}

const SETUPS = [false, true].flatMap((durable) => [false, true].map((isStrict) => ({ durable, isStrict })))

describe.each(SETUPS)(
  "publishing to a group (durable: $durable, strict: $isStrict)",
  { timeout: TIMEOUT_MS },
  (setup) => {
    const expiryMs = setup.durable ? 30_000 : 5000

    it.each([10, 100])(
      "waits only once for a member that can't start, and reports each of %i undelivered messages",
      async (count) => {
        const { cluster, drops, loseMember, publish, received } = await groupOn(setup, ["a", "b", "c"])
        await loseMember("offline")
        const [firstMs, ...laterMs] = await publish("b", numbers(0, count), expiryMs / 10)
        assert.isBelow(firstMs!, 2000)
        assert.isBelow(Math.max(...laterMs), 100)
        await cluster.until("all casts have expired", () => drops.length === count)
        assert.deepStrictEqual(received, { [HEALTHY]: numbers(0, count), [ABSENT]: [] })
      }
    )

    it.each([
      ["a", {}],
      ["b", {}],
      ["b", { mailboxCapacity: 6 }]
    ])(
      "delivers more messages than a mailbox holds, in order, to a member that restarts in time (from %s, %j)",
      async (id, options) => {
        const { cluster, drops, loseMember, publish, received, returnAfter } = await groupOn(
          setup,
          ["a", "b", "c"],
          options
        )
        await loseMember("slow")
        returnAfter(4000)
        await publish(id, numbers(0, 100))
        await cluster.until("the last cast has arrived", () => received[ABSENT]!.includes(99))
        assert.deepStrictEqual([received[ABSENT], drops], [numbers(0, 100), []])
      }
    )

    it("stops waiting for a stopped member's full queue once the member's restart is overdue, also in a later burst", async () => {
      const { cluster, drops, loseMember, publish } = await groupOn(setup, ["a", "b", "c"])
      await loseMember("offline")
      const longWaits = (await publish("b", numbers(0, 100))).filter((millis) => millis > 2000)
      assert.lengthOf(longWaits, 1)
      assert.isBelow(longWaits[0]!, 5000)
      await cluster.until("all casts are reported", () => drops.length === 100)
      assert.isBelow(Math.max(...await publish("b", numbers(0, 100))), 100)
      assert.include(drops.at(-1), "13 casts are already waiting")
    })

    it("reports the queued casts of a member that is unregistered, and frees the queue", async () => {
      const { cluster, drops, loseMember, publish } = await groupOn(setup, ["a", "b", "c"])
      await loseMember("offline")
      await publish("b", [1, 2])
      await cluster.get("b", (news) => news.unregister(ABSENT))
      await cluster.until("both casts are reported", () => drops.length === 2, 1000)
      const casts = Effect.flatMap(Registry.Registry, ({ tables }) => Effect.map(tables!, ({ casts }) => casts))
      await cluster.until("nothing is left", () => cluster.look("b", casts, 1) === 0, 300_000)
    })

    it.each([2000, 2130, 2270])("is not overtaken by a later call if the member starts after %i ms", async (millis) => {
      const { cluster, loseMember, publish, received, returnAfter } = await groupOn(setup, ["a", "b", "c"])
      await loseMember("slow")
      returnAfter(millis)
      await publish("b", [1, 2])
      await cluster.get("b", (news) => news.client(Reader, ABSENT).Close())
      assert.deepStrictEqual(received[ABSENT], [1, 2])
    })

    it("from three nodes doesn't overflow the mailbox of a member that returns in time", async () => {
      const { cluster, drops, loseMember, received, returnAfter } = await groupOn(setup, ["a", "b", "c", "d"])
      await loseMember("slow")
      returnAfter(4000)
      for (const id of "abd") {
        cluster.begin(
          id,
          (news) => Effect.forEach(numbers(0, 50), (n) => Effect.delay(news.publish(Reader, "all", "Tell", { n }), 100))
        )
      }
      await cluster.until("each cast has arrived or is reported", () => received[ABSENT]!.length + drops.length === 150)
      assert.deepStrictEqual(drops, [])
    })

    it("keeps its order if the publishing process moves", async () => {
      const { cluster, loseMember, received, returnAfter } = await groupOn(setup, ["a", "b", "c"])
      await loseMember("slow")
      returnAfter(4000)
      for (const n of [1, 2, 3, 4]) {
        if (n === 3) cluster.world.leave("b")
        await cluster.get("a", (news) => Effect.delay(news.ensure(Reader, "topic@b", {}).Post({ n }), 200))
      }
      await cluster.until("the topic has moved", () => cluster.whereis("a", "topic@b") === "a")
      await cluster.until("all casts have arrived", () => received[ABSENT]!.length === 4)
      assert.deepStrictEqual(received[ABSENT], [1, 2, 3, 4])
    })

    it("is not overtaken by a later `unregister` of a member that is still starting", async () => {
      const { cluster, loseMember, publish, received, returnAfter } = await groupOn(setup, ["a", "b", "c"])
      await loseMember("slow")
      returnAfter(3000)
      await publish("b", [1])
      await cluster.get("b", (news) => news.unregister(ABSENT))
      assert.deepStrictEqual(received[ABSENT], [1])
    })

    it("delays the shutdown of its node until a stopped member has restarted", async () => {
      const { cluster, loseMember, publish, received, returnAfter } = await groupOn(setup, ["a", "b", "c"])
      await loseMember("slow")
      returnAfter(4000)
      await publish("b", [1, 2])
      await cluster.leave("b")
      await cluster.until("both casts have arrived", () => received[ABSENT]!.join() === "1,2", 1000)
    })

    it("keeps the last host from shutting down until a stopped member has restarted", async () => {
      const { cluster, device, loseMember, publish, received } = await groupOn(setup, ["a", "c"])
      await loseMember("slow")
      await publish("a", [1, 2, 3])
      const leaving = cluster.world.leave("a")!
      await cluster.pass(2000)
      device.status = "online"
      await cluster.until("the node has left", () => leaving.exit !== undefined)
      assert.deepStrictEqual(received[ABSENT], [1, 2, 3])
    })

    it.each([[["a", "b", "c"]], [["a", "c"]]])(
      "doesn't delay a shutdown beyond shutdownTimeout, and logs the undelivered messages (%j)",
      async (ids) => {
        const { cluster, loseMember, publish } = await groupOn(setup, ids)
        await loseMember("offline")
        await publish("a", [1])
        const [{ machine }, sinceMs] = [cluster.world.nodes.get("a")!, cluster.nowMs]
        await cluster.leave("a")
        assert.isBelow(cluster.nowMs - sinceMs, 9000)
        assert.match(machine.warnings.join("\n"), /A cast was dropped, "Tell" to "absent@c"/)
      }
    )

    if (!setup.durable) return

    it("doesn't keep a local member awake that started only after its queued casts had expired", async () => {
      const { cluster, device, drops, publish } = await groupOn(setup, ["a"], { idleTimeout: 1000 })
      const isAsleep = (): boolean => cluster.whereis("a", ABSENT) === undefined
      await cluster.until("the member sleeps", isAsleep)
      device.status = "offline"
      await publish("a", [1])
      await cluster.until("the cast has expired", () => drops.length === 1)
      device.status = "online"
      await cluster.until("the member has started", () => !isAsleep())
      await cluster.untilLasting("the member sleeps again", isAsleep, 5000)
    })

    it("doesn't wait for a sleeping member that fails to wake, and delivers once the member starts", async () => {
      const { cluster, device, drops, publish, received } = await groupOn(setup, ["a", "b", "c"], { idleTimeout: 1000 })
      await cluster.until("the member sleeps", () => cluster.whereis("b", ABSENT) === undefined)
      device.status = "offline"
      assert.isBelow(Math.max(...await publish("b", [1, 2, 3], 2000)), 2000)
      device.status = "online"
      await cluster.until("the casts have arrived", () => received[ABSENT]!.length === 3)
      assert.deepStrictEqual([received[ABSENT], drops], [[1, 2, 3], []])
    })
  }
)
