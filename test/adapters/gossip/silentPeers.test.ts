// A starting node concludes that no cluster exists from refusals and empty answers, but not from silence.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Fiber, Option, Stream } from "effect"
import type { Discovery } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"
import { makeLists } from "../../engine/appendOnlyLists.ts"
import type { EngineClusterOptions } from "../../engine/engineCluster.ts"
import { TIMEOUT_MS } from "../../engine/support.ts"

/** The backstop of the preset `"lan"`. */
const BACKSTOP_MS = 4000

describe("a starting node", { timeout: TIMEOUT_MS }, () => {
  /** Starts nodes that can't reach the running node "z", and returns how long "a" takes to form a cluster. */
  const formBesideSilentNode = async (options: EngineClusterOptions, ids = ["a"]) => {
    const cluster = makeLists().engineCluster(options)
    cluster.world.network.partition(ids, ["z"])
    cluster.start("z", ...ids)
    const tookMs = await cluster.until("it has formed a cluster", () => cluster.syncedOn("a").includes("a"))
    return { tookMs, warnings: cluster.world.nodes.get("a")!.machine.warnings.join("\n") }
  }
  const listing = (...ids: Array<string>) => ({ addresses: Effect.succeed(ids.map(VirtualNetwork.addressOf)) })

  it.each<[string, Discovery.Discovery, string]>([
    ["one of three peers is silent", listing("z", "stopped"), VirtualNetwork.addressOf("z")],
    ["a lookup has failed", { ...listing(), hasFailed: () => true }, "its discovery"],
    ["its discovery throws", { addresses: Effect.die("no lookup") }, "its discovery"]
  ])("forms a cluster only at the backstop if %s, and logs that", async (_, discovery, silent) => {
    const { tookMs, warnings } = await formBesideSilentNode({ discovery: () => discovery })
    expect(tookMs).toBeGreaterThanOrEqual(BACKSTOP_MS)
    expect(tookMs).toBeLessThan(BACKSTOP_MS + 500)
    expect(warnings).toContain(`forms a new cluster, although it has no answer from ${silent}`)
  })

  it.each<[string, Discovery.Discovery]>([
    ["its peer refuses the connection", listing("stopped")],
    ["it has no peers", { ...listing(), hasFailed: () => false }]
  ])("forms a cluster immediately if %s", async (_, discovery) => {
    const { tookMs, warnings } = await formBesideSilentNode({ discovery: () => discovery })
    expect(tookMs).toBeLessThan(500)
    expect(warnings).not.toContain("forms a new cluster")
  })

  it.each([
    { settings: { formDelay: 200 }, ids: ["a"] },
    { settings: { expect: 2 }, ids: ["a", "b"] }
  ])("waits only for one round of dials with $settings", async ({ ids, settings }) => {
    const { tookMs, warnings } = await formBesideSilentNode({ settings }, ids)
    expect(tookMs).toBeLessThan(2500)
    expect(warnings).not.toContain("forms a new cluster")
  })

  it("holds operations while its peers are silent, and starts their timeouts afterwards", () => {
    const { append, length, List, Lists, program, read } = makeLists()
    const settings = { callTimeout: "1 second" } as const
    return TestCluster.run(program, { database: false, nodes: ["a", "b"], settings }, function* (cluster) {
      for (const name of ["read@a", "cast@a"]) yield* append(cluster, "a", name, 1)
      cluster.world.network.partition(["c"], ["a", "b"])
      yield* Effect.forkChild(cluster.add("c"))
      yield* cluster.eventually(Effect.sync(() => cluster.nodes.includes("c")))
      const lists = cluster.client(Lists, "c")
      const operations = yield* Effect.forkChild(Effect.all({
        call: lists.client(List, "read@a").Read(),
        ensure: lists.ensure(List, "read@a", {}).Read(),
        cast: lists.cast(List, "cast@a", "Append", { value: 2 }),
        stream: Stream.runCollect(lists.client(List, "read@a", { timeout: "1 second" }).Each()),
        view: Stream.runCollect(Stream.take(lists.follow(length, "read@a", { timeout: "1 second" }), 1)),
        register: Effect.map(lists.register("new@a", List, {}), ({ node }) => node),
        join: Effect.as(lists.join("all", "read@a"), true),
        lookup: Effect.map(lists.running().whereis("read@a"), Option.isSome)
      }, { concurrency: "unbounded" }))
      yield* cluster.advance("11 seconds")
      cluster.world.network.heal()
      expect(yield* Fiber.join(operations)).toEqual({
        call: [1],
        ensure: [1],
        cast: true,
        stream: [1],
        view: [1],
        register: "a",
        join: true,
        lookup: true
      })
      yield* cluster.eventually(read(cluster, "a", "cast@a"), (values) => values.includes(2))
    })
  })
})
