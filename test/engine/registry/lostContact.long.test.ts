// On gossip, the adoptions with `onLost` end once when their node loses contact with most members.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Layer, Schema, Scope } from "effect"
import { Rpc } from "effect/rpc"
import { Placement, Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { EngineCluster } from "../engineCluster.ts"
import { TIMEOUT_MS } from "../support.ts"

const Connection = Process.make("Connection", { protocol: [Rpc.make("Who", { success: Schema.String })] })

interface Connections {
  readonly "~connections": never
}
type Cluster = TestCluster.Cluster<Connections>

/** Returns the sworm of the guide to devices, and sockets that respond with their node. */
const makeGateways = (layer: "layer" | "layerClient" = "layerClient", placement?: Placement.Placement) => {
  class Service
    extends Sworm.Service<Connections>()("Connections", { processes: [Connection], durable: false, placement }) {}
  const implementation = Service.toLayer(Connection, {
    init: () => Effect.void,
    handlers: { Who: () => Effect.succeed("a process") }
  })
  /** The nodes on which `onLost` has run. */
  const closed: Array<string> = []
  const adopt = (connections: typeof Service.Service, node: string, name: string, hasOnLost = true) => {
    const options = { replace: true, onLost: hasOnLost ? Effect.sync(() => closed.push(node)) : undefined }
    const adoption = connections.adopt(name, Connection, { Who: () => Effect.succeed(node) }, options)
    return Scope.provide(adoption, Scope.makeUnsafe())
  }
  const plug = (cluster: Cluster, node: string, name = `device of ${node}`, hasOnLost = true) =>
    cluster.on(node, Service.use((connections) => adopt(connections, node, name, hasOnLost)))
  return {
    Service,
    program: layer === "layer" ? Layer.provide(Service.layer, implementation) : Service.layerClient,
    closed,
    adopt,
    plug,
    plugAll: (cluster: Cluster) => Effect.forEach(cluster.nodes, (node) => plug(cluster, node)),
    who: (cluster: Cluster, node: string, name: string) =>
      Effect.orElseSucceed(cluster.client(Service, node).client(Connection, name).Who(), () => "nobody")
  }
}

const options = { database: false, timeLimit: "20 minutes" } as const

describe.each(["layerClient", "layer"] as const)("with `%s`", { timeout: TIMEOUT_MS }, (layer) => {
  it("a cut-off node closes its socket, and the device's next socket keeps the name", () => {
    const { closed, plug, program, who } = makeGateways(layer)
    return TestCluster.run(program, options, function* (cluster) {
      yield* plug(cluster, "a", "device")
      yield* cluster.partition(["a"], ["b", "c"])
      yield* cluster.advance("20 seconds")
      expect([closed, yield* who(cluster, "a", "device")]).toEqual([["a"], "nobody"])
      yield* plug(cluster, "b", "device")
      yield* cluster.heal
      yield* cluster.advance("20 seconds")
      for (const node of "abc") expect(yield* who(cluster, node, "device")).toBe("b")
      expect(closed).toEqual(["a"])
    })
  })

  it("a cut-off node keeps its sockets in a sworm with `keepAll`", () => {
    const { closed, plug, program, who } = makeGateways(layer, Placement.keepAll())
    return TestCluster.run(program, options, function* (cluster) {
      yield* plug(cluster, "a", "device")
      yield* cluster.partition(["a"], ["b", "c"])
      yield* cluster.advance("30 seconds")
      expect([closed, yield* who(cluster, "a", "device")]).toEqual([[], "a"])
    })
  })
})

describe("the adoptions of a node", { timeout: TIMEOUT_MS }, () => {
  it("continue without `onLost`, and new ones last until the next partition", () => {
    const { closed, plug, program, who } = makeGateways()
    return TestCluster.run(program, options, function* (cluster) {
      yield* plug(cluster, "a", "plain", false)
      for (const expected of [["a"], ["a", "a"]]) {
        if (closed.length === 0) yield* plug(cluster, "a")
        yield* cluster.partition(["a"], ["b", "c"])
        yield* cluster.eventually(Effect.sync(() => expect(closed).toEqual(expected)))
        yield* plug(cluster, "a")
        yield* cluster.heal
      }
      yield* cluster.advance("30 seconds")
      expect([closed.length, yield* who(cluster, "b", "plain"), yield* who(cluster, "b", "device of a")])
        .toEqual([2, "a", "a"])
    })
  })

  it.each([
    { count: 2, cutOff: "a", closing: "" },
    { count: 4, cutOff: "ab", closing: "" },
    { count: 9, cutOff: "ab", closing: "ab" },
    { count: 12, cutOff: "a", closing: "a" }
  ])("end once, and only on a minority: $cutOff of $count nodes", ({ closing, count, cutOff }) => {
    const { closed, plug, plugAll, program } = makeGateways()
    const nodes = [..."abcdefghijkl".slice(0, count)]
    return TestCluster.run(program, { ...options, nodes }, function* (cluster) {
      yield* plugAll(cluster)
      yield* cluster.partition([...cutOff], nodes.slice(cutOff.length))
      // The devices reconnect to the same node while it is still discovering the deaths.
      for (let second = 0, reconnected = 0; second < 60; second++) {
        yield* cluster.advance("1 second")
        while (reconnected < closed.length) yield* plug(cluster, closed[reconnected++]!)
      }
      yield* cluster.heal
      yield* cluster.advance("20 seconds")
      expect(closed.toSorted().join("")).toBe(closing)
    })
  })

  it("outlast the graceful leaves of most members, and a kill beside them", () => {
    const { closed, plug, program } = makeGateways()
    return TestCluster.run(program, { ...options, nodes: [..."abcde"] }, function* (cluster) {
      yield* plug(cluster, "a")
      for (const node of "bcd") yield* cluster.stop(node)
      yield* cluster.kill("e")
      yield* cluster.advance("30 seconds")
      expect(closed).toEqual([])
    })
  })

  it("outlast kills that are half a minute apart", () => {
    const { closed, plug, program } = makeGateways()
    return TestCluster.run(program, options, function* (cluster) {
      yield* plug(cluster, "a")
      for (const node of "bc") {
        yield* cluster.kill(node)
        yield* cluster.advance("30 seconds")
      }
      expect(closed).toEqual([])
    })
  })

  it("end in a partition that closely follows the restart of a member", () => {
    const { closed, plug, program } = makeGateways()
    return TestCluster.run(program, options, function* (cluster) {
      yield* plug(cluster, "a")
      yield* Effect.andThen(cluster.kill("c"), cluster.advance("3 seconds"))
      yield* cluster.add("c")
      yield* cluster.partition(["a"], ["b", "c"])
      yield* cluster.eventually(Effect.sync(() => expect(closed).toEqual(["a"])))
    })
  })

  it("outlast a crash loop of nodes with new ids and addresses", () => {
    const { closed, plugAll, program } = makeGateways()
    return TestCluster.run(program, { ...options, nodes: [..."ab"] }, function* (cluster) {
      yield* plugAll(cluster)
      for (const node of "uvwxyz") {
        yield* cluster.add(node)
        yield* cluster.kill(node)
        yield* cluster.advance("2 seconds")
      }
      expect(closed).toEqual([])
    })
  })

  it("outlast the crash of most members, if their deaths are proved", async () => {
    const { adopt, closed, program, Service } = makeGateways("layer", Placement.keepMajority())
    const cluster = new EngineCluster<Connections, typeof Service.Service>({ service: Service, layer: program }, {
      isOnLoopback: true
    })
    await cluster.form("a", "b", "c")
    await cluster.get("a", (connections) => adopt(connections, "a", "device"))
    await cluster.pass(2000)
    for (const node of "bc") cluster.world.crash(node)
    await cluster.pass(10_000)
    expect(closed).toEqual([])
  })

  it("outlast the death of most members on a strict backend, where the lease decides", () => {
    const { closed, plug, program } = makeGateways()
    return TestCluster.run(program, { ...options, backend: "etcd" }, function* (cluster) {
      yield* plug(cluster, "a")
      yield* cluster.partition(["b", "c"], ["a", "database"])
      yield* cluster.advance("30 seconds")
      expect(closed).toEqual([])
    })
  })
})
