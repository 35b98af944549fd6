// An adopted name changes its holder: it is replaced, lost, restored, or given up before it is registered.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Exit, Option, Scope, Stream } from "effect"
import { failureOf } from "../engineCluster.ts"
import { Device, type GatewayOptions, type Gateways, socketOf, startGateways, who } from "./devices.ts"
import { loseFrames } from "./lostFrames.ts"

const open = async (backend: GatewayOptions["backend"], ids = ["a", "b"]) => {
  const cluster = await startGateways({ backend, ids })
  const lost: Array<string> = []
  const socket = (label: string, name = "d") =>
    socketOf(name, label, { replace: true, onLost: Effect.sync(() => lost.push(label)) })
  return { cluster, lost, socket }
}

/** Records what a monitor of the name "d" reports on a node. */
const monitor = (cluster: Gateways, id: string): ReadonlyArray<string> => {
  const seen: Array<string> = []
  cluster.begin(id, (devices) =>
    Stream.runForEach(
      devices.monitor("d"),
      (event) => Effect.sync(() => seen.push(event._tag === "Down" && event.isFinal ? "final Down" : event._tag))
    ))
  return seen
}

describe("an `adopt` with `replace`", () => {
  it.each(["gossip", "strict"] as const)("takes the name and its waiting calls on any node (%s)", async (backend) => {
    const { cluster, lost, socket } = await open(backend)
    const handlers = { Who: () => Effect.succeed("busy"), Label: () => Effect.never }
    await cluster.get("a", (devices) => Scope.provide(devices.adopt("d", Device, handlers), Scope.makeUnsafe()))
    await cluster.until("all know it", () => cluster.isAgreed())
    const seen = monitor(cluster, "b")
    cluster.begin("a", (devices) => devices.client(Device, "d").Label({ label: "" }))
    const waiting = cluster.begin("a", who("d"))
    await cluster.until("the monitor has begun", () => seen.length === 1)

    const [first, second, third] = [socket("first"), socket("second"), socket("third")]
    await cluster.get("b", first.open)
    expect(await cluster.ended(waiting)).toEqual(Exit.succeed("first"))
    await cluster.get("b", second.open)
    expect(await cluster.get("a", who("d"))).toBe("second")
    await cluster.get("a", third.open)
    await cluster.get("b", second.close)
    expect(await cluster.get("b", who("d"))).toBe("third")
    expect(seen).not.toContain("final Down")

    await cluster.get("a", third.close)
    expect(await cluster.until("the end is final", () => seen.includes("final Down"))).toBeLessThan(1000)
    expect(lost).toEqual(["first", "second"])
  })

  it("leaves a process, an alias and, if it is invalid, an earlier adoption alone", async () => {
    const { cluster, lost, socket } = await open("gossip")
    await cluster.get("a", (devices) => devices.register("process", Device, {}))
    await cluster.get("a", socket("first").open)
    await cluster.get("a", (devices) => devices.alias("alias", "d"))
    for (const name of ["process", "alias"]) {
      expect(failureOf(await cluster.ask("b", socket("second", name).open))).toBe("NameTaken")
    }
    const invalid = await cluster.ask("a", (devices) => Effect.scoped(devices.adopt("d", { replace: true, lease: 0 })))
    expect(failureOf(invalid)).toBe("InvalidInput")
    expect([await cluster.get("b", who("process")), await cluster.get("b", who("alias"))]).toEqual([
      "a process",
      "first"
    ])
    expect(lost).toEqual([])
  })

  it("fails if a later adoption has overtaken it, and names that adoption's node", async () => {
    const { cluster, lost, socket } = await open("gossip", ["a", "b", "c"])
    await cluster.get("a", socket("first").open)
    loseFrames(cluster, { from: "b", what: "unregister requests" })
    const overtaken = cluster.begin("b", socket("second").open)
    await cluster.always("it waits for the holder", () => overtaken.exit === undefined, 200)
    const ref = await cluster.get("c", socket("third").open)
    expect(Option.getOrThrow(Exit.findErrorOption(await cluster.ended(overtaken)))).toMatchObject({
      _tag: "NameTaken",
      ref
    })
    expect([await cluster.get("b", who("d")), lost]).toEqual(["third", ["first"]])
  })

  it("replaces an adoption that began earlier, even if that adoption has got the name only since", async () => {
    const { cluster, lost, socket } = await open("gossip", ["a", "b", "c"])
    await cluster.get("a", socket("first").open)
    const delayed = []
    for (const id of "bc") {
      const restore = loseFrames(cluster, { from: id, what: "unregister requests" })
      delayed.push({ restore, opening: cluster.begin(id, socket(id).open) })
      await cluster.pass(100)
    }
    for (const { opening, restore } of delayed) {
      restore()
      expect(failureOf(await cluster.ended(opening))).toBeUndefined()
    }
    expect([await cluster.get("a", who("d")), lost]).toEqual(["c", ["first", "b"]])
  })

  it("ends the name for monitors and callers if it is given up after the earlier adoption has ended", async () => {
    const { cluster, socket } = await open("gossip")
    await cluster.get("a", socket("first").open)
    const seen = monitor(cluster, "a")
    loseFrames(cluster, { what: "unregister responses" })
    const second = socket("second")
    const opening = cluster.begin("b", second.open)
    await cluster.until("the first adoption has ended", () => seen.includes("Down"))
    await cluster.get("b", second.close)
    const call = cluster.begin("a", (devices) => devices.client(Device, "d", { timeout: 30_000 }).Who())
    await cluster.always("a successor is awaited", () => call.exit === undefined && seen.length === 2, 2000)
    expect(String(await cluster.ended(call))).toContain("NotRegistered")
    await cluster.until("the end is final", () => seen.length === 3, 1000)
    expect([seen, failureOf(await cluster.ended(opening))]).toEqual([["Up", "Down", "final Down"], "Unregistered"])
  })
})

