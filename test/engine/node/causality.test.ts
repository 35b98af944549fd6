import { expect, it } from "@effect/vitest"
import { Handoff } from "@sworm/sworm"
import { Effect } from "effect"
import { withCausality } from "../../../src/node/causality.ts"
import { Method } from "../../../src/messaging/requests/table.ts"
import { stub } from "../../support/stubs.ts"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, thingsOf } from "../support.ts"

it.effect("a request carries its sender's revision, and waits for the response's revision unless it is a quorum's contact", () =>
  Effect.gen(function* () {
    const awaited: Array<number> = []
    const exchange = withCausality(
      stub({ ask: (_node: string, _method: number, body: unknown) => Effect.succeed([9, body]) }),
      stub({ known: () => 5, reached: (revision: number) => Effect.sync(() => awaited.push(revision)) })
    )
    expect([yield* exchange.ask("b", Method.contact.number, "body", 1), awaited]).toEqual([[5, "body"], []])
    expect([yield* exchange.ask("b", Method.locate.number, "body", 1), awaited]).toEqual([[5, "body"], [9]])
  }))

it("on a strict backend, a node whose watch lags knows a name as soon as the name's node has responded to it", async () => {
  const cluster = new EngineCluster(thingsOf(new Stage()), { strict: () => ({}) })
  await cluster.form("a", "b")
  const name = cluster.nameAt("a", (n) => `${n}@a`)
  cluster.world.stores.change({ delay: { minMs: 200, maxMs: 200 } }, { node: "b" })
  await cluster.get("a", (things) => things.register(name, Thing, { start: 0 }))
  expect(cluster.whereis("b", name)).toBeUndefined()
  await cluster.get("b", () => Handoff.Handoff.use(({ uncordon }) => uncordon("a")))
  expect(cluster.whereis("b", name)).toBe("a")
})
