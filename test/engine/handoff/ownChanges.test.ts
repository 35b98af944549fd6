// A move waits for the running handler and the finalizers of `run`, so their changes of the name must not wait for the move.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Option, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "../testCluster.ts"

const Parcel = Process.make("Parcel", { state: Schema.Int, protocol: [Rpc.make("Relabel")] })
class Parcels extends Sworm.Service<Parcels>()("Parcels", { processes: [Parcel], durable: true }) {}

const ParcelLayer = Parcels.toLayer(Parcel, {
  init: () => Effect.succeed(0),
  run: Effect.fnUntraced(function* ({ name, node }) {
    const parcels = yield* Parcels
    yield* Effect.ensuring(Effect.never, Effect.ignore(parcels.leave(`on ${node}`, name)))
  }),
  handlers: {
    Relabel: Effect.fnUntraced(function* (_, { name }) {
      const parcels = yield* Parcels
      yield* Effect.sleep(300)
      yield* parcels.alias("new code", name)
      yield* parcels.unregister("old code")
      yield* parcels.join("waiting", name)
      yield* parcels.leave("announced", name)
      yield* parcels.setMetadata(name, 1)
      yield* parcels.updateMetadata(name, (door) => Number(door) + 1)
      yield* parcels.renew(name)
    }, Effect.orDie)
  }
})
const app = { service: Parcels, layer: Layer.provide(Parcels.layer, ParcelLayer) }

describe.each(["strict", "gossip"])("on %s, a process changes its own name", (backend) => {
  it.each(["move", "shutdown"])("while a %s waits for it", async (kind) => {
    const cluster = new TestCluster(() => app, {
      transactions: true,
      strict: () => backend === "strict" ? { sleepingNames: true } : undefined
    })
    await cluster.form("a", "b")
    const { node: holder } = await cluster.get("a", (parcels) => parcels.register("box", Parcel, {}))
    await cluster.get("a", (parcels) => parcels.alias("old code", "box"))
    await cluster.get("a", (parcels) => parcels.join("announced", "box"))
    await cluster.get("a", (parcels) => parcels.join(`on ${holder}`, "box"))
    const other = holder === "a" ? "b" : "a"
    const details = async () => {
      await cluster.get(other, (parcels) => parcels.whereis("box", "owner"))
      const { groups, metadata, names, ref } = Option.getOrThrow(await cluster.get(other, (all) => all.entry("box")))
      return { groups, metadata, names, node: ref.node }
    }

    const call = cluster.begin(other, (parcels) => parcels.client(Parcel, "box").Relabel())
    await cluster.pass(100)
    const move = kind === "move" ? cluster.moving("box", other, holder) : cluster.world.leave(holder)!
    await cluster.pass(2000)
    assert.deepStrictEqual([call.exit?._tag, move.exit?._tag], ["Success", "Success"])
    const expected = { groups: ["waiting"], metadata: 2, names: ["box", "new code"], node: other }
    assert.deepStrictEqual(await details(), expected)

    for (const id of ["a", "b"]) cluster.world.crash(id)
    await cluster.pass(10_000)
    await cluster.form(other)
    assert.deepStrictEqual(await details(), expected)
  })
})
