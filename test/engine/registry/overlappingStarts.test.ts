// On gossip, a start has no claim until its `init` has ended. No change of the members may start a second instance meanwhile.
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { Placement } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { TIMEOUT_MS } from "../support.ts"
import { forAllNames, makeDevices } from "./exclusiveDevices.ts"

it("a node in a crash loop doesn't keep interrupting a slow wake", { timeout: TIMEOUT_MS }, () => {
  const { Device, Devices, Live } = makeDevices({ initMs: 8000 })
  return TestCluster.run(Live, {}, function* (cluster) {
    const addToAll = forAllNames((name) =>
      cluster.client(Devices, "a").ensure(Device, name, {}, { timeout: "1 minute" }).Add()
    )
    yield* Effect.andThen(addToAll, cluster.advance("2 minutes"))
    const crash = Effect.all([cluster.advance(4000), cluster.add("d"), cluster.advance(1000), cluster.kill("d")])
    yield* Effect.forkScoped(Effect.forever(crash))
    expect(new Set(yield* addToAll)).toEqual(new Set([2]))
  })
})

describe("a resource has one holder", { timeout: TIMEOUT_MS }, () => {
  it.each([["leaves", ""], ["joins", "d"], ["joins with others", "def"]])(
    "if a process wakes while a node %s",
    (_, added) => {
      const { Device, Devices, Live, overlaps } = makeDevices({ initMs: 3000, closeMs: 300 })
      return TestCluster.run(Live, {}, function* (cluster) {
        const addToAll = forAllNames((name) =>
          cluster.client(Devices, "a").ensure(Device, name, {}, { timeout: "20 seconds" }).Add()
        )
        yield* Effect.andThen(addToAll, cluster.advance("2 minutes"))
        const joins = Effect.forEach(added, (node) => cluster.add(node), { concurrency: "unbounded", discard: true })
        yield* Effect.forkScoped(Effect.delay(added === "" ? cluster.stop("c") : joins, 100))
        // The previous home interrupts its start, so the calls don't wait for two of them.
        expect(new Set(yield* Effect.timeout(addToAll, 4000))).toEqual(new Set([2]))
        expect(overlaps).toEqual([])
      })
    }
  )

  it.each(["stop", "kill"] as const)("after the `%s` of a registrar whose start continues on another node", (how) => {
    const { Device, Devices, Live, overlaps } = makeDevices({ initMs: 15_000, placement: Placement.leastLoaded })
    const program = (node: string) => node === "web" ? Devices.layerClient : Live(node)
    return TestCluster.run(program, { nodes: ["a", "b", "c", "web"] }, function* (cluster) {
      yield* cluster.advance("5 seconds")
      yield* Effect.forkScoped(Effect.delay(cluster[how]("web"), 100))
      yield* forAllNames((name) => cluster.client(Devices, "a").register(name, Device, {}))
      expect(overlaps).toEqual([])
    })
  })

  it.each([300, 4000])("if a node joins during a slow `init`, and another caller follows after %i ms", (afterMs) => {
    const { Device, Devices, Live, overlaps } = makeDevices({ initMs: 8000 })
    return TestCluster.run(Live, {}, function* (cluster) {
      const startFrom = (node: string) =>
        forAllNames((name) => cluster.client(Devices, node).whereisOrRegister(name, Device, {}))
      const later = Effect.andThen(Effect.delay(cluster.add("d"), 100), Effect.delay(startFrom("b"), afterMs))
      yield* Effect.all([startFrom("a"), later], { concurrency: 2 })
      expect(overlaps).toEqual([])
    })
  })

  it.each([true, false])("if a deploy replaces a node during a slow `init` (durable: %s)", (durable) => {
    const { Device, Devices, Live, overlaps } = makeDevices({ durable, initMs: 8000 })
    return TestCluster.run(Live, { backend: "gossip" }, function* (cluster) {
      const startFrom = (node: string) =>
        forAllNames((name) => Effect.ignore(cluster.client(Devices, node).ensure(Device, name, {}).Add()), 24)
      yield* cluster.advance("3 seconds")
      const deploy = Effect.delay(Effect.andThen(cluster.add("d"), cluster.stop("a")), 1000)
      yield* Effect.forkScoped(startFrom("a"))
      yield* Effect.all([deploy, Effect.delay(startFrom("b"), 1500)], { concurrency: 2 })
      expect(overlaps).toEqual([])
    })
  })

  it.each([false, true])("if the first caller is interrupted during a remote `init`, with a join: %s", (hasJoin) => {
    const { Device, Devices, Live, overlaps } = makeDevices({ initMs: 2000, placement: Placement.leastLoaded })
    return TestCluster.run(Live, {}, function* (cluster) {
      yield* cluster.advance("5 seconds")
      const addToAll = forAllNames((name) => cluster.client(Devices, "a").ensure(Device, name, {}).Add())
      yield* Effect.timeoutOption(addToAll, 50)
      if (hasJoin) yield* Effect.forEach(["d", "e", "f"], (node) => cluster.add(node))
      yield* addToAll
      expect(overlaps).toEqual([])
    })
  })

  it("although `unregister` doesn't wait until a moving instance has closed", () => {
    const { Device, Devices, Live, overlaps } = makeDevices({ closeMs: 4000 })
    return TestCluster.run(Live, {}, function* (cluster) {
      const devices = cluster.client(Devices, "a")
      const register = (name: string) => devices.register(name, Device, {})
      yield* forAllNames(register)
      yield* Effect.andThen(Effect.forkScoped(cluster.stop("c")), cluster.advance(100))
      yield* Effect.timeout(forAllNames((name) => devices.unregister(name)), 3000)
      yield* forAllNames(register)
      expect(overlaps).toEqual([])
    })
  })

  it("if a name is unregistered and used again while its moving instance closes", () => {
    const { Device, Devices, Live, overlaps } = makeDevices({ closeMs: 500 })
    return TestCluster.run(Live, {}, function* (cluster) {
      const devices = cluster.client(Devices, "a")
      const add = (name: string) => devices.ensure(Device, name, {}).Add()
      yield* forAllNames(add)
      yield* Effect.andThen(Effect.forkScoped(cluster.stop("c")), cluster.advance(100))
      expect(new Set(yield* forAllNames((name) => Effect.andThen(devices.unregister(name), add(name))))).toEqual(
        new Set([1])
      )
      expect(overlaps).toEqual([])
    })
  })
})
