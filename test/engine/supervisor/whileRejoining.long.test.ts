// Nightly only.
// PROTOCOL R11: processes while their evicted node rejoins.
import { assert, describe, it } from "@effect/vitest"
import { Placement } from "@sworm/sworm"
import { Effect } from "effect"
import { churn, clusterOf, listen, small } from "../forgetful.ts"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, steerOnAllSides, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

const slow = { delay: { minMs: 20, maxMs: 40 } } as const

/**
 * Registers names on x and cuts it off until the others have evicted it; returns when x is back and has dropped their
 * sections.
 */
const beginning = async (
  names: ReadonlyArray<string>,
  stage = new Stage(),
  before: (cluster: EngineCluster<Things>) => void = () => {},
  snapshot?: false
): Promise<EngineCluster<Things>> => {
  const cluster = new EngineCluster(
    thingsOf(stage, { placement: steerOnAllSides, redistribution: "passive", snapshot }),
    {
      settings: small,
      weather: slow
    }
  )
  await cluster.form("a", "b", "c", "x")
  await cluster.part(["a", "b", "c"], ["x"])
  const told = listen(cluster, "a")
  for (const name of names) await cluster.get("x", (things) => things.register(name, Thing, { start: 7 }))
  await churn(cluster, "b", 20)
  await cluster.until("x is forgotten", () => told.length === 1)
  before(cluster)
  cluster.world.network.heal()
  while (cluster.names("x").length === names.length) await cluster.pass(1)
  return cluster
}

const namesAt = (id: string, count: number): ReadonlyArray<string> =>
  Array.from({ length: count }, (_, i) => `made${i}@${id}`)

/** Names that don't answer. */
const mute = async (cluster: EngineCluster<Things>, names: ReadonlyArray<string>): Promise<ReadonlyArray<string>> => {
  const asked = names.map((name) => cluster.ask("a", (things) => things.client(Thing, name).Get()))
  const answers = await Promise.all(asked)
  return names.filter((_, i) => answers[i]!._tag === "Failure")
}

describe("[R11] while a node rejoins after it was evicted", () => {
  it("crashed processes restart", async () => {
    const names = namesAt("x", 12)
    const cluster = await beginning(names)
    for (const name of names) {
      cluster.begin("x", (things) => things.client(Thing, name).Crash({ bytes: 1 }))
      await cluster.pass(1)
    }
    await cluster.together()
    await cluster.pass(30_000)
    assert.deepStrictEqual(await mute(cluster, names), [])
  }, TIMEOUT_MS)

  it.each([undefined, false] as const)(
    "ended and unregistered processes stay ended (snapshot: %s)",
    async (snapshot) => {
      const stage = new Stage()
      const names = namesAt("x", 6)
      const cluster = await beginning(names, stage, undefined, snapshot)
      cluster.world.run("x", stage.open("door"))
      const pass = { door: "door", then: "stop" } as const
      const asked = [
        ...names.slice(0, 3).map((name) => cluster.begin("x", (things) => things.unregister(name))),
        ...names.slice(3).map((name) => cluster.begin("x", (things) => things.client(Thing, name).Pass(pass)))
      ]
      await cluster.together()
      await cluster.pass(20_000)
      assert.deepStrictEqual([cluster.running(), cluster.names("a")], [[], []])
      // A turn can't be replicated until the node has its claims again.
      const stopFailure = snapshot === false ? undefined : "OutcomeUnknown"
      const failures = asked.map(({ exit }) =>
        exit?._tag === "Success" ? undefined : /OutcomeUnknown/.exec(String(exit))?.[0] ?? String(exit)
      )
      assert.deepStrictEqual(failures, names.map((_, at) => at < 3 ? undefined : stopFailure))
    },
    TIMEOUT_MS
  )

  it("processes can still join groups", async () => {
    const names = namesAt("x", 6)
    const cluster = await beginning(names)
    for (const name of names) cluster.begin("x", (things) => things.join("red", name))
    await cluster.together()
    await cluster.pass(5000)
    const members = await cluster.get("a", (things) => things.running().members("red"))
    assert.deepStrictEqual(members.map(({ name }) => name).sort(), names)
  }, TIMEOUT_MS)

  it("a process can set a timer, which fires even after a later failover", async () => {
    const stage = new Stage()
    const [name] = ["made@x"] as const
    const cluster = await beginning([name], stage, (cluster) => {
      cluster.begin("x", (things) => things.client(Thing, name).AddLater({ door: "door", afterMs: 20_000 }))
    })
    cluster.world.run("x", stage.open("door"))
    await cluster.together()
    await cluster.pass(5000)
    cluster.world.crash("x")
    await cluster.pass(30_000)
    assert.strictEqual(await cluster.get("a", (things) => things.client(Thing, name).Get()), 107)
  }, TIMEOUT_MS)

  it.each([1, 2])("no process is lost that moves between two such nodes (seed %i)", async (seed) => {
    const settings = { forgetAfter: "10 seconds", tombAge: "1 second" } as const
    const cluster = new EngineCluster(
      thingsOf(new Stage(), { placement: steerOnAllSides, redistribution: "passive" }),
      {
        seed,
        settings,
        weather: slow
      }
    )
    await cluster.form("a", "b", "c", "x", "y")
    await cluster.part(["a", "b", "c"], ["x", "y"])
    const names = namesAt("x", 30)
    for (const name of names) await cluster.get("x", (things) => things.register(name, Thing, { start: 7 }))
    await cluster.pass(20_000)
    cluster.world.network.heal()
    for (let i = 0; cluster.names("x").length === names.length; i++) {
      if (i % 7 === 0) cluster.moving(names[(i / 7) % names.length]!, "y", "x")
      await cluster.pass(1)
    }
    for (const name of names) {
      cluster.moving(name, "y", "x")
      await cluster.pass(3)
    }
    await cluster.together()
    await cluster.pass(60_000)
    assert.deepStrictEqual([await mute(cluster, names), cluster.running().length], [[], names.length])
  }, TIMEOUT_MS)
})

