// Nightly only.
// Joining: alone, in any number, late, and with wrong seeds; and what each node then knows of the others.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Option, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Discovery, Process, Sworm } from "@sworm/sworm"
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"
import { EngineCluster, type EngineClusterOptions, failureOf } from "../engineCluster.ts"
import { Stage, Thing, type Things, type ThingsClient, thingsOf, TIMEOUT_MS } from "../support.ts"

const clusterOf = (options: EngineClusterOptions = {}, stage = new Stage()): EngineCluster<Things> =>
  new EngineCluster(thingsOf(stage, { redistribution: "passive" }), options)

const at = VirtualNetwork.addressOf

const idsOf = (count: number): ReadonlyArray<string> => Array.from({ length: count }, (_, i) => `n${10 + i}`)

describe("nodes that join", () => {
  it.each([1, 2, 3, 25])(
    "[P71] %i at a time form one cluster that knows all names",
    async (count) => {
      const cluster = clusterOf()
      const ids = idsOf(count)
      await cluster.form(...ids)
      for (const id of ids) await cluster.get(id, (things) => things.register(`of ${id}`, Thing, { start: 0 }))
      const all = ids.map((id) => `of ${id}`)
      await cluster.until("all know all", () => ids.every((id) => cluster.names(id).join() === all.join()))
    },
    TIMEOUT_MS
  )

  it(
    "[P65] tolerate seed addresses that are duplicates, their own or not up yet, and join any node that appears",
    async () => {
      const seeds = [at("a"), at("a"), at("b"), at("b"), at("nobody")]
      const cluster = clusterOf({ discovery: () => Discovery.seeds(seeds) })
      await cluster.form("a")
      assert.deepStrictEqual(cluster.statuses("a"), [], "what isn't there is no member")
      await cluster.form("b")
      await cluster.get("a", (things) => things.register("one@b", Thing, { start: 0 }))
      assert.strictEqual(cluster.whereis("a", "one@b"), "b", "a new member is given processes")
      await cluster.leave("b")
      await cluster.until("a has it", () => cluster.running("a").join() === "one@b on a")
      assert.deepStrictEqual(cluster.candidates("a"), ["a"])
      await cluster.get("a", (things) => things.register("two@b", Thing, { start: 0 }))
      assert.strictEqual(cluster.whereis("a", "two@b"), "a", "one that left is given none")
    },
    TIMEOUT_MS
  )

  it("[P65] [P71] join the only working seed of three, if one refuses and one never answers", async () => {
    const cluster = clusterOf({ discovery: () => Discovery.seeds(["refuses", "mute", "a"].map(at)) })
    await cluster.form("a", "mute")
    cluster.world.hold("mute", true)
    await cluster.until("it is dead", () => cluster.status("a", "mute") === "dead")
    cluster.start("b")
    await cluster.until(
      "b has joined",
      () => cluster.syncedOn("a").join() === "a,b" && cluster.syncedOn("b").join() === "a,b"
    )
    await cluster.pass(60_000)
    const complaints = cluster.world.nodes.get("b")!.machine.warnings.filter((line) => line.includes("refuses"))
    assert.strictEqual(complaints.length, 1, "one line of a seed that stays away")
  }, TIMEOUT_MS)

  it("delay requests until they are synced", async () => {
    const cluster = clusterOf({ weather: { delay: { minMs: 20, maxMs: 40 } } })
    await cluster.form("a", "b")
    await cluster.get("a", (things) =>
      Effect.andThen(
        things.register("one@a", Thing, { start: 7 }),
        things.join("all", "one@a")
      ))
    const first = <A>(stream: Stream.Stream<A>) => Effect.map(Stream.runHead(stream), Option.getOrUndefined)
    const questions: Readonly<Record<string, (things: ThingsClient) => Effect.Effect<unknown, unknown>>> = {
      call: (things) => Effect.map(things.client(Thing, "one@a").Get(), (n) => n === 7),
      cast: (things) => things.cast(Thing, "one@a", "Add", { by: 0 }),
      whereis: (things) => Effect.map(things.running().whereis("one@a"), Option.isSome),
      registered: (things) => Effect.map(things.running().registered, (all) => all.length === 1),
      entry: (things) => Effect.map(things.running().entry("one@a"), Option.isSome),
      select: (things) => Effect.map(things.running().select(), (all) => all.length === 1),
      count: (things) => Effect.map(things.running().count(), (n) => n === 1),
      members: (things) => Effect.map(things.running().members("all"), (all) => all.length === 1),
      groups: (things) => Effect.map(things.running().groups, (all) => all.length === 1),
      multicall: (things) => Effect.map(things.multicall(Thing, "all", "Get", undefined), (all) => all.length === 1),
      which: (things) => Effect.map(things.which(), (all) => all.length === 1),
      countChildren: (things) => Effect.map(things.countChildren, (counts) => counts.get("a") === 1),
      watch: (things) =>
        Effect.map(first(things.watch("everything")), (is) => is?._tag === "Present" && is.entries.length === 1),
      monitor: (things) => Effect.map(first(things.monitor("one@a")), (is) => is?._tag === "Up")
    }
    for (const [what, ask] of Object.entries(questions)) {
      const id = `asks-${what}`
      cluster.start(id)
      await cluster.until("it can be asked", () => cluster.world.ready.some((node) => node.id === id))
      assert.isFalse(cluster.members(id).find((member) => member.id === id)?.synced, "it knows nothing yet")
      assert.deepStrictEqual(await cluster.ask(id, ask), Exit.succeed(true), what)
    }
  }, TIMEOUT_MS)

  it("log no warning if a seed starts a little later", async () => {
    const cluster = clusterOf({ discovery: () => Discovery.seeds(["a", "b", "c"].map(at)) })
    cluster.start("a")
    await cluster.pass(1500)
    cluster.start("b", "c")
    await cluster.together()
    await cluster.pass(10_000)
    assert.deepStrictEqual([...cluster.world.nodes.values()].flatMap(({ machine }) => machine.warnings), [])
  }, TIMEOUT_MS)

  it("[P66] become candidates for placement automatically, until they die", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b")
    await cluster.get("a", (things) => things.register("one@a", Thing, { start: 0 }))
    await cluster.form("c")
    for (const id of ["a", "b", "c"]) assert.deepStrictEqual(cluster.candidates(id), ["a", "b", "c"])
    await cluster.until("c knows the name", () => cluster.whereis("c", "one@a") === "a")
    await cluster.get("c", (things) => things.register("two@c", Thing, { start: 0 }))
    cluster.world.crash("c")
    await cluster.until("c is none", () => ["a", "b"].every((id) => cluster.candidates(id).join() === "a,b"))
    await cluster.until("what it had runs", () => cluster.running("a", "b").length === 2)
  }, TIMEOUT_MS)

  it(
    "[P64] list a sworm's hosts correctly before, during and after a partition, and after a leave",
    async () => {
      const cluster = clusterOf()
      await cluster.form("a", "b")
      const hosts = () => [cluster.candidates("a").join(), cluster.candidates("b").join()]
      assert.deepStrictEqual(hosts(), ["a,b", "a,b"])
      await cluster.part(["a"], ["b"])
      assert.deepStrictEqual(hosts(), ["a", "b"])
      await cluster.heal()
      assert.deepStrictEqual(hosts(), ["a,b", "a,b"])
      await cluster.leave("b")
      await cluster.until("a hosts alone", () => cluster.candidates("a").join() === "a")
      assert.strictEqual(cluster.status("a", "b"), "left")
    },
    TIMEOUT_MS
  )
})

