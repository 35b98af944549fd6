// What `unregister` reports, and what remains, if a deletion is delayed, rejected or unconfirmed.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Exit, Option } from "effect"
import { EngineCluster, type EngineClusterOptions, failureOf } from "../engineCluster.ts"
import { Account, ADA, type Bank, BO, openAlone } from "../durable/sends/tellers.ts"
import { Stage, Thing, type ThingsClient, thingsOf, type ThingsOptions } from "../support.ts"
import { loseFrames } from "./lostFrames.ts"

const NAME = "one@a"
const strict = () => ({ leaseTtl: 3000 })

/** Registers a process on the node "a", and changes its state to 5. */
const open = async (ids: string, sworm: ThingsOptions = {}, options: EngineClusterOptions = {}) => {
  const stage = new Stage()
  const cluster = new EngineCluster(thingsOf(stage, { redistribution: "passive", ...sworm }), options)
  await cluster.form(...ids)
  await cluster.get("a", (things) => things.ensure(Thing, NAME, { start: 0 }).Add({ by: 5 }))
  await cluster.until("all know it", () => cluster.isAgreed())
  return { cluster, stage }
}

const unregister = (things: ThingsClient) => things.unregister(NAME)
const register = (things: ThingsClient) => things.register(NAME, Thing, { start: 1 })
const state = (things: ThingsClient) => things.client(Thing, NAME).Get()

describe("[R2] an `unregister` whose response is lost", () => {
  it.each(
    [
      ["succeeds if it finds the tombstone", "gossip", false, "Success"],
      ["says that the name is registered again", "gossip", true, "registered again"],
      ["can't know on a strict backend whether it has deleted the process", "strict", false, "nobody knows"],
      ["doesn't delete the next process on a strict backend", "strict", true, "nobody knows"]
    ] as const
  )("%s", async (_, backend, isRegisteredAgain, outcome) => {
    const options = { database: true, strict: () => backend === "strict" ? strict() : undefined }
    const { cluster, stage } = await open("ab", { durable: true }, options)
    const restore = loseFrames(cluster, { what: "unregister responses" })
    const deleting = cluster.begin("b", unregister)
    await cluster.until("it is deleted", () => !cluster.isRegistered("b", NAME))
    if (isRegisteredAgain) await cluster.get("a", register)
    cluster.transports.get("a")!.disconnect("b", "a test")
    restore()
    expect(String(await cluster.ended(deleting))).toContain(outcome)
    expect([cluster.running().length, stage.count("stop Unregistered")]).toEqual([Number(isRegisteredAgain), 1])
  })
})

it("a durable process keeps serving if the store rejects its deletion", async () => {
  const { cluster, stage } = await open("a", { durable: true }, { database: true })
  cluster.world.stores.change({ away: "refusing" })
  expect(String(await cluster.ask("a", unregister))).toContain("may still be running")
  cluster.world.stores.heal()
  expect([await cluster.get("a", state), stage.lines]).toEqual([5, [`init ${NAME}`]])
})

it("a list of deletions has one outcome for each name, and removes an alias without its process", async () => {
  const { cluster } = await open("ab", { durable: true }, { database: true })
  const others = ["1@a", "2@a", "3@b"]
  await cluster.get("b", (things) => things.registerAll(Thing, others.map((name) => ({ name, args: { start: 0 } }))))
  await cluster.get("b", (things) => things.alias("alias", NAME))
  const outcomes = await cluster.get("b", (things) => things.unregisterAll(["unknown", "alias", ...others]))
  expect(outcomes.map(({ exit }) => failureOf(exit) ?? "ok")).toEqual(["NotRegistered", "ok", "ok", "ok", "ok"])

  // The deletions were stored before they were acknowledged.
  for (const id of "ab") cluster.world.crash(id)
  await cluster.form("c")
  const exist = await cluster.get("c", (things) => Effect.forEach([NAME, "alias", ...others], things.exists))
  expect([exist, await cluster.get("c", state)]).toEqual([[true, false, false, false, false], 5])
})

describe("an `unregister` of a process that no node runs", () => {
  it("clears the record of a permanent failure, and succeeds only once", async () => {
    const { cluster } = await open("ab", { snapshot: false, restartLimit: { max: 0, within: 1000 } })
    await cluster.ask("b", (things) => things.client(Thing, NAME).Crash({ bytes: 1 }))
    const failures = (id: string) => cluster.get(id, (things) => things.givenUp)
    await cluster.untilLasting("it has failed", () => cluster.names("b").length === 0, 100)
    expect(await failures("b")).toHaveLength(1)
    await cluster.get("b", unregister)
    expect([await failures("a"), await failures("b")]).toEqual([[], []])
    expect(failureOf(await cluster.ask("b", unregister))).toBe("NotRegistered")
  })

  it.each(["gossip", "strict"])(
    "deletes the stored state of a process whose start keeps failing (%s)",
    async (backend) => {
      let isBroken = false
      const init = () => Effect.suspend(() => isBroken ? Effect.die("a bug") : Effect.void)
      const { cluster } = await open("ab", { durable: true, init }, {
        strict: () => backend === "strict" ? strict() : undefined,
        database: true
      })
      isBroken = true
      cluster.world.crash("a")
      await cluster.until("its node is dead", () => cluster.status("b", "a") === "dead")
      expect(String(await cluster.ask("b", register))).toContain("NameTaken")
      await cluster.get("b", unregister)
      isBroken = false
      expect(await cluster.get("b", (things) => things.exists(NAME))).toBe(false)
      await cluster.get("b", register)
      expect(await cluster.get("b", state)).toBe(1)
    }
  )
})

