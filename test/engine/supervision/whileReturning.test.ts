// PROTOCOL R11: processes while their evicted node rejoins.
import { assert, describe, it } from "@effect/vitest"
import { Placement } from "@sworm/sworm"
import { Effect } from "effect"
import { churn, listen, small, townOf } from "../forgetful.ts"
import { Town } from "../testCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

const slow = { delay: { minMs: 20, maxMs: 40 } } as const

/**
 * Registers names on x and cuts it off until the others have evicted it; returns when x is back and has dropped their
 * sections.
 */
const beginning = async (
  names: ReadonlyArray<string>,
  stage = new Stage(),
  before: (town: Town<Things>) => void = () => {}
): Promise<Town<Things>> => {
  const town = new Town(thingsOf(stage, { redistribution: "passive" }), { settings: small, weather: slow })
  await town.form("a", "b", "c", "x")
  await town.part(["a", "b", "c"], ["x"])
  const told = listen(town, "a")
  for (const name of names) await town.get("x", (things) => things.register(name, Thing, { start: 7 }))
  await churn(town, "b", 20)
  await town.until("x is forgotten", () => told.length === 1)
  before(town)
  town.world.network.heal()
  while (town.names("x").length === names.length) await town.pass(1)
  return town
}

const namesAt = (id: string, count: number): ReadonlyArray<string> =>
  Array.from({ length: count }, (_, i) => `made${i}@${id}`)

/** Names that don't answer. */
const mute = async (town: Town<Things>, names: ReadonlyArray<string>): Promise<ReadonlyArray<string>> => {
  const asked = names.map((name) => town.ask("a", (things) => things.client(Thing, name).Get()))
  const answers = await Promise.all(asked)
  return names.filter((_, i) => answers[i]!._tag === "Failure")
}

describe("[R11] while a node rejoins after it was forgotten", () => {
  it("crashed processes restart", async () => {
    const names = namesAt("x", 12)
    const town = await beginning(names)
    for (const name of names) {
      town.begin("x", (things) => things.client(Thing, name).Crash({ bytes: 1 }))
      await town.pass(1)
    }
    await town.together()
    await town.pass(30_000)
    assert.deepStrictEqual(await mute(town, names), [])
  }, TIMEOUT_MS)

  it("ended and unregistered processes stay ended", async () => {
    const stage = new Stage()
    const names = namesAt("x", 6)
    const town = await beginning(names, stage)
    town.world.run("x", stage.open("door"))
    const pass = { door: "door", then: "stop" } as const
    const asked = [
      ...names.slice(0, 3).map((name) => town.begin("x", (things) => things.unregister(name))),
      ...names.slice(3).map((name) => town.begin("x", (things) => things.client(Thing, name).Pass(pass)))
    ]
    await town.together()
    await town.pass(20_000)
    assert.deepStrictEqual([town.running(), town.names("a")], [[], []])
    for (const { exit } of asked) assert.strictEqual(exit?._tag, "Success")
  }, TIMEOUT_MS)

  it("groups get the members that join", async () => {
    const names = namesAt("x", 6)
    const town = await beginning(names)
    for (const name of names) town.begin("x", (things) => things.join("red", name))
    await town.together()
    await town.pass(5000)
    const members = await town.get("a", (things) => things.members("red"))
    assert.deepStrictEqual(members.map(({ name }) => name).sort(), names)
  }, TIMEOUT_MS)

  it("a timer that is set fires, wherever its process is then", async () => {
    const stage = new Stage()
    const [name] = ["made@x"] as const
    const town = await beginning([name], stage, (town) => {
      town.begin("x", (things) => things.client(Thing, name).AddLater({ door: "door", afterMs: 20_000 }))
    })
    town.world.run("x", stage.open("door"))
    await town.together()
    await town.pass(5000)
    town.world.crash("x")
    await town.pass(30_000)
    assert.strictEqual(await town.get("a", (things) => things.client(Thing, name).Get()), 107)
  }, TIMEOUT_MS)

  it.each([1, 2])("no process is lost that moves between two such nodes (seed %i)", async (seed) => {
    const settings = { forgetAfter: "10 seconds", tombAge: "1 second" } as const
    const town = new Town(thingsOf(new Stage(), { redistribution: "passive" }), { seed, settings, weather: slow })
    await town.form("a", "b", "c", "x", "y")
    await town.part(["a", "b", "c"], ["x", "y"])
    const names = namesAt("x", 30)
    for (const name of names) await town.get("x", (things) => things.register(name, Thing, { start: 7 }))
    await town.pass(20_000)
    town.world.network.heal()
    for (let i = 0; town.names("x").length === names.length; i++) {
      if (i % 7 === 0) town.moving(names[(i / 7) % names.length]!, "y", "x")
      await town.pass(1)
    }
    for (const name of names) {
      town.moving(name, "y", "x")
      await town.pass(3)
    }
    await town.together()
    await town.pass(60_000)
    assert.deepStrictEqual([await mute(town, names), town.running().length], [[], names.length])
  }, TIMEOUT_MS)
})

