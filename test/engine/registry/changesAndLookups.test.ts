// Changes of a registration, and lookups, reach the node that runs the process, or say why they can't.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Exit, Option, Stream } from "effect"
import { EngineCluster, type EngineClusterOptions, failureOf } from "../engineCluster.ts"
import { Stage, steerOnAllSides, Thing, type ThingsClient, thingsOf, type ThingsOptions } from "../support.ts"
import { loseFrames } from "./lostFrames.ts"

const NAME = "one@a"

const open = async (ids: string, sworm: ThingsOptions = {}, options: EngineClusterOptions = {}) => {
  const cluster = new EngineCluster(thingsOf(new Stage(), { redistribution: "passive", ...sworm }), options)
  await cluster.form(...ids)
  return cluster
}

const register = (name: string, start = 0) => (things: ThingsClient) => things.register(name, Thing, { start })
const entryOf = (name: string) => (things: ThingsClient) => Effect.map(things.running().entry(name), Option.getOrThrow)
const increment = (name: string) => (things: ThingsClient) => things.updateMetadata(name, (n) => Number(n ?? 0) + 1)

describe("`updateMetadata`", () => {
  it("works only on the process's node, and only with valid metadata", async () => {
    const cluster = await open("ab")
    const ref = await cluster.get("b", register(NAME))
    await cluster.get("b", (things) => things.alias("alias", NAME))
    expect([await cluster.get("a", increment(NAME)), await cluster.get("a", increment("alias"))]).toEqual([1, 2])
    const error = Option.getOrThrow(Exit.findErrorOption(await cluster.ask("b", increment("alias"))))
    expect(error).toMatchObject({ _tag: "NotOwner", ref })
    expect(failureOf(await cluster.ask("a", (things) => things.updateMetadata(NAME, () => () => 1)))).toBe(
      "InvalidInput"
    )
    expect(failureOf(await cluster.ask("a", increment("unknown")))).toBe("NotRegistered")
    expect(await cluster.get("b", entryOf(NAME))).toMatchObject({ metadata: 2 })
  })

  it("and other changes wait for a move, and none is lost", async () => {
    let isSlow = false
    const cluster = await open("ab", { init: () => Effect.suspend(() => Effect.sleep(isSlow ? 300 : 0)) })
    await cluster.get("a", register(NAME))
    isSlow = true
    const move = cluster.moving(NAME, "b", "a")
    await cluster.pass(100)
    const [update, ...joins] = [
      cluster.begin("a", increment(NAME)),
      ...[..."ab"].map((id) => cluster.begin(id, (things) => things.join(id, NAME)))
    ]
    expect(failureOf(await cluster.ended(update!))).toBe("NotOwner")
    for (const running of [move, ...joins]) expect((await cluster.ended(running))._tag).toBe("Success")
    const { groups, metadata, ref } = await cluster.get("b", entryOf(NAME))
    expect([groups.toSorted(), metadata, ref.node]).toEqual([["a", "b"], undefined, "b"])
  })
})

it("a process can change its registration in `init`, but can't unregister itself there", async () => {
  const outcomes: Array<string | undefined> = []
  const init = ({ name }: { readonly name: string }) =>
    Effect.gen(function* () {
      yield* client.join("early", name)
      outcomes.push(failureOf(yield* Effect.exit(client.unregister(name))))
    })
  const cluster = await open("a", { init })
  const client: ThingsClient = await cluster.get("a", Effect.succeed<ThingsClient>)
  const sinceMs = cluster.nowMs
  await cluster.get("a", register(NAME))
  expect([outcomes, (await cluster.get("a", entryOf(NAME))).groups]).toEqual([["Unavailable"], ["early"]])
  expect(cluster.nowMs - sinceMs).toBeLessThan(1000)
})

it("a `stop` hook can't change its registration while its process moves", async () => {
  const outcomes: Array<string> = []
  const stop = (reason: string) =>
    Effect.map(Effect.exit(client.join("late", NAME)), (exit) => outcomes.push(`${reason} ${failureOf(exit)}`))
  const cluster = await open("ab", { stop })
  let client: ThingsClient = await cluster.get("a", Effect.succeed<ThingsClient>)
  await cluster.get("a", register(NAME))
  await cluster.ended(cluster.moving(NAME, "b", "a"))
  await cluster.until("the hook has run", () => outcomes.length === 1, 1000)
  client = await cluster.get("b", Effect.succeed<ThingsClient>)
  await cluster.get("b", (things) => things.unregister(NAME))
  expect(outcomes).toEqual([expect.stringMatching(/ Unavailable$/), "Unregistered NotRegistered"])
})

