// The newest connection gets an adopted name, and the earlier holder learns of it.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Option } from "effect"
import { Placement } from "@sworm/sworm"
import { Device, socketOf, startGateways, who } from "./devices.ts"

describe.each(["strict", "gossip"] as const)("an `adopt` with `replace`, on the %s backend", (backend) => {
  const open = async () => {
    const cluster = await startGateways({ backend })
    const lost: Array<string> = []
    const socket = (label: string, name = "d") =>
      socketOf(name, label, { replace: true, onLost: Effect.sync(() => lost.push(label)) })
    return { cluster, lost, socket }
  }

  it("takes the name on any node, and only the previous owner is notified", async () => {
    const { cluster, lost, socket } = await open()
    const sockets = [..."01234"].map((label) => socket(label))
    for (const [at, id] of [..."aabca"].entries()) {
      await cluster.get(id, sockets[at]!.open)
      assert.strictEqual(await cluster.get("b", who("d")), `${at}`)
    }
    await cluster.get("a", sockets[0]!.close)
    assert.strictEqual(await cluster.get("c", who("d")), "4")
    await cluster.get("a", sockets[4]!.close)
    await cluster.pass(100)
    assert.deepStrictEqual(lost, [..."0123"])
  })

  it("doesn't take the name or alias of a regular process, even a sleeping one", async () => {
    const { cluster, socket } = await open()
    await cluster.get("a", (devices) => Effect.andThen(devices.register("d", Device, {}), devices.alias("e", "d")))
    for (const idleMs of [0, 70_000]) {
      await cluster.pass(idleMs)
      for (const name of ["d", "e"]) {
        assert.include(String(await cluster.ask("b", socket("new", name).open)), "NameTaken")
      }
    }
    assert.strictEqual(await cluster.get("c", who("e")), "a process")
  })

  it("notifies an owner that was cut off, even if its replacement has closed by then", async () => {
    const { cluster, lost, socket } = await open()
    const names = [..."defghi"]
    for (const name of names) await cluster.get("a", socket(name, name).open)
    await cluster.get("a", socketOf("kept", "kept").open)
    cluster.world.stores.change({ away: "refusing" }, { node: "a" })
    cluster.world.network.partition(["a"], ["b", "c"])
    for (const [at, name] of names.entries()) {
      const { close, open } = socket("second", name)
      await cluster.get(at % 2 === 0 ? "b" : "c", (devices) => Effect.andThen(open(devices), close))
    }
    cluster.world.stores.heal()
    await cluster.heal()
    await cluster.pass(5000)
    assert.sameMembers(lost, names)
    assert.strictEqual(await cluster.get("b", who("kept")), "kept")
  })

  it("gives the name to the later of two requests that both wait for an unreachable node", async () => {
    const { cluster, lost, socket } = await open()
    const names = [..."defghi"]
    for (const name of names) await cluster.get("a", socket("first", name).open)
    cluster.world.network.partition(["a"], ["b", "c"])
    if (backend === "strict") cluster.world.crash("a")
    const waiting = []
    for (const id of ["b", "c"]) {
      await cluster.pass(700)
      waiting.push(...names.map((name) => cluster.begin(id, socket(id, name).open)))
    }
    for (const one of waiting) assert.notInclude(String(await cluster.ended(one)), "Unavailable")
    await cluster.heal()
    if (backend === "gossip") await cluster.until("a is told", () => lost.filter((one) => one === "first").length === 6)
    for (const name of names) assert.strictEqual(await cluster.get("b", who(name)), "c")
  })
})

it("with `replace`, the newest adoption keeps a name that both sides of a partition have adopted", async () => {
  const cluster = await startGateways({ backend: "gossip", placement: Placement.keepAll() })
  // each name lists the nodes that adopt it, in their order
  const names = ["ac", "ca", "abac", "ccca"]
  const held = new Set<string>()
  await cluster.part(["a", "b"], ["c"])
  for (const name of names) {
    for (const [at, id] of [...name].entries()) {
      const label = `${name} ${at + 1}`
      held.add(label)
      await cluster.get(
        id,
        socketOf(name, label, { replace: true, onLost: Effect.sync(() => held.delete(label)) }).open
      )
      await cluster.pass(500)
    }
  }
  await cluster.heal()
  await cluster.untilLasting("the others are told", () => held.size === names.length)
  assert.deepStrictEqual([...held], names.map((name) => `${name} ${name.length}`))
  for (const name of names) assert.isTrue(held.has(await cluster.get("b", who(name))))
})

it("if both sides of a partition adopt a name without `replace`, the adoption with the highest epoch keeps it", async () => {
  const cluster = await startGateways({ backend: "gossip", placement: Placement.keepAll() })
  await cluster.part(["a", "b"], ["c"])
  const { close, open } = socketOf("d", "closed")
  await cluster.get("c", (devices) => Effect.andThen(open(devices), close))
  const first = await cluster.get("c", socketOf("d", "first").open)
  await cluster.pass(500)
  assert.isBelow((await cluster.get("a", socketOf("d", "second").open)).epoch, first.epoch)
  await cluster.heal()
  await cluster.pass(5000)
  assert.strictEqual(await cluster.get("b", who("d")), "first")
})

it("the error of a rejected adopt with `replace` names the newest owner, not the owner that it waited for", async () => {
  const cluster = await startGateways({ backend: "strict" })
  const names = [..."defghi"]
  const open = (id: string) => names.map((name) => cluster.begin(id, socketOf(name, id, { replace: true }).open))
  for (const first of open("b")) await cluster.ended(first)
  cluster.world.network.partition(["a"], ["b"])
  const waiting = open("a")
  await cluster.pass(500)
  open("c")
  const holders = new Set<string>()
  for (const one of waiting) {
    const error = Option.getOrUndefined(Exit.findErrorOption(await cluster.ended(one)))
    if (error?._tag === "NameTaken") holders.add(error.ref.node)
  }
  assert.deepStrictEqual([...holders], ["c"])
})