it("a registration that arrives after its `adopt` was interrupted doesn't take the name", async () => {
  const { cluster } = await open("gossip")
  const name = cluster.nameAt("b", (n) => `d${n}`)
  const restore = loseFrames(cluster, { what: "start requests" })
  const interrupted = await cluster.ask("a", (devices) => Effect.timeout(socketOf(name, "first").open(devices), 50))
  expect(failureOf(interrupted)).toBe("TimeoutError")
  const [next, rival] = ["second", "third"].map((label) => cluster.begin("a", socketOf(name, label).open))
  await cluster.always("both wait", () => next!.exit === undefined && rival!.exit === undefined, 50)
  restore()
  expect([failureOf(await cluster.ended(next!)), failureOf(await cluster.ended(rival!))]).toEqual([
    undefined,
    "NameTaken"
  ])
  const { metadata } = Option.getOrThrow(await cluster.get("a", (devices) => devices.running().entry(name)))
  expect([metadata, await cluster.get("b", who(name))]).toEqual(["second", "second"])
})

it("`onLost` runs after an `unregister`, and is limited in time only once its scope has closed", async () => {
  const { cluster } = await open("gossip", ["a"])
  const outcomes: Record<string, string> = {}
  const lose = async (name: string, work: Effect.Effect<void>) => {
    const onLost = Effect.onExit(work, ({ _tag }) => Effect.sync(() => void (outcomes[name] = _tag)))
    const socket = socketOf(name, name, { onLost })
    await cluster.get("a", socket.open)
    await cluster.get("a", (devices) => devices.unregister(name))
    return socket
  }
  await lose("dies", Effect.die("a bug"))
  await lose("open", Effect.sleep(6000))
  for (const socket of [await lose("quick", Effect.sleep(4000)), await lose("slow", Effect.sleep(6000))]) {
    await cluster.get("a", socket.close)
  }
  await cluster.until("all have ended", () => Object.keys(outcomes).length === 4)
  expect(outcomes).toEqual({ dies: "Failure", open: "Success", quick: "Success", slow: "Failure" })
  expect(cluster.world.nodes.get("a")!.machine.warnings.join()).toMatch(/onLost.*a bug/)
})

