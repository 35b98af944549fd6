// Processes move in groups, with their answers. One that is refused, slow or busy doesn't delay the others.
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer, Ref, Stream } from "effect"
import { Handoff, Node } from "@sworm/sworm"
import type { LocalDispatch } from "../../../src/messaging/calls/dispatch.ts"
import { Dispatch } from "../../../src/Dispatch.ts"
import { Method } from "../../../src/messaging/requests/table.ts"
import { callNumberBaseAtBoot } from "../../../src/protocol/rules/callNumbers.ts"
import { msgpack } from "../../../src/protocol/wire/codec.ts"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import { EngineCluster } from "../engineCluster.ts"
import { TIMEOUT_MS } from "../support.ts"
import { type Client, layer, List, Lists, NAMES } from "./lists.ts"

/** Makes the start of one list fail at the target of a move, so many times. */
const refusing = (refused: string, times: number) => {
  let left = times
  const picky = Lists.toLayer(List, {
    init: ({ handoff, name }) =>
      name === refused && handoff !== undefined && left-- > 0 ? Effect.die("not now") : Effect.succeed([]),
    handlers: { Add: () => Effect.succeed(0), Get: (_, { state }) => Ref.get(state) }
  })
  return Layer.provide(Lists.layer, picky)
}

/** Returns how the present holder treats a late copy of the nth call from "c". */
const lateCopy = (cluster: EngineCluster<Lists, Client>, name: string, nth: number) => {
  const { boot } = Context.get(cluster.world.nodes.get("c")!.services!, Node.Node)
  const holder = cluster.world.nodes.get(cluster.whereis("c", name)!)!
  const { calls } = Context.get(holder.services!, Dispatch) as LocalDispatch
  return calls.receive(`${boot}/c`, callNumberBaseAtBoot(boot) + nth, `Lists\n${name}`, Infinity)
}

describe("[R6] [D6] a node that leaves", { timeout: 4 * TIMEOUT_MS }, () => {
  it("[H21] moves remembered responses along, so that late duplicates of calls don't run", async () => {
    const cluster = new EngineCluster<Lists, Client>({ service: Lists, layer })
    await cluster.form("a", "b", "c")
    const names = NAMES.filter((name) => name.endsWith("@a"))
    await cluster.get("a", (lists) => lists.registerAll(List, names.map((name) => ({ name, args: {} }))))
    // "c" has no other call in flight, so it may repeat the last call to each list
    for (const name of names) await cluster.get("c", (lists) => lists.client(List, name).Add({ op: "once" }))
    cluster.world.leave("a")
    await cluster.until(
      "all have gone",
      () => cluster.running("a").length === 0 && cluster.running().length === names.length
    )
    const last = names.at(-1)!
    assert.strictEqual(lateCopy(cluster, last, names.length)?._tag, "Answered")
  })

  it("[H21] still deduplicates calls, even if the target rejects the first process of a batch", async () => {
    const names = NAMES.filter((name) => name.endsWith("@a"))
    const cluster = new EngineCluster<Lists, Client>({ service: Lists, layer: refusing(names[0]!, 1) })
    await cluster.form("a", "b", "c")
    await cluster.get("a", (lists) => lists.registerAll(List, names.map((name) => ({ name, args: {} }))))
    for (const name of names) await cluster.get("c", (lists) => lists.client(List, name).Add({ op: "once" }))
    cluster.world.leave("a")
    await cluster.until(
      "all have gone",
      () => cluster.running("a").length === 0 && cluster.running().length === names.length
    )
    assert.strictEqual(lateCopy(cluster, names[1]!, 2)?._tag, "Settled")
  })

  it("immediately resumes the processes that the target node rejects, whether or not the others have moved", async () => {
    const names = NAMES.filter((name) => name.endsWith("@a"))
    const cluster = new EngineCluster<Lists, Client>({ service: Lists, layer: refusing(names[0]!, Infinity) })
    await cluster.form("a", "b")
    await cluster.get("a", (lists) => lists.registerAll(List, names.map((name) => ({ name, args: {} }))))
    let isCommitted = false
    cluster.world.network.trace(({ body, channel, from }) => {
      if (channel !== Channel.request || from !== "a" || isCommitted) return
      const messages = (msgpack.decode(body) as ReadonlyArray<ReadonlyArray<unknown>>).slice(1)
      if (!messages.some(([, , method]) => method === Method.commitAll.number)) return
      isCommitted = true
      // loses the response
      cluster.world.network.cut("b", "a")
    })
    cluster.begin("a", () => Effect.flatMap(Handoff.Handoff, (handoff) => Stream.runDrain(handoff.drain())))
    await cluster.until("the others are committed", () => isCommitted)
    await cluster.until("it serves", () => cluster.running("a").length === 1, 100)
  })

  it("isn't delayed by a process whose init never ends on the target in moving the others", async () => {
    const stuck = NAMES[3]!
    const slowly = Lists.toLayer(List, {
      init: ({ handoff, name }) =>
        Effect.suspend(() => name === stuck && handoff !== undefined ? Effect.never : Effect.succeed([])),
      handlers: { Add: () => Effect.succeed(0), Get: (_, { state }) => Ref.get(state) }
    })
    const cluster = new EngineCluster<Lists, Client>({ service: Lists, layer: Layer.provide(Lists.layer, slowly) })
    await cluster.form("a", "b")
    await cluster.get("a", (lists) => lists.registerAll(List, NAMES.map((name) => ({ name, args: {} }))))
    cluster.world.leave("a")
    await cluster.until("the others have gone", () => cluster.running("b").length >= NAMES.length - 1, 2000)
  })
})