describe("[R11] on the smaller side of a split that rejoins", () => {
  it.each([0, 2000])("a process whose node has crashed %i ms earlier starts elsewhere", async (ms) => {
    const town = townOf(1)
    await town.form("a", "b", "c", "x", "y")
    await town.part(["a", "b", "c"], ["x", "y"])
    const told = listen(town, "a")
    await town.get("x", (things) => things.register("made@y", Thing, { start: 7 }))
    await churn(town, "b", 20)
    await town.until("x and y are forgotten", () => told.length === 2)
    town.world.hold("y", true)
    await town.pass(ms)
    town.world.network.heal()
    await town.until("together", () => town.isTogether(["a", "b", "c", "x"]))
    await town.until("it runs", () => town.running("a", "b", "c", "x").length === 1)
  }, TIMEOUT_MS)

  it("a name that waits for a host gets one", async () => {
    const settings = (id: string) => ({ ...small, labels: { role: id === "x" ? "asker" : "worker" } })
    const app = thingsOf(new Stage(), { redistribution: "passive", placement: Placement.labels({ role: "worker" }) })
    const town = new Town(app, { settings })
    await town.form("a", "b", "c", "x", "y")
    await town.part(["a", "b", "c"], ["x", "y"])
    const told = listen(town, "a")
    await town.get("x", (things) => things.register("made", Thing, { start: 7 }))
    town.world.crash("y")
    await churn(town, "b", 20)
    await town.until("x and y are forgotten", () => told.length === 2)
    await town.pass(5000)
    assert.isTrue(town.isRegistered("x", "made"))
    await town.heal()
    await town.until("it runs", () => town.running().length === 1)
  }, TIMEOUT_MS)

  it("a lapsed lease continues if it was renewed on the other side", async () => {
    const town = townOf(1)
    await town.form("a", "b", "c", "x")
    await town.get("b", (things) => things.register("one@a", Thing, { start: 0 }, { lease: 2000 }))
    const renewals = town.begin(
      "b",
      (things) => Effect.forever(Effect.andThen(things.renew("one@a"), Effect.sleep(300)))
    )
    await town.part(["a", "b", "c"], ["x"])
    const told = listen(town, "a")
    await town.until("x has taken it over", () => town.running("x").length === 1)
    await town.until("there nobody renews it", () => town.running("x").length === 0)
    await churn(town, "b", 20)
    await town.until("x is forgotten", () => told.length > 0)
    await town.heal()
    await town.together()
    await town.pass(5000)
    assert.deepStrictEqual([town.running(), renewals.exit], [["one@a on a"], undefined])
  }, TIMEOUT_MS)
})

it("only dead nodes are reported as forgotten", async () => {
  const town = townOf(1, { maxTombs: Infinity, forgetAfter: "10 seconds", tombAge: "1 second" })
  await town.form("a", "b", "c", "x")
  town.world.network.partition(["a", "b", "c"], ["x", "y"])
  await town.pass(20_000)
  town.start("y")
  await town.until("y has joined x", () => town.isTogether(["x", "y"]))
  const told = ["a", "b", "x", "y"].map((id) => listen(town, id))
  await town.heal()
  await town.together()
  await town.pass(5000)
  assert.deepStrictEqual(told, [[], [], [], []])
}, TIMEOUT_MS)
