// Requests between nodes that the other node can't answer.
import { assert, describe } from "@effect/vitest"
import { Context, Duration, Effect, Layer } from "effect"
import { Node, Transport } from "@sworm/sworm"
import { VirtualNetwork } from "@sworm/sworm/testing"
import { type Exchange, makeExchange } from "../../../src/messaging/requests/exchange.ts"
import { makeRequests } from "../../../src/messaging/requests/requests.ts"
import { Method } from "../../../src/messaging/requests/table.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { until } from "../support.ts"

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

const typed = (exchange: Exchange) => makeRequests(exchange, { member: () => undefined, letsSleep: undefined })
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

  itVirtual(
    "reaches the right handler if several kinds of request share one type number",
    () =>
      Effect.gen(function* () {
        const { asked, asker } = yield* two
        const [a, b] = [typed(asker), typed(asked)]
        b.answer(Method.claimed, () => Effect.succeed(true))
        b.answer(Method.wake, ({ name }) => Effect.succeed({ lookupError: name }))
        b.answer(Method.letsSleep, () => Effect.succeed(true))
        assert.isTrue(yield* a.ask("b", Method.claimed, named, 1000))
        assert.deepStrictEqual(yield* a.ask("b", Method.wake, named, 1000), {
          lookupError: "name",
          isRefused: undefined
        })
        assert.isTrue(yield* a.ask("b", Method.letsSleep, {}, 1000))
      })
  )
})

describe("the announcement of a node's supported features", () => {
  const announcing = Effect.gen(function* () {
    const { asked, asker, transports } = yield* two
    const heard: Array<unknown> = []
    asker.announce("of a", (_, announced) => heard.push(announced))
    asked.announce("of b", (_, announced) => heard.push(announced))
    asked.answer(999, (_, body) => body === "fail" ? Effect.die("a defect") : Effect.void)
    /** Returns the announcements that have arrived with a request, and with its response. */
    const ask = (body: string) => Effect.map(Effect.ignore(asker.ask("b", 999, body, 1000)), () => heard.splice(0))
    return { ask, transports }
  })

  itVirtual(
    "goes with the first request and response of a connection, and with each failure",
    () =>
      Effect.gen(function* () {
        const { ask, transports: [a, b] } = yield* announcing
        assert.deepStrictEqual([yield* ask(""), yield* ask(""), yield* ask("fail")], [["of a", "of b"], [], ["of b"]])
        a.disconnect("b", "on purpose")
        yield* until("both have noticed", Effect.sync(() => a.peers().length + b.peers().length === 0))
        yield* a.connect(b.address)
        assert.deepStrictEqual(yield* ask(""), ["of a", "of b"])
      })
  )

  for (const [lost, at] of [["request", 0], ["response", 1]] as const) {
    itVirtual(`is repeated if the message that carried it was lost (a ${lost})`, () =>
      Effect.gen(function* () {
        const { ask, transports } = yield* announcing
        const { send } = transports[at]
        Object.assign(transports[at], { send: () => Object.assign(transports[at], { send }) !== undefined })
        assert.includeMembers(yield* ask(""), ["of a", "of b"])
      }))
  }
})
