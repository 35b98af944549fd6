/** Tests the moves of states that are too large for a strict backend to hold during the move. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { describe, expect, it } from "vitest"
import { Handoff, Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { steer, TIMEOUT_MS } from "../support.ts"

const MAX_KEPT_BYTES = 10_000
const NAME = "spring@a"

const catalogsOf = (durable: boolean) => {
  const Catalog = Process.make("Catalog", {
    state: Schema.String,
    protocol: [
      Rpc.make("Append", {
        payload: { key: Schema.String, length: Schema.Int },
        success: Schema.Int,
        primaryKey: ({ key }) => key
      })
    ]
  })
  const snapshot = durable ? undefined : false
  const options = { processes: [Catalog], durable, snapshot, placement: steer, redistribution: "passive" } as const
  class Catalogs extends Sworm.Service<Catalogs>()("Catalogs", options) {}
  const handlers = Catalogs.toLayer(Catalog, {
    init: () => Effect.succeed(""),
    handlers: {
      Append: ({ length }, { state }) => Ref.modify(state, (text) => [text.length + length, text + "x".repeat(length)])
    }
  })
  const append = (cluster: TestCluster.Cluster<Catalogs>, key: string, length: number) =>
    cluster.client(Catalogs, "c").ensure(Catalog, NAME, {}).Append({ key, length })
  return { Catalogs, Live: Layer.provide(Catalogs.layer, handlers), append }
}

const moveToB = Handoff.Handoff.use(({ move }) => move("Catalogs", NAME, "b"))

describe.each(["etcd", "postgres"] as const)(
  "on %s, a state above maxKeptBytes",
  { timeout: TIMEOUT_MS },
  (backend) => {
    const options = { backend, settings: { maxKeptBytes: MAX_KEPT_BYTES } }

    it("moves with its remembered responses if it is durable", () => {
      const { Catalogs, Live, append } = catalogsOf(true)
      return TestCluster.run(Live, options, function* (cluster) {
        yield* append(cluster, "first", 20_000)
        yield* cluster.on("c", moveToB)
        expect(yield* cluster.nodeOf(Catalogs, NAME)).toBe("b")
        expect([yield* append(cluster, "second", 1), yield* append(cluster, "first", 20_000)]).toEqual([20_001, 20_000])
      })
    })

    it("without snapshots stays on a running node, but survives a shutdown with its remembered responses", () => {
      const { Live, append } = catalogsOf(false)
      return TestCluster.run(Live, options, function* (cluster) {
        yield* append(cluster, "first", 20_000)
        expect(yield* Effect.flip(cluster.on("c", moveToB))).toMatchObject({ reason: "StateTooLarge" })
        yield* cluster.stop("a")
        expect([yield* append(cluster, "second", 1), yield* append(cluster, "first", 20_000)]).toEqual([20_001, 20_000])
      })
    })
  }
)
