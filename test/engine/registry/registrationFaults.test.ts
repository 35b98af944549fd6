// A name is given out once, whichever step of its registration is slow, lost or rejected.
import { assert, describe, expect, it } from "@effect/vitest"
import { Effect, Exit, Layer, Option, Schema, Stream } from "effect"
import { Index, Placement, Process, Sworm } from "@sworm/sworm"
import { EngineCluster, type EngineClusterOptions, failureOf } from "../engineCluster.ts"
import { Stage, Thing, type ThingsClient, thingsOf, type ThingsOptions } from "../support.ts"
import { loseFrames } from "./lostFrames.ts"

const open = async (ids: string, sworm: ThingsOptions = {}, options: EngineClusterOptions = {}) => {
  const stage = new Stage()
  // While the door is closed, each `init` waits.
  const door = { isOpen: true }
  const init = () => Effect.whileLoop({ while: () => !door.isOpen, body: () => Effect.sleep(20), step: () => {} })
  const cluster = new EngineCluster(thingsOf(stage, { redistribution: "passive", init, ...sworm }), options)
  await cluster.form(...ids)
  const inits = (name: string): number => stage.count(`init ${name}`)
  return { cluster, door, inits }
}

const register = (name: string, start = 0) => (things: ThingsClient) => things.register(name, Thing, { start })
const stateOf = (name: string) => (things: ThingsClient) => things.client(Thing, name).Get()
const errorOf = <E>(exit: Exit.Exit<unknown, E>): E => Option.getOrThrow(Exit.findErrorOption(exit))

/** Starts each process on the node that registers it, so that two registrations of a name would pick two hosts. */
const atCaller = Placement.make(
  "at the caller",
  (_, candidates, context) => candidates.find(({ id }) => id === context?.caller) ?? candidates[0]
)

describe("a registration whose connection breaks", () => {
  it("[H14] keeps the name reserved while its host may still be starting the process", async () => {
    const { cluster, door, inits } = await open("abc", { placement: atCaller })
    const name = cluster.nameAt("a", (n) => `one ${n}`)
    door.isOpen = false
    const first = cluster.begin("b", register(name, 1))
    await cluster.until("it is starting", () => inits(name) === 1)
    cluster.transports.get("a")!.disconnect("b", "a test")
    const second = cluster.begin("c", register(name, 2))
    await cluster.always("no other instance starts", () => inits(name) === 1 && second.exit === undefined, 1500)
    door.isOpen = true
    expect(await cluster.ended(first)).toMatchObject({ value: { name, node: "b" } })
    expect(errorOf(await cluster.ended(second))).toMatchObject({ _tag: "NameTaken", ref: { node: "b" } })
    expect([inits(name), await cluster.get("c", stateOf(name))]).toEqual([1, 1])
  })

  it("[H14] keeps the name reserved if its host has started the process, but the registrar doesn't know", async () => {
    const { cluster, inits } = await open("ab", { placement: atCaller })
    const name = cluster.nameAt("a", (n) => `one ${n}`)
    const restore = loseFrames(cluster, { what: "start responses" }, { to: "a", what: "registry" })
    await cluster.ask("b", (things) => Effect.timeout(register(name, 1)(things), 50))
    cluster.transports.get("a")!.disconnect("b", "a test")
    const second = cluster.begin("a", register(name, 2))
    await cluster.always("no other instance starts", () => inits(name) === 1, 1000)
    restore()
    expect(failureOf(await cluster.ended(second))).toBe("NameTaken")
  })

  it("frees the name at once if its host has never got the request", async () => {
    const { cluster, inits } = await open("ab", { placement: atCaller })
    const name = cluster.nameAt("a", (n) => `one ${n}`)
    loseFrames(cluster, { what: "start requests" })
    cluster.begin("b", (things) => Effect.timeout(register(name, 1)(things), 50))
    await cluster.pass(100)
    cluster.transports.get("a")!.disconnect("b", "a test")
    const sinceMs = cluster.nowMs
    expect(await cluster.get("a", register(name, 2))).toMatchObject({ node: "a" })
    expect([inits(name), cluster.nowMs - sinceMs < 5000]).toEqual([1, true])
  })

  it("[H12] fails with Unregistered if its process was deleted before the retry", async () => {
    const { cluster, inits } = await open("ab")
    const name = cluster.nameAt("a", (n) => `one ${n}@a`)
    const restore = loseFrames(cluster, { what: "register responses" })
    const registering = cluster.begin("b", register(name))
    await cluster.until("it runs", () => cluster.running("a").length === 1)
    await cluster.get("a", (things) => things.unregister(name))
    cluster.transports.get("a")!.disconnect("b", "a test")
    restore()
    expect([failureOf(await cluster.ended(registering)), inits(name)]).toEqual(["Unregistered", 1])
  })
})

