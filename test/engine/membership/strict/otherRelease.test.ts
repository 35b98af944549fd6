// A node on a strict backend, beside a member of another release that it can't reach.
import { expect } from "@effect/vitest"
import { Context, Effect, Layer } from "effect"
import { Membership, Node } from "@sworm/sworm"
import * as Etcd from "@sworm/sworm/etcd"
import * as EtcdMemory from "../../../../adapters/etcd/memory.ts"
import { KeyLayout } from "../../../../src/membership/strict/keyLayout.ts"
import { msgpack } from "../../../../src/protocol/wire/codec.ts"
import * as VirtualNetwork from "../../../../src/VirtualNetwork.ts"
import { loggingTo } from "../../../adapters/setup/support.ts"
import { itVirtual } from "../../../support/virtualTime.ts"

const PREFIX = "test/"
const presence = ["lease", "", false, false]

for (const [release, value] of [["an older", presence], ["a later", [...presence, 10, 10]]] as const) {
  itVirtual(
    `[U3] a node stays outside until the lease of a member of ${release} release has ended`,
    () =>
      Effect.gen(function* () {
        const store = yield* EtcdMemory.make
        const other = yield* store.client({ name: "other" })
        const lease = yield* other.grant(60)
        yield* other.put(new KeyLayout(PREFIX).presence("1/other"), msgpack.encode(value), { lease: lease.id })
        const lines: Array<string> = []
        const services = yield* Layer.build(
          Etcd.layerClient({ prefix: PREFIX }).pipe(
            Layer.provide(Layer.effect(Etcd.EtcdClient)(store.client({ name: "a" }))),
            Layer.provide(VirtualNetwork.layerTransportOn("a")),
            Layer.provide([Node.layer({ id: "a" }), VirtualNetwork.layer(), loggingTo(lines)])
          )
        )
        const membership = Context.get(services, Membership.Membership)
        expect((yield* Effect.flip(membership.awaitSynced)).message).toContain('"other" runs a release of Sworm')
        expect(lines.filter((line) => line.includes("stays outside"))).toHaveLength(1)
        yield* other.revoke(lease.id)
        yield* membership.awaitSynced
      })
  )
}
