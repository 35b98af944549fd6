/** Tests which sworms keep the majority on gossip although no placement says so, and what that default guarantees. */
import { Duration, Effect, Exit, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { describe, expect, it } from "vitest"
import { Placement, Process, Sworm, SwormError } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { variants } from "../../../support/variants.ts"
import { type ListOptions, makeLists } from "../../appendOnlyLists.ts"
import { failureOf } from "../../engineCluster.ts"
import { JournalCluster, type JournalOptions, NAME } from "../../supervisor/journals.ts"
import { steer, TIMEOUT_MS } from "../../support.ts"

type Sides = "the majority" | "both sides"

const fast = { preset: "lan" } as const

/** Cuts "c" off for long enough that it has stopped whatever needs a majority, and has taken over the rest. */
const isolateC = <Services>(cluster: TestCluster.Cluster<Services>) =>
  Effect.andThen(cluster.partition(["a", "b"], ["c"]), cluster.advance("8 seconds"))

describe("in a partition on gossip,", { timeout: TIMEOUT_MS }, () => {
  interface Declaration extends Omit<Sworm.SwormOptions<ReadonlyArray<never>>, "processes"> {
    /** Default: one type with a state. */
    readonly types?: ReadonlyArray<keyof typeof TYPES>
  }

  const Get = Rpc.make("Get")
  const KeyedGet = Rpc.make("Get", { payload: { key: Schema.String }, primaryKey: ({ key }) => key })
  const TYPES = {
    stateful: Process.make("Stateful", { state: Schema.Int, protocol: [Get] }),
    merging: Process.make("Merging", { state: Schema.Int, protocol: [Get] }),
    keyed: Process.make("Keyed", { protocol: [KeyedGet] }),
    stateless: Process.make("Stateless", { protocol: [Get] })
  }

  const sworms: ReadonlyArray<readonly [string, Sides, Declaration]> = [
    ["a state", "the majority", {}],
    ["only idempotency keys", "the majority", { types: ["keyed"] }],
    ["neither a state nor keys", "both sides", { types: ["stateless"] }],
    ["`snapshot: false`", "both sides", { snapshot: false }],
    ["periodic snapshots", "both sides", { snapshot: { every: "1 second" } }],
    ["`handoff: false`", "both sides", { handoff: false }],
    ["`resolveConflict`", "both sides", { types: ["merging"] }],
    ["`resolveConflict` in only one of its types", "the majority", { types: ["merging", "stateful"] }],
    ["`durable: true`", "both sides", { durable: true }],
    ["a placement that only selects nodes", "the majority", { placement: Placement.weighted() }],
    ["`keepAll`", "both sides", { placement: Placement.keepAll() }],
    ["`keepAll` inside `deny`", "both sides", { placement: Placement.deny(["d"], Placement.keepAll()) }],
    ["`keepAll` around `deny`", "both sides", { placement: Placement.keepAll(Placement.deny(["d"])) }],
    ["`quorum(1)`", "both sides", { placement: Placement.quorum(1) }],
    ["`quorum(2)`", "the majority", { placement: Placement.quorum(2) }]
  ]

  it.each(sworms)("a sworm with %s runs on %s", (_, sides, { types = ["stateful"], durable = false, ...options }) => {
    const processes = types.map((type) => TYPES[type] as typeof TYPES.stateful)
    class Things extends Sworm.Service<Things>()("Things", { ...options, durable, processes }) {}
    const [first, ...others] = processes.map((type, at) =>
      Things.toLayer(type, {
        init: () => Effect.succeed(types[at] === "keyed" || types[at] === "stateless" ? undefined as never : 0),
        resolveConflict: types[at] === "merging" ? (mine, theirs) => Math.max(mine, theirs) : undefined,
        handlers: { Get: () => Effect.void }
      })
    )
    const program = Layer.provide(Things.layer, [first!, ...others])
    return TestCluster.run(program, { database: durable, settings: fast }, function* (cluster) {
      yield* isolateC(cluster)
      const register = (node: string) => Effect.exit(cluster.client(Things, node).register(node, processes[0]!, {}))
      const failures = (yield* Effect.forEach(["a", "c"], register)).map(failureOf)
      expect(failures).toEqual([undefined, sides === "both sides" ? undefined : "Unavailable"])
    })
  })

  type Daemons = (run: Effect.Effect<unknown>) => ReturnType<typeof Sworm.singleton<never, never>>

  /** Returns a program with daemons, and the number of instances that each node runs. */
  const countInstances = (daemonsOf: Daemons) => {
    const counts: Record<string, number> = { a: 0, b: 0, c: 0 }
    const count = (node: string, by: number) => Effect.sync(() => void (counts[node]! += by))
    const program = (node: string) =>
      daemonsOf(Effect.acquireUseRelease(count(node, 1), () => Effect.never, () => count(node, -1)))
    return { counts, program }
  }

  const placement = Placement.keepAll()

  it.each<[string, majority: number, minority: number, Daemons]>([
    ["a singleton", 1, 0, (run) => Sworm.singleton("one", run)],
    ["a singleton with `keepAll`", 1, 1, (run) => Sworm.singleton("one", run, { placement })],
    ["a pool", 3, 0, (run) => Sworm.daemons("pool", { size: 3 }, () => run)],
    ["a pool with `keepAll`", 3, 3, (run) => Sworm.daemons("pool", { size: 3, placement }, () => run)],
    ["a daemon on each node", 2, 1, (run) => Sworm.daemons("each", { size: "each node" }, () => run)]
  ])("%s has %i instances on the majority's side, and %i on the other", (_, majority, minority, daemonsOf) => {
    const { counts, program } = countInstances(daemonsOf)
    return TestCluster.run(program, { database: false, settings: fast }, function* (cluster) {
      yield* isolateC(cluster)
      expect([counts["a"]! + counts["b"]!, counts["c"]]).toEqual([majority, minority])
    })
  })

  it("a sworm without options loses no acknowledged change", () => {
    const lists = makeLists({ placement: Placement.rendezvous, redistribution: "active" })
    const names = Array.from({ length: 6 }, (_, at) => `list ${at}`)
    return TestCluster.run(lists.program, { database: false }, function* (cluster) {
      yield* lists.appendToAll(cluster, "a", names, 1)
      yield* Effect.andThen(cluster.partition(["a", "b"], ["c"]), cluster.advance("20 seconds"))
      yield* lists.appendToAll(cluster, "a", names, 2)
      const onMinority = names.map((name) => Effect.isSuccess(lists.append(cluster, "c", name, 3)))
      expect(yield* Effect.all(onMinority, { concurrency: "unbounded" })).not.toContain(true)
      yield* cluster.heal
      for (const name of names) expect(yield* lists.append(cluster, "c", name, 4)).toEqual([1, 2, 4])
      expect(lists.eventsOf("StateDropped")).toEqual([])
    })
  })

  it.each(variants([1, 2, 3]))(
    "a minority acknowledges nothing after nodes have restarted with their ids: seed %i",
    (seed) => {
      const lists = makeLists({ placement: Placement.rendezvous, redistribution: "active" })
      const names = Array.from({ length: 12 }, (_, at) => `w${at}`)
      return TestCluster.run(
        lists.program,
        { database: false, nodes: ["a", "b", "c", "d", "e"], seed },
        function* (cluster) {
          yield* lists.appendToAll(cluster, "a", names, 1)
          yield* Effect.andThen(cluster.deploy(lists.program), cluster.advance("10 seconds"))
          const hasReplicaInMajority = (name: string) =>
            Effect.map(
              cluster.client(lists.Lists, "a").explain(name),
              ({ keptBy }) => !keptBy.some((id) => "cd".includes(id))
            )
          const cutOff = yield* Effect.filter(names, hasReplicaInMajority)
          yield* Effect.andThen(cluster.partition(["a", "b", "e"], ["c", "d"]), cluster.advance("500 millis"))
          const onMinority = cutOff.map((name) => Effect.isSuccess(lists.append(cluster, "c", name, 2)))
          expect(yield* Effect.all(onMinority, { concurrency: "unbounded" })).toEqual(cutOff.map(() => false))
        }
      )
    }
  )

  it.each([["ends", 1], ["returns", 0]] as const)(
    "the stopped side warns of lost changes if the other side %s: %i times",
    (fate, count) => {
      const lists = makeLists()
      return TestCluster.run(lists.program, { database: false, nodes: ["a", "b"] }, function* (cluster) {
        yield* lists.append(cluster, "a", "one@a", 1)
        yield* Effect.andThen(cluster.partition(["a"], ["b"]), cluster.advance("15 seconds"))
        yield* lists.append(cluster, "a", "one@a", 2)
        if (fate === "ends") yield* cluster.kill("a")
        yield* cluster.heal
        if (fate === "ends") yield* cluster.add("a")
        yield* cluster.advance("20 seconds")
        expect(yield* lists.append(cluster, "b", "one@a", 3)).toEqual(fate === "ends" ? [1, 3] : [1, 2, 3])
        const isReport = (line: string): boolean => line.includes(`its majority has ended: "a".`)
        expect(cluster.warnings.filter(isReport)).toHaveLength(count)
      })
    }
  )

  it("each stopped side warns of lost changes if the majority ends, although the other stopped side returns", () => {
    const lists = makeLists()
    return TestCluster.run(lists.program, { database: false, nodes: [..."abcde"] }, function* (cluster) {
      yield* lists.append(cluster, "a", "one@a", 1)
      yield* Effect.andThen(cluster.partition(["a", "b", "c"], ["d", "e"]), cluster.partition(["d"], ["e"]))
      yield* cluster.advance("20 seconds")
      for (const node of "abc") yield* cluster.kill(node)
      yield* cluster.heal
      for (const node of "abc") yield* cluster.add(node)
      yield* cluster.advance("20 seconds")
      expect(cluster.warnings.filter((line) => line.includes(`has ended: "a", "b", "c".`))).toHaveLength(2)
    })
  })

  it("a singleton, which has no state, warns of no lost changes", () =>
    TestCluster.run(Sworm.singleton("one", Effect.never), { database: false, nodes: ["a", "b"] }, function* (cluster) {
      yield* Effect.all([cluster.advance("5 seconds"), cluster.kill("a"), cluster.advance("15 seconds")])
      yield* Effect.andThen(cluster.add("a"), cluster.advance("20 seconds"))
      expect(cluster.warnings.filter((line) => line.includes("its majority"))).toEqual([
        expect.stringContaining("has lost")
      ])
    }))

  it("a singleton on a strict backend needs only its lease, and no majority", () => {
    const { counts, program } = countInstances((run) => Sworm.singleton("one", run))
    return TestCluster.run(program, { backend: "etcd", database: false }, function* (cluster) {
      const holderOf = Effect.sync(() => cluster.nodes.find((node) => counts[node] === 1))
      const holder = (yield* cluster.eventually(holderOf, (node) => node !== undefined))!
      yield* cluster.partition([holder], cluster.nodes.filter((node) => node !== holder))
      yield* cluster.advance("8 seconds")
      expect(yield* holderOf).toBe(holder)
    })
  })
})

it.each(variants([[3, 1000], [2, 1000], [3, 7000], [5, 1000]]))(
  "of %i hosts, one that crashes every %i ms and returns with a new id never stops the others",
  { timeout: TIMEOUT_MS },
  (count, upMs) => {
    const lists = makeLists()
    return TestCluster.run(
      lists.program,
      { database: false, nodes: [..."abcde"].slice(0, count) },
      function* (cluster) {
        yield* lists.append(cluster, "a", "one@a", 1)
        for (let crash = 0; crash < 6; crash++) {
          yield* cluster.kill(cluster.nodes.at(-1)!)
          yield* Effect.andThen(cluster.add(`new${crash}`), cluster.advance(upMs))
        }
        yield* cluster.advance("20 seconds")
        expect(yield* lists.append(cluster, "a", "one@a", 2)).toEqual([1, 2])
        expect(yield* lists.append(cluster, "a", "two@new5", 1)).toEqual([1])
        expect(yield* cluster.nodeOf(lists.Lists, "two@new5")).toBe("new5")
      }
    )
  }
)

it.each([["abc", "a", "b", true], ["abc", "a", "b", false], ["ab", "b", "a", true]])(
  "of the hosts %s, %s is killed, and %s stays until the dead one has lost its vote (a replacement starts: %s)",
  { timeout: TIMEOUT_MS },
  (nodes, dead, leaving, isReplaced) => {
    const lists = makeLists()
    return TestCluster.run(lists.program, { database: false, nodes: [...nodes] }, function* (cluster) {
      yield* Effect.andThen(cluster.advance("3 seconds"), cluster.kill(dead))
      if (isReplaced) yield* cluster.add("new")
      yield* Effect.andThen(cluster.advance("1 second"), cluster.stop(leaving))
      expect(yield* lists.append(cluster, cluster.nodes.at(-1)!, "one", 1)).toEqual([1])
    })
  }
)

it.each([["abc", "b", 0], ["abcd", "bc", 0], ["abcd", "bc", 1000]])(
  "of the hosts %s, the last keeps the majority if a is killed, and %s begin to leave %i ms later",
  { timeout: TIMEOUT_MS },
  (nodes, leaving, afterMs) => {
    const lists = makeLists()
    return TestCluster.run(lists.program, { database: false, nodes: [...nodes] }, function* (cluster) {
      yield* Effect.all([cluster.advance("3 seconds"), cluster.kill("a"), cluster.advance(afterMs)])
      yield* Effect.forEach([...leaving], (node) => cluster.stop(node), { concurrency: "unbounded" })
      expect(yield* lists.append(cluster, nodes.at(-1)!, "one", 1)).toEqual([1])
    })
  }
)

it("a leaving host waits for a silent one, even if `stopWithin` is shorter than a suspicion takes", () => {
  const lists = makeLists()
  return TestCluster.run(lists.program, { database: false, settings: { stopWithin: "1 second" } }, function* (cluster) {
    yield* Effect.all([cluster.advance("3 seconds"), cluster.partition(["a"], ["b", "c"]), cluster.stop("b")])
    expect(yield* lists.append(cluster, "c", "one", 1)).toEqual([1])
  })
}, TIMEOUT_MS)

it(
  "hosts that all leave wait for a silent one only until it has lost its vote",
  () =>
    TestCluster.run(makeLists().program, { database: false }, function* (cluster) {
      yield* Effect.all([
        cluster.advance("3 seconds"),
        cluster.partition(["a", "b"], ["c"]),
        cluster.advance("3 seconds")
      ])
      const [took] = yield* Effect.timed(
        Effect.forEach(["a", "b"], (node) => cluster.stop(node), { concurrency: "unbounded" })
      )
      // A silence is confirmed after 7.5 seconds, in the next round of 1.5 seconds. Three seconds have already passed.
      expect(Duration.toMillis(took)).toBeLessThan(6000)
    }),
  TIMEOUT_MS
)

it.each([
  Placement.keepMajority(),
  Placement.keepOldest(),
  Placement.quorum(2),
  Placement.deny([], Placement.downAll())
])(
  "`keepAll` rejects the placement $name, which stops one side",
  (placement) => expect(() => Placement.keepAll(placement)).toThrow(SwormError.InvalidInput)
)

describe("after a partition that has outlasted `forgetAfter`,", { timeout: TIMEOUT_MS }, () => {
  const settings = { forgetAfter: "5 seconds", tombAge: "1 second" } as const
  const clusterOf = (options: JournalOptions = {}) =>
    new JournalCluster({ snapshot: "eachCall", ...options }, { settings })

  it.each<[string, ListOptions["placement"]]>([
    ["the default majority", steer],
    ["`quorum(2)`", Placement.quorum(2, steer)]
  ])("the evicted node revives no deleted process with %s", async (_, placement) => {
    const cluster = await clusterOf({ placement }).open("a", "b", "c")
    await cluster.part(["a"], ["b", "c"])
    await cluster.until("the majority runs the process", () => cluster.running("b").length === 1)
    await cluster.get("b", (journals) => journals.unregister(NAME))
    await cluster.untilLasting("a is evicted", () => ["b", "c"].every((id) => cluster.members(id).length === 2), 5000)
    await cluster.heal()
    await cluster.until("a has rejoined", () => cluster.eventsOf("Returned").length > 0)
    const isDeleted = () => ["a", "b", "c"].every((id) => !cluster.isRegistered(id, NAME))
    await cluster.always("the process stays deleted", isDeleted, 3000)
    expect(cluster.running()).toEqual([])
  })

  it("a host that restarts beside a client of the minority doesn't found a second majority", () => {
    const lists = makeLists()
    const options = { database: false, settings: { ...fast, ...settings } }
    return TestCluster.run(lists.program, options, function* (cluster) {
      yield* cluster.add("client", { program: lists.Lists.layerClient })
      yield* lists.append(cluster, "client", NAME, 1)
      yield* Effect.andThen(cluster.partition(["a", "client"], ["b", "c"]), cluster.advance("20 seconds"))
      yield* Effect.andThen(cluster.kill("a"), cluster.add("a"))
      yield* cluster.advance("20 seconds")
      expect(yield* lists.append(cluster, "b", NAME, 2)).toEqual([1, 2])
      expect(Exit.isFailure(yield* Effect.exit(lists.append(cluster, "a", NAME, 3)))).toBe(true)
      expect(lists.inits).toEqual(["a", "b"])
    })
  })

  it("a lone senior doesn't rejoin, although newcomers have made the stopped side the larger one", () => {
    const lists = makeLists()
    const options = { database: false, nodes: ["a"], settings: { ...fast, ...settings } }
    return TestCluster.run(lists.program, options, function* (cluster) {
      yield* cluster.add("b")
      yield* lists.append(cluster, "a", NAME, 1)
      cluster.world.network.partition(["a"], ["b", "c", "client"])
      yield* cluster.add("client", { program: lists.Lists.layerClient })
      yield* Effect.andThen(cluster.add("c"), cluster.advance("20 seconds"))
      yield* lists.append(cluster, "a", NAME, 2)
      yield* Effect.andThen(cluster.heal, cluster.advance("20 seconds"))
      expect(yield* lists.append(cluster, "client", NAME, 3)).toEqual([1, 2, 3])
      expect(lists.eventsOf("Returned")).not.toContainEqual(expect.objectContaining({ node: "a" }))
    })
  })

  it("a client that returns from the minority revives no deleted process", () => {
    const lists = makeLists()
    const options = { database: false, settings: { ...fast, ...settings } }
    return TestCluster.run(lists.program, options, function* (cluster) {
      yield* cluster.add("client", { program: lists.Lists.layerClient })
      yield* Effect.andThen(lists.append(cluster, "a", "one@c", 1), cluster.advance("2 seconds"))
      yield* Effect.andThen(cluster.partition(["a", "b"], ["c", "client"]), cluster.advance("10 seconds"))
      yield* Effect.andThen(cluster.client(lists.Lists, "a").unregister("one@c"), cluster.advance("20 seconds"))
      yield* Effect.all([cluster.kill("c"), cluster.heal, cluster.advance("20 seconds")])
      expect(yield* lists.append(cluster, "client", NAME, 1)).toEqual([1])
      expect(yield* cluster.client(lists.Lists, "a").exists("one@c")).toBe(false)
    })
  })

  it("neither side rejoins if each lacks the only voter of a sworm", () => {
    const lists = makeLists({ placement: Placement.keepAll() })
    const options = { database: false, nodes: ["e", "f"], settings: { ...fast, ...settings } }
    return TestCluster.run(lists.program, options, function* (cluster) {
      for (const node of "ac") yield* cluster.add(node, { program: Sworm.singleton(node, Effect.never) })
      yield* lists.append(cluster, "e", NAME, 1)
      yield* Effect.andThen(cluster.partition(["a", "e"], ["c", "f"]), cluster.advance("20 seconds"))
      yield* Effect.andThen(cluster.heal, cluster.advance("20 seconds"))
      expect(lists.eventsOf("Returned")).toEqual([])
      expect(yield* lists.append(cluster, "f", NAME, 2)).toEqual([1, 2])
    })
  })

  it("a majority that has to rejoin a larger side keeps its processes and their states", () => {
    const lists = makeLists()
    const others = ["w", "x", "y", "z"]
    const options = { database: false, nodes: ["a", ...others], settings: { ...fast, ...settings } }
    // The hosts start during the partition, since the other side would evict no node that it knows as a voter.
    return TestCluster.run(lists.Lists.layerClient, options, function* (cluster) {
      cluster.world.network.partition(["a", "b", "c"], others)
      for (const node of "bc") yield* cluster.add(node, { program: lists.program(node) })
      yield* cluster.advance("20 seconds")
      for (const name of ["one@b", "one@c"]) yield* lists.append(cluster, "a", name, 1)
      yield* Effect.andThen(cluster.heal, cluster.advance("20 seconds"))
      expect(lists.eventsOf("Returned")).toMatchObject([{ kept: 1, stopped: 0 }, { kept: 1, stopped: 0 }])
      for (const name of ["one@b", "one@c"]) expect(yield* lists.append(cluster, "x", name, 2)).toEqual([1, 2])
    })
  })
})
