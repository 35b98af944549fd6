// A crashed node counts as missing in the metric, the doctor and the command, until another replaces it.
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer } from "effect"
import { Membership, Memory } from "@sworm/sworm"
import * as Observe from "@sworm/sworm/observe"
import { VirtualNetwork } from "@sworm/sworm/testing"
import type { Finding } from "../../../adapters/observe/doctor.ts"
import { waitUntil } from "../../cluster/wait.ts"

describe("a node that has crashed", () => {
  it.live("counts as missing until it is replaced", () =>
    Effect.gen(function* () {
      const network = yield* VirtualNetwork.make()
      const start = Effect.fnUntraced(function* <A, E>(id: string, more: Layer.Layer<A, E, Memory.Services>) {
        const node = Memory.layerNode({ id, preset: "local", seeds: id === "a" ? [] : ["a"] })
        const services = yield* Layer.build(
          Layer.provideMerge(more, node).pipe(
            Layer.provide(Layer.succeed(VirtualNetwork.VirtualNetwork)(network)),
            Layer.fresh
          )
        )
        yield* Context.get(services, Membership.Membership).awaitSynced
        return services
      })
      const { address } = Context.get(yield* start("a", Observe.layer({ listen: "127.0.0.1:0" })), Observe.Shown)
      const ask = (path: string) =>
        Effect.promise(() => fetch(`http://${address}${path}`).then((response) => response.text()))
      const isMissing = (count: number) =>
        Effect.map(ask("/metrics"), (text) => text.includes(`\nsworm_members_missing ${count}\n`))
      const findings = Effect.map(ask("/doctor"), (text) =>
        (JSON.parse(text) as ReadonlyArray<Finding>).flatMap(({ isWell, of, text }) =>
          isWell || of !== "cluster" ? [] : [text]
        ))

      yield* start("b", Layer.empty)
      yield* waitUntil(
        "b is there",
        Effect.map(ask("/metrics"), (text) =>
          text.includes('{status="alive"} 2'))
      )
      assert.isTrue(yield* isMissing(0))
      network.kill("b")
      yield* waitUntil("it is missing", isMissing(1))
      assert.deepStrictEqual(yield* findings, ['"b" is dead'])
      yield* start("c", Layer.empty)
      yield* waitUntil("another is there in its place", isMissing(0))
      assert.deepStrictEqual(yield* findings, [])
      assert.deepInclude(JSON.parse(yield* ask("/members")), { replaced: ["b"] })
    }))
})
