// Nightly only.
// Runs the listings of examples/recipes/README.md under load and through failures.
import { Effect, Layer, Schedule, Stream } from "effect"
import { describe, expect, it } from "vitest"
import { Memory } from "@sworm/sworm"
import { makeWorld } from "../support/world.ts"
import { importListing } from "./listings.ts"

const RECIPES = "examples/recipes/README.md"

/** The listings have no types here, so this type stands for all their sworms. */
interface Client {
  register(name: string, type: unknown, args: object): Effect.Effect<void>
  client(type: unknown, name: string): Record<string, (payload?: object) => Effect.Effect<unknown, unknown>>
}
const clientOf = (sworm: unknown) => sworm as Effect.Effect<Client>

/** Starts the node "a", and registers each process under the name that it is given. */
const start = async (live: unknown, ...processes: ReadonlyArray<[sworm: unknown, type: unknown, name: string]>) => {
  const simulation = makeWorld<never, unknown>({
    seed: 1,
    node: (id, seeds, _machine, stores) =>
      (live as Layer.Layer<never>).pipe(Layer.provide(Memory.layerNode({ id, seeds })), Layer.provide(stores.layer))
  })
  await simulation.form(["a"])
  for (const [sworm, type, name] of processes) {
    await simulation.run("a", Effect.flatMap(clientOf(sworm), (client) => client.register(name, type, {})))
  }
  const call = (name: string, tag: string, payload?: object) => {
    const [sworm, type] = processes.find((process) => process[2] === name)!
    return Effect.flatMap(clientOf(sworm), (client) => client.client(type, name)[tag]!(payload))
  }
  return { ...simulation, call }
}

const numbers = (count: number) => Array.from({ length: count }, (_, at) => at)

describe("the recipe for calls between sworms", async () => {
  const { Guild, Guilds, Live, Player, Players } = await importListing(RECIPES, "const Guild =")

  it("responds to concurrent calls in both directions", async () => {
    const { call, run } = await start(Live, [Players, Player, "ada"], [Guilds, Guild, "owls"])
    const calls = numbers(10).flatMap(() => [call("ada", "Motto"), call("owls", "Win")])
    expect(await run("a", Effect.all(calls, { concurrency: "unbounded" })))
      .toEqual(numbers(10).flatMap((at) => ["Never sleep", 10 * (at + 1)]))
  })

  it("passes the error of the inner call on, and doesn't crash the caller", async () => {
    const { call, run } = await start(Live, [Guilds, Guild, "owls"])
    expect(await run("a", Effect.flip(call("owls", "Win")))).toMatchObject({ reason: "NotRegistered" })
  })
})

describe("the recipe for webhooks", async () => {
  const { Post, Shop, ShopLayer, Shops } = await importListing(RECIPES, "class Post")
  const failures = { fails: Effect.fail("status 503"), throws: Effect.die("a bug"), hangs: Effect.never }

  it.each(Object.entries(failures))(
    "delivers each request in order and with its own key, although the API %s and the node is killed",
    async (_, failure) => {
      const api = { isDown: true, requests: 0, bodies: new Map<string, string>() }
      const post = ({ body, id }: { body: string; id: string }) =>
        Effect.suspend((): Effect.Effect<void, unknown> => {
          api.requests++
          return api.isDown ? failure : Effect.sync(() => void api.bodies.set(id, body))
        })
      const live = Shops.layer.pipe(Layer.provide(ShopLayer), Layer.provide(Layer.succeed(Post)(post)))
      const { call, form, pass, run, world } = await start(live, [Shops, Shop, "shop"])
      const items = numbers(100).map(String)
      await run("a", Effect.forEach(items, (item) => call("shop", "Order", { item }), { concurrency: "unbounded" }))
      await pass(300_000)
      expect(api.requests).toBeLessThan(15)

      api.isDown = false
      await pass(120_000, () => api.bodies.size === 50)
      world.crash("a")
      await form(["a"])
      await pass(120_000, () => api.bodies.size === 100)
      expect([...api.bodies.values()]).toEqual(items)
    }
  )
})

