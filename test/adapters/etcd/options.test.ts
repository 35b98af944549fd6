// Defaults of the backend's etcd client, and invalid options.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { Node } from "@sworm/sworm"
import * as Etcd from "@sworm/sworm/etcd"
import { clientOptions } from "../../../adapters/etcd/Options.ts"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"

const endpoints = ["http://127.0.0.1:1"]

describe("the `requestTimeout` of the etcd backend", () => {
  it("is a quarter of the lease, at most two seconds, unless it is set", () => {
    const of = (options: Etcd.BackendOptions) => clientOptions({ endpoints, ...options }).requestTimeout
    assert.strictEqual(of({}), 2000)
    assert.strictEqual(of({ leaseTtl: "5 seconds" }), 1250)
    assert.strictEqual(of({ leaseTtl: "2 seconds" }), 500)
    // leases are of whole seconds
    assert.strictEqual(of({ leaseTtl: "2500 millis" }), 750)
    assert.strictEqual(of({ leaseTtl: "1 minute" }), 2000)
    assert.strictEqual(clientOptions({ endpoints, requestTimeout: "3 seconds" }).requestTimeout, "3 seconds")
  })
})

describe("invalid options are rejected", () => {
  it.effect("by the layer of a client", () =>
    Effect.gen(function* () {
      for (const bad of [[], ["10.0.0.9:2379"], ["http://10.0.0.9:2379/path"]]) {
        const error = yield* Effect.flip(Effect.scoped(Layer.build(Etcd.layerEtcdClient({ endpoints: bad }))))
        assert.strictEqual(error.reason, "Invalid")
      }
    }))

  it.effect("by the backend", () =>
    Effect.gen(function* () {
      const network = yield* VirtualNetwork.make()
      for (const options of [{ leaseTtl: "1 second" }, { prefix: "no slash" }] as const) {
        const backend = Etcd.layer({ endpoints, ...options }).pipe(
          Layer.provide(VirtualNetwork.layerTransport),
          Layer.provide(Node.layer({ id: "a" })),
          Layer.provide(Layer.succeed(VirtualNetwork.VirtualNetwork)(network))
        )
        const error = yield* Effect.flip(Effect.scoped(Layer.build(backend)))
        assert.strictEqual(error._tag, "InvalidInput")
      }
    }))
})
