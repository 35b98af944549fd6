/** Tests which members have a vote in a majority, and what a sworm without a majority tells its operator. */
import { Effect, Fiber } from "effect"
import { describe, expect, it } from "vitest"
import { Membership, Placement, type Transport } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { Counter, countersOf } from "../../../support/counters.ts"
import { forget, internals } from "../../../support/operator.ts"
import { variants } from "../../../support/variants.ts"
import { steer, TIMEOUT_MS } from "../../support.ts"
import { add, Counters, linesOfLoss, Live } from "./votesFixtures.ts"

const members = Membership.Membership.use(({ members }) => members)

describe("a sworm with keepMajority on gossip", { timeout: TIMEOUT_MS }, () => {
  it("names the unreachable members once, and runs again when an operator has evicted them", () =>
    TestCluster.run(Live, {}, function* (cluster) {
      yield* add(cluster, "c", "one@c")
      for (const node of "ab") yield* cluster.kill(node)
      yield* cluster.advance("1 minute")
      expect(linesOfLoss(cluster)).toEqual([
        expect.stringMatching(/^c: "Counters" .* can't reach "a", "b"\. .* sworm forget only .* confirmed as stopped/)
      ])
      for (const node of "ab") yield* cluster.on("c", forget(node))
      expect(yield* add(cluster, "c", "one@c")).toBe(2)
    }))

  it("lists the dead members that still have a vote", () =>
    TestCluster.run(Live, { nodes: [..."abcde"] }, function* (cluster) {
      for (const node of "abc") yield* cluster.kill(node)
      yield* cluster.eventually(cluster.on("e", forget("a")))
      yield* cluster.add("b", { id: "f" })
      yield* cluster.advance("3 seconds")
      expect(yield* cluster.on("e", Effect.map(internals, ({ deadVoters }) => deadVoters()))).toEqual(["c"])
    }))

  it("tells a node that joins later which members an operator has evicted, without a visible label", () =>
    TestCluster.run(Live, { nodes: ["a", "b", "c", "d"] }, function* (cluster) {
      for (const node of "abc") {
        yield* Effect.andThen(cluster.kill(node), cluster.eventually(cluster.on("d", forget(node))))
      }
      yield* cluster.add("e")
      expect(yield* add(cluster, "e", "one@e")).toBe(1)
      expect((yield* cluster.on("e", members)).map(({ labels }) => labels)).toEqual([{}, {}, {}, {}, {}])
    }))

  it("gives a member its vote back if the member returns after an operator has evicted it", () =>
    TestCluster.run(Live, {}, function* (cluster) {
      yield* cluster.partition(["a"], ["b", "c"])
      yield* cluster.eventually(cluster.on("b", forget("a")))
      yield* cluster.heal
      yield* cluster.partition(["b"], ["a", "c"])
      yield* cluster.advance("40 seconds")
      expect(yield* Effect.isFailure(add(cluster, "b", "one@b"))).toBe(true)
      expect(yield* add(cluster, "c", "one@c")).toBe(1)
    }))

  it("doesn't let a restart with a lower id give a tie to the half that has lost it", () =>
    TestCluster.run(Live, { nodes: ["b", "c", "d", "e"] }, function* (cluster) {
      yield* add(cluster, "b", "one@b")
      yield* cluster.partition(["b", "c"], ["d", "e"])
      yield* cluster.advance("30 seconds")
      yield* cluster.kill("e")
      yield* Effect.forkScoped(Effect.exit(cluster.add("e", { id: "a" })))
      yield* cluster.advance("40 seconds")
      expect(yield* Effect.isFailure(add(cluster, "d", "one@b"))).toBe(true)
      expect(yield* add(cluster, "b", "one@b")).toBe(2)
    }))

  it("gives a tie to the oldest member after a crashed node has returned with a lower id", () =>
    TestCluster.run(Live, { nodes: [..."mnop"] }, function* (cluster) {
      yield* add(cluster, "m", "one@m")
      yield* cluster.kill("n")
      yield* cluster.add("n", { id: "a" })
      yield* cluster.partition(["m", "o"], ["n", "p"])
      yield* cluster.advance("25 seconds")
      expect(yield* Effect.isFailure(add(cluster, "p", "one@m"))).toBe(true)
      expect(yield* add(cluster, "m", "one@m")).toBe(2)
    }))

  it("keeps a lone node running if a newcomer with a lower id crashes", () =>
    TestCluster.run(Live, { nodes: ["m"] }, function* (cluster) {
      yield* add(cluster, "m", "one@m")
      yield* cluster.advance("1 second")
      yield* cluster.add("b")
      yield* cluster.kill("b")
      yield* cluster.advance("30 seconds")
      expect(yield* add(cluster, "m", "one@m")).toBe(2)
    }))

  it("runs nothing on a node that restarts while it is cut off, and says why", () =>
    TestCluster.run(Live, {}, function* (cluster) {
      yield* add(cluster, "a", "one@a")
      yield* cluster.partition(["a", "b"], ["c"])
      yield* cluster.kill("c")
      const starting = yield* Effect.forkScoped(cluster.add("c"))
      yield* cluster.advance("20 seconds")
      expect(cluster.warnings.filter((line) => /^c: .*forms (no|a new) cluster/.test(line)))
        .toEqual([expect.stringMatching(/forms no cluster .* expect: 1/)])
      yield* Effect.andThen(cluster.heal, Fiber.join(starting))
      expect(yield* add(cluster, "c", "one@a")).toBe(2)
    }))

  it("stays stopped on a minority beyond forgetAfter, which revives no deleted process when it returns", () =>
    TestCluster.run(Live, { nodes: [..."abcde"], settings: { forgetAfter: "30 seconds" } }, function* (cluster) {
      for (const name of ["deleted@d", "deleted@e", "kept@e"]) yield* add(cluster, "a", name)
      yield* cluster.partition(["a", "b", "c"], ["d", "e"])
      const counters = cluster.client(Counters, "a")
      for (const name of ["deleted@d", "deleted@e"]) yield* cluster.eventually(counters.unregister(name))
      yield* cluster.advance("4 minutes")
      expect(yield* Effect.isFailure(add(cluster, "e", "kept@e"))).toBe(true)
      yield* cluster.heal
      expect(yield* cluster.eventually(add(cluster, "e", "kept@e"))).toBe(2)
      yield* cluster.advance("20 seconds")
      expect([yield* counters.exists("deleted@d"), yield* counters.exists("deleted@e")]).toEqual([false, false])
    }))

  it("stops the minority if all nodes advertise one address by mistake", () =>
    TestCluster.run(Live, { nodes: [] }, function* (cluster) {
      const { network } = cluster.world
      const { attach } = network
      const withSharedAddress = (transport: Transport.Transport) => ({
        ...transport,
        address: "shared",
        learn: () => {}
      })
      Object.assign(network, {
        attach: (...args: Parameters<typeof attach>) => Effect.map(attach(...args), withSharedAddress)
      })
      for (const node of "abc") yield* Effect.andThen(cluster.add(node), cluster.advance("3 seconds"))
      expect((yield* cluster.on("c", members)).map(({ address }) => address)).toEqual(["shared", "shared", "shared"])
      yield* add(cluster, "c", "one@c")
      yield* cluster.partition(["c"], ["a", "b"])
      yield* cluster.advance("50 seconds")
      expect(yield* Effect.isFailure(add(cluster, "c", "one@c"))).toBe(true)
    }))
})

it.each(variants(TestCluster.backends))(
  "a fixed quorum on %s names its dead members for as long as it is lost",
  (backend) => {
    const { Live } = countersOf({ durable: false, placement: Placement.quorum(2) })
    return TestCluster.run(Live, { backend }, function* (cluster) {
      for (const node of "ab") yield* cluster.kill(node)
      yield* cluster.advance("3 minutes")
      const obstacles = yield* cluster.on("c", Effect.map(internals, ({ obstacles }) => obstacles()))
      expect(obstacles).toMatchObject([{ kind: "lost quorum" }])
      expect(Object.values(obstacles[0]!).join()).toContain(`can't reach "a", "b"`)
    })
  },
  TIMEOUT_MS
)

describe.each(variants(["etcd", "postgres"] as const))("a node on %s that can't reach its database", (backend) => {
  it.each([Placement.quorum(2, steer), Placement.keepMajority(steer)])(
    "stops nothing on the other nodes, and serves again afterwards: $name",
    (placement) => {
      const { Counters, Live } = countersOf({ durable: true, placement })
      return TestCluster.run(Live, { backend }, function* (cluster) {
        const add = (node: string, name: string) => cluster.client(Counters, node).ensure(Counter, name, {}).Add()
        yield* add("a", "old@c")
        yield* cluster.partition(["c"], ["database"])
        yield* cluster.advance("20 seconds")
        expect([yield* add("a", "old@c"), yield* add("b", "new@b")]).toEqual([2, 1])
        yield* cluster.heal
        expect(yield* add("c", "later@c")).toBe(1)
      })
    },
    TIMEOUT_MS
  )
})