describe("[R11] on the smaller side of a partition that rejoins", () => {
  it.each([0, 2000])("a process whose node has crashed %i ms earlier starts elsewhere", async (ms) => {
    const cluster = clusterOf(1, small, { placement: steerOnAllSides })
    await cluster.form("a", "b", "c", "x", "y")
    await cluster.part(["a", "b", "c"], ["x", "y"])
    const told = listen(cluster, "a")
    await cluster.get("x", (things) => things.register("made@y", Thing, { start: 7 }))
    await churn(cluster, "b", 20)
    await cluster.until("x and y are forgotten", () => told.length === 2)
    cluster.world.hold("y", true)
    await cluster.pass(ms)
    cluster.world.network.heal()
    await cluster.until("together", () => cluster.isTogether(["a", "b", "c", "x"]))
    await cluster.until("it runs", () => cluster.running("a", "b", "c", "x").length === 1)
  }, TIMEOUT_MS)

  it("a process that waits for a host gets one", async () => {
    const settings = (id: string) => ({ ...small, labels: { role: id === "x" ? "asker" : "worker" } })
    const app = thingsOf(new Stage(), {
      redistribution: "passive",
      placement: Placement.keepAll(Placement.labels({ role: "worker" }))
    })
    const cluster = new EngineCluster(app, { settings })
    await cluster.form("a", "b", "c", "x", "y")
    await cluster.part(["a", "b", "c"], ["x", "y"])
    const told = listen(cluster, "a")
    await cluster.get("x", (things) => things.register("made", Thing, { start: 7 }))
    cluster.world.crash("y")
    await churn(cluster, "b", 20)
    await cluster.until("x and y are forgotten", () => told.length === 2)
    await cluster.pass(5000)
    assert.isTrue(cluster.isRegistered("x", "made"))
    await cluster.heal()
    await cluster.until("it runs", () => cluster.running().length === 1)
  }, TIMEOUT_MS)

  it("the expiry of a name's lease doesn't delete the process if the other side has renewed the lease", async () => {
    const cluster = clusterOf(1, small, { placement: steerOnAllSides })
    await cluster.form("a", "b", "c", "x")
    await cluster.get("b", (things) => things.register("one@a", Thing, { start: 0 }, { lease: 2000 }))
    const renewals = cluster.begin(
      "b",
      (things) => Effect.forever(Effect.andThen(things.renew("one@a"), Effect.sleep(300)))
    )
    await cluster.part(["a", "b", "c"], ["x"])
    const told = listen(cluster, "a")
    await cluster.until("x has taken it over", () => cluster.running("x").length === 1)
    await cluster.until("there nobody renews it", () => cluster.running("x").length === 0)
    await churn(cluster, "b", 20)
    await cluster.until("x is forgotten", () => told.length > 0)
    await cluster.heal()
    await cluster.together()
    await cluster.pass(5000)
    assert.deepStrictEqual([cluster.running(), renewals.exit], [["one@a on a"], undefined])
  }, TIMEOUT_MS)
})

it("no living node is reported as evicted when a long partition heals", async () => {
  const cluster = clusterOf(1, { maxTombs: Infinity, forgetAfter: "10 seconds", tombAge: "1 second" })
  await cluster.form("a", "b", "c", "x")
  cluster.world.network.partition(["a", "b", "c"], ["x", "y"])
  await cluster.pass(20_000)
  cluster.start("y")
  await cluster.until("y has joined x", () => cluster.isTogether(["x", "y"]))
  const told = ["a", "b", "x", "y"].map((id) => listen(cluster, id))
  await cluster.heal()
  await cluster.together()
  await cluster.pass(5000)
  assert.deepStrictEqual(told, [[], [], [], []])
}, TIMEOUT_MS)