describe("[H12] a registration that has got no response, and then finds its name taken", () => {
  /** The registrar "b" has rejected the request of "a", whose connection breaks before the response arrives. */
  const reject = async (isTakenBefore: boolean) => {
    const { cluster } = await open("abc")
    const name = cluster.nameAt("b", (n) => `one ${n}@c`)
    if (isTakenBefore) await cluster.get("a", register(name))
    const restore = loseFrames(cluster, { from: "a", what: "register requests" })
    const registering = cluster.begin("a", register(name))
    if (!isTakenBefore) await cluster.get("c", register(name))
    return { cluster, registering, restore }
  }

  it("fails with NameTaken once the registrar denies having made it", async () => {
    const { cluster, registering, restore } = await reject(false)
    cluster.transports.get("a")!.disconnect("b", "a test")
    restore()
    expect(errorOf(await cluster.ended(registering))).toMatchObject({ _tag: "NameTaken", ref: { node: "c" } })
  })

  it.each([[true, "NameTaken"], [false, "may have registered it"]])(
    "after the registrar's death, knows its outcome only if the holder is older (%s: %s)",
    async (isTakenBefore, failure) => {
      const { cluster, registering, restore } = await reject(isTakenBefore)
      cluster.world.crash("b")
      restore()
      expect(String(await cluster.ended(registering))).toContain(failure)
    }
  )
})

it("[H15] a node that has just joined respects what the previous registrar is granting, or has granted", async () => {
  const { cluster, door, inits } = await open("ab", { placement: atCaller })
  const candidates = Array.from({ length: 24 }, (_, n) => `n${n}`).filter((name) =>
    cluster.registrar("a", name) === "a"
  )
  door.isOpen = false
  const earlier = new Map(candidates.map((name) => [name, cluster.begin("b", register(name, 1))]))
  await cluster.form("c")
  const names = candidates.filter((name) => cluster.registrar("c", name) === "c")
  expect(names.length).toBeGreaterThan(1)
  const restore = loseFrames(cluster, { to: "c", what: "registry" })
  const later = names.map((name) => cluster.begin("c", register(name, 2)))
  await cluster.always("no other instance starts", () => names.every((name) => inits(name) === 1), 300)
  door.isOpen = true
  for (const [at, name] of names.entries()) {
    expect(errorOf(await cluster.ended(later[at]!))).toMatchObject({ _tag: "NameTaken", ref: { name, node: "b" } })
    expect([failureOf(await cluster.ended(earlier.get(name)!)), inits(name)]).toEqual([undefined, 1])
  }

  // The previous registrar misses the deletion, and still reports the deleted process as the holder.
  restore()
  await cluster.until("all agree", () => cluster.isAgreed())
  loseFrames(cluster, { to: "a", what: "registry" })
  await cluster.get("b", (things) => things.unregister(names[0]!))
  expect(await cluster.get("c", register(names[0]!, 3))).toMatchObject({ node: "c" })
})

it("[H15] a previous registrar starts nothing for a caller that doesn't know of the new registrar", async () => {
  const { cluster, inits } = await open("ab", {}, { settings: { preset: "wan" } })
  // The node "b" can send, but receives nothing.
  for (const id of "ac") cluster.world.network.cut(id, "b")
  cluster.start("c")
  await cluster.until("it has joined", () => cluster.syncedOn("a").includes("c"))
  const name = Array.from({ length: 50 }, (_, n) => `${n}@a`)
    .find((name) => cluster.registrar("b", name) === "a" && cluster.registrar("a", name) === "c")
  assert.isDefined(name)
  cluster.begin("b", register(name))
  await cluster.always("nothing starts", () => inits(name) === 0, 300)
})

