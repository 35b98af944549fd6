// `list` shows each change whose call has returned, in a test as in production.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Layer, Schema, Stream } from "effect"
import { Process, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { variants } from "../../../support/variants.ts"
import { EngineCluster } from "../../engineCluster.ts"

describe.each([["with a state", Schema.Null], ["without a state", undefined]])("a durable process (%s)", (_, state) => {
  const Doc = Process.make("Doc", { ...state && { state }, protocol: [] })
  class Docs extends Sworm.Service<Docs>()("Docs", { processes: [Doc], durable: true, metadata: Schema.String }) {}
  const layer = Layer.provide(Docs.layer, Docs.toLayer(Doc, { init: () => Effect.succeed(null), handlers: {} }))

  const changeAndList = Effect.fnUntraced(function* (docs: Docs["Service"], name: string) {
    const list = (group?: string) => Stream.runCollect(docs.list({ prefix: name, group }))
    yield* docs.register(name, Doc, {}, { metadata: "old" })
    yield* docs.join("readers", name)
    expect(yield* list("readers")).toHaveLength(1)
    yield* docs.leave("readers", name)
    expect(yield* list("readers")).toHaveLength(0)
    yield* docs.setMetadata(name, "new")
    expect(yield* list()).toMatchObject([{ metadata: "new" }])
    yield* docs.alias(`alias of ${name}`, name)
    expect(JSON.stringify(yield* list())).toContain("alias of")
    yield* docs.unregister(`alias of ${name}`)
    expect(JSON.stringify(yield* list())).not.toContain("alias of")
    yield* docs.unregister(name)
    expect(yield* list()).toHaveLength(0)
  })

  it.effect('is listed with its latest registration changes if the database is ":memory:"', () =>
    Effect.provide(
      Docs.use((docs) => changeAndList(docs, "plans")),
      Layer.provide(layer, Setup.layer({ database: ":memory:" }))
    ))

  it.each(variants(["gossip", "strict"]))(
    "is listed with its latest registration changes even if the name store is slow (%s)",
    async (backend) => {
      const strict = () => backend === "strict" ? {} : undefined
      const cluster = new EngineCluster({ service: Docs, layer }, { database: true, strict })
      await cluster.form("a", "b")
      cluster.world.stores.change({ delay: { minMs: 100, maxMs: 100 } }, { store: "names", node: "b" })
      for (const name of "pqrstu") await cluster.get("a", (docs) => changeAndList(docs, name))
    }
  )
})
