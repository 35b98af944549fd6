// A linearizable lookup says that a durable name is absent only if the store says so.
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestCluster } from "@sworm/sworm/testing"
import { Item, Items, ItemsLive } from "./items.ts"

const programOf = (node: string) => node === "web" ? Items.layerClient : ItemsLive

it.each(["stop", "kill"] as const)(
  "a sleeping process isn't absent after the %s of its only host",
  (end) =>
    TestCluster.run(programOf, { backend: "postgres", nodes: ["b", "web"] }, function* (cluster) {
      const items = cluster.client(Items, "web")
      yield* Effect.andThen(items.ensure(Item, "x", {}).Add(), cluster.advance("20 seconds"))
      yield* Effect.andThen(cluster[end]("b"), cluster.advance("20 seconds"))
      expect((yield* Effect.flip(items.whereis("x", "linearizable")))._tag).toBe("Unavailable")
    })
)