it("a list of registrations has one outcome for each name, although a host dies before it has replicated", async () => {
  const { cluster, inits } = await open("abc")
  await cluster.get("a", register("taken@a"))
  const [onB, onC] = [cluster.nameAt("b", (n) => `${n}@b`), cluster.nameAt("c", (n) => `${n}@c`)]
  const names = [onB, "", onC, "taken@a", "new@a"]
  loseFrames(cluster, { from: "b", what: "registry" })
  const registering = cluster.begin(
    "a",
    (things) => things.registerAll(Thing, names.map((name, start) => ({ name, args: { start } })))
  )
  await cluster.always("it waits for the replication", () => registering.exit === undefined, 200)
  cluster.world.crash("b")
  const outcomes = Option.getOrThrow(Exit.getSuccess(await cluster.ended(registering)))
  expect(outcomes.map(({ exit }) => Exit.isSuccess(exit) ? exit.value.node : failureOf(exit)))
    .toEqual(["a", "InvalidInput", "c", "NameTaken", "a"])
  expect([inits(onB), inits(onC), await cluster.get("c", stateOf(onB))]).toEqual([2, 1, 0])
})

it("a host that turns out to be full passes a registration on, until all hosts are full", async () => {
  const { cluster } = await open("abc", { maxChildren: 1 })
  // The registrar "b" doesn't learn that the other hosts are full.
  const restore = loseFrames(cluster, { to: "b", what: "registry" })
  for (const id of "ac") await cluster.get(id, register(cluster.nameAt(id, (n) => `${n}@${id}`)))
  const [fits, exceeds] = ["fits", "exceeds"].map((prefix) => cluster.nameAt("b", (n) => `${prefix} ${n}@a`))
  const registering = cluster.begin("b", register(fits!))
  await cluster.until("it runs", () => cluster.running("b").length === 1, 1000)
  expect(failureOf(await cluster.ask("b", register(exceeds!)))).toBe("TooManyProcesses")
  restore()
  expect(await cluster.ended(registering)).toMatchObject({ value: { node: "b" } })
})

it("a registration fails with the reason if the placement picks no node, also if the registrar is no host", async () => {
  const host = thingsOf(new Stage(), { placement: Placement.make("nowhere", () => undefined) })
  const cluster = new EngineCluster((id) => id === "b" ? { ...host, layer: host.service.layerClient } : host)
  cluster.start("a", "b")
  await cluster.until("both are synced", () => [..."ab"].every((id) => cluster.syncedOn(id).length === 2))
  for (const registrar of "ab") {
    const exit = await cluster.ask("b", register(cluster.nameAt(registrar, String)))
    expect(String(errorOf(exit))).toContain("placement picks none of the 1 nodes")
  }
})

describe("a durable name that is registered on both sides of a network partition", () => {
  it("goes to the registration that is stored first", async () => {
    const { cluster, door, inits } = await open("ab", { durable: true }, { database: true })
    await cluster.part(["a"], ["b"])
    door.isOpen = false
    const registrations = [cluster.begin("a", register("one", 0)), cluster.begin("b", register("one", 1))]
    await cluster.until("both are starting", () => inits("one") === 2)
    door.isOpen = true
    const failures = []
    for (const registering of registrations) failures.push(failureOf(await cluster.ended(registering)))
    expect(failures.toSorted()).toEqual(["NameTaken", undefined])
    await cluster.heal()
    await cluster.untilLasting("one instance is left", () => cluster.running().length === 1)
    for (const id of "ab") expect(await cluster.get(id, stateOf("one"))).toBe(failures.indexOf(undefined))
  })
})

it("a registration and an alias fail while the store can't tell whether the name is free", async () => {
  const { cluster, inits } = await open("a", { durable: true }, { database: true })
  await cluster.get("a", register("known"))
  cluster.world.stores.change({ away: "refusing" })
  const attempts: ReadonlyArray<(things: Sworm.SwormClient<typeof Thing>) => Effect.Effect<unknown, { _tag: string }>> =
    [
      register("new"),
      (things) => things.alias("new", "known")
    ]
  for (const attempt of attempts) expect(failureOf(await cluster.ask("a", attempt))).toBe("Unavailable")
  expect([inits("new"), cluster.names("a")]).toEqual([0, ["known"]])
})