describe("an `unregister` that would have to wait for sends", () => {
  it("fails while a send is pending, and succeeds once the send is handled", async () => {
    const bank = await openAlone()
    await bank.done("a", ADA, "+own", `>${BO} wait door;+sent`)
    expect(String(await bank.cluster.ask("a", (names) => names.unregister(ADA)))).toContain("has pending sends")
    const deleting = bank.cluster.begin("a", (names) => names.unregister(ADA))
    bank.opened.add("door")
    expect(await bank.cluster.ended(deleting)).toEqual(Exit.void)
    expect([await bank.lines("a", BO), bank.told("SendsDropped")]).toEqual([["sent"], 0])
  })

  it("fails at once if the sends wait for the calling handler", async () => {
    const bank = await openAlone()
    const outcomes: Array<string> = []
    const note = (exit: Exit.Exit<unknown, unknown>) => outcomes.push(String(exit))
    const client = await bank.cluster.get("a", Effect.succeed<Bank["Service"]>)
    bank.code.set("unregister", () => Effect.map(Effect.exit(Effect.suspend(() => client.unregister(ADA))), note))
    await bank.done("a", ADA, `>${BO} code unregister`)
    await bank.cluster.until("the receiver has tried", () => outcomes.length === 1, 1000)
    await bank.done("a", ADA, `>${BO} wait door`)
    await bank.done("a", ADA, "code unregister")
    expect(outcomes).toEqual([
      expect.stringContaining("until this process has handled a send"),
      expect.stringContaining("until this handler has ended")
    ])
    expect(await bank.lines("a", ADA)).toEqual([])
  })
})

describe("a process that is being deleted", () => {
  const registrations: Record<string, (names: Bank["Service"]) => Effect.Effect<unknown, unknown>> = {
    whereisOrRegister: (names) => names.whereisOrRegister(ADA, Account, {}),
    registerAll: (names) => Effect.flatMap(names.registerAll(Account, [{ name: ADA, args: {} }]), ([one]) => one!.exit)
  }
  it.each(Object.keys(registrations))("doesn't exist any more, but `%s` waits for its last send", async (method) => {
    const bank = await openAlone()
    const { cluster } = bank
    await bank.done("a", ADA, "+old", `>${BO} wait door;+sent`, "stop")
    expect(await cluster.get("a", (names) => Effect.forEach([ADA, BO], names.exists))).toEqual([false, true])
    const found = cluster.begin("a", registrations[method]!)
    await cluster.always("the old process isn't returned", () => found.exit === undefined, 1000)
    bank.opened.add("door")
    expect((await cluster.ended(found))._tag).toBe("Success")
    expect([await bank.lines("a", ADA), await bank.lines("a", BO)]).toEqual([[], ["sent"]])
  })

  it("is told apart from living processes in each batch of checks, before its tombstone has arrived", async () => {
    const stage = new Stage()
    const cluster = new EngineCluster(thingsOf(stage))
    await cluster.form("a", "b")
    // The node "b" is the registrar of these names, so that its outdated registry decides about them.
    const names: Array<string> = []
    for (let n = 0; names.length < 502; n++) if (cluster.registrar("b", `${n}@a`) === "b") names.push(`${n}@a`)
    const deleted = names.at(-1)!
    const processes = names.map((name) => ({ name, args: { start: 0 } }))
    await cluster.get("b", (things) => things.registerAll(Thing, processes))
    type Operation = (things: ThingsClient) => Effect.Effect<ReadonlyArray<Exit.Exit<unknown, unknown>>>
    const succeeded = async (operation: Operation) => {
      const restore = loseFrames(cluster, { what: "registry" })
      cluster.begin("a", (things) => things.unregister(deleted))
      const running = cluster.begin("b", operation)
      await cluster.always("it waits for the tombstone", () => running.exit === undefined, 100)
      restore()
      const exits = Option.getOrThrow(Exit.getSuccess(await cluster.ended(running)))
      return names.filter((_, at) => Exit.isSuccess(exits[at]!))
    }
    const registerEach: Operation = (things) =>
      Effect.forEach(names, (name) => Effect.exit(things.register(name, Thing, { start: 0 })), {
        concurrency: "unbounded"
      })
    const ensureAll: Operation = (things) =>
      Effect.map(things.ensureAll(Thing, processes), (outcomes) => outcomes.map(({ exit }) => exit))
    expect(await succeeded(registerEach)).toEqual([deleted])
    expect(await succeeded(ensureAll)).toEqual(names)
    expect([stage.count(`init ${names[0]}`), stage.count(`init ${deleted}`)]).toEqual([1, 3])
  })
})

it("`whereisOrRegister` doesn't return a process that the other side of a network partition has deleted", async () => {
  const { cluster } = await open("ab", { durable: true }, { database: true })
  await cluster.part(["a"], ["b"])
  await cluster.get("b", unregister)
  await cluster.get("a", (things) => things.whereisOrRegister(NAME, Thing, { start: 1 }))
  expect(await cluster.get("a", state)).toBe(1)
})