it.each(["gossip", "strict"] as const)(
  "a node that was cut off ends its adoptions that have an `onLost`, and restores the others unless they are taken (%s)",
  async (backend) => {
    const { cluster, lost, socket } = await open(backend, ["a", "b", "c"])
    for (const name of ["ended", "replaced"]) await cluster.get("a", socket(name, name).open)
    for (const name of ["kept", "silent", "taken"]) await cluster.get("a", socketOf(name, name).open)
    await cluster.get("a", (devices) => Effect.andThen(devices.join("online", "kept"), devices.setMetadata("kept", 7)))
    cluster.world.stores.change({ away: "refusing" }, { node: "a" })
    cluster.world.network.partition(["a"], ["b", "c"])
    await cluster.until("it is dead", () => cluster.status("b", "a") === "dead")
    await cluster.get("b", socket("successor", "taken").open)
    for (const name of ["replaced", "silent"]) {
      const { close, open } = socket("successor", name)
      await cluster.get("b", (devices) => Effect.andThen(open(devices), close))
    }
    cluster.world.stores.heal()
    await cluster.heal()
    await cluster.until("all is settled", () => lost.length === 2 && cluster.names("b").length === 3)
    await cluster.until("all agree", () => cluster.isAgreed())
    expect(lost.sort()).toEqual(["ended", "replaced"])
    const answers = await cluster.get(
      "b",
      (devices) => Effect.forEach(cluster.names("b"), (name) => who(name)(devices))
    )
    expect(answers.sort()).toEqual(["kept", "silent", "successor"])
    const entry = Option.getOrThrow(await cluster.get("a", (devices) => devices.running().entry("kept")))
    expect(entry).toMatchObject({ metadata: 7, groups: ["online"] })
  }
)

it("an adopted name is confirmed by lookups, and its lease ends it unless it is renewed", async () => {
  const { cluster } = await open("gossip")
  const ref = await cluster.get(
    "a",
    (devices) => Scope.provide(devices.adopt("d", { lease: 1000 }), Scope.makeUnsafe())
  )
  for (const id of "ab") {
    expect((await cluster.get(id, (devices) => devices.whereis("d", "owner"))).ref).toEqual(Option.some(ref))
    expect(await cluster.get(id, (devices) => devices.whereisOrRegister("d", Device, {}))).toEqual(ref)
    await cluster.get(id, (devices) => devices.renew("d"))
    await cluster.always("it stays", () => cluster.isRegistered("a", "d"), 800)
  }
  await cluster.until("it has expired", () => !cluster.isRegistered("b", "d"), 1000)
  await cluster.always("it isn't restored", () => !cluster.isRegistered("a", "d"), 1200)
})

it("an `adopt` takes the name of an adoption whose node has just died, or whose tombstone is late", async () => {
  const { cluster } = await open("gossip")
  const [closed, orphaned] = ["closed", "orphaned"].map((prefix) => cluster.nameAt("b", (n) => `${prefix} ${n}`))
  const first = socketOf(closed!, "first")
  await cluster.get("a", (devices) => Effect.andThen(first.open(devices), socketOf(orphaned!, "first").open(devices)))
  // Without the first check of the deletion, the new adoption has to ask the old adoption's node for its claim.
  const restore = loseFrames(cluster, { what: "registry" }, { what: "deleted requests" })
  cluster.begin("a", first.close)
  const opening = cluster.begin("b", socketOf(closed!, "second").open)
  await cluster.always("it waits for the tombstone", () => opening.exit === undefined, 1500)
  restore()
  expect(failureOf(await cluster.ended(opening))).toBeUndefined()

  cluster.world.crash("a")
  await cluster.until("it is dead", () => cluster.status("b", "a") === "dead")
  await cluster.get("b", socketOf(orphaned!, "second").open)
  for (const name of [closed!, orphaned!]) expect(await cluster.get("b", who(name))).toBe("second")
})

it("an adoption without handlers doesn't inherit the type of a closed adoption", async () => {
  const { cluster } = await open("gossip", ["a"])
  const { close, open: connect } = socketOf("d", "first")
  await cluster.get("a", (devices) => Effect.andThen(connect(devices), close))
  const entry = await cluster.get(
    "a",
    (devices) => Effect.scoped(Effect.andThen(devices.adopt("d"), devices.running().entry("d")))
  )
  expect(Option.getOrThrow(entry).type).toBeUndefined()
})