it("[H14] a name stays reserved until its registrar has the claim", async () => {
  const { cluster, inits } = await open("ab", { placement: atCaller })
  const name = cluster.nameAt("a", (n) => `one ${n}`)
  const restore = loseFrames(cluster, { to: "a", what: "registry" })
  const first = cluster.begin("b", register(name, 1))
  await cluster.until("it runs", () => cluster.running("b").length === 1)
  const second = cluster.begin("a", register(name, 2))
  await cluster.always("no other instance starts", () => inits(name) === 1, 7000)
  restore()
  expect([failureOf(await cluster.ended(second)), inits(name)]).toEqual(["NameTaken", 1])
  await cluster.ended(first)
})

it("of concurrent registrations, the second starts the process if the start of the first fails", async () => {
  let starts = 0
  const init = () => Effect.andThen(Effect.sleep(50), () => ++starts === 1 ? Effect.fail("broken") : Effect.void)
  const { cluster } = await open("a", { init })
  const failures = []
  for (const registering of [1, 2, 3].map((start) => cluster.begin("a", register("one", start)))) {
    failures.push(failureOf(await cluster.ended(registering)))
  }
  expect([failures, await cluster.get("a", stateOf("one"))]).toEqual([["StartFailed", undefined, "NameTaken"], 2])
})

it("a registration whose host leaves during `init` starts the process on another host", async () => {
  const { cluster, door, inits } = await open("ab")
  const name = cluster.nameAt("a", (n) => `one ${n}@b`)
  door.isOpen = false
  const registering = cluster.begin("a", register(name))
  await cluster.until("it is starting", () => inits(name) === 1)
  await cluster.leave("b")
  door.isOpen = true
  expect(await cluster.ended(registering)).toMatchObject({ value: { node: "a" } })
})

describe("on a strict backend", () => {
  it("a registration fails with NameTaken if the process waits for a node that can start it", async () => {
    const host = thingsOf(new Stage())
    const cluster = new EngineCluster(
      (id) => id === "a" ? host : { ...host, layer: host.service.layerClient },
      { strict: () => ({}) }
    )
    cluster.start("a", "b")
    await cluster.until("both are synced", () => [..."ab"].every((id) => cluster.syncedOn(id).length === 2))
    await cluster.get("b", register("one"))
    await cluster.leave("a")
    const sinceMs = cluster.nowMs
    expect([failureOf(await cluster.ask("b", register("one"))), cluster.nowMs - sinceMs < 1000]).toEqual([
      "NameTaken",
      true
    ])
  })

  it("a registration is repeated if its host loses its session during `init`", async () => {
    const { cluster, door, inits } = await open("a", {}, { strict: () => ({ leaseTtl: 2000 }) })
    door.isOpen = false
    const registering = cluster.begin("a", register("one", 3))
    await cluster.until("it is starting", () => inits("one") === 1)
    cluster.world.stores.change({ away: "refusing" })
    await cluster.always("it waits", () => registering.exit === undefined, 2500)
    cluster.world.stores.heal()
    door.isOpen = true
    expect([failureOf(await cluster.ended(registering)), await cluster.get("a", stateOf("one"))]).toEqual([
      undefined,
      3
    ])
  })
})

it("a process whose first state doesn't fit an index isn't registered, and any other is indexed at once", async () => {
  const Note = Process.make("Note", { args: { title: Schema.String }, state: Schema.String, protocol: [] })
  const byTitle = Index.of(Note, "byTitle", (title) => [title])
  class Notes extends Sworm.Service<Notes>()("Notes", { processes: [Note], durable: true }) {}
  const implementation = Notes.toLayer(Note, { init: ({ args }) => Effect.succeed(args.title), handlers: {} })
  const app = { service: Notes, layer: Layer.provide(Notes.layer, implementation) }
  const cluster = new EngineCluster<Notes, Notes["Service"]>(app, { database: true })
  await cluster.form("a")
  const registerNote = (title: string) => cluster.ask("a", (notes) => notes.register("note", Note, { title }))
  expect(errorOf(await registerNote("x".repeat(600)))).toMatchObject({
    _tag: "StartFailed",
    detail: expect.stringContaining("byTitle")
  })
  expect(failureOf(await registerNote("short"))).toBeUndefined()
  const count = Stream.runCount(Index.find(Notes, byTitle))
  expect(await cluster.get("a", (notes) => Effect.provideService(count, Notes, notes))).toBe(1)
})
