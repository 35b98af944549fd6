// Requests between nodes that the other node can't answer.
import { assert, describe, it } from "@effect/vitest"
import { Context, Duration, Effect, Layer } from "effect"
import { Node, Transport } from "@sworm/sworm"
import { type Exchange, makeExchange } from "../../../src/messaging/requests/exchange.ts"
import { makeRequests } from "../../../src/messaging/requests/requests.ts"
import { Method } from "../../../src/messaging/requests/table.ts"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"
import { itVirtual } from "../../support/virtualTime.ts"

const limits = { frameBytes: 1024, partsBytes: 64 * 1024 }

const two = Effect.gen(function* () {
  const network = yield* VirtualNetwork.make()
  const start = (id: string) =>
    Effect.gen(function* () {
      const services = yield* VirtualNetwork.layerTransport.pipe(
        Layer.provideMerge(Node.layer({ id })),
        Layer.provide(Layer.succeed(VirtualNetwork.VirtualNetwork)(network)),
        Layer.fresh,
        Layer.build
      )
      const transport = Context.get(services, Transport.Transport)
      return { transport, requests: yield* makeExchange(transport, limits, () => {}) }
    })
  const [a, b] = [yield* start("a"), yield* start("b")]
  yield* a.transport.connect(b.transport.address)
  /** The next run of "a" on its transport. */
  const restarted = makeExchange(a.transport, limits, () => {})
  return { asker: a.requests, asked: b.requests, restarted, transports: [a.transport, b.transport] as const }
})

const typed = (exchange: Exchange) => makeRequests(exchange)
const named = { sworm: "S", name: "name" }

describe("[U4] a request between nodes", () => {
  itVirtual(
    "whose method the other node doesn't know fails immediately with that reason",
    () =>
      Effect.gen(function* () {
        const { asker } = yield* two
        const [took, { detail, reason }] = yield* Effect.timed(
          Effect.flip(typed(asker).ask("b", Method.restart, named, 60_000))
        )
        assert.isBelow(Duration.toMillis(took), 50)
        assert.strictEqual(reason, "Died")
        assert.include(detail, `no method ${Method.restart.number}`)
      })
  )

  itVirtual("whose handler dies on the other node fails with Died", () =>
    Effect.gen(function* () {
      const { asked, asker } = yield* two
      typed(asked).answer(Method.restart, () => Effect.die("there is no method in it"))
      const { reason } = yield* Effect.flip(typed(asker).ask("b", Method.restart, named, 60_000))
      assert.strictEqual(reason, "Died")
    }))

  itVirtual("doesn't get the response to a request from before its node restarted", () =>
    Effect.gen(function* () {
      const { asked, asker, restarted } = yield* two
      asked.answer(999, (_, body) => Effect.delay(Effect.succeed(body), 1000))
      yield* Effect.ignore(asker.ask("b", 999, "earlier", 100))
      assert.strictEqual(yield* (yield* restarted).ask("b", 999, "later", 60_000), "later")
    }))

  itVirtual("gets a failure, and no defect, if the reply doesn't fit the request", () =>
    Effect.gen(function* () {
      const { asked, asker } = yield* two
      const body = [1, 2].map(() => ({ ...named, registrations: [] }))
      for (const reply of [[3], [3, {}]]) {
        asked.answer(Method.unregisterAll.number, () => Effect.succeed(reply))
        const { detail } = yield* Effect.flip(typed(asker).ask("b", Method.unregisterAll, body, 1000))
        assert.strictEqual(detail, "its answer can't be read")
      }
    }))
})

it("each request has a number of its own", () => {
  const numbers = Object.values(Method).map(({ number }) => number)
  assert.deepStrictEqual([...new Set(numbers)], numbers)
})
