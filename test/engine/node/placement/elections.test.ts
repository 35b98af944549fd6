/** Tests that the voters of a majority on gossip follow its hosts, and that no change of them makes a second majority. */
import { Effect, Fiber } from "effect"
import { describe, expect, it } from "vitest"
import { Placement, type Transport } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { Counter, countersOf } from "../../../support/counters.ts"
import { forget, internals } from "../../../support/operator.ts"
import { times } from "../../../support/stubs.ts"
import { variants } from "../../../support/variants.ts"
import { timed } from "../../appendOnlyLists.ts"
import { steer, TIMEOUT_MS } from "../../support.ts"
import { add, type Cluster, Counters, linesOfLoss, Live, startWith } from "./votesFixtures.ts"

const deadVoters = Effect.map(internals, ({ deadVoters }) => deadVoters())
const outvote = (cluster: Cluster, node: string) =>
  Effect.andThen(
    cluster.eventually(cluster.on(node, deadVoters), (ids) => ids.length > 0),
    cluster.eventually(cluster.on(node, deadVoters), (ids) => ids.length === 0)
  )

describe("a majority on gossip", { timeout: TIMEOUT_MS }, () => {
  it("survives crashes one after another, the oldest first, down to two nodes", () =>
    TestCluster.run(Live, { nodes: [..."abcde"] }, function* (cluster) {
      for (const [at, node] of [..."abc"].entries()) {
        expect(yield* add(cluster, "e", "one@a")).toBe(at + 1)
        yield* Effect.andThen(cluster.kill(node), outvote(cluster, "e"))
      }
      expect(yield* add(cluster, "e", "one@a")).toBe(4)
      expect(linesOfLoss(cluster)).toEqual([])
    }))

  it.each([1, 2, 3, 4, 5, 6])(
    "survives a kill as the first step of a test, with the seed %i",
    (seed) =>
      TestCluster.run(Live, { seed }, function* (cluster) {
        yield* cluster.kill("a")
        expect(yield* add(cluster, "b", "one@b")).toBe(1)
      })
  )

  it("survives deploys by kill, with new ids and addresses", () =>
    TestCluster.run(Live, {}, function* (cluster) {
      const nodes = [..."abcdefghi"]
      for (let at = 0; at < 6; at++) {
        expect(yield* add(cluster, nodes[at + 2]!, "one@a")).toBe(2 * at + 1)
        yield* cluster.kill(nodes[at]!)
        yield* cluster.add(nodes[at + 3]!)
        expect(yield* add(cluster, nodes[at + 3]!, "one@a")).toBe(2 * at + 2)
      }
      expect(linesOfLoss(cluster)).toEqual([])
    }))

  it.each([1, 2, 3, 4])("delays no call when four of five nodes leave together, with the seed %i", (seed) => {
    const { Counters, Live } = countersOf({ durable: false, placement: Placement.keepMajority() })
    return TestCluster.run(Live, { nodes: [..."abcde"], database: false, seed }, function* (cluster) {
      const add = (name: string) => cluster.client(Counters, "e").ensure(Counter, name, {}).Add()
      const addToAll = Effect.forEach(times(20, (at) => `counter-${at}`), add, { concurrency: "unbounded" })
      yield* Effect.andThen(addToAll, cluster.advance("7 seconds"))
      const leave = Effect.forEach("abcd", (node) => cluster.stop(node), { concurrency: "unbounded" })
      const { tookMs } = yield* timed(
        cluster,
        Effect.andThen(Effect.all([leave, addToAll], { concurrency: 2 }), addToAll)
      )
      expect(tookMs).toBeLessThan(1000)
    })
  })

  it("lets no outvoted member make a majority with the loser of a later partition", () =>
    TestCluster.run(Live, {}, function* (cluster) {
      yield* add(cluster, "a", "one@a")
      yield* Effect.andThen(cluster.partition(["a", "b"], ["c"]), outvote(cluster, "a"))
      yield* cluster.partition(["a"], ["b"])
      cluster.world.network.heal("b", "c")
      yield* cluster.advance("40 seconds")
      for (const node of "bc") expect(yield* Effect.isFailure(add(cluster, node, "new@b"))).toBe(true)
      expect(yield* add(cluster, "a", "one@a")).toBe(2)
      yield* cluster.heal
      expect(yield* cluster.eventually(add(cluster, "c", "one@a"))).toBe(3)
    }))

  it("gives an outvoted member its vote back when it returns", () =>
    TestCluster.run(Live, {}, function* (cluster) {
      yield* Effect.andThen(cluster.partition(["a", "b"], ["c"]), outvote(cluster, "a"))
      yield* cluster.heal
      yield* cluster.eventually(add(cluster, "c", "one@c"))
      yield* cluster.eventually(cluster.nodeOf(Counters, "one@c"), (node) => node === "c")
      yield* cluster.kill("a")
      expect(yield* add(cluster, "b", "new@a")).toBe(1)
    }))

  it("gives no vote to the nodes that join a minority", () =>
    TestCluster.run(Live, {}, function* (cluster) {
      cluster.world.network.partition(["a", "b"], ["c", "d", "e", "f"])
      for (const node of "def") yield* cluster.add(node)
      yield* cluster.advance("1 minute")
      for (const node of "cd") expect(yield* Effect.isFailure(add(cluster, node, "one@d"))).toBe(true)
      expect(yield* add(cluster, "a", "one@d")).toBe(1)
    }))

  it("gives no vote to an outvoted member's successor on the minority side", () =>
    TestCluster.run(Live, { nodes: [] }, function* (cluster) {
      yield* startWith(cluster, "abc", () => ({}))
      yield* Effect.andThen(cluster.partition(["a"], ["b", "c"]), outvote(cluster, "b"))
      yield* Effect.andThen(cluster.kill("c"), outvote(cluster, "b"))
      yield* cluster.partition(["b"], ["c"])
      cluster.world.network.heal("a", "c")
      yield* Effect.forkScoped(cluster.add("c"))
      yield* cluster.advance("40 seconds")
      expect(yield* Effect.isFailure(add(cluster, "a", "one@a"))).toBe(true)
      expect(yield* add(cluster, "b", "one@a")).toBe(1)
    }))

  it("makes no second majority when an operator evicts a voter that the other side has outvoted", () =>
    TestCluster.run(Live, { nodes: [] }, function* (cluster) {
      yield* startWith(cluster, "abc", () => ({}))
      yield* Effect.andThen(cluster.partition(["a"], ["b", "c"]), outvote(cluster, "b"))
      yield* Effect.andThen(cluster.kill("c"), outvote(cluster, "b"))
      yield* Effect.andThen(cluster.on("a", forget("c")), cluster.advance("20 seconds"))
      expect(yield* Effect.isFailure(add(cluster, "a", "one@a"))).toBe(true)
      expect(yield* add(cluster, "b", "one@a")).toBe(1)
    }))

  it("keeps the changes of the majority if an outvoted node was about to merge an earlier instance's state", () => {
    const { Counters, Live } = countersOf({ durable: false, placement: Placement.keepMajority() })
    return TestCluster.run(Live, { nodes: [..."abcde"], database: false, seed: 5 }, function* (cluster) {
      const { network } = cluster.world
      const addToAll = (node: string) =>
        Effect.forEach(
          times(20, (at) => cluster.client(Counters, node).ensure(Counter, `t${at}`, {}).Add()),
          (call) => Effect.orElseSucceed(call, () => 0),
          { concurrency: "unbounded" }
        )
      // The calls on the losing side leave turns that no replica has acknowledged.
      const split = Effect.fnUntraced(function* (winners: string, losers: string, caller: string, forMs: number) {
        network.heal()
        network.partition([...winners], [...losers])
        yield* Effect.andThen(Effect.forkScoped(addToAll(caller)), cluster.advance(forMs))
        yield* addToAll("a")
      })
      yield* addToAll("a")
      yield* split("ade", "bc", "b", 16_000)
      yield* split("ad", "bce", "e", 23_000)
      const before = yield* addToAll("a")
      network.heal()
      yield* cluster.advance("1 minute")
      expect((yield* addToAll("a")).filter((count, at) => count <= before[at]!)).toEqual([])
    })
  })

  it("forms no second cluster while the last voter is cut off from the restarted nodes", () =>
    TestCluster.run(Live, {}, function* (cluster) {
      yield* add(cluster, "a", "one@a")
      for (const node of "cb") yield* Effect.andThen(cluster.kill(node), outvote(cluster, "a"))
      yield* cluster.partition(["a"], ["b", "c"])
      for (const node of "bc") yield* Effect.forkScoped(cluster.add(node))
      yield* cluster.advance("1 minute")
      expect(cluster.warnings.filter((line) => line.includes("forms no cluster"))).toHaveLength(2)
      expect(yield* add(cluster, "a", "one@a")).toBe(2)
    }))

  it.each(["restarts", "is evicted"])(
    "waits for the older of two machines until it %s",
    (remedy) =>
      TestCluster.run(Live, { nodes: [] }, function* (cluster) {
        yield* startWith(cluster, "ab", () => ({}))
        yield* add(cluster, "b", "one@a")
        yield* cluster.kill("a")
        yield* cluster.advance("30 seconds")
        expect(linesOfLoss(cluster)).toEqual([expect.stringContaining(`can't reach "a"`)])
        yield* remedy === "restarts" ? cluster.add("a") : cluster.on("b", forget("a"))
        expect(yield* add(cluster, "b", "one@a")).toBe(2)
      })
  )

  it("runs on the host that follows the last one, if only a client has remained", () =>
    TestCluster.run(
      (node) => node === "web" ? Counters.layerClient : Live,
      { nodes: ["a", "web"] },
      function* (cluster) {
        yield* add(cluster, "web", "one@a")
        yield* cluster.stop("a")
        const adding = yield* Effect.forEach("bc", (node) => Effect.forkScoped(cluster.add(node)))
        yield* Fiber.joinAll(adding)
        expect(yield* add(cluster, "web", "new@c")).toBe(1)
      }
    ))
})

