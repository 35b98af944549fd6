// A failover concludes that nobody has a claim or a state only from responses and deaths.
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { Placement } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { decodeSync } from "../../../adapters/gossip/frames.ts"
import { msgpack } from "../../../src/protocol/wire/codec.ts"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import { times } from "../../support/stubs.ts"
import { makeLists, stall, timed, warningsOf } from "../appendOnlyLists.ts"
import { TIMEOUT_MS } from "../support.ts"

const FOUR = ["a", "b", "c", "d"]

describe("a failover on gossip", { timeout: TIMEOUT_MS }, () => {
  it("asks a replica that joined while the home was stalled", () => {
    const lists = makeLists({ placement: Placement.rendezvous, redistribution: "active" })
    const names = times(24, (at) => `kept-${at}`)
    return TestCluster.run(lists.program, { database: false, nodes: ["a", "b"] }, function* (cluster) {
      yield* lists.appendToAll(cluster, "a", names, 1)
      yield* cluster.advance("1 second")
      const onA = (yield* cluster.client(lists.Lists, "a").which("a")).map(({ ref }) => ref.name)
      yield* stall(cluster, "b", 900)
      yield* Effect.forkChild(cluster.add("c", { settings: { expect: "existing" } }))
      yield* cluster.advance(100)
      const acknowledged: Array<string> = []
      for (const name of onA) {
        yield* Effect.forkChild(Effect.map(lists.append(cluster, "a", name, 2), () => acknowledged.push(name)))
      }
      yield* cluster.advance(400)
      yield* cluster.kill("a")
      yield* cluster.advance(300)
      const values = yield* lists.appendToAll(cluster, "b", onA, 3)
      expect(onA.filter((name, at) => acknowledged.includes(name) && !values[at]!.includes(2))).toEqual([])
      expect(values.map(([first]) => first)).toEqual(onA.map(() => 1))
    })
  })

  it("waits until the backstop for a living member that is cut off from the home, and logs that", () => {
    const lists = makeLists({ snapshot: "none" })
    const options = { database: false, nodes: FOUR, settings: { preset: "lan" } } as const
    return TestCluster.run(lists.program, options, function* (cluster) {
      yield* lists.append(cluster, "a", "one@d", 1)
      yield* cluster.partition(["a"], ["c"])
      yield* cluster.kill("d")
      const { tookMs } = yield* timed(cluster, cluster.nodeOf(lists.Lists, "one@d"))
      expect(tookMs).toBeGreaterThanOrEqual(4000)
      expect(tookMs).toBeLessThan(5000)
      expect(warningsOf(cluster, /^a: "c" did not respond to this node for 4000 ms.*processes of "d"/)).toHaveLength(1)
    })
  })

  it.each([
    // A durable process waits only for the read lease of its node.
    { database: true, minMs: 700, maxMs: 1300 },
    { database: false, minMs: 3000, maxMs: 3600 }
  ])("takes $minMs to $maxMs ms while a member stalls (durable: $database)", ({ database, maxMs, minMs }) => {
    const lists = makeLists(database ? { durable: true } : { snapshot: "none" })
    return TestCluster.run(lists.program, { database, nodes: FOUR }, function* (cluster) {
      yield* lists.append(cluster, "a", "one@d", 1)
      yield* stall(cluster, "c", 3000)
      yield* cluster.kill("d")
      const { tookMs } = yield* timed(cluster, cluster.nodeOf(lists.Lists, "one@d"))
      expect(tookMs).toBeGreaterThanOrEqual(minMs)
      expect(tookMs).toBeLessThan(maxMs)
    })
  })

  it("requests as many digests for 30 names as for 3", async () => {
    const countRequests = (nameCount: number): Promise<number> => {
      const lists = makeLists({ snapshot: "none" })
      const names = times(nameCount, (at) => `list-${at}@c`)
      return TestCluster.run(lists.program, { database: false }, function* (cluster) {
        yield* lists.appendToAll(cluster, "a", names, 1)
        let count = 0
        cluster.world.network.trace(({ body, channel }) => {
          const message = channel === Channel.sync ? decodeSync(msgpack.decode(body)) : undefined
          if (message?._tag === "Digest" && message.wants) count++
        })
        yield* cluster.kill("c")
        yield* lists.appendToAll(cluster, "a", names, 2)
        yield* cluster.advance(400)
        return count
      })
    }
    const few = await countRequests(3)
    expect(few).toBeGreaterThan(0)
    expect(await countRequests(30)).toBe(few)
  })

  it("doesn't ask a second host if the response of the first host is lost", async () => {
    const highestId = Placement.make("highest", (_, hosts) => hosts.toSorted((x, y) => x.id < y.id ? 1 : -1)[0], {
      isSticky: true
    })
    const { engineCluster, hooks, inits, List } = makeLists({ placement: highestId, snapshot: "none" })
    const cluster = engineCluster({ settings: { preset: "wan" } })
    await cluster.form(...FOUR)
    // The home of this name is "a", which selects "d", "c" and "b" in this order.
    await cluster.get("a", (lists) => lists.register("three", List, {}))
    hooks.onInit = () =>
      Effect.suspend(() => {
        cluster.world.network.partition(["a"], ["c"])
        cluster.transports.get("a")!.disconnect("c", "the connection broke")
        // No node learns of a claim before the home's next dial has failed.
        return Effect.sleep("4 seconds")
      })
    cluster.world.crash("d")
    await cluster.until("the first host starts the process", () => inits.length > 1)
    await cluster.pass(3000)
    await cluster.heal()
    await cluster.untilLasting("the process runs", () => cluster.running().length === 1)
    expect(inits).toEqual(["d", "c"])
  })
})