// ---- sworms on some of the nodes

const Bit = Process.make("Bit", { protocol: [Rpc.make("Ping")] })

const bitsOf = (id: string) => {
  class Bits extends Sworm.Service<Bits>()(id, { processes: [Bit] }) {}
  const implementation = Bits.toLayer(Bit, { init: () => Effect.void, handlers: { Ping: () => Effect.void } })
  return { service: Bits, layer: Layer.provide(Bits.layer, implementation) }
}

describe("[P68] different sworms on three nodes", () => {
  it("[P68] are known to each node with their hosts, after a crash, a restart, a partition and a leave", async () => {
    const [x, y] = [bitsOf("X"), bitsOf("Y")]
    const both = { service: x.service, layer: Layer.mergeAll(x.layer, y.layer) }
    const apps: Readonly<Record<string, typeof x>> = {
      a: x,
      b: both,
      c: { ...x, layer: Layer.mergeAll(y.layer, xClient(x)) }
    }
    const cluster = new EngineCluster((id) => apps[id]!)
    cluster.start("a", "b", "c")
    const known = (ids: ReadonlyArray<string>, hostsOfX: string, hostsOfY: string) =>
      cluster.until(
        `X on ${hostsOfX}, Y on ${hostsOfY}`,
        () =>
          ids.every((id) =>
            cluster.candidates(id, "X").join() === hostsOfX && cluster.candidates(id, "Y").join() === hostsOfY
          )
      )
    await known(["a", "b", "c"], "a,b", "b,c")
    cluster.world.crash("b")
    await known(["a", "c"], "a", "c")
    cluster.start("b")
    await known(["a", "b", "c"], "a,b", "b,c")
    await cluster.part(["a"], ["b", "c"])
    await known(["a"], "a", "")
    await known(["b", "c"], "b", "b,c")
    cluster.world.network.heal()
    await known(["a", "b", "c"], "a,b", "b,c")
    await cluster.leave("b")
    await known(["a", "c"], "a", "c")
  }, TIMEOUT_MS)
})