describe.each(variants(TestCluster.backends))("a majority on %s", { timeout: TIMEOUT_MS }, (backend) => {
  it("gives no vote to the members that only call it", () => {
    const program = (node: string) => node === "z" ? Live : Counters.layerClient
    return TestCluster.run(program, { backend, nodes: ["a", "b", "z"] }, function* (cluster) {
      yield* add(cluster, "a", "one@z")
      for (const node of "ab") yield* cluster.kill(node)
      for (let count = 2; count < 20; count++) {
        expect((yield* timed(cluster, add(cluster, "z", "one@z"))).tookMs).toBeLessThan(100)
        yield* cluster.advance("1 second")
      }
      expect(cluster.warnings.filter((line) => /has lost its|have to stop/.test(line))).toEqual([])
    })
  })
})

describe("a proved death", { timeout: TIMEOUT_MS }, () => {
  /** The port of a node is its id here, and is abandoned while the node is not running. */
  const withAbandonedPorts = (cluster: Cluster, self: string): Partial<Transport.Transport> => ({
    deathProofs: {
      describePort: () => self,
      isAbandoned: (port) => Effect.sync(() => !cluster.nodes.includes(port)),
      forget: () => {},
      onExit: () => () => {}
    }
  })
  const proofs = { loopback: () => ({ isOnLoopback: true }), "an abandoned port": withAbandonedPorts }

  it.each(
    Object.entries(proofs).flatMap(([name, proof]) => [[name, "a", "b", proof], [name, "b", "a", proof]] as const)
  )(
    "has no vote and causes no wait (%s, with the kill of %s)",
    (_, victim, survivor, proof) =>
      TestCluster.run(Live, { nodes: [] }, function* (cluster) {
        yield* startWith(cluster, "ab", (node) => proof(cluster, node))
        yield* add(cluster, survivor, `one@${victim}`)
        yield* cluster.kill(victim)
        expect((yield* timed(cluster, add(cluster, survivor, `one@${victim}`))).tookMs).toBeLessThan(1000)
        yield* cluster.advance("30 seconds")
        expect(yield* add(cluster, survivor, `one@${victim}`)).toBe(3)
        expect(linesOfLoss(cluster)).toEqual([])
      })
  )

  it.each(["a", "b"])(
    "needs both nodes on loopback, and not only %s",
    (onLoopback) =>
      TestCluster.run(Live, { nodes: [] }, function* (cluster) {
        yield* startWith(cluster, "ab", (node) => ({ isOnLoopback: node === onLoopback }))
        yield* Effect.andThen(cluster.kill("a"), cluster.advance("30 seconds"))
        expect(yield* cluster.on("b", deadVoters)).toEqual(["a"])
      })
  )

  it("is not concluded from a refusal on the loopback of another network, which a closed tunnel also causes", () =>
    TestCluster.run(Live, { nodes: [] }, function* (cluster) {
      yield* startWith(cluster, "ab", (node) => ({ isOnLoopback: true, network: node }))
      yield* Effect.andThen(cluster.kill("a"), cluster.advance("30 seconds"))
      expect(yield* cluster.on("b", deadVoters)).toEqual(["a"])
    }))

  it.each(variants(["etcd", "postgres"] as const))(
    "causes no wait on %s",
    (backend) =>
      TestCluster.run(Live, { backend, nodes: [] }, function* (cluster) {
        yield* startWith(cluster, "ab", (node) => withAbandonedPorts(cluster, node))
        yield* Effect.andThen(add(cluster, "b", "one@a"), cluster.kill("a"))
        const { result, tookMs } = yield* timed(cluster, add(cluster, "b", "one@a"))
        expect(result).toBe(2)
        expect(tookMs).toBeLessThan(2000)
      })
  )

  it("is not concluded from silence", () =>
    TestCluster.run(Live, { nodes: [] }, function* (cluster) {
      yield* startWith(cluster, "ab", (node) => ({ isOnLoopback: true, ...withAbandonedPorts(cluster, node) }))
      yield* Effect.andThen(cluster.partition(["a"], ["b"]), cluster.advance("40 seconds"))
      expect(yield* cluster.on("b", deadVoters)).toEqual(["a"])
    }))

  it("reaches the members on other machines, and lets a fixed quorum name its dead members", () => {
    const { Counters, Live } = countersOf({ durable: false, placement: Placement.quorum(2, steer) })
    return TestCluster.run(Live, { nodes: [] }, function* (cluster) {
      yield* startWith(cluster as unknown as Cluster, "abc", (node) => ({ isOnLoopback: node !== "c" }))
      const add = cluster.client(Counters, "c").ensure(Counter, "one@a", {}).Add()
      yield* Effect.andThen(add, cluster.kill("a"))
      expect((yield* timed(cluster, add)).tookMs).toBeLessThan(1500)
      yield* Effect.andThen(cluster.kill("b"), cluster.advance("30 seconds"))
      expect(cluster.warnings.findLast((line) => line.includes("has lost its"))).toContain(`can't reach "a", "b"`)
    })
  })
})
