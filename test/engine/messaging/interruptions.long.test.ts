// Interrupted calls and streams, and lost nodes, leave nothing in the tables of other nodes.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Registry, Sworm } from "@sworm/sworm"
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import { Dice } from "../../support/faultScripts.ts"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, steer, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

const Box = Process.make("Box", {
  state: Schema.Int,
  protocol: [
    Rpc.make("Work", { payload: { id: Schema.Int, ms: Schema.Int }, success: Schema.String }),
    /** Streams an element every so often; with 0 it never has one. */
    Rpc.make("Watch", { payload: { everyMs: Schema.Int }, success: Schema.Int, stream: true })
  ]
})

interface Boxes {
  readonly "~boxes": never
}

type Client = Sworm.SwormClient<typeof Box>

const names = ["one@a", "two@b", "three@c"]
const ids = ["a", "b", "c"]

const delay = { minMs: 1, maxMs: 5 }

/** Whether states are kept with each call. Then a message that a dead node has handled may be handled again. */
const isKept = (seed: number): boolean => seed % 3 === 0

/** Starts a cluster that records executed messages. */
const clusterOf = async (seed: number, executed: Array<number>): Promise<EngineCluster<Boxes, Client>> => {
  class Service extends Sworm.Service<Boxes>()("Boxes", {
    processes: [Box],
    placement: steer,
    redistribution: "passive",
    snapshot: isKept(seed) ? "eachCall" : false
  }) {}
  const implementation = Service.toLayer(Box, {
    init: () => Effect.succeed(0),
    handlers: {
      Work: ({ id, ms }) => {
        executed.push(id)
        return Effect.as(ms === 0 ? Effect.void : Effect.sleep(ms), "x".repeat(100))
      },
      Watch: ({ everyMs }) => everyMs === 0 ? Stream.never : Stream.tick(everyMs).pipe(Stream.as(1))
    }
  })
  const cluster = new EngineCluster<Boxes, Client>({
    service: Service,
    layer: Layer.provide(Service.layer, implementation)
  }, {
    seed,
    weather: { delay }
  })
  await cluster.form(...ids)
  for (const name of names) await cluster.get("a", (boxes) => boxes.register(name, Box, {}))
  return cluster
}

/**
 * Records that each node keeps of calls, casts, streams and requests. The contact requests of a majority never cease, so
 * a node may also keep its latest response to each other node.
 */
const kept = (cluster: EngineCluster<Boxes, Client>, hasMajority = false): ReadonlyArray<string> =>
  cluster.world.ready.map(({ id }) => {
    const tables = cluster.look(id, Effect.flatMap(Registry.Registry, ({ tables }) => tables), undefined)
    const questions = Math.max(0, (tables?.questions ?? NaN) - (hasMajority ? ids.length - 1 : 0))
    return `${id}: ${tables?.calls} calls, ${tables?.casts} casts, ${tables?.streams} streams, ${questions} questions`
  })

/** Creates a random request of a caller, which may stop waiting for it. */
const asking = (dice: Dice, id: number) => {
  const name = dice.pick(names)
  const timeout = dice.pick([20, 100, 400, 5000])
  const patienceMs = dice.pick([1, 10, 50, 300, 2000])
  const ms = dice.pick([0, 0, 1, 30, 200])
  const everyMs = dice.pick([0, 5, 100])
  const what = dice.pick(["call", "call", "stream", "cast"])
  return (boxes: Client): Effect.Effect<unknown> => {
    const client = boxes.client(Box, name, { timeout })
    const asked: Effect.Effect<unknown, unknown> = what === "call"
      ? client.Work({ id, ms })
      : what === "stream"
      ? Stream.runDrain(client.Watch({ everyMs }))
      : boxes.cast(Box, name, "Work", { id, ms })
    return Effect.ignore(Effect.timeoutOption(asked, patienceMs))
  }
}

describe("many interrupted and timed-out calls", () => {
  const seeds = Array.from({ length: 6 }, (_, i) => i + 1)
  it.each(seeds)(
    "[H21] leave nothing behind, and none is executed twice in a sworm without snapshots (seed %i)",
    async (seed) => {
      const dice = new Dice(seededRandom(seed))
      const executed: Array<number> = []
      const cluster = await clusterOf(seed, executed)
      const { network } = cluster.world
      for (let round = 0, id = 0; round < 20; round++) {
        for (let i = 0; i < 40; i++) cluster.begin(dice.pick(cluster.world.ready).id, asking(dice, id++))
        await cluster.pass(dice.below(200))
        if (dice.chance(0.5)) cluster.moving(dice.pick(names), dice.pick(ids), dice.pick(cluster.world.ready).id)
        if (seed % 2 === 0) {
          network.change({ delay, loss: dice.pick([0, 0.05, 0.2]), duplication: 0.2, reordering: 0.2 })
        }
        if (seed % 2 === 1 && round === 10) cluster.world.crash("c")
        if (seed % 2 === 1 && round === 12) cluster.start("c")
      }
      network.change({ delay })
      await cluster.together()
      const nothing = ids.map((id) => `${id}: 0 calls, 0 casts, 0 streams, 0 questions`)
      assert.notDeepEqual(kept(cluster, isKept(seed)), nothing)
      // longer than a copy of the last message can be in flight
      await cluster.pass(150_000)
      assert.deepStrictEqual(kept(cluster, isKept(seed)), nothing)
      if (!isKept(seed)) assert.strictEqual(new Set(executed).size, executed.length, "executed twice")
    },
    TIMEOUT_MS
  )
})

it("[H21] a late duplicate of a call that was abandoned in the queue isn't executed", async () => {
  const stage = new Stage()
  const cluster = new EngineCluster<Things>(thingsOf(stage, { redistribution: "passive" }))
  const frames = (millis: number, reordering: number): void =>
    cluster.world.network.change({ delay: { minMs: millis, maxMs: millis }, reordering })
  await cluster.form("a", "b")
  await cluster.get("a", (things) => things.register("one@a", Thing, { start: 0 }))
  await cluster.until("b knows it", () => cluster.whereis("b", "one@a") === "a")
  frames(1, 0)
  cluster.begin(
    "a",
    (things) => things.client(Thing, "one@a", { timeout: "1 minute" }).Pass({ door: "", then: "nothing" })
  )
  await cluster.until("it is busy", () => stage.count("at ") === 1)
  const call = cluster.begin("b", (things) => things.client(Thing, "one@a", { timeout: "800 millis" }).Add({ by: 1 }))
  await cluster.pass(400)
  frames(2000, 1)
  await cluster.pass(200) // it is sent again
  frames(1, 0)
  assert.isTrue(Exit.isFailure(await cluster.ended(call)))
  await cluster.pass(3000)
  Effect.runSync(stage.open(""))
  assert.strictEqual(await cluster.get("a", (things) => things.client(Thing, "one@a").Get()), 0)
}, TIMEOUT_MS)
