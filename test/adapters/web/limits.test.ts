// A web client meets the limits of the nodes: their memory, and the size of a frame between them.
import { Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { describe, expect, it } from "vitest"
import { Placement, Process, Sworm, View } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Web from "@sworm/sworm/web"
import { EngineCluster } from "../../engine/engineCluster.ts"
import { type Ask, asking } from "./routes.ts"

const LARGE = new Uint8Array(800_000)

const Doc = Process.make("Doc", {
  state: Schema.Int,
  protocol: [
    Rpc.make("Edit"),
    Rpc.make("Ticks", { success: Schema.Int, stream: true }),
    Rpc.make("LargeElement", { success: Schema.Uint8Array, stream: true }),
    Rpc.make("LargeError", { success: Schema.Int, error: Schema.Struct({ bytes: Schema.Uint8Array }), stream: true }),
    Rpc.make("LargeReply", { success: Schema.Uint8Array })
  ]
})
const Edits = View.of(Doc, "Edits", Schema.Int, (edits) => edits)
const Api = Remote.expose(Doc, ["Edit", "Ticks", "LargeElement", "LargeError", "LargeReply"], { views: [Edits] })

class Docs extends Sworm.Service<Docs>()("Docs", { processes: [Doc], placement: Placement.pin(() => "holder") }) {}

const DocLayer = Docs.toLayer(Doc, {
  init: () => Effect.succeed(0),
  handlers: {
    Edit: (_, { state }) => Ref.update(state, (edits) => edits + 1),
    Ticks: () => Stream.map(Stream.tick(100), () => 1),
    LargeElement: () => Stream.make(LARGE),
    LargeError: () => Stream.fail({ bytes: LARGE }),
    LargeReply: () => Effect.succeed(LARGE)
  }
})

const open = async () => {
  const usedPercent: Record<string, number> = {}
  const cluster = new EngineCluster({ service: Docs, layer: Layer.provide(Docs.layer, DocLayer) }, {
    memory: (id) => () => [{ of: "heap", usedBytes: (usedPercent[id] ?? 10) * 1e6, limitBytes: 1e8 }]
  })
  await cluster.form("holder", "other")
  await cluster.get("holder", (docs) => docs.register("plans", Doc, {}))
  const routes = Web.layer(Docs, Api, { path: "/docs", allow: () => Effect.succeed(true) })
  const request = (id: string, line: Parameters<Ask>[0]) =>
    cluster.get(
      id,
      (docs) =>
        Effect.scoped(Effect.flatMap(asking(Layer.provide(routes, Layer.succeed(Docs)(docs))), ({ ask }) => ask(line)))
    )
  const useMemory = (id: string, percent: number): Promise<void> => {
    usedPercent[id] = percent
    return cluster.pass(100)
  }
  return { cluster, request, useMemory }
}

describe("a node that is short of memory", () => {
  it.each(
    [
      ["other", "GET /docs/plans/Edits", 200],
      ["other", "POST /docs/plans/Ticks", 200],
      ["holder", "POST /docs/plans/Ticks", 200],
      // The server of this test can't upgrade a connection.
      ["other", "GET /docs", 426]
    ] as const
  )("(the %s node) rejects %s until it has memory again", async (full, line, usualStatus) => {
    const { cluster, request, useMemory } = await open()
    await useMemory(full, 80)
    expect(await request("other", line)).toMatchObject({
      status: 503,
      headers: usualStatus === 200 ? { connection: "close" } : {},
      text: expect.stringMatching(/Overloaded.*memory/)
    })
    await useMemory(full, 50)
    expect((await request("other", line)).status).toBe(usualStatus)
    await cluster.pass(1000)
    expect(cluster.world.nodes.get(full)!.machine.warnings.join()).toContain("too little memory")
  })

  it("serves its existing streams and followers, also across a move", async () => {
    const { cluster, request, useMemory } = await open()
    const ticks = cluster.begin("other", (docs) => Stream.runCount(Stream.take(docs.client(Doc, "plans").Ticks(), 20)))
    const edits = cluster.begin(
      "holder",
      (docs) => Stream.runHead(Stream.filter(docs.follow(Edits, "plans"), (n) => n > 0))
    )
    await cluster.pass(100)
    await useMemory("holder", 80)
    await useMemory("other", 80)
    expect(await cluster.ended(ticks)).toMatchObject({ value: 20 })
    expect((await cluster.ended(cluster.moving("plans", "other", "holder")))._tag).toBe("Success")
    expect((await request("other", "POST /docs/plans/Edit")).status).toBe(204)
    expect(await cluster.ended(edits)).toMatchObject({ value: { value: 1 } })
  })
})

it.each(["LargeElement", "LargeError", "LargeReply"])(
  "an oversized %s arrives locally, and fails across nodes with its size in the error",
  async (tag) => {
    const { request } = await open()
    expect((await request("holder", `POST /docs/plans/${tag}`)).text.length).toBeGreaterThan(LARGE.length)
    const { headers, text } = await request("other", `POST /docs/plans/${tag}`)
    expect(text).toMatch(/larger than a frame \(1048576 bytes\): .* takes 1066\d{3} bytes/)
    // The handler has run, so no header may say that the call was not begun.
    expect(Object.keys(headers).filter((name) => name.includes("sworm"))).toEqual([])
  }
)