describe("a failover on etcd without a database", { timeout: TIMEOUT_MS }, () => {
  const options = {
    backend: "etcd",
    database: false,
    nodes: FOUR,
    settings: { shutdownTimeout: "30 seconds" }
  } as const

  it("waits for a leaving node that stalls, and has the only state", () => {
    const lists = makeLists({ placement: Placement.rendezvous })
    const names = times(24, (at) => `kept-${at}`)
    return TestCluster.run(lists.program, options, function* (cluster) {
      yield* lists.appendToAll(cluster, "c", names, 1)
      yield* cluster.advance("1 second")
      // Some lists move to their replica "d", which is killed before the stalled "b" has become the next replica.
      yield* stall(cluster, "b", 900)
      cluster.world.network.cut("d", "b")
      yield* Effect.forkChild(cluster.stop("a"))
      yield* cluster.advance(300)
      yield* cluster.kill("d")
      // The lease of "d" ends about a second into the stall.
      yield* cluster.advance("8 seconds")
      yield* stall(cluster, "a", 2900)
      expect(yield* lists.appendToAll(cluster, "c", names, 2)).toEqual(names.map(() => [1, 2]))
    })
  })

  it("waits for a slow node that has the only state, if that node and its replica have lost their leases", () => {
    const lists = makeLists()
    return TestCluster.run(lists.program, options, function* (cluster) {
      yield* lists.append(cluster, "c", "one@d", 1)
      yield* cluster.advance("1 second")
      yield* cluster.partition(["a", "d"], ["database"])
      cluster.world.network.change({ delay: { minMs: 400, maxMs: 400 } })
      yield* cluster.eventually(Effect.sync(() => lists.inits.length > 1))
      expect(yield* lists.append(cluster, "b", "one@d", 2)).toEqual([1, 2])
    })
  })

  it("asks the members again if a replica leaves, and passes its snapshot on", () => {
    const lists = makeLists()
    return TestCluster.run(lists.program, options, function* (cluster) {
      yield* lists.append(cluster, "c", "one@d", 1)
      yield* cluster.advance("1 second")
      yield* cluster.kill("d")
      yield* Effect.forkChild(cluster.stop("a"))
      // The replica "a" can't reach the home "b", so it passes the snapshot to "c", which has already responded.
      yield* cluster.advance("5 seconds")
      yield* cluster.partition(["a"], ["b"])
      expect(yield* lists.append(cluster, "c", "one@d", 2)).toEqual([1, 2])
    })
  })
})
