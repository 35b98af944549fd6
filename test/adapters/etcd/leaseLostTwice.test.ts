// A node that loses its lease again, before others have taken the names that it released after the first loss.
import { assert, describe } from "@effect/vitest"
import { Context, Effect, Exit, Layer, References } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import * as Etcd from "@sworm/sworm/etcd"
import * as EtcdMemory from "../../../adapters/etcd/memory.ts"
import { decodeName } from "../../../src/membership/strict/keyLayout.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { harnessOn } from "./nodes.ts"

const Bell = Process.make("Bell", { protocol: [Rpc.make("Ring")] })
class Bells extends Sworm.Service<Bells>()("Bells", { processes: [Bell] }) {}
const BellLayer = Bells.toLayer(Bell, { init: () => Effect.void, handlers: { Ring: () => Effect.void } })

/** Whether the operation releases a name without a successor. */
const isGivenUp = (operation: Etcd.Operation): boolean => {
  if (!("put" in operation) || !operation.put.includes("/n/") || typeof operation.value === "string") return false
  const record = decodeName(operation.value)
  return record?._tag === "Held" && record.holder === ""
}

describe("a node that loses its lease twice", () => {
  itVirtual("restarts its registered processes", () =>
    Effect.gen(function* () {
      const etcd = yield* EtcdMemory.make
      const away = etcd.fault("unreachable", { client: "a" })
      let isArmed = false
      const harness = yield* harnessOn((name) =>
        Effect.map(etcd.client({ name, requestTimeout: "500 millis", retryFor: 0 }), (client): Etcd.EtcdClient => ({
          ...client,
          txn: (transaction) =>
            Effect.tap(client.txn(transaction), ({ succeeded }) => {
              if (!isArmed || !succeeded || transaction.then?.some(isGivenUp) !== true) return Effect.void
              isArmed = false
              return away
            })
        }))
      )
      const a = yield* harness.start({ id: "a", seeds: [] })
      const app = Bells.layer.pipe(Layer.provide(BellLayer), Layer.provide(Layer.succeedContext(a.services)))
      const bells = Context.get(yield* Layer.build(app), Bells)
      const { epoch } = yield* bells.register("bell", Bell, {})
      const rings = Effect.map(
        Effect.exit(bells.client(Bell, "bell", { timeout: "300 millis" }).Ring()),
        Exit.isSuccess
      )
      const outside = yield* etcd.client({ name: "outside" })
      const isOut = Effect.map(outside.range({ prefix: "sworm/default/m/" }), ({ count }) => count === 0)
      yield* away
      yield* waitUntil("it has lost its lease", isOut)
      isArmed = true
      yield* etcd.fault(undefined, { client: "a" })
      yield* waitUntil("it has given the name up, and is away again", () => !isArmed)
      yield* waitUntil("it has lost its lease again", isOut)
      yield* etcd.fault(undefined, { client: "a" })
      yield* waitUntil("it rings", rings)
      assert.isAbove((yield* bells.whereisOrRegister("bell", Bell, {})).epoch, epoch)
    }).pipe(Effect.scoped, Effect.provideService(References.MinimumLogLevel, "None")))
})
