// Nightly only.
// A leaving node hands its processes over in groups. Whichever node is lost at whatever step, each process runs once,
// with everything acknowledged if its type asks for that, and each call is executed at most once and in order.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { Method } from "../../../src/messaging/requests/table.ts"
import { msgpack } from "../../../src/protocol/wire/codec.ts"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import { EngineCluster } from "../engineCluster.ts"
import { TIMEOUT_MS } from "../support.ts"
import { type Client, layer, List, Lists, NAMES } from "./lists.ts"

/** Adds to the lists in turn, and records acknowledged operations. */
const keepAdding = (cluster: EngineCluster<Lists, Client>, id: string, acknowledged: Map<string, Array<string>>) => {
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
  const cluster = new EngineCluster<Lists, Client>({ service: Lists, layer }, {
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

describe("[R6] [D6] a node that leaves", { timeout: 4 * TIMEOUT_MS }, () => {
  it("hands over many processes in one request", async () => {
    const offered = await leaving(undefined, 0)
    assert.isAbove(offered.reduce((sum, count) => sum + count, 0), NAMES.length / 2)
    assert.isBelow(offered.length, 8)
  })

  it.each(["b", "a"])(
    "leaves one instance of each process if a node is lost at any step of the handoff (lost: %s)",
    async (lost) => {
      for (let afterMs = 0; afterMs <= 24; afterMs += 2) await leaving(lost, afterMs)
    }
  )
})
