import { expect, it, vi } from "@effect/vitest"
import { Context, Effect, Stream } from "effect"
import { HttpExchange } from "../../../adapters/web/httpExchange.ts"
import { stub } from "../../support/stubs.ts"

it.effect("A body merges waiting heartbeats, acknowledges chunks as they are read, and ends with its last request", () =>
  Effect.gen(function* () {
    const connection = { services: Context.empty(), receive: () => Effect.succeed(true), acknowledge: vi.fn() }
    const exchange = new HttpExchange()
    yield* exchange.begin(stub({ open: () => Effect.succeed(connection) }), { _tag: "Request" }, {})
    yield* exchange.beginAnother({ _tag: "Request" })
    expect((yield* Effect.flip(exchange.beginAnother({ _tag: "Ping" }))).status).toBe(400)
    for (const [_tag, requestId] of [["Exit", "1"], ["Chunk", "2"], ["Exit", "2"]]) {
      yield* Effect.andThen(exchange.heartbeat(), exchange.send({ _tag, requestId } as never))
    }
    expect(connection.acknowledge).not.toHaveBeenCalled()
    expect(yield* Stream.runCollect(Stream.decodeText(exchange.body(({ _tag }) => _tag)))).toEqual([
      "Alive",
      "Exit",
      "Chunk",
      "Exit"
    ])
    expect(connection.acknowledge.mock.calls).toEqual([["2"]])
  }))