describe("the recipe for broadcasts", async () => {
  const { Topic, TopicLayer, Topics } = await importListing(RECIPES, "const Topic =")

  it("marks each gap in the events of a slow listener", async () => {
    const { call, pass, run, world } = await start(Layer.provide(Topics.layer, TopicLayer), [Topics, Topic, "lobby"])
    const received: Array<string> = []
    const events = Stream.unwrap(Effect.map(
      clientOf(Topics),
      (topics) => topics.client(Topic, "lobby")["Listen"]!() as unknown as Stream.Stream<string>
    ))
    world.run("a", Stream.runForEach(events, (event) => Effect.delay(Effect.sync(() => received.push(event)), 100)))
    await pass(1000, () => received.length > 0)
    await run("a", Effect.forEach(numbers(1000), (at) => call("lobby", "Emit", { event: String(at) })))
    await pass(120_000, () => received.includes("999"))

    expect(received.length).toBeLessThan(1000)
    for (const run of received.join().split("ready").map((part) => part.split(",").filter(Boolean).map(Number))) {
      expect(run).toEqual(run.map((_, at) => run[0]! + at))
    }
    expect(received.slice(-256)).toEqual(numbers(1000).slice(-256).map(String))
  })
})

describe("the recipe for uploads", async () => {
  const { Upload, UploadLayer, Uploads } = await importListing(RECIPES, "const Upload =")

  it("stores a chunk once if the caller retries after a timeout", async () => {
    const { call, run, world } = await start(Layer.provide(Uploads.layer, UploadLayer), [Uploads, Upload, "logo"])
    const bytes = new Uint8Array([1, 2, 3])
    const write = call("logo", "Write", { index: 0, bytes })
    world.stores.change({ lostAnswers: 1 }, { store: "snapshots" })
    expect(await run("a", Effect.flip(write))).toMatchObject({ mayHaveRun: true })
    world.stores.heal()
    await run("a", Effect.retry(write, Schedule.spaced("1 second")))
    expect(await run("a", Effect.forEach([0, 1], (index) => call("logo", "Read", { index })))).toEqual([bytes, null])
  })
})

describe("the recipe for rate limits", async () => {
  const { Quota, QuotaLayer, Quotas } = await importListing(RECIPES, "const Quota =")

  it("allows two requests in each window", async () => {
    const { call, run } = await start(Layer.provide(Quotas.layer, QuotaLayer), [Quotas, Quota, "ada"])
    const takeThree = Effect.forEach(numbers(3), () => call("ada", "Take"))
    expect(await run("a", takeThree)).toEqual([true, true, false])
    for (let step = 0; step < 6; step++) await run("a", Effect.sleep("10 seconds"))
    expect(await run("a", takeThree)).toEqual([true, true, false])
  })
})

describe("the recipe for entries that expire", async () => {
  const { Inbox, Inboxes, InboxLayer } = await importListing(RECIPES, "const Inbox =")

  it("removes an entry at its latest deadline", async () => {
    const { call, run } = await start(Layer.provide(Inboxes.layer, InboxLayer), [Inboxes, Inbox, "ada"])
    await run("a", call("ada", "Put", { id: "gift", text: "a sword", ttlMs: 1000 }))
    await run("a", call("ada", "Put", { id: "gift", text: "a shield", ttlMs: 3_600_000 }))
    await run("a", call("ada", "Put", { id: "offer", text: "half price", ttlMs: 2000 }))
    expect(await run("a", Effect.delay(call("ada", "Stored"), "5 seconds"))).toBe(1)
    expect(await run("a", Effect.forEach(["offer", "gift"], (id) => call("ada", "Get", { id }))))
      .toEqual([null, "a shield"])
  })
})
