// Several runs of one node id on etcd: only one takes part, whatever their clocks show.
import { assert, describe } from "@effect/vitest"
import { Context, Effect, Exit, Layer, Scope } from "effect"
import { Membership, Node } from "@sworm/sworm"
import * as Etcd from "@sworm/sworm/etcd"
import * as EtcdMemory from "../../../adapters/etcd/memory.ts"
import { lastWarnings } from "../../../src/util/log.ts"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { itVirtual } from "../../support/virtualTime.ts"

/** Starts nodes on hosts of one network, with clocks that are behind. */
const cluster = Effect.gen(function* () {
  const network = yield* VirtualNetwork.make()
  const etcd = yield* EtcdMemory.make
  const start = Effect.fnUntraced(function* (id: string, host: string, behindMs = 0) {
    const scope = yield* Scope.fork(yield* Effect.scope)
    const node = yield* Node.make({ id })
    const boot = node.boot - behindMs
    const client = yield* Scope.provide(etcd.client({ name: host, requestTimeout: "500 millis" }), scope)
    const services = yield* Layer.buildWithScope(
      Etcd.layerClient({ leaseTtl: "2 seconds" }).pipe(
        Layer.provide([VirtualNetwork.layerTransportOn(host), Layer.succeed(Etcd.EtcdClient)(client)]),
        Layer.provide(Layer.succeed(Node.Node)({ ...node, boot, section: `${boot}/${id}` })),
        Layer.provide(Layer.succeed(VirtualNetwork.VirtualNetwork)(network)),
        Layer.fresh
      ),
      scope
    )
    const membership = Context.get(services, Membership.Membership)
    return { boot, membership, end: Scope.close(scope, Exit.void) }
  })
  const isSeen = ({ membership }: { readonly membership: Membership.Membership }, boot: number) =>
    Effect.map(
      membership.members,
      (all) => all.some((one) => one.id === "a" && one.boot === boot && one.status === "alive")
    )
  return { etcd, network, start, isSeen }
})

describe("two nodes with one id on etcd", () => {
  itVirtual("don't run concurrently: the second waits until the first has ended", () =>
    Effect.gen(function* () {
      const { isSeen, start } = yield* cluster
      const first = yield* start("a", "a")
      const b = yield* start("b", "b")
      yield* b.membership.awaitSynced
      yield* waitUntil("the first is a member", isSeen(b, first.boot))
      const second = yield* start("a", "a2")
      yield* waitUntil("it says why", () =>
        lastWarnings().some(({ text }) => /stays outside.*"a" at virtual:a,/.test(text)))
      assert.isFalse((yield* second.membership.self).synced)
      assert.isTrue(yield* isSeen(b, first.boot))
      yield* first.end
      yield* second.membership.awaitSynced
      yield* waitUntil("it is the member", isSeen(b, second.boot))
    }))

  itVirtual("run one after the other, even if the second node's clock is behind", () =>
    Effect.gen(function* () {
      const { etcd, isSeen, network, start } = yield* cluster
      const first = yield* start("a", "a")
      const b = yield* start("b", "b")
      yield* Effect.andThen(first.membership.awaitSynced, b.membership.awaitSynced)
      yield* Effect.andThen(etcd.fault("unreachable", { client: "a" }), Effect.sync(() => network.kill("a")))
      const second = yield* start("a", "a2", 3_600_000)
      yield* second.membership.awaitSynced
      yield* waitUntil("it is the member", isSeen(b, second.boot))
      assert.strictEqual((yield* second.membership.self).boot, second.boot)
    }))
})
