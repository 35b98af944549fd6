// What the dashboard's endpoints report while nodes are cut off, and after they have returned.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Layer, Ref, Schema, Scope } from "effect"
import { Rpc } from "effect/rpc"
import { Placement, Process, Sworm } from "@sworm/sworm"
import type {
  EventHistoryResponse,
  FindResponse,
  MessagesResponse,
  OverviewResponse
} from "../../../adapters/observe/responses.ts"
import { steer, TIMEOUT_MS } from "../../engine/support.ts"
import { add, WatchedCluster } from "./watchedCluster.ts"

const protocol = [Rpc.make("Add", { success: Schema.Int }), Rpc.make("Wait")] as const
const Kept = Process.make("Kept", { state: Schema.Int, protocol, mailboxCapacity: 1 })
const Fleeting = Process.make("Fleeting", { state: Schema.Int, snapshot: false, protocol })
class Counters extends Sworm.Service<Counters>()("Counters", {
  processes: [Kept, Fleeting],
  durable: false,
  placement: Placement.keepMajority(steer)
}) {}

const counter = {
  init: () => Effect.succeed(0),
  handlers: {
    Add: (_: void, { state }: { readonly state: Ref.Ref<number> }) => Ref.updateAndGet(state, (n) => n + 1),
    Wait: () => Effect.sleep("1 second")
  }
}
const Live = Layer.provide(Counters.layer, [Counters.toLayer(Kept, counter), Counters.toLayer(Fleeting, counter)])

/** Starts three hosts of `Counters`. `use` runs an effect on the node "a". */
const openThree = async () => {
  const cluster = await WatchedCluster.open("gossip")
  cluster.start("c")
  await cluster.pass(3000)
  const host = (id: string) => cluster.get(Layer.buildWithScope(Live, Scope.makeUnsafe()), id)
  const services = await host("a")
  for (const id of "bc") await host(id)
  await cluster.pass(3000)
  const use = <A>(effect: Effect.Effect<A, unknown, Counters>) => cluster.get(Effect.provide(effect, services))
  return { cluster, use }
}

const overviewOf = (cluster: WatchedCluster): Promise<OverviewResponse> => cluster.json("/overview?minutes=15")

const until = async (cluster: WatchedCluster, holds: (overview: OverviewResponse) => boolean): Promise<void> => {
  for (let tries = 0; !holds(await overviewOf(cluster)); tries++) {
    expect(tries).toBeLessThan(60)
    await cluster.pass(2000)
  }
}

const untilStatus = (cluster: WatchedCluster, ids: string, expected: string): Promise<void> =>
  until(cluster, ({ nodes }) => nodes.every(({ node, status }) => !ids.includes(node) || status === expected))

/** Returns the number of failed calls in the chart, and the number in the table of messages. */
const failuresOf = async (cluster: WatchedCluster): Promise<ReadonlyArray<number>> => {
  await cluster.pass(11_000)
  const { cluster: { errors }, everyMs } = await overviewOf(cluster)
  const { messages } = await cluster.json<MessagesResponse>("/messages?minutes=15")
  return [
    Math.round(errors.reduce<number>((sum, rate) => sum + (rate ?? 0), 0) * everyMs / 1000),
    messages.reduce((sum, { errors }) => sum + errors, 0)
  ]
}

const concurrently = <A, E, R>(count: number, call: Effect.Effect<A, E, R>) =>
  Effect.replicateEffect(Effect.exit(call), count, { concurrency: "unbounded" })

describe("the dashboard's data", { timeout: TIMEOUT_MS }, () => {
  it("leads with a stopped sworm, counts its calls, finds its processes, and lists its warning apart", async () => {
    const { cluster, use } = await openThree()
    const names = ["one@a", "one@b"]
    await use(Counters.use((counters) => Effect.forEach(names, (name) => counters.ensure(Kept, name, {}).Add())))
    const cutMs = (await overviewOf(cluster)).nowMs
    cluster.world.network.partition(["a"], ["b", "c"])
    await untilStatus(cluster, "bc", "dead")
    await use(concurrently(7, Counters.use((counters) => counters.client(Kept, "one@b").Add())))
    expect(await failuresOf(cluster)).toEqual([7, 7])
    const { health } = await overviewOf(cluster)
    expect(health.text).toMatch(/^"Counters" has lost its majority/)
    expect(health.findings[0]!.advice).toContain("restore the network")
    expect((await cluster.json<FindResponse>("/find?text=one")).names)
      .toEqual(names.map((name) => ({ sworm: "Counters", name, type: "Kept" })))

    cluster.world.network.heal()
    await until(cluster, ({ health }) => health.level === "ok")
    const { health: { pastWarnings, ...rest }, nowMs } = await overviewOf(cluster)
    expect(rest).toEqual({ level: "ok", text: "All is well", findings: [] })
    const warning = pastWarnings.find(({ text }) => text.includes(`"Counters" has lost its majority`))!
    expect(warning.atMs).toSatisfy((atMs) => atMs > cutMs && atMs < nowMs)
    expect(warning.text).not.toContain("sworm forget")
  })

  it("counts a call once if it is rejected, times out or crashes, and never for a declared error", async () => {
    const { cluster, use } = await openThree()
    await use(Counters.use((counters) => counters.register("full@b", Kept, {})))
    const exits = await use(concurrently(5, Counters.use((counters) => counters.client(Kept, "full@b").Wait())))
    expect(exits.filter(({ _tag }) => _tag === "Failure")).toHaveLength(3)
    const handlers = [Effect.never, Effect.die("a bug"), Effect.fail("sold out")]
    for (const [index, handler] of handlers.entries()) {
      cluster.onAdd = () => handler
      await cluster.get(Effect.flip(add(`cart-${index}`)))
    }
    expect(await failuresOf(cluster)).toEqual([5, 5])
  })

  it("reports lost states for ten minutes", async () => {
    const { cluster, use } = await openThree()
    const names = ["one@c", "two@c"]
    await use(Counters.use((counters) => Effect.forEach(names, (name) => counters.ensure(Fleeting, name, {}).Add())))
    cluster.world.crash("c")
    cluster.start("c")
    await until(cluster, ({ health }) => health.text.startsWith("2 states were lost in the last 10 minutes, such as"))
    expect((await overviewOf(cluster)).health.level).toBe("warning")
    await cluster.pass(10 * 60_000)
    expect((await overviewOf(cluster)).health.level).toBe("ok")
  })

  it("lists two deaths within a minute apart", async () => {
    const { cluster } = await openThree()
    for (let deaths = 0; deaths < 2; deaths++) {
      cluster.world.hold("c", true)
      await untilStatus(cluster, "c", "dead")
      cluster.world.hold("c", false)
      await untilStatus(cluster, "c", "alive")
    }
    await cluster.pass(3000)
    const { events } = await cluster.json<EventHistoryResponse>("/happened?kinds=NodeDied,NodeJoined")
    const changes = events.filter(({ node }) => node === "c")
    expect(changes.map(({ text }) => text)).toEqual(
      ["joined", "died", "joined", "died", "joined"].map((t) => `"c" ${t}`)
    )
    expect(changes[1]!.atMs - changes[3]!.atMs).toBeLessThan(60_000)
  })
})
