// Calls, followers and monitors of an alias stay with its process when the alias is removed, or passes to another.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { Handoff } from "@sworm/sworm"
import { Count, Desk, type Desks, openDesksOn } from "../durable/names/desks.ts"

/** The alias "card" leads to "ada@a", whose count is 1. That of "bo@b" is 0. */
const open = async (backend: string) => {
  const { asleep, cluster } = await openDesksOn(backend)
  const run = async <A, E>(use: (desks: Desks["Service"]) => Effect.Effect<A, E, Handoff.Handoff>): Promise<A> => {
    const result = await cluster.get("a", use)
    await cluster.pass(200)
    return result
  }
  const read = <A>(from: (desks: Desks["Service"]) => Stream.Stream<A, { readonly reason: string }>) => {
    const seen: Array<A | string> = []
    cluster.begin("web", (desks) =>
      from(desks).pipe(
        Stream.catch(({ reason }) => Stream.succeed(reason)),
        Stream.runForEach((value) => Effect.sync(() => seen.push(value)))
      ))
    return cluster.pass(200).then(() => seen)
  }
  await run((desks) =>
    Effect.all([
      desks.register("ada@a", Desk, {}),
      desks.register("bo@b", Desk, {}),
      desks.alias("card", "ada@a"),
      desks.client(Desk, "card").Add()
    ])
  )
  return {
    ...{ asleep, cluster, run },
    follow: () => read((desks) => desks.follow(Count, "card")),
    monitor: () =>
      read((desks) =>
        Stream.map(desks.monitor("card"), (event) => event._tag === "Down" && event.isFinal ? "final" : event._tag)
      ),
    reissue: () => run((desks) => Effect.andThen(desks.unregister("card"), desks.alias("card", "bo@b")))
  }
}

describe.each(["strict", "gossip"])("an alias (on the %s backend)", (backend) => {
  it("delivers no more view values to its followers after it is removed", async () => {
    const { follow, run } = await open(backend)
    const first = await follow()
    await run((desks) => desks.unregister("card"))
    assert.deepStrictEqual(await follow(), ["NotRegistered"])
    assert.deepStrictEqual(first, [1, "NotRegistered"])
  })

  it.each(["a change", "a move", "another follower"])(
    "ends the view subscriptions that use it when it is given to another process (%s)",
    async (next) => {
      const { follow, reissue, run } = await open(backend)
      const first = await follow()
      await reissue()
      if (next === "a change") await run((desks) => desks.client(Desk, "ada@a").Add())
      else if (next === "a move") await run(() => Handoff.Handoff.use(({ move }) => move("Desks", "ada@a", "b")))
      else assert.deepStrictEqual(await follow(), [0])
      assert.deepStrictEqual(first, [1, "NotRegistered"])
    }
  )

  it("keeps the view subscriptions that use it open through a move, until its process ends", async () => {
    const { follow, run } = await open(backend)
    const seen = await follow()
    await run(() => Handoff.Handoff.use(({ move }) => move("Desks", "ada@a", "b")))
    await run((desks) => Effect.andThen(desks.client(Desk, "card").Add(), desks.unregister("ada@a")))
    assert.deepStrictEqual(seen, [1, 2, "Stopped"])
  })

  it.each(["card", "ada@a"])(
    "sends its monitor a final Down after an unregister (of %s)",
    async (ended) => {
      const { asleep, cluster, monitor, run } = await open(backend)
      const seen = await monitor()
      await asleep()
      await run((desks) => desks.client(Desk, "card").Add())
      await run((desks) => desks.unregister(ended))
      await asleep()
      cluster.start("c")
      await cluster.pass(2000)
      assert.deepStrictEqual(seen.slice(0, 4), ["Up", "Down", "Up", "final"])
      assert.strictEqual(seen.at(-1), "final")
    }
  )

  describe.each(["before", "during"])("with a monitor that started %s the sleep of its process", (since) => {
    it("is reported as down once each time the process falls asleep", async () => {
      const { asleep, monitor, run } = await open(backend)
      if (since === "during") await asleep()
      const seen = await monitor()
      await asleep()
      await run((desks) => desks.join("staff", "card"))
      assert.deepStrictEqual(seen, since === "during" ? ["Down", "Up"] : ["Up", "Down", "Up"])
    })

    it.each(["card", "ada@a"])(
      "is reported with a final Down after an unregister (of %s) while the process sleeps",
      async (ended) => {
        const { asleep, cluster, monitor, run } = await open(backend)
        if (since === "during") await asleep()
        const seen = await monitor()
        await asleep()
        assert.strictEqual(seen.at(-1), "Down")
        await run((desks) => desks.unregister(ended))
        await cluster.pass(2000)
        assert.strictEqual(seen.at(-1), "final")
      }
    )
  })
})

describe("a call by an alias whose node is lost", () => {
  it("is retried at the original process, although another process now has the alias", async () => {
    const { cluster, reissue } = await open("strict")
    const call = cluster.begin("web", (desks) => desks.client(Desk, "card", { timeout: "1 minute" }).Add())
    cluster.world.network.partition(["web"], ["a", "b"])
    await reissue()
    cluster.world.crash("a")
    cluster.world.network.heal()
    assert.nestedInclude(await cluster.ended(call), { value: 2 })
    assert.strictEqual(await cluster.get("b", (desks) => desks.client(Desk, "card").Add()), 1)
  })
})
