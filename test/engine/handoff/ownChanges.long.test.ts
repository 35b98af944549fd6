// Nightly only.
// A move waits for the running handler and the finalizers of `run`, so their changes of the name must not wait for the move.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Option, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { EngineCluster } from "../engineCluster.ts"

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

const clusterOf = async (backend: string, layer: typeof ParcelLayer) => {
  const cluster = new EngineCluster(() => ({ service: Parcels, layer: Layer.provide(Parcels.layer, layer) }), {
    database: true,
    strict: () => backend === "strict" ? {} : undefined
  })
  await cluster.form("a", "b")
  return cluster
}

const operations = {
  alias: Parcels.use((parcels) => parcels.alias("code", "box")),
  leave: Parcels.use((parcels) => parcels.leave("waiting", "box")),
  unregister: Parcels.use((parcels) => parcels.unregister("box")),
  updateMetadata: Parcels.use((parcels) => parcels.updateMetadata("box", () => 1))
}

const rows = [
  ["unregister", "handler", "ends"],
  ["unregister", "finalizer", "is refused"],
  ["unregister", "stop", "is refused"],
  ["unregister", "init", "is refused"],
  ["leave", "stop", "is refused"],
  ["alias", "stop", "is refused"],
  ["alias", "init", "is refused"],
  ["updateMetadata", "init", "is refused"],
  ["alias", "a fork of init", "succeeds"],
  ["updateMetadata", "run", "succeeds"]
] as const

describe.each(["strict", "gossip"])("on the %s backend, a process that changes its own registration", (backend) => {
  it.each(["move", "shutdown"])(
    "succeeds although it is about to be handed to another node (by a %s)",
    async (kind) => {
      const cluster = await clusterOf(backend, ParcelLayer)
      const { node: holder } = await cluster.get("a", (parcels) => parcels.register("box", Parcel, {}))
      await cluster.get("a", (parcels) => parcels.alias("old code", "box"))
      await cluster.get("a", (parcels) => parcels.join("announced", "box"))
      await cluster.get("a", (parcels) => parcels.join(`on ${holder}`, "box"))
      const other = holder === "a" ? "b" : "a"
      const details = async () => {
        await cluster.get(other, (parcels) => parcels.whereis("box", "owner"))
        const { groups, metadata, names, ref } = Option.getOrThrow(
          await cluster.get(other, (all) => all.running().entry("box"))
        )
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
    }
  )

  it("gets NotRegistered if it does so in the stop hook while it is being deleted", async () => {
    const errors: Array<string> = []
    const note = ({ _tag }: { readonly _tag: string }) => Effect.sync(() => void errors.push(_tag))
    const cleanup = Effect.andThen(Effect.catch(operations.leave, note), Effect.catch(operations.unregister, note))
    const layer = Parcels.toLayer(Parcel, {
      init: () => Effect.succeed(0),
      stop: () => cleanup as Effect.Effect<void>,
      handlers: { Relabel: (_, self) => self.stop }
    })
    const cluster = await clusterOf(backend, layer)
    for (const end of ["unregister", "stop"]) {
      await cluster.get("a", (parcels) => parcels.register("box", Parcel, {}))
      if (end === "unregister") await cluster.get("a", (parcels) => parcels.unregister("box"))
      else await cluster.get("a", (parcels) => parcels.client(Parcel, "box").Relabel())
      await cluster.pass(1000)
    }
    assert.deepStrictEqual(errors, Array(4).fill("NotRegistered"))
  })

  describe.each(["move", "shutdown"])("during a handoff (by a %s)", (kind) => {
    it.each(rows)("doesn't delay the handoff (%s in %s %s)", async (operation, place, expected) => {
      const outcomes = new Set<string>()
      const change: Effect.Effect<unknown, Error, Parcels> = operations[operation]
      const at = (here: typeof place): Effect.Effect<void, never, Parcels> =>
        here !== place ? Effect.void : Effect.match(change, {
          onSuccess: () => void outcomes.add("succeeds"),
          onFailure: ({ message }) => void outcomes.add(message.includes("its own name") ? "is refused" : message)
        })
      const layer = Parcels.toLayer(Parcel, {
        init: Effect.fnUntraced(function* ({ handoff }) {
          if (handoff !== undefined) yield* Effect.forkScoped(at("a fork of init"))
          yield* Effect.delay(at("init"), 10)
          return 0
        }),
        run: () => Effect.ensuring(Effect.andThen(at("run"), Effect.never), at("finalizer")),
        // the type of `stop` allows no services, so a program would keep the client from `init`
        stop: () => at("stop") as Effect.Effect<void>,
        handlers: { Relabel: () => Effect.delay(at("handler"), 300) }
      })
      const cluster = await clusterOf(backend, layer)
      const { node: holder } = await cluster.get("a", (parcels) => parcels.register("box", Parcel, {}))
      const other = holder === "a" ? "b" : "a"
      cluster.begin(other, (parcels) => parcels.client(Parcel, "box").Relabel())
      await cluster.pass(100)
      const move = kind === "move" ? cluster.moving("box", other, holder) : cluster.world.leave(holder)!
      await cluster.pass(1000)

      assert.isDefined(move.exit)
      if (expected !== "ends") assert.deepStrictEqual([...outcomes], [expected])
      const found = await cluster.get(other, (parcels) => parcels.whereis("box", "owner"))
      assert.strictEqual(Option.getOrUndefined(found.ref)?.node, expected === "ends" ? undefined : other)
    })
  })
})

it("`unregister` fails with an error that names the store if a strict backend is unavailable", async () => {
  const cluster = await clusterOf("strict", ParcelLayer)
  cluster.world.stores.change({ away: "refusing" })
  await cluster.pass(20_000)
  assert.include(String(await cluster.ask("a", (parcels) => parcels.unregister("box"))), "the store has not confirmed")
})