it("after a network partition, an alias stays with one process, and yields to a process of that name", async () => {
  const cluster = await open("ab", { placement: steerOnAllSides })
  const lost: Array<string> = []
  for (const id of "ab") {
    cluster.begin(id, (things) =>
      Stream.runForEach(
        things.events,
        (event) => Effect.sync(() => event._tag === "AliasLost" && lost.push(`${event.ref.name} ${event.alias}`))
      ))
  }
  await cluster.part(["a"], ["b"])
  for (const [id, aliases] of [["a", ["shared", "own", "name"]], ["b", ["shared"]]] as const) {
    await cluster.get(id, register(`one@${id}`))
    await cluster.get(id, (things) => Effect.forEach(aliases, (alias) => things.alias(alias, `one@${id}`)))
  }
  await cluster.get("b", register("name", 7))
  await cluster.heal()
  await cluster.untilLasting("the conflicts are resolved", () => lost.length >= 2, 200)
  const winner = cluster.whereis("a", "shared")!
  const loser = winner === "a" ? "b" : "a"
  expect(lost.sort()).toEqual(["one@a name", `one@${loser} shared`])
  const entries = await cluster.get(
    "b",
    (things) => Effect.forEach([winner, loser], (id) => entryOf(`one@${id}`)(things))
  )
  expect(entries.map(({ names }) => names.includes("shared"))).toEqual([true, false])
  expect([cluster.whereis("b", "own"), (await cluster.get("a", entryOf("name"))).ref.name]).toEqual(["a", "name"])
})

it("concurrent requests for an alias all succeed for the same process, and fail for another", async () => {
  const cluster = await open("ab")
  for (const name of [NAME, "two@a"]) await cluster.get("b", register(name))
  const alias = cluster.nameAt("b", (n) => `alias ${n}`)
  const requests = [NAME, NAME, "two@a"].map((name) => cluster.begin("b", (things) => things.alias(alias, name)))
  const failures = []
  for (const request of requests) failures.push(failureOf(await cluster.ended(request)))
  expect(failures).toEqual([undefined, undefined, "NameTaken"])
  expect(failureOf(await cluster.ask("a", (things) => things.alias("other", "unknown")))).toBe("NotRegistered")
})

it("a change that arrives late doesn't apply to the next process of its name", async () => {
  const cluster = await open("ab", { durable: true }, { database: true })
  await cluster.get("b", register(NAME))
  const restore = loseFrames(cluster, { what: "change requests" })
  const alias = cluster.nameAt("b", (n) => `alias ${n}`)
  await cluster.ask("a", (things) => Effect.timeout(things.alias(alias, NAME), 50))
  await cluster.get("a", (things) => Effect.andThen(things.unregister(NAME), register(NAME)(things)))
  restore()
  await cluster.always("the alias stays free", () => cluster.whereis("a", alias) === undefined, 1500)
})

describe("a node whose registry is outdated", () => {
  it("finds a new process through its registrar, and doesn't confirm a deleted one", async () => {
    const cluster = await open("abc")
    const [added, deleted] = ["new", "old"].map((prefix) => cluster.nameAt("a", (n) => `${prefix} ${n}@a`))
    await cluster.get("b", register(deleted!))
    const restore = loseFrames(cluster, { to: "b", what: "registry" })
    const ref = await cluster.get("a", register(added!))
    await cluster.get("a", (things) => things.unregister(deleted!))
    expect([cluster.whereis("b", added!), cluster.whereis("b", deleted!)]).toEqual([undefined, "a"])
    expect(await cluster.get("b", (things) => things.exists(added!))).toBe(true)
    expect((await cluster.get("b", (things) => things.whereis(added!, "owner"))).ref).toEqual(Option.some(ref))
    const lookup = cluster.begin("b", (things) => things.whereis(deleted!, "owner"))
    await cluster.always("the lookup waits", () => lookup.exit === undefined, 300)
    restore()
    expect(await cluster.ended(lookup)).toMatchObject({ value: { ref: Option.none() } })
  })

  it.each([["gossip", "Unavailable"], ["strict", "false"]])(
    "doesn't take a silent registrar for proof that a name is free, but asks a strict backend (%s)",
    async (backend, outcome) => {
      const cluster = await open("ab", {}, { strict: () => backend === "strict" ? {} : undefined })
      const name = cluster.nameAt("a", String)
      loseFrames(cluster, { what: "locate requests" })
      expect(String(await cluster.ask("b", (things) => things.exists(name)))).toContain(outcome)
    }
  )
})

it("changes and lookups say why they time out if no node hosts the process's sworm", async () => {
  const host = thingsOf(new Stage())
  const cluster = new EngineCluster((id) => id === "a" ? host : { ...host, layer: host.service.layerClient })
  cluster.start("a", "b")
  await cluster.until("both are synced", () => [..."ab"].every((id) => cluster.syncedOn(id).length === 2))
  await cluster.get("b", register(NAME))
  await cluster.leave("a")
  const operations: ReadonlyArray<(things: ThingsClient) => Effect.Effect<unknown, unknown>> = [
    increment(NAME),
    (things) => things.join("group", NAME),
    (things) => things.whereis(NAME, "owner")
  ]
  expect(String(await cluster.ask("b", register(NAME)))).toContain("it is registered, and waits for its start")
  for (const running of operations.map((operation) => cluster.begin("b", operation))) {
    expect(String(await cluster.ended(running))).toContain("it is registered, but no node has started it")
  }
  await cluster.get("b", (things) => things.unregister(NAME))
  expect(cluster.isRegistered("b", NAME)).toBe(false)
})