const xClient = ({ service }: ReturnType<typeof bitsOf>) => service.layerClient

// ---- discovery

/** A discovery that returns these results in turn, the last one for ever. */
const inTurn = (...answers: ReadonlyArray<Effect.Effect<ReadonlyArray<string>>>) => {
  let asked = 0
  const discovery: Discovery.Discovery = {
    addresses: Effect.suspend(() => answers[Math.min(asked++, answers.length - 1)]!)
  }
  return { discovery, asked: () => asked }
}

describe("discovery", () => {
  const answers: ReadonlyArray<readonly [string, ReadonlyArray<Effect.Effect<ReadonlyArray<string>>>]> = [
    ["with a list", [Effect.succeed([at("a")])]],
    ["with nothing at first", [Effect.succeed([]), Effect.succeed([]), Effect.succeed([at("a")])]],
    ["with an error at first", [Effect.die(new Error("no such file")), Effect.die("again"), Effect.succeed([at("a")])]],
    ["with an unreachable node at first", [Effect.succeed([at("x")]), Effect.succeed([at("x"), at("a")])]],
    ["late", [Effect.as(Effect.sleep("3 seconds"), [at("a")])]]
  ]
  it.each(answers)("[P72] is queried repeatedly until the node has joined (%s)", async (_, given) => {
    const { asked, discovery } = inTurn(...given)
    const cluster = clusterOf({ discovery: (id) => id === "a" ? Discovery.none : discovery })
    await cluster.form("a", "b")
    assert.isAtLeast(asked(), given.length)
  }, TIMEOUT_MS)

  it("[P72] can be disabled: the node then forms its own cluster, and other nodes can find it", async () => {
    const cluster = clusterOf({ discovery: (id) => id === "a" ? Discovery.none : Discovery.seeds([at("a")]) })
    await cluster.form("a")
    await cluster.get("a", (things) => things.register("one", Thing, { start: 0 }))
    await cluster.form("b")
    await cluster.until("b knows it", () => cluster.whereis("b", "one") === "a")
  }, TIMEOUT_MS)

  it("[P70] removes no member when a later result is empty or fails, and a new address is dialled", async () => {
    let answer: Effect.Effect<ReadonlyArray<string>> = Effect.succeed([at("a"), at("b")])
    const discovery = { addresses: Effect.suspend(() => answer) }
    const cluster = clusterOf({ discovery: (id) => id === "c" ? Discovery.none : discovery })
    await cluster.form("a", "b")
    for (const next of [Effect.succeed([]), Effect.die(new Error("the cluster's API is away"))]) {
      answer = next
      await cluster.always("they stay together", () => cluster.isTogether(["a", "b"]), 30_000)
    }
    assert.isTrue(cluster.world.nodes.get("a")!.machine.warnings.some((line) => line.includes("Discovery failed")))
    cluster.start("c")
    await cluster.until("c is alone", () => cluster.isTogether(["c"]))
    answer = Effect.succeed([at("a"), at("c")])
    await cluster.together()
  }, TIMEOUT_MS)

  it("[P70] causes no dial and hardly any traffic if it keeps returning nodes that are already connected", async () => {
    const framesOf = async (told: ReadonlyArray<string>): Promise<number> => {
      let answer = ["a", "b", "c"].map(at)
      const cluster = clusterOf({ discovery: () => ({ addresses: Effect.sync(() => answer) }) })
      await cluster.form("a", "b", "c")
      answer = [...told]
      const dialled: Array<string> = []
      for (const [id, transport] of cluster.transports) {
        const { connect } = transport
        const noting: typeof connect = (address) => {
          // A node keeps trying its own address, which may belong to a load balancer.
          if (address !== at(id)) dialled.push(`${id} dials ${address}`)
          return connect(address)
        }
        Object.assign(transport, { connect: noting })
      }
      const before = cluster.world.network.delivered()
      await cluster.pass(60_000)
      assert.deepStrictEqual(dialled, [])
      return cluster.world.network.delivered() - before
    }
    const [untold, told] = [await framesOf([]), await framesOf(["a", "b", "c"].map(at))]
    assert.isAtMost(Math.abs(told - untold), untold / 20)
  }, TIMEOUT_MS)
})