describe("[R6] a node that joins", { timeout: TIMEOUT_MS }, () => {
  it("gets idle processes without waiting for busy ones", async () => {
    const names = Array.from({ length: 300 }, (_, i) => `list-${i}@b`)
    const busy = names.filter((_, i) => i % 20 === 0)
    const working = Lists.toLayer(List, {
      init: () => Effect.succeed([]),
      handlers: { Add: () => Effect.never, Get: (_, { state }) => Ref.get(state) }
    })
    const cluster = new EngineCluster<Lists, Client>({ service: Lists, layer: Layer.provide(Lists.layer, working) })
    await cluster.form("a")
    await cluster.get("a", (lists) => lists.registerAll(List, names.map((name) => ({ name, args: {} }))))
    for (const name of busy) {
      cluster.begin("a", (lists) => lists.client(List, name, { timeout: "1 hour" }).Add({ op: "" }))
    }
    cluster.start("b")
    await cluster.until(
      "the others are at home",
      () => cluster.running("b").length === names.length - busy.length,
      3000
    )
  })

  it("gets no more processes at a time than concurrentMoves allows", async () => {
    const names = Array.from({ length: 60 }, (_, i) => `list-${i}@b`)
    const working = Lists.toLayer(List, {
      init: ({ name }) => Effect.succeed(name.endsWith("0@b") ? ["x".repeat(600_000)] : []),
      handlers: { Add: () => Effect.as(Effect.sleep(300), 0), Get: (_, { state }) => Ref.get(state) }
    })
    const cluster = new EngineCluster<Lists, Client>({ service: Lists, layer: Layer.provide(Lists.layer, working) }, {
      settings: { concurrentMoves: 2 }
    })
    await cluster.form("a")
    await cluster.get("a", (lists) => lists.registerAll(List, names.map((name) => ({ name, args: {} }))))
    for (const name of names.slice(1, 9)) cluster.begin("a", (lists) => lists.client(List, name).Add({ op: "" }))
    cluster.start("b")
    let most = 0
    while (cluster.running("b").length < names.length) {
      await cluster.pass(1)
      most = Math.max(most, names.length - new Set(cluster.running().map((one) => one.split(" on ")[0])).size)
    }
    assert.isAbove(most, 0)
    assert.isAtMost(most, 2)
  })
})
