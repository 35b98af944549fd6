/** Tests that other members make up three voters for a sworm with fewer hosts, and which members do. */
import { Effect, Layer } from "effect"
import { describe, expect, it } from "vitest"
import { Placement } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { Counter, countersOf } from "../../../support/counters.ts"
import { forget } from "../../../support/operator.ts"
import { timed } from "../../appendOnlyLists.ts"
import { steer, TIMEOUT_MS } from "../../support.ts"
import { add, type Cluster, Counters, linesOfLoss, Live, startWith } from "./votesFixtures.ts"

/** The nodes from "u" on only call the sworm. */
const program = (node: string) => node >= "u" ? Counters.layerClient : Live
const EMPTY = { nodes: [], database: false }

/** Kills these nodes, and returns whether the sworm then starts a process on the survivor. */
const survives = Effect.fnUntraced(function* (cluster: Cluster, victims: string, survivor: string) {
  for (const node of victims) yield* cluster.kill(node)
  yield* cluster.advance("20 seconds")
  return yield* Effect.isSuccess(add(cluster, survivor, `new@${survivor}`))
})

describe("a sworm with two hosts", { timeout: TIMEOUT_MS }, () => {
  it.each([["a", "b"], ["b", "a"], ["w", "b"]])(
    "keeps its states with a witness, if %s is killed",
    (victim, survivor) =>
      TestCluster.run(program, EMPTY, function* (cluster) {
        yield* startWith(cluster, "wab")
        yield* add(cluster, survivor, "one@a")
        yield* cluster.kill(victim)
        expect(yield* add(cluster, survivor, "one@a")).toBe(2)
        expect(linesOfLoss(cluster)).toEqual([])
      })
  )

  it("runs only on the side of the witness during a partition, and loses no change", () =>
    TestCluster.run(program, EMPTY, function* (cluster) {
      yield* startWith(cluster, "wab")
      yield* add(cluster, "a", "one@a")
      yield* cluster.partition(["a"], ["b", "w"])
      expect(yield* add(cluster, "w", "one@a")).toBe(2)
      expect(yield* Effect.isFailure(add(cluster, "a", "one@a"))).toBe(true)
      yield* cluster.heal
      expect(yield* cluster.eventually(add(cluster, "a", "one@a"))).toBe(3)
    }))

  it("takes a node that hosts nothing as its witness", () =>
    TestCluster.run(Live, EMPTY, function* (cluster) {
      yield* Effect.andThen(cluster.add("w", { program: Layer.empty }), cluster.advance("1 second"))
      yield* startWith(cluster, "ab")
      expect(yield* survives(cluster, "a", "b")).toBe(true)
    }))

  it.each([[9, false], [11, true]])(
    "has a witness that joined after it %i minutes ago: %s",
    (minutes, expected) =>
      TestCluster.run(program, EMPTY, function* (cluster) {
        yield* startWith(cluster, "abw")
        yield* cluster.advance(`${minutes} minutes`)
        expect(yield* survives(cluster, "a", "b")).toBe(expected)
      })
  )

  it.each<[string, TestCluster.TestNodeSettings]>([
    ["has opted out", { witness: false }],
    ["is cordoned", { cordoned: true }],
    ["has another stopWithin", { stopWithin: "3 seconds" }]
  ])("has no witness that %s", (_, settings) =>
    TestCluster.run(program, EMPTY, function* (cluster) {
      yield* Effect.andThen(cluster.add("w", { settings }), cluster.advance("1 second"))
      yield* startWith(cluster, "ab")
      expect(yield* survives(cluster, "a", "b")).toBe(false)
    }))

  it("has no witness on the machine of a host, which would take the majority with it", () =>
    TestCluster.run(program, EMPTY, function* (cluster) {
      yield* startWith(cluster, "wab", (node) => ({ machine: node === "a" ? "first" : "second" }))
      expect(yield* survives(cluster, "bw", "a")).toBe(true)
    }))

  it("has no witness under another rule than the majority", () => {
    const { Counters, Live } = countersOf({ durable: false, placement: Placement.downAll(steer) })
    return TestCluster.run((node) => node === "w" ? Counters.layerClient : Live, EMPTY, function* (cluster) {
      yield* startWith(cluster, "wab")
      yield* Effect.andThen(cluster.kill("w"), cluster.advance("20 seconds"))
      expect(yield* cluster.client(Counters, "a").ensure(Counter, "one@a", {}).Add()).toBe(1)
    })
  })

  it("replaces a witness that leaves, before that node has gone", () =>
    TestCluster.run(program, EMPTY, function* (cluster) {
      yield* startWith(cluster, "uvab")
      yield* cluster.stop("u")
      expect(yield* survives(cluster, "a", "b")).toBe(true)
    }))
})

describe("a sworm with one host", { timeout: TIMEOUT_MS }, () => {
  it("delays no start when a witness is killed", () =>
    TestCluster.run(program, EMPTY, function* (cluster) {
      yield* startWith(cluster, "uva")
      yield* cluster.kill("u")
      for (let second = 0; second < 12; second++) {
        expect((yield* timed(cluster, add(cluster, "v", `${second}@a`))).tookMs).toBeLessThan(100)
        yield* cluster.advance("1 second")
      }
    }))

  it("stops if it loses both witnesses, until an operator evicts them", () =>
    TestCluster.run(program, EMPTY, function* (cluster) {
      yield* startWith(cluster, "uva")
      yield* add(cluster, "a", "one@a")
      expect(yield* survives(cluster, "uv", "a")).toBe(false)
      expect(linesOfLoss(cluster)).toEqual([expect.stringContaining(`can't reach "u", "v"`)])
      for (const node of "uv") yield* cluster.on("a", forget(node))
      expect(yield* add(cluster, "a", "one@a")).toBe(2)
      yield* cluster.advance("5 seconds")
      expect(cluster.warnings.filter((line) => line.includes("majority has ended"))).toEqual([])
    }))

  it("stops on the far side of a partition, before its witnesses let another host start", () =>
    TestCluster.run(program, EMPTY, function* (cluster) {
      yield* startWith(cluster, "uva")
      cluster.world.network.partition(["a"], ["u", "v", "b"])
      yield* cluster.add("b")
      expect(yield* add(cluster, "u", "one@b")).toBe(1)
      expect(yield* Effect.isFailure(add(cluster, "a", "other@a"))).toBe(true)
    }))

  it("keeps its states through a partition that outlasts forgetAfter", () =>
    TestCluster.run(program, { ...EMPTY, settings: { forgetAfter: "1 minute" } }, function* (cluster) {
      yield* startWith(cluster, "uva")
      yield* add(cluster, "u", "one@a")
      yield* Effect.andThen(cluster.partition(["a"], ["u", "v"]), cluster.advance("3 minutes"))
      yield* cluster.heal
      expect(yield* cluster.eventually(add(cluster, "u", "one@a"))).toBe(2)
    }))

  it("runs on the next host after a kill, although no node that knew the first one is left", () =>
    TestCluster.run(program, EMPTY, function* (cluster) {
      yield* startWith(cluster, "uva")
      yield* add(cluster, "u", "one@a")
      yield* cluster.kill("a")
      for (const [next, last] of ["xu", "yv"]) yield* Effect.andThen(cluster.add(next!), cluster.stop(last!))
      yield* cluster.add("b")
      expect(yield* add(cluster, "x", "new@b")).toBe(1)
    }))

  it("has no single witness, so that it outlasts the only other member", () =>
    TestCluster.run(program, EMPTY, function* (cluster) {
      yield* startWith(cluster, "ua")
      expect(yield* survives(cluster, "u", "a")).toBe(true)
    }))
})