describe("a node that isn't ready", () => {
  it("[P73] [H13] gets no process by failover or move before it is synced", async () => {
    const stage = new Stage()
    const cluster = clusterOf({}, stage)
    await cluster.form("a", "b")
    const names = idsOf(50).map((id) => `${id}@c`)
    await cluster.get("a", (things) => Effect.forEach(names, (name) => things.register(name, Thing, { start: 0 })))
    const before = cluster.running()
    cluster.world.network.change({ delay: { minMs: 100, maxMs: 200 } })
    cluster.start("c")
    const warming = () => cluster.members("c").some((member) => member.id === "c" && !member.synced)
    await cluster.until("c is there", () => cluster.members("c").length > 0)
    let wasWarming = false
    for (const end = cluster.nowMs + 20_000; cluster.nowMs < end && !cluster.isTogether(); await cluster.pass(10)) {
      if (!warming()) continue
      wasWarming = true
      assert.deepStrictEqual(cluster.running("c"), [])
      assert.notInclude(cluster.candidates("a"), "c")
    }
    assert.isTrue(wasWarming)
    await cluster.always("nobody starts anything anew", () => cluster.running().join() === before.join(), 5000)
    assert.strictEqual(stage.lines.filter((line) => line.startsWith("init")).length, names.length)
  }, TIMEOUT_MS)

  it("[P73] registers a name once it is ready, or fails with the reason", async () => {
    const cluster = clusterOf({ weather: { delay: { minMs: 50, maxMs: 100 } } })
    await cluster.form("a", "b")
    cluster.start("c")
    await cluster.until("c has services", () => cluster.members("c").length > 0)
    assert.isFalse(cluster.members("c").find(({ id }) => id === "c")!.synced)
    const early = await cluster.ask("c", (things) => things.register("early", Thing, { start: 0 }))
    assert.isTrue(Exit.isSuccess(early) || failureOf(early) === "Unavailable", String(early))
    await cluster.together()
    await cluster.get("c", (things) => things.whereisOrRegister("early", Thing, { start: 0 }))
    await cluster.until("one copy, known to all", () => cluster.isAgreed() && cluster.running().length === 1)
  }, TIMEOUT_MS)
})

describe("the first start of a cluster", () => {
  /**
   * Starts nodes that find each other late; returns how many of them registered the same name, each in its own cluster.
   */
  const starts = async (seed: number, expect: number | undefined): Promise<number> => {
    const ids = idsOf(5)
    const random = seededRandom(seed)
    const lateMs = new Map(ids.map((id) => [id, Math.floor(random() * 3000)]))
    const cluster: EngineCluster<Things> = clusterOf({
      seed,
      settings: { expect },
      // as a service does that names its pods late
      discovery: (id) => ({
        addresses: Effect.sync(() => cluster.nowMs < lateMs.get(id)! ? [] : ids.map((other) => at(other)))
      })
    })
    cluster.start(...ids)
    const asked = ids.map(async (id) => {
      await cluster.until(`${id} can be asked`, () => cluster.world.ready.some((node) => node.id === id))
      return cluster.ask(id, (things) => things.register("the one", Thing, { start: 0 }))
    })
    const exits = await Promise.all(asked)
    await cluster.together()
    return exits.filter(Exit.isSuccess).length
  }

  it("forms one cluster if the nodes know how many to expect; otherwise it may form several, which merge", async () => {
    let several = 0
    for (let seed = 1; seed <= 10; seed++) {
      assert.strictEqual(await starts(seed, 5), 1, `seed ${seed}`)
      if (await starts(seed, undefined) > 1) several++
    }
    assert.isAbove(several, 0, "without it, too: then this shows nothing")
  }, TIMEOUT_MS)

  it("waits for the number of nodes in `expect`, warns of that once, and continues when they appear", async () => {
    const cluster = clusterOf({ settings: (id) => ({ expect: id === "late" ? "existing" : 2 }) })
    cluster.start("a")
    await cluster.always("it forms no cluster alone", () => !cluster.isTogether(["a"]), 15_000)
    const { warnings } = cluster.world.nodes.get("a")!.machine
    assert.lengthOf(warnings.filter((line) => /still waits for 2 nodes.*only "a" is here/.test(line)), 1, `${warnings}`)
    cluster.start("b")
    await cluster.together(5000)
    cluster.start("late")
    await cluster.together(5000)
  }, TIMEOUT_MS)
})
