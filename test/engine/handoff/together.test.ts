// A leaving node hands its processes over in groups. Whichever node is lost at whatever step, each process runs once,
// with everything acknowledged if its type asks for that, and each call is executed at most once and in order.
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Exit, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Handoff, Node, Process, Sworm } from "@sworm/sworm"
import type { LocalDispatch } from "../../../src/messaging/calls/dispatch.ts"
import { Dispatch } from "../../../src/Dispatch.ts"
import { Method } from "../../../src/messaging/requests/table.ts"
import { msgpack } from "../../../src/protocol/wire/codec.ts"
import { numbersFrom } from "../../../src/protocol/rules/numbering.ts"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import { TestCluster } from "../testCluster.ts"
import { steer, TIMEOUT_MS } from "../support.ts"

const List = Process.make("List", {
  state: Schema.Array(Schema.String),
  snapshot: { every: "call", replicas: 2 },
  protocol: [
    Rpc.make("Add", { payload: { op: Schema.String }, success: Schema.Int }),
    Rpc.make("Get", { success: Schema.Array(Schema.String) })
  ]
})
class Lists extends Sworm.Service<Lists>()("Lists", { processes: [List], placement: steer }) {}
type Client = Sworm.SwormClient<typeof List>

const implementation = Lists.toLayer(List, {
  init: () => Effect.succeed<ReadonlyArray<string>>([]),
  handlers: {
    Add: ({ op }, { state }) => Ref.modify(state, (ops) => [ops.length + 1, [...ops, op]]),
    Get: (_, { state }) => Ref.get(state)
  }
})
const layer = Lists.layer.pipe(Layer.provide(implementation))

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

/** Names of lists that move to b, then to c. */
const NAMES = Array.from({ length: 40 }, (_, i) => `list-${i}@${i % 2 === 0 ? "a" : "d"}`)

/** Adds to the lists in turn, and records acknowledged operations. */
const keepAdding = (cluster: TestCluster<Lists, Client>, id: string, acknowledged: Map<string, Array<string>>) => {
  let isOver = false
  const adding = cluster.begin(id, (lists) =>
    Effect.gen(function* () {
      for (let n = 0; !isOver; n++) {
        const name = NAMES[n % NAMES.length]!
        const op = `${id}${String(n).padStart(5, "0")}`
        const exit = yield* Effect.exit(lists.client(List, name).Add({ op }))
        if (Exit.isSuccess(exit)) acknowledged.get(name)!.push(op)
      }
    }))
  return () => {
    isOver = true
    return cluster.ended(adding)
  }
}

/** Lets a leave under load, and kills `lost` this long after that began. */
const leaving = async (lost: string | undefined, afterMs: number) => {
  const cluster = new TestCluster<Lists, Client>({ service: Lists, layer }, {
    seed: 1 + afterMs,
    weather: { delay: { minMs: 1, maxMs: 3 } }
  })
  await cluster.form("a", "b", "c", "e")
  const offered: Array<number> = []
  cluster.world.network.trace(({ body, channel, from }) => {
    if (channel !== Channel.request || from !== "a") return
    for (const message of (msgpack.decode(body) as ReadonlyArray<unknown>).slice(1)) {
      const [, , method, all] = message as ReadonlyArray<unknown>
      if (method === Method.offerAll.number) offered.push((all as ReadonlyArray<unknown>).length)
    }
  })
  await cluster.get("a", (lists) => lists.registerAll(List, NAMES.map((name) => ({ name, args: {} }))))
  await cluster.until("all run on a", () => cluster.running("a").length === NAMES.length)
  const acknowledged = new Map(NAMES.map((name) => [name, new Array<string>()]))
  const adding = ["c", "e"].map((id) => keepAdding(cluster, id, acknowledged))
  await cluster.pass(20)
  const left = cluster.world.leave("a")!
  await cluster.pass(afterMs)
  if (lost !== undefined) cluster.world.crash(lost)
  if (lost !== "a") await cluster.until("it has left", () => left.exit !== undefined)
  await cluster.untilLasting(
    "each runs once",
    () => cluster.running().length === NAMES.length && cluster.isAgreed(),
    500
  )
  for (const stop of adding) await stop()
  assert.strictEqual(new Set(cluster.running().map((one) => one.split(" on ")[0])).size, NAMES.length)
  for (const name of NAMES) {
    const ops = await cluster.get("e", (lists) => lists.client(List, name).Get())
    assert.strictEqual(new Set(ops).size, ops.length, "each call was done at most once")
    assert.deepStrictEqual(acknowledged.get(name)!.filter((op) => !ops.includes(op)), [], "all that was acknowledged")
    for (const caller of ["c", "e"]) {
      const own = ops.filter((op) => op.startsWith(caller))
      assert.deepStrictEqual(own, [...own].sort(), `in the order in which "${caller}" called`)
    }
  }
  return offered
}

/** Returns how the present holder treats a late copy of the nth call from "c". */
const lateCopy = (cluster: TestCluster<Lists, Client>, name: string, nth: number) => {
  const { boot } = Context.get(cluster.world.nodes.get("c")!.services!, Node.Node)
  const holder = cluster.world.nodes.get(cluster.whereis("c", name)!)!
  const { calls } = Context.get(holder.services!, Dispatch) as LocalDispatch
  return calls.receive(`${boot}/c`, numbersFrom(boot) + nth, `Lists\n${name}`, Infinity)
}

describe("[R6] [D6] a node that leaves", { timeout: 4 * TIMEOUT_MS }, () => {
  it("offers many processes in one request", async () => {
    const offered = await leaving(undefined, 0)
    assert.isAbove(offered.reduce((sum, count) => sum + count, 0), NAMES.length / 2)
    assert.isBelow(offered.length, 8)
  })

  it.each(["b", "a"])("runs each process once if %s is lost, at each step", async (lost) => {
    for (let afterMs = 0; afterMs <= 24; afterMs += 2) await leaving(lost, afterMs)
  })

  it("[H21] moves the answers of its processes along, so that late copies of calls aren't executed", async () => {
    const cluster = new TestCluster<Lists, Client>({ service: Lists, layer })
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

  it("[H21] moves the callers' floors along, also if the first process of a group is refused", async () => {
    const names = NAMES.filter((name) => name.endsWith("@a"))
    const cluster = new TestCluster<Lists, Client>({ service: Lists, layer: refusing(names[0]!, 1) })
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

  it("serves refused processes again at once, whether the others are committed or not", async () => {
    const names = NAMES.filter((name) => name.endsWith("@a"))
    const cluster = new TestCluster<Lists, Client>({ service: Lists, layer: refusing(names[0]!, Infinity) })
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

  it("isn't delayed by a process whose init never ends on the target", async () => {
    const stuck = NAMES[3]!
    const slowly = Lists.toLayer(List, {
      init: ({ handoff, name }) =>
        Effect.suspend(() => name === stuck && handoff !== undefined ? Effect.never : Effect.succeed([])),
      handlers: { Add: () => Effect.succeed(0), Get: (_, { state }) => Ref.get(state) }
    })
    const cluster = new TestCluster<Lists, Client>({ service: Lists, layer: Layer.provide(Lists.layer, slowly) })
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
    const cluster = new TestCluster<Lists, Client>({ service: Lists, layer: Layer.provide(Lists.layer, working) })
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
    const cluster = new TestCluster<Lists, Client>({ service: Lists, layer: Layer.provide(Lists.layer, working) }, {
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
